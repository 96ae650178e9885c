// Fills a request with random extreme values: names of every length, numbers at their limits, lists with duplicates and
// corrupt records. The encoding is valid; the broker must detect what else is wrong.
#pragma once

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "broker/base/random.h"
#include "broker/wire/message.h"
#include "broker/wire/record_batch.h"

namespace ordeal::server::testing {

// Topic names that requests reuse, so that some of the topics exist.
inline const std::vector<std::string>& random_names() {
  static const std::vector<std::string> names{"t",
                                              "a.b",
                                              "a_b",
                                              std::string(212, 'u'),
                                              std::string(213, 'v'),
                                              std::string(249, 'w'),
                                              std::string(250, 'x'),
                                              std::string(32767, 'y'),
                                              "",
                                              "..",
                                              "t-0",
                                              "\xff\xfe not text",
                                              "__consumer_offsets",
                                              "__transaction_state",
                                              "__cluster_metadata"};
  return names;
}

class RandomFill {
 public:
  RandomFill(Random& random, std::int16_t version, bool flexible)
      : random_(random), version_(version), flexible_(flexible) {}

  template <class T>
  void operator()(const char* name, T& member, wire::Versions present = wire::kAllVersions,
                  wire::Versions nullable = wire::kAllVersions) {
    if (present.has(version_)) fill(name, member, nullable);
  }
  template <class T>
  void tagged(std::uint32_t, const char* name, T& member, wire::Versions present, const T& = T{}) {
    if (flexible_ && present.has(version_) && random_.chance(1, 2)) fill(name, member, wire::kAllVersions);
  }

 private:
  template <class List>
  const auto& one_of(const List& list) {
    return list[random_.below(list.size())];
  }

  void fill(const char*, bool& member, wire::Versions) { member = random_.chance(1, 2); }
  void fill(const char*, double& member, wire::Versions) {
    member = one_of(std::array{0.0, -1.0, 1e300, std::numeric_limits<double>::quiet_NaN()});
  }
  void fill(const char*, Uuid& member, wire::Versions) {
    member = {};
    if (random_.chance(1, 2)) return;
    for (auto& byte : member.bytes) byte = static_cast<std::uint8_t>(random_.next());
  }
  void fill(const char*, std::string& member, wire::Versions) {
    static const std::vector<std::string> values{"1",
                                                 "0",
                                                 "-1",
                                                 "14",
                                                 "9223372036854775807",
                                                 "2147483647",
                                                 "1e9",
                                                 "true",
                                                 "range",
                                                 "consumer",
                                                 "segment.bytes",
                                                 "segment.index.bytes",
                                                 "max.message.bytes",
                                                 "cleanup.policy",
                                                 "compact"};
    member = random_.chance(1, 3) ? one_of(values) : one_of(random_names());
  }
  void fill(const char*, Slice& member, wire::Versions) { member = Slice::own(records()); }
  template <class T>
  void fill(const char* name, std::optional<T>& member, wire::Versions nullable) {
    if (nullable.has(version_) && random_.chance(1, 4)) return member.reset();
    fill(name, member.emplace(), nullable);
  }
  template <class T>
  void fill(const char* name, std::vector<T>& member, wire::Versions) {
    member.resize(random_.chance(1, 30) ? 100 : random_.below(4));
    const int repeated_before = repeated_;
    for (T& element : member) fill(name, element, wire::kAllVersions);
    // Repeats an element many times, because a response may be much larger than its request. Nested repetitions
    // would make a request of many gigabytes.
    if (member.empty() || !random_.chance(1, 40) || repeated_ > repeated_before) return;
    member.resize(1000, T(member.front()));
    ++repeated_;
  }
  template <class T>
  void fill(const char* name, T& member, wire::Versions) {
    if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
      member = static_cast<T>(number(name));
    } else {
      member.visit(*this);
    }
  }

  std::int64_t number(std::string_view name) {
    // A broker may wait for as long as the request allows.
    if (name.ends_with("timeout_ms") || name == "max_wait_ms") return random_.between(-1, 50);
    // Thousands of partitions are tested separately.
    static constexpr std::array<std::int64_t, 5> kCounts{-1, 0, 1, 10'001, std::numeric_limits<std::int32_t>::max()};
    if (name == "num_partitions" || name == "count") return one_of(kCounts);
    static constexpr std::array<std::int64_t, 12> kEdges{
        0, 0, 0, 1, 1, 2, -1, -2, 127, 32767, 65536, std::numeric_limits<std::int32_t>::max()};
    if (random_.chance(1, 10)) return static_cast<std::int64_t>(random_.next() >> random_.below(64));
    return random_.chance(1, 20) ? std::numeric_limits<std::int64_t>::min() : one_of(kEdges);
  }

  Bytes records() {
    wire::BatchOptions options;
    options.codec = one_of(std::array{wire::Codec::none, wire::Codec::gzip, wire::Codec::zstd, wire::Codec::lz4});
    if (random_.chance(1, 2)) {
      options.producer_id = random_.between(-2, 5);
      options.producer_epoch = static_cast<ProducerEpoch>(random_.between(-1, 2));
      options.base_sequence = static_cast<std::int32_t>(random_.between(-1, 2));
      options.transactional = random_.chance(1, 2);
    }
    wire::BatchBuilder builder(options);
    const std::string value(random_.chance(1, 10) ? 300'000 : 5, 'v');
    for (std::uint64_t i = 0, count = 1 + random_.below(3); i < count; ++i)
      builder.append(1000, std::nullopt, as_bytes(value));
    Bytes batch = builder.build();
    if (random_.chance(1, 3)) batch[random_.below(std::min<std::size_t>(batch.size(), 70))] ^= 0x81;
    if (random_.chance(1, 2)) {  // so that the checksum does not catch the error
      constexpr std::size_t kChecksum = 17;
      constexpr std::size_t kCovered = 21;
      store_be(batch.data() + kChecksum, crc32c(ByteView(batch).subspan(kCovered)));
    }
    if (random_.chance(1, 20)) batch.resize(random_.below(batch.size()));
    return batch;
  }

  Random& random_;
  const std::int16_t version_;
  const bool flexible_;
  int repeated_ = 0;
};

}  // namespace ordeal::server::testing

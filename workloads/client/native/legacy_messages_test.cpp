#include "workloads/client/native/legacy_messages.h"

#include <doctest/doctest.h>
#include <zlib.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/wire/compression.h"
#include "broker/wire/record_batch.h"

namespace ordeal::client {
namespace {

using OffsetsAndValues = std::vector<std::pair<Offset, std::string>>;

void put_integer(Bytes& out, std::uint64_t value, int size) {
  for (int shift = 8 * (size - 1); shift >= 0; shift -= 8) out.push_back(static_cast<std::uint8_t>(value >> shift));
}

Bytes bytes_in(const std::string& text) { return {text.begin(), text.end()}; }

Bytes operator+(Bytes first, const Bytes& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Bytes old_message(std::uint8_t magic, std::uint64_t offset, const Bytes& value, wire::Codec codec = wire::Codec::none) {
  Bytes body{magic, static_cast<std::uint8_t>(codec)};
  if (magic == 1) put_integer(body, 1'700'000'000'000, 8);
  put_integer(body, UINT32_MAX, 4);  // no key
  put_integer(body, value.size(), 4);
  body = body + value;
  Bytes head;
  put_integer(head, offset, 8);
  put_integer(head, 4 + body.size(), 4);
  put_integer(head, crc32_z(0, body.data(), body.size()), 4);
  return head + body;
}

OffsetsAndValues converted_records(Bytes records) {
  const Slice converted = convert_legacy_messages(Slice::own(std::move(records)));
  OffsetsAndValues found;
  wire::BatchIterator batches(converted.view);
  while (const auto batch = batches.next()) {
    CHECK(batch->crc_ok());
    auto reader = wire::RecordReader::open(*batch);
    REQUIRE(reader.has_value());
    for (wire::Record record; reader->next(record).value();) {
      const ByteView value = record.value.value_or(ByteView{});
      found.emplace_back(record.offset, std::string(value.begin(), value.end()));
    }
  }
  return found;
}

}  // namespace

TEST_CASE("messages of formats 0 and 1 keep their offsets and values") {
  CHECK(converted_records(old_message(0, 7, bytes_in("a")) + old_message(1, 9, bytes_in("b"))) ==
        OffsetsAndValues{{7, "a"}, {9, "b"}});
}

TEST_CASE("the messages inside a compressed message end at its offset") {
  for (const auto& [magic, first] : {std::pair<std::uint8_t, std::uint64_t>{0, 40}, {1, 0}}) {
    const Bytes inner = old_message(magic, first, bytes_in("a")) + old_message(magic, first + 2, bytes_in("b"));
    const Bytes wrapper = old_message(magic, 42, wire::compress(wire::Codec::gzip, inner), wire::Codec::gzip);
    CHECK(converted_records(wrapper) == OffsetsAndValues{{40, "a"}, {42, "b"}});
  }
}

TEST_CASE("no corrupt or incomplete message of an old format becomes a record") {
  const Bytes first = old_message(1, 0, bytes_in("a"));
  const Bytes second = old_message(1, 1, bytes_in("b"));
  for (std::size_t at = sizeof(Offset); at < second.size(); ++at) {
    Bytes corrupt = second;
    corrupt[at] ^= 1;
    CHECK(converted_records(first + corrupt) == OffsetsAndValues{{0, "a"}});
    corrupt.resize(at);
    CHECK(converted_records(first + corrupt) == OffsetsAndValues{{0, "a"}});
  }
}

TEST_CASE("record batches are not copied") {
  wire::BatchBuilder builder;
  builder.append(1, std::nullopt, std::nullopt);
  const Slice batch = Slice::own(builder.build());
  CHECK(convert_legacy_messages(batch).view.data() == batch.view.data());
}

}  // namespace ordeal::client

#include "simulator/invariants/replica_files.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/bytes.h"

namespace ordeal::sim {
namespace {

// Kafka's record batch, format 2: where the fields stand.
constexpr std::size_t kLength = 8;
constexpr std::size_t kEpoch = 12;
constexpr std::size_t kMagic = 16;
constexpr std::size_t kCrc = 17;
constexpr std::size_t kAttributes = 21;
constexpr std::size_t kLastDelta = 23;
constexpr std::size_t kMaxTimestamp = 35;
constexpr std::size_t kProducerId = 43;
constexpr std::size_t kProducerEpoch = 51;
constexpr std::size_t kHeader = 61;
constexpr std::int16_t kTransactional = 0x10;
constexpr std::int16_t kControl = 0x20;

// A marker's one record: length, attributes, two deltas, then a key of version and type and a value of version and
// coordinator epoch, each behind its length. All varints are one byte here, but for that of the time.
void read_marker(ByteView record, BatchId& out) {
  std::size_t at = 2;
  for (int i = 0; i < 2; ++i) {
    while (at < record.size() && (record[at] & 0x80) != 0) ++at;
    ++at;
  }
  constexpr std::size_t kKey = 1 + 4;    // length, version, type
  constexpr std::size_t kValue = 1 + 6;  // length, version, coordinator epoch
  if (at + kKey + kValue > record.size()) return;
  out.commit = load_be<std::int16_t>(record.data() + at + 3) == 1;
  out.coordinator_epoch = load_be<std::int32_t>(record.data() + at + kKey + 3);
}

}  // namespace

bool read_batch(ByteView bytes, std::size_t& at, BatchId& out) {
  if (bytes.size() - at < kHeader) return false;
  const std::uint8_t* batch = bytes.data() + at;
  const auto length = load_be<std::int32_t>(batch + kLength);
  const std::size_t total = 12 + static_cast<std::size_t>(std::max(length, 0));
  if (batch[kMagic] != 2 || total < kHeader || total > bytes.size() - at) return false;
  out.base_offset = load_be<std::int64_t>(batch);
  out.last_offset = out.base_offset + load_be<std::int32_t>(batch + kLastDelta);
  out.leader_epoch = load_be<std::int32_t>(batch + kEpoch);
  out.crc = load_be<std::uint32_t>(batch + kCrc);
  out.crc_good = crc32c(bytes.subspan(at + kAttributes, total - kAttributes)) == out.crc;
  const auto attributes = load_be<std::int16_t>(batch + kAttributes);
  out.max_timestamp = load_be<std::int64_t>(batch + kMaxTimestamp);
  out.producer_id = load_be<std::int64_t>(batch + kProducerId);
  out.producer_epoch = load_be<std::int16_t>(batch + kProducerEpoch);
  out.transactional = (attributes & kTransactional) != 0;
  out.control = (attributes & kControl) != 0;
  out.commit = false;
  out.coordinator_epoch = -1;
  if (out.control) read_marker(bytes.subspan(at + kHeader, total - kHeader), out);
  at += total;
  return true;
}

std::string BatchId::to_string() const {
  return fmt::format("[{}..{} epoch {} crc {:08x}{}]", base_offset, last_offset, leader_epoch, crc,
                     crc_good ? "" : " BAD");
}

std::vector<BatchId> read_replica(const SimDisk& disk, const std::string& log_dir, const TopicPartition& partition) {
  std::vector<BatchId> batches;
  // Sorted, and the names of segments sort by their base offset.
  for (const std::string& path : disk.files_under(log_dir + "/" + partition.to_string())) {
    if (!path.ends_with(".log")) continue;
    const Bytes* content = disk.peek(path);
    std::size_t at = 0;
    BatchId batch;
    while (at < content->size() && read_batch(*content, at, batch)) batches.push_back(batch);
    if (std::ranges::any_of(ByteView(*content).subspan(at), [](std::uint8_t byte) { return byte != 0; })) break;
  }
  return batches;
}

}  // namespace ordeal::sim

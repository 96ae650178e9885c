// Finds the record data that a fault may corrupt, in a log segment or in the bytes of a connection.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "broker/base/bytes.h"

namespace ordeal::wire {

// Returns a position inside the last record value of a segment's middle batch, if the segment has three batches.
inline std::optional<std::uint64_t> position_of_value(ByteView segment) {
  constexpr std::size_t kHead = 12;    // base offset and length
  constexpr std::size_t kFromEnd = 8;  // only the header count follows the value
  std::vector<std::size_t> ends;
  for (std::size_t at = 0; at + kHead <= segment.size();) {
    at += kHead + load_be<std::uint32_t>(segment.data() + at + 8);
    if (at <= segment.size()) ends.push_back(at);
  }
  if (ends.size() < 3) return std::nullopt;
  return ends[ends.size() / 2] - kFromEnd;
}

// Returns the records of the first complete batch in `bytes`, as a range of positions. A batch is recognized by its
// CRC, so the bytes may begin anywhere in a stream. Kafka has no checksum for the other parts of a message.
inline std::optional<std::pair<std::size_t, std::size_t>> find_checksummed_records(ByteView bytes) {
  constexpr std::size_t kLength = 8;
  constexpr std::size_t kMagic = 16;
  constexpr std::size_t kChecksum = 17;
  constexpr std::size_t kCovered = 21;
  constexpr std::size_t kRecords = 61;
  for (std::size_t at = 0; at + kRecords < bytes.size(); ++at) {
    if (bytes[at + kMagic] != 2) continue;
    const std::size_t size = kLength + 4 + load_be<std::uint32_t>(&bytes[at + kLength]);
    if (size <= kRecords || size > bytes.size() - at) continue;
    if (crc32c(bytes.subspan(at + kCovered, size - kCovered)) == load_be<std::uint32_t>(&bytes[at + kChecksum])) {
      return std::pair(at + kRecords, at + size);
    }
  }
  return std::nullopt;
}

}  // namespace ordeal::wire

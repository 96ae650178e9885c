// Reads consecutive batches from one segment and verifies them.
//
// The CRC does not cover a batch's base offset, length, leader epoch or magic. The reader therefore compares the
// offsets with those of both neighbors, and the epoch with the epoch history. A wrong length fails the CRC.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/log/log_types.h"

namespace ordeal::log {

class BatchReader {
 public:
  enum class Mode : std::uint8_t {
    blocking,
    cached,        // fails with Errc::timed_out instead of waiting for the disk
    headers_only,  // like `cached`, but reads no records and leaves their CRCs to verify_lent()
  };
  struct Selection {
    std::optional<std::uint64_t> begin;  // the position of the first requested batch, if it is below the limit
    std::size_t size = 0;
    Offset reached = kNoOffset;
    std::size_t omitted = 0;  // the bytes of the empty batches at the end; select() subtracts them from `size`
  };

  BatchReader(const ReadPlan& plan, Mode mode) : plan_(plan), mode_(mode) {}

  // Scans from `start`, which is 0 or the plan's index entry. The selection ends before a corrupt batch. If no verified
  // batch precedes that one, the result is Errc::corrupt.
  Result<Selection> select(std::uint64_t start);
  [[nodiscard]] Slice records() const;
  // Returns whether `lent`, the bytes of the selection, are proven to be intact.
  [[nodiscard]] bool verify_lent(ByteView lent) const;
  // Returns the base offset found at `start`, or kNoOffset if no batch begins there.
  [[nodiscard]] Offset first_offset() const { return first_offset_; }
  [[nodiscard]] bool start_verified() const { return previous_.has_value(); }

 private:
  struct Header {
    std::uint64_t position = 0;
    std::size_t size = 0;
    Offset base = 0;
    Offset last = 0;
    LeaderEpoch epoch = kNoEpoch;
    bool empty = false;
  };

  Status scan(std::uint64_t start);
  Result<bool> take(const Header& header);
  Result<Header> next_header(std::uint64_t position);
  Status verify_crc(const Header& header);
  [[nodiscard]] bool is_intact(const Header& header, ByteView bytes) const;
  Result<ByteView> load(std::uint64_t position, std::size_t size);
  [[nodiscard]] std::unexpected<Error> corrupt(std::uint64_t position, std::string_view reason) const;

  const ReadPlan& plan_;
  Mode mode_;
  Slice window_;
  std::uint64_t window_position_ = 0;
  std::size_t loads_ = 0;
  std::optional<Header> previous_;
  std::vector<Header> unverified_;
  Offset first_offset_ = kNoOffset;
  Selection selected_;
  Selection verified_;  // excludes a last batch that follows a gap, because only its successor bounds its offsets
};

}  // namespace ordeal::log

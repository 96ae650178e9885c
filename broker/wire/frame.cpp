// Small frames are cut from one chunk so that a read may bring many; a frame larger than the chunk gets its own buffer.
#include "broker/wire/frame.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "broker/base/check.h"

namespace ordeal::wire {
namespace {
constexpr std::size_t kChunk = 64 << 10;
constexpr std::size_t kIdleChunk = 2 << 10;
constexpr std::size_t kSizeField = 4;
constexpr std::size_t kLargeFirst = (1 << 20) + kChunk;  // a batch of the usual limit and what is around it
}  // namespace

Error oversized_frame(std::int32_t size, std::size_t frame_max) {
  const bool tls = size >> 16 == 0x1603 || size >> 16 == 0x1503;  // a handshake or an alert
  return {Errc::corrupt, fmt::format("frame of {} bytes, limit {}{}", size, frame_max,
                                     tls ? ": the peer uses TLS, but this side does not" : "")};
}

FrameReader::FrameReader(std::size_t frame_max) : frame_max_(frame_max), chunk_(kIdleChunk), largest_(kLargeFirst) {}

MutableByteView FrameReader::space() {
  if (large_) {
    if (large_filled_ == large_->size()) {
      Buffer larger(std::min(large_size_, large_->size() * 2));
      std::ranges::copy(*large_, larger.begin());
      *large_ = std::move(larger);
    }
    return MutableByteView(*large_).subspan(large_filled_);
  }
  if (begin_ == end_) {
    begin_ = end_ = 0;
    if (chunk_.size() != kIdleChunk) chunk_ = Buffer(kIdleChunk);
  } else if (chunk_.size() == kIdleChunk) {
    Buffer larger(kChunk);
    std::copy_n(chunk_.begin(), end_, larger.begin());
    chunk_ = std::move(larger);
  } else if (end_ == chunk_.size()) {
    std::memmove(chunk_.data(), chunk_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  return MutableByteView(chunk_).subspan(end_);
}

void FrameReader::commit(std::size_t count) {
  if (large_) {
    large_filled_ += count;
    ORDEAL_CHECK(large_filled_ <= large_->size());
  } else {
    end_ += count;
    ORDEAL_CHECK(end_ <= chunk_.size());
  }
}

Result<std::optional<Slice>> FrameReader::next() {
  if (large_) {
    if (large_filled_ < large_size_) return std::nullopt;
    largest_ = std::max(largest_, large_size_);
    Slice frame = Slice::own(std::move(*large_));
    large_.reset();
    return frame;
  }
  const std::size_t waiting = end_ - begin_;
  if (waiting < kSizeField) return std::nullopt;
  const auto size = load_be<std::int32_t>(chunk_.data() + begin_);
  if (size < 0 || static_cast<std::size_t>(size) > frame_max_) {
    return fail(oversized_frame(size, frame_max_));
  }
  const std::size_t wanted = static_cast<std::size_t>(size);
  const std::uint8_t* from = chunk_.data() + begin_ + kSizeField;
  const std::size_t here = std::min(wanted, waiting - kSizeField);
  if (here == wanted) {
    begin_ += kSizeField + wanted;
    return Slice::own(Bytes(from, from + wanted));
  }
  if (kSizeField + wanted <= kChunk) return std::nullopt;
  large_size_ = wanted;
  large_filled_ = here;
  large_.emplace(std::min(wanted, largest_));
  std::copy_n(from, here, large_->begin());
  begin_ = end_ = 0;
  return std::nullopt;
}

}  // namespace ordeal::wire

// The end of a segment that is in memory but not yet in its file. An append hands over its bytes and continues, and a
// write ticket later writes them on a thread that may block.
//
// A Tail belongs to the run queue. The pieces and views that it returns are immutable and own their bytes, so any
// thread may use them.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/env/disk.h"

namespace ordeal::log {

// Bytes to append. With an owner they may be referenced until they are written; without one they are copied.
struct Source {
  Source(ByteView bytes) : view(bytes) {}                               // NOLINT(google-explicit-constructor)
  Source(const Bytes& bytes) : view(bytes) {}                           // NOLINT(google-explicit-constructor)
  Source(const Slice& slice) : view(slice.view), owner(slice.owner) {}  // NOLINT(google-explicit-constructor)

  ByteView view;
  std::shared_ptr<const void> owner;
};

// Consecutive bytes of a file, in pieces.
struct TailPart {
  std::uint64_t from = 0;
  std::vector<Slice> pieces;

  Status write_to(env::File& file) const;
};

class Tail {
 public:
  [[nodiscard]] bool empty() const { return pieces_.empty(); }
  [[nodiscard]] std::uint64_t end() const { return end_; }
  [[nodiscard]] std::uint64_t size() const { return end_ - begin_; }

  // `at` is the end of the file, or of the previously appended bytes.
  void take(std::uint64_t at, const Source& source);
  [[nodiscard]] TailPart all() const { return {begin_, {pieces_.begin(), pieces_.end()}}; }
  // The file has everything below `position`.
  void written(std::uint64_t position);

 private:
  // Small batches are copied here, so that they are written in few pieces and do not keep entire requests alive.
  struct Block {
    std::shared_ptr<std::uint8_t[]> bytes;
    std::size_t size = 0;
    std::size_t filled = 0;
  };
  void copy(ByteView bytes);

  std::deque<Slice> pieces_;  // from `begin_` on
  std::uint64_t begin_ = 0;
  std::uint64_t end_ = 0;
  Block block_;
};

// Returns a read-only view of the file followed by a snapshot of the tail.
std::shared_ptr<env::File> with_tail(std::shared_ptr<env::File> file, const Tail& tail);

}  // namespace ordeal::log

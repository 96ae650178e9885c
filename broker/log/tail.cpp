#include "broker/log/tail.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "broker/base/check.h"

namespace ordeal::log {
namespace {

constexpr std::size_t kZeroCopyMin = 16 << 10;  // from this size on, bytes with an owner are not copied
constexpr std::size_t kBlockMin = 4 << 10;
constexpr std::size_t kBlockMax = 64 << 10;

class FileWithTail final : public env::File {
 public:
  FileWithTail(std::shared_ptr<env::File> file, TailPart tail, std::uint64_t end)
      : file_(std::move(file)), tail_(std::move(tail)), end_(end) {}

  Result<std::size_t> read_at(std::uint64_t offset, MutableByteView buffer) override {
    const std::size_t wanted = in_file(offset, buffer.size());
    if (wanted > 0) {
      const auto got = file_->read_at(offset, buffer.first(wanted));
      if (!got || *got < wanted) return got;
    }
    return copy_tail(offset, buffer, wanted);
  }
  Result<std::optional<std::size_t>> read_cached(std::uint64_t offset, MutableByteView buffer) override {
    const std::size_t wanted = in_file(offset, buffer.size());
    if (wanted > 0) {
      auto got = file_->read_cached(offset, buffer.first(wanted));
      if (!got || got->value_or(0) < wanted) return got;
    }
    return copy_tail(offset, buffer, wanted);
  }
  Result<std::optional<Slice>> lend_cached(std::uint64_t offset, std::size_t size) override {
    if (offset + size <= tail_.from) return file_->lend_cached(offset, size);
    std::uint64_t begin = tail_.from;
    for (const Slice& piece : tail_.pieces) {
      const std::uint64_t end = begin + piece.view.size();
      if (offset >= begin && offset + size <= end) return piece.sub(offset - begin, size);
      begin = end;
    }
    return File::lend_cached(offset, size);  // the range is not contiguous
  }
  bool verify_lent(std::uint64_t offset, ByteView lent, const std::function<bool()>& check) override {
    return offset + lent.size() <= tail_.from ? file_->verify_lent(offset, lent, check) : check();
  }
  [[nodiscard]] Result<std::uint64_t> size() const override { return end_; }
  [[nodiscard]] WallMs modified() const override { return file_ ? file_->modified() : kNoTimestamp; }

  Status write_at(std::uint64_t, std::span<const ByteView>) override { return refuse(); }
  Status sync() override { return refuse(); }
  Status truncate(std::uint64_t) override { return refuse(); }
  Status preallocate(std::uint64_t) override { return refuse(); }

 private:
  [[nodiscard]] std::size_t in_file(std::uint64_t offset, std::size_t size) const {
    return offset < tail_.from ? static_cast<std::size_t>(std::min<std::uint64_t>(size, tail_.from - offset)) : 0;
  }
  // Continues after the first `done` bytes, and returns the new total.
  [[nodiscard]] std::size_t copy_tail(std::uint64_t offset, MutableByteView buffer, std::size_t done) const {
    std::uint64_t skip = offset + done - tail_.from;
    for (const Slice& piece : tail_.pieces) {
      if (done == buffer.size()) break;
      if (skip >= piece.view.size()) {
        skip -= piece.view.size();
        continue;
      }
      const std::size_t count = std::min<std::size_t>(buffer.size() - done, piece.view.size() - skip);
      std::memcpy(buffer.data() + done, piece.view.data() + skip, count);
      done += count;
      skip = 0;
    }
    return done;
  }
  static Status refuse() { return fail(Errc::internal, "a view of a segment was to be changed"); }

  const std::shared_ptr<env::File> file_;
  const TailPart tail_;
  const std::uint64_t end_;
};

}  // namespace

Status TailPart::write_to(env::File& file) const {
  if (pieces.empty()) return {};
  std::vector<ByteView> parts;
  parts.reserve(pieces.size());
  for (const Slice& piece : pieces) parts.push_back(piece.view);
  return file.write_at(from, parts);
}

void Tail::take(std::uint64_t at, const Source& source) {
  if (source.view.empty()) return;
  if (empty()) begin_ = end_ = at;
  ORDEAL_CHECK(at == end_, "bytes for {} after those up to {}", at, end_);
  if (source.owner && source.view.size() >= kZeroCopyMin) {
    pieces_.push_back({source.owner, source.view});
  } else {
    copy(source.view);
  }
  end_ += source.view.size();
}

void Tail::copy(ByteView bytes) {
  if (block_.size - block_.filled < bytes.size()) {
    const std::size_t size = std::max(bytes.size(), std::clamp(block_.size * 2, kBlockMin, kBlockMax));
    block_ = {std::make_shared_for_overwrite<std::uint8_t[]>(size), size, 0};
  }
  std::uint8_t* const to = block_.bytes.get() + block_.filled;
  std::memcpy(to, bytes.data(), bytes.size());
  block_.filled += bytes.size();
  const bool goes_on = !empty() && pieces_.back().owner == block_.bytes;
  if (goes_on) {
    ByteView& last = pieces_.back().view;
    last = {last.data(), last.size() + bytes.size()};
  } else {
    pieces_.push_back({block_.bytes, {to, bytes.size()}});
  }
}

void Tail::written(std::uint64_t position) {
  while (!empty() && begin_ < position) {
    ByteView& first = pieces_.front().view;
    const auto gone = static_cast<std::size_t>(std::min<std::uint64_t>(first.size(), position - begin_));
    begin_ += gone;
    first = first.subspan(gone);
    if (first.empty()) pieces_.pop_front();
  }
  if (empty()) block_ = {};
}

std::shared_ptr<env::File> with_tail(std::shared_ptr<env::File> file, const Tail& tail) {
  if (tail.empty()) return file;
  return std::make_shared<FileWithTail>(std::move(file), tail.all(), tail.end());
}

}  // namespace ordeal::log

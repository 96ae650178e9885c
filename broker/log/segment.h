// One segment: a .log file of whole batches and what is known of it in memory (indexes, timestamps, end).
//
// Invariants: size() bytes are exactly the batches noted so far; bytes past it belong to a write that failed.
// The file handle is shared with ReadPlans and FlushTickets, which may outlive the segment.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/env/disk.h"
#include "broker/log/log_index.h"
#include "broker/log/tail.h"
#include "broker/log/txn_index.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/record_batch.h"

namespace ordeal::log {

// "00000000000000000042.log"
std::string segment_file_name(Offset base, std::string_view suffix);
// The base offset of such a name; nullopt for other names or another suffix.
std::optional<Offset> parse_segment_name(std::string_view name, std::string_view suffix);

// Several may open a file that is not there yet: the first of them makes it.
Result<std::unique_ptr<env::File>> make_segment_file(env::Disk& disk, const std::string& name, env::OpenMode mode,
                                                     std::int64_t preallocate);

// The batches go first, and for good: without its side files a segment would come back as one in which nothing was
// aborted. They are nothing without it, and their removal reaches the disk before any name that comes later.
Status remove_segment_files(env::Disk& disk, const std::string& dir, Offset base);

// Where a batch in a segment lies and what the indexes need of it.
struct BatchFacts {
  Offset base = 0;
  Offset last = 0;
  std::uint32_t size = 0;
  WallMs max_timestamp = kNoTimestamp;
  LeaderEpoch epoch = kNoEpoch;
};
BatchFacts facts_of(const wire::BatchView& batch);

class Segment {
 public:
  static Result<std::unique_ptr<Segment>> create(env::Disk& disk, const std::string& dir, Offset base, WallMs now,
                                                 std::int64_t preallocate);
  // The same without the disk: the first ticket that writes to it makes the file, or write_tail().
  static std::unique_ptr<Segment> create_late(const std::string& dir, Offset base, WallMs now);
  // The successor of a segment that is being compacted, as <base>.log.cleaned; what stood there is gone.
  static Result<std::unique_ptr<Segment>> create_cleaned(env::Disk& disk, const std::string& dir, Offset base,
                                                         WallMs now);
  // Opens an existing .log; indexes stay empty until load_indexes() or note().
  static Result<std::unique_ptr<Segment>> open(env::Disk& disk, const std::string& dir, Offset base, WallMs now);

  Offset base() const { return base_; }
  Offset next_offset() const { return next_offset_; }
  std::uint64_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  const std::string& name() const { return name_; }  // path of the .log
  void renamed(std::string name) { name_ = std::move(name); }
  const std::shared_ptr<env::File>& file() const { return file_; }  // without the tail; null: not made yet
  void made(std::shared_ptr<env::File> file) {
    if (!file_) file_ = std::move(file);
  }
  std::shared_ptr<env::File> readable() const { return with_tail(file_, tail_); }
  LeaderEpoch last_epoch() const { return last_epoch_; }       // of the last batch; kNoEpoch when empty
  WallMs first_timestamp() const { return first_timestamp_; }  // of the first batch
  WallMs max_timestamp() const { return max_timestamp_; }
  // How old its newest record is. Of records without time only the file tells.
  WallMs newest() const {
    if (max_timestamp_ >= 0) return max_timestamp_;
    return file_ ? file_->modified() : kNoTimestamp;
  }
  const OffsetIndex& offsets() const { return offsets_; }
  const TimeIndex& times() const { return times_; }
  TxnIndex& aborted() { return aborted_; }
  const TxnIndex& aborted() const { return aborted_; }

  // Writes at the end. Nothing counts until note() tells of each batch in it.
  Status write(std::span<const ByteView> parts) { return file_->write_at(size_, parts); }
  // The same without the disk: the bytes stay in memory until a ticket has brought them to the file.
  void take(std::span<const Source> parts);
  const Tail& tail() const { return tail_; }
  bool lacks_bytes() const { return !tail_.empty() || empty(); }  // an empty one may stand after one that does
  void written(std::uint64_t position) { tail_.written(position); }
  Status write_tail(env::Disk& disk, std::int64_t preallocate);  // now, by the caller; makes the file if need be
  void note(const BatchFacts& batch, std::int32_t index_interval);
  bool fits(const BatchFacts& batch, std::int64_t segment_bytes, std::int32_t index_bytes) const;
  // How long the segment has been filling, by record time as Kafka counts it (by `now` for records without time).
  std::int64_t age_ms(WallMs record_timestamp, WallMs now) const;
  // Adds the closing entry of the time index. Indexes are to be written out after this.
  void seal();

  // Where to start reading for `offset`.
  std::uint64_t position_before(Offset offset) const { return offsets_.lookup(offset - base_); }

  // First offset of the batch that begins at `position`; kNoOffset if none of ours begins there.
  Result<Offset> base_at(std::uint64_t position) const;

  struct ScanEnd {
    std::uint64_t position = 0;  // after the last batch that the visitor took
    std::string bad;             // why the scan ended before the end of the file; empty if it did not
  };
  // Calls `visit` for each whole batch from `from` on; it says why a batch is to be refused, or returns nothing.
  using Visitor = std::function<std::optional<std::string>(const wire::BatchView&, std::uint64_t position)>;
  Result<ScanEnd> scan(std::uint64_t from, std::uint64_t end, const Visitor& visit) const {
    return scan_file(*readable(), name_, from, end, visit);
  }
  static Result<ScanEnd> scan_file(env::File& file, const std::string& name, std::uint64_t from, std::uint64_t end,
                                   const Visitor& visit);

  // Whether a file has a batch that ends with this offset and has this time, looked for from `begin` on. Nothing guards
  // the entries of a time index in their file, and a wrong one would hide records from lookups, or let retention delete
  // them.
  static Result<bool> holds(env::File& file, const std::string& name, std::uint64_t begin, std::uint64_t size,
                            Offset last, WallMs time);

  // Reads .index and .timeindex and notes the batches after the last entry. Errc::corrupt if they do not fit the log:
  // the caller then rebuilds by scanning.
  Status load_indexes(env::Disk& disk, std::int32_t index_interval);
  void forget();  // as before any note(): a rebuild begins
  Result<std::uint64_t> file_size() const { return file_->size(); }
  // Cuts the file after the batches that end at or before `offset` and syncs it; `from` is where a batch at or before
  // `offset` begins.
  // The file has everything (write_tail).
  Status truncate_to(Offset offset, std::uint64_t from, std::int32_t index_interval,
                     const mutation::Switches& switches);
  // Cuts the file to size(): after a scan that ended early.
  Status cut_tail();

  // Flush bookkeeping of PartitionLog: how much of size() a completed sync covers, and whether the indexes on disk are
  // those of the sealed segment.
  std::uint64_t flushed_size = 0;
  bool created_unflushed = false;
  bool indexes_unflushed = false;
  std::size_t aborted_flushed = 0;  // rows in the file
  std::uint64_t reserved = 0;       // blocks up to here were asked for, beyond what is written
  bool dirty() const {
    return flushed_size != size_ || created_unflushed || indexes_unflushed || aborted_flushed != aborted_.size();
  }

 private:
  Segment(std::string dir, Offset base, std::shared_ptr<env::File> file, WallMs now);

  const std::string dir_;
  const Offset base_;
  std::string name_;
  std::shared_ptr<env::File> file_;
  Tail tail_;
  const WallMs opened_at_;
  std::uint64_t size_ = 0;
  Offset next_offset_;
  OffsetIndex offsets_;
  TimeIndex times_;
  TxnIndex aborted_;  // kept by PartitionLog: which batches mean an aborted transaction only producer state tells
  std::uint64_t bytes_since_entry_ = 0;
  WallMs first_timestamp_ = kNoTimestamp;
  WallMs max_timestamp_ = kNoTimestamp;
  Offset max_timestamp_offset_ = kNoOffset;  // last offset of the batch that holds it
  LeaderEpoch last_epoch_ = kNoEpoch;
};

}  // namespace ordeal::log

// Making a log durable: what one flush holds, in which order it is synced, and the clean close.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/log/partition_log.h"
#include "broker/log/segment.h"

namespace ordeal::log {
namespace {

// A segment that has grown to the first reserves blocks by the second: a thousand idle partitions reserve nothing.
constexpr std::uint64_t kReservedFrom = 4 << 20;
constexpr std::uint64_t kReservedStep = 16 << 20;

}  // namespace

Status LateWrite::make(env::Disk& disk) {
  if (file) return {};
  auto made = make_segment_file(disk, name, env::OpenMode::create, preallocate);
  if (!made) return fail(made.error());
  file = std::move(*made);
  return {};
}

// A write into blocks that are there already waits for nobody; without them it may wait for the kernel to find some while
// it stores what came before.
Status LateWrite::run(env::Disk& disk) {
  ORDEAL_TRY(make(disk));
  if (reserve > 0) {
    const Status reserved = file->preallocate(reserve);
    (void)reserved;  // a full disk is the write's to report
  }
  const Status written = tail.write_to(*file);
  return written ? written : fail(written.error().at(name));
}

Status WriteTicket::run() {
  ORDEAL_CHECK(!ran_, "a write ticket runs once");
  ran_ = true;
  Status written = create_directory_ ? create_directory_() : Status{};
  for (LateWrite& part : parts_) {
    if (written) written = part.run(*disk_);
  }
  if (!written) failure_ = written.error();
  return written;
}

std::uint64_t PartitionLog::unwritten_bytes() const {
  std::uint64_t bytes = 0;
  for (auto it = segments_.rbegin(); it != segments_.rend() && it->second->lacks_bytes(); ++it) {
    bytes += it->second->tail().size();
  }
  return bytes;
}

LateWrite PartitionLog::late_write(Segment& segment) const {
  LateWrite late;
  late.name = segment.name();
  late.base = segment.base();
  late.size = segment.size();
  late.file = segment.file();
  late.tail = segment.tail().all();
  late.preallocate = config_.preallocate ? config_.segment_bytes : 0;
  if (!late.tail.pieces.empty() && !config_.preallocate && segment.size() >= kReservedFrom &&
      segment.size() > segment.reserved) {
    late.reserve = segment.reserved = segment.size() + kReservedStep;
  }
  return late;
}

WriteTicket PartitionLog::prepare_write() {
  WriteTicket ticket;
  ticket.disk_ = &disk_;
  ticket.create_directory_ = create_directory_;
  ticket.end_ = log_end_;
  // What is not written is always a suffix of the segments.
  for (auto it = segments_.rbegin(); it != segments_.rend() && it->second->lacks_bytes(); ++it) {
    ticket.parts_.push_back(late_write(*it->second));
  }
  std::ranges::reverse(ticket.parts_);
  return ticket;
}

Status PartitionLog::complete_write(const WriteTicket& ticket) {
  ORDEAL_CHECK(ticket.ran_, "{}: complete without a run", partition_.to_string());
  if (ticket.failure_) return fail_log(*ticket.failure_);
  ORDEAL_TRY(check_usable());
  create_directory_ = nullptr;
  for (const LateWrite& part : ticket.parts_) {
    const auto found = segments_.find(part.base);
    if (found == segments_.end()) continue;
    found->second->made(part.file);
    found->second->written(part.size);
  }
  written_end_ = std::max(written_end_, ticket.end_);
  return {};
}

Status FlushTicket::run() {
  ORDEAL_CHECK(!ran_, "a flush ticket runs once");
  ran_ = true;
  // A synced file without its name is lost all the same (E1). New segments get theirs first, so that from the moment
  // that bytes are safe they can also be found.
  const auto sync_names = [this]() -> Status {
    if (switches_->active(mutation::Bug::disk_no_dir_fsync)) return {};
    return disk_->sync_directory(dir_);
  };
  const auto work = [&]() -> Status {
    if (failure_) return fail(*failure_);
    if (create_directory_) ORDEAL_TRY(create_directory_());
    for (Part& part : parts_) ORDEAL_TRY(part.late.make(*disk_));
    if (sync_directory_) ORDEAL_TRY(sync_names());
    bool more_names = false;
    for (Part& part : parts_) {
      ORDEAL_TRY(part.late.run(*disk_));
      if (part.sealed && part.reserved) ORDEAL_TRY(part.late.file->truncate(part.late.size));
      if (auto synced = part.late.file->sync(); !synced) return fail(synced.error().at(part.late.name));
      // Before the marker counts: a reader that is not told of an abort takes the records for committed (E6).
      if (!part.aborted.empty()) {
        ORDEAL_TRY(write_txn_rows(*disk_, dir_, part.late.base, part.aborted_from, part.aborted));
        more_names = more_names || part.aborted_from == 0;
      }
      if (!part.sealed) continue;
      ORDEAL_TRY(write_index_files(*disk_, dir_, part.late.base, part.index, part.time_index));
      more_names = true;
    }
    for (const auto& [offset, content] : snapshots_) {
      ORDEAL_TRY(place_snapshot(*disk_, dir_ + "/" + segment_file_name(offset, ".snapshot"), content, *switches_));
      more_names = true;
    }
    if (epochs_) ORDEAL_TRY(place_epoch_file(*disk_, dir_, *epochs_, *switches_));
    return more_names || epochs_ ? sync_names() : Status{};
  };
  Status done = work();
  if (!done) failure_ = done.error();
  return done;
}

bool PartitionLog::needs_flush() const {
  if (!has_directory()) return log_end_ > 0;
  return flushed_end_ < log_end_ || epochs_dirty_ || directory_dirty_ || !pending_snapshots_.empty() ||
         segments_.rbegin()->second->dirty();
}

FlushTicket PartitionLog::prepare_flush() {
  ORDEAL_CHECK(!flush_outstanding_, "{}: a flush is on its way", partition_.to_string());
  FlushTicket ticket;
  ticket.disk_ = &disk_;
  ticket.switches_ = &switches_;
  ticket.dir_ = dir_;
  ticket.create_directory_ = create_directory_;
  ticket.end_ = log_end_;
  flush_outstanding_ = true;
  if (failure_) {
    ticket.failure_ = failure_;
    return ticket;
  }
  // What is not flushed is always a suffix of the segments.
  for (auto it = segments_.rbegin(); it != segments_.rend() && it->second->dirty(); ++it) {
    Segment& segment = *it->second;
    FlushTicket::Part part;
    part.late = late_write(segment);
    part.sealed = segment.indexes_unflushed;
    part.reserved = segment.reserved > 0;
    part.aborted_from = segment.aborted_flushed;
    part.aborted = segment.aborted().encode(part.aborted_from);
    if (part.sealed) {
      part.index = segment.offsets().encode();
      part.time_index = segment.times().encode();
    }
    ticket.parts_.push_back(std::move(part));
  }
  std::ranges::reverse(ticket.parts_);
  ticket.snapshots_.assign(pending_snapshots_.begin(), pending_snapshots_.end());
  if (epochs_dirty_) ticket.epochs_ = epochs_.encode();
  ticket.sync_directory_ = directory_dirty_;
  epochs_dirty_ = false;
  directory_dirty_ = false;
  return ticket;
}

Status PartitionLog::complete_flush(const FlushTicket& ticket) {
  ORDEAL_CHECK(flush_outstanding_ && ticket.ran_, "{}: complete without a run", partition_.to_string());
  flush_outstanding_ = false;
  if (ticket.failure_) return fail_log(*ticket.failure_);
  ORDEAL_TRY(check_usable());
  create_directory_ = nullptr;
  for (const FlushTicket::Part& part : ticket.parts_) {
    const auto found = segments_.find(part.late.base);
    if (found == segments_.end()) {  // deleted by retention meanwhile
      ORDEAL_MARK("log.flushed_segment_gone");
      continue;
    }
    Segment& segment = *found->second;
    segment.made(part.late.file);
    segment.written(part.late.size);
    segment.flushed_size = part.late.size;
    segment.created_unflushed = false;
    if (part.sealed) segment.indexes_unflushed = false;
    segment.aborted_flushed = part.aborted_from + part.aborted.size() / kTxnRowSize;
  }
  for (const auto& [offset, content] : ticket.snapshots_) {
    pending_snapshots_.erase(offset);
    snapshots_.insert(offset);
  }
  written_end_ = std::max(written_end_, ticket.end_);
  set_flushed_end(std::max(flushed_end_, ticket.end_));
  return {};
}

Status PartitionLog::flush() {
  FlushTicket ticket = prepare_flush();
  const Status ran = ticket.run();
  ORDEAL_TRY(complete_flush(ticket));
  return ran;
}

Status PartitionLog::close_clean() {
  ORDEAL_CHECK(!flush_outstanding_, "{}: closed while a flush is on its way", partition_.to_string());
  ORDEAL_TRY(check_usable());
  const Error closed{Errc::closed, partition_.to_string() + ": the log is closed"};
  if (!has_directory() && log_end_ == 0) {
    failure_ = closed;
    return {};
  }
  ORDEAL_TRY(settle_files());
  active().seal();
  pending_snapshots_[log_end_] = producers_.encode_snapshot();
  ORDEAL_TRY(flush());
  // Snapshots stay where a segment begins, as fallbacks, and at the end.
  const auto sweep = [this]() -> Status {
    const std::set<Offset> known = snapshots_;
    for (const Offset offset : known) {
      if (offset == log_end_ || segments_.contains(offset)) continue;
      ORDEAL_TRY(remove_if_there(disk_, path_of(offset, ".snapshot")));
      snapshots_.erase(offset);
    }
    return disk_.sync_directory(dir_);
  };
  if (auto swept = sweep(); !swept) return fail_log(swept.error());
  failure_ = closed;
  return {};
}

}  // namespace ordeal::log

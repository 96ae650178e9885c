// Opening a log: what a clean stop, a kill or a power cut left is turned into a log again.
//
// Below the recovery point bytes were synced and are trusted; a segment there is only rebuilt when its indexes do not
// fit, and damage is an error, never a cut. From the segment that holds the recovery point on, every batch is verified;
// at the first that is not whole, sound and next in line the log ends, and all later segments go. So the result is
// always a prefix of what was written and holds everything that was flushed.
// OpenHints::on_corruption restricts this truncation to what a crash can explain (recovery_corruption.cpp).
//
// Bytes that can be read are not bytes that are stored: after a failed sync the cache of the kernel may keep, and call
// clean, what the disk never took. So what a walk accepts above the recovery point is written again before it is
// synced and counts as flushed.
#include "broker/log/recovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/log/log_files.h"

namespace ordeal::log {

Result<std::unique_ptr<PartitionLog>> PartitionLog::open(env::Disk& disk, std::string dir, TopicPartition partition,
                                                         LogConfig config, OpenHints hints,
                                                         const mutation::Switches& switches, TraceSink& trace,
                                                         WallMs now, env::Buggify* buggify) {
  std::unique_ptr<PartitionLog> log(
      new PartitionLog(disk, std::move(dir), std::move(partition), std::move(config), switches, trace, buggify));
  Recovery recovery(*log, hints, now);
  if (auto done = recovery.run(); !done) return fail(done.error().at(log->partition_.to_string()));
  return log;
}

Status PartitionLog::Recovery::run() {
  // A name that was removed before a kill could still come back with a power cut, beside what is created from here on.
  if (!hints_.clean_shutdown) ORDEAL_TRY(log_.disk_.sync_directory(log_.dir_));
  ORDEAL_TRY(list_files());
  ORDEAL_TRY(load_epochs());
  stored_epochs_ = log_.epochs_;
  ORDEAL_TRY(open_segments());
  log_.log_end_ = log_.active().next_offset();
  log_.log_start_ = std::max(hints_.log_start, log_.segments_.begin()->first);
  ORDEAL_TRY(check_end());
  log_.recent_from_ = log_.next_recent_from_ = log_.log_end_;
  if (log_.log_end_ < log_.log_start_) {
    ORDEAL_MARK("log.recovered_below_start");
    ORDEAL_TRY(start_afresh(log_.log_start_));
  }
  return settle();
}

Status PartitionLog::Recovery::open_segments() {
  report_.walked = !hints_.clean_shutdown;
  if (bases_.empty()) return start_afresh(std::max<Offset>(hints_.log_start, 0));
  const auto above = bases_.upper_bound(hints_.recovery_point);
  floor_ = above == bases_.begin() ? *above : *std::prev(above);
  if (report_.walked) ORDEAL_MARK("log.unclean_start");
  if (report_.walked && log_.epochs_.truncate_from_end(floor_)) log_.epochs_dirty_ = true;
  Offset expected = *bases_.begin();
  for (const Offset base : bases_) {
    auto opened = Segment::open(log_.disk_, log_.dir_, base, now_);
    if (!opened) return fail(opened.error());
    Segment& segment = *log_.segments_.emplace(base, std::move(*opened)).first->second;
    const bool trusted = hints_.clean_shutdown || base < floor_;
    if (trusted && base < expected) {
      return fail(Errc::corrupt, fmt::format("{}: the segment before it reaches {}", segment.name(), expected));
    }
    if (base < expected || (base > expected && (trusted || base == floor_ || expected < hints_.committed))) {
      const std::string reason = fmt::format("{}: the segment before it ends at offset {}", segment.name(), expected);
      ORDEAL_TRY(suspect(reason));
      if (!trusted && hints_.on_corruption == OnCorruption::salvage) return fail(Errc::corrupt, reason);
    }
    if (trusted) {
      ORDEAL_TRY(load_trusted(segment));
    } else {
      // Compaction by another broker may leave nothing at the end of a segment; but what was never flushed has no gap,
      // unless a crash took the name of a whole segment.
      const bool gap = log_.config_.compacted && base > expected && base <= hints_.recovery_point;
      const bool in_line = base == expected || gap;
      if (!in_line) return drop_from(base, fmt::format("segment {} came where {} was expected", base, expected));
      ORDEAL_TRY(walk(segment, base));
    }
    expected = segment.next_offset();
    if (!report_.reason.empty()) {
      const auto next = bases_.upper_bound(base);
      return next == bases_.end() ? Status{} : drop_from(*next, report_.reason);
    }
  }
  return {};
}

// A segment whose every byte was flushed: its indexes are read, or rebuilt when they do not fit.
Status PartitionLog::Recovery::load_trusted(Segment& segment) {
  const bool last = segment.base() == *bases_.rbegin();
  const Status loaded = segment.load_indexes(log_.disk_, log_.config_.index_interval_bytes);
  if (!loaded) {
    const Errc code = loaded.error().code;
    if (code != Errc::corrupt && code != Errc::not_found) return loaded;
    ORDEAL_MARK("log.index_rebuilt");
    ORDEAL_TRY(walk(segment, segment.base()));
    if (damaged_) return fail(Errc::corrupt, report_.reason + ", in a segment that was flushed");
    ++report_.indexes_rebuilt;
  }
  ORDEAL_TRY(check_epochs(segment));
  ORDEAL_TRY(load_aborted(segment));
  segment.flushed_size = segment.size();
  if (last) return {};
  segment.seal();
  if (!loaded) {
    ORDEAL_TRY(
        write_index_files(log_.disk_, log_.dir_, segment.base(), segment.offsets().encode(), segment.times().encode()));
    log_.directory_dirty_ = true;
  }
  segment.indexes_unflushed = false;
  return {};
}

// The rows of a flushed segment were flushed before it; no file means no rows. One that makes no sense is made again.
Status PartitionLog::Recovery::load_aborted(Segment& segment) {
  const auto file = read_if_there(log_.disk_, log_.path_of(segment.base(), ".txnindex"));
  if (!file) return fail(file.error());
  if (!*file) return {};
  auto rows = TxnIndex::decode(**file);
  if (rows && (rows->rows().empty() || rows->rows().back().last < segment.next_offset())) {
    segment.aborted() = std::move(*rows);
    segment.aborted_flushed = segment.aborted().size();
    return {};
  }
  ORDEAL_MARK("log.txn_index_rebuilt");
  rows_from_ = std::min(rows_from_, segment.base());
  bad_rows_.insert(segment.base());  // the file stays until another takes its place: none would mean no rows
  ++report_.indexes_rebuilt;
  return {};
}

// Removes every segment from `base` on, the newest first.
Status PartitionLog::Recovery::drop_from(Offset base, const std::string& reason) {
  ORDEAL_MARK("log.recovery_dropped_segments");
  report_.reason = reason;
  const std::set<Offset> all = bases_;
  for (auto it = all.rbegin(); it != all.rend() && *it >= base; ++it) {
    auto opened = Segment::open(log_.disk_, log_.dir_, *it, now_);
    if (!opened) return fail(opened.error());
    const auto size = (*opened)->file_size();
    if (!size) return fail(size.error());
    report_.truncated_bytes += static_cast<std::int64_t>(*size);
    ++report_.segments_deleted;
    ORDEAL_TRY(log_.remove_segment(*it));
    bases_.erase(*it);
  }
  if (log_.segments_.empty()) return start_afresh(base);
  log_.active().indexes_unflushed = false;
  return {};
}

// No usable segment: an empty log at `offset`.
Status PartitionLog::Recovery::start_afresh(Offset offset) {
  while (!log_.segments_.empty()) {
    report_.truncated_bytes += static_cast<std::int64_t>(log_.segments_.rbegin()->second->size());
    ORDEAL_TRY(log_.remove_segment(log_.segments_.rbegin()->first));
  }
  auto created =
      Segment::create(log_.disk_, log_.dir_, offset, now_, log_.config_.preallocate ? log_.config_.segment_bytes : 0);
  if (!created) return fail(created.error());
  log_.segments_.emplace(offset, std::move(*created));
  log_.log_start_ = log_.log_end_ = offset;
  log_.directory_dirty_ = true;
  return {};
}

// Producers, and with them the aborted transactions of segments whose rows are not known.
Status PartitionLog::Recovery::collect_aborted() {
  // A crash may have taken the snapshot of a segment and left that of a later one. It is made again too: the segments
  // before it may be deleted one day.
  Offset missing = kEveryRow;
  for (auto it = log_.segments_.begin(); report_.walked && it != log_.segments_.end(); ++it) {
    if (it == log_.segments_.begin() || log_.snapshots_.contains(it->first)) continue;
    missing = it->first;
    break;
  }
  ORDEAL_TRY(log_.rebuild_producers(now_, rows_from_, missing));
  for (const Offset base : bad_rows_) {
    const auto found = log_.segments_.find(base);
    if (found == log_.segments_.end()) continue;
    Segment& segment = *found->second;
    if (segment.aborted().size() == 0) {
      ORDEAL_TRY(remove_if_there(log_.disk_, log_.path_of(base, ".txnindex")));
    } else {
      ORDEAL_TRY(place_file(log_.disk_, log_.path_of(base, ".txnindex"), segment.aborted().encode(), true));
    }
    segment.aborted_flushed = segment.aborted().size();
    log_.directory_dirty_ = true;
  }
  return {};
}

// Segments stand: epochs and producers are made to fit them, and an unclean start is made durable.
Status PartitionLog::Recovery::settle() {
  if (log_.epochs_.truncate_from_end(log_.log_end_)) log_.epochs_dirty_ = true;
  if (log_.epochs_.truncate_from_start(log_.log_start_)) log_.epochs_dirty_ = true;
  ORDEAL_TRY(complete_epochs());
  ORDEAL_TRY(log_.remove_snapshots_above(log_.log_end_));
  ORDEAL_TRY(collect_aborted());
  log_.recovery_point_max_ = std::max(hints_.recovery_point, Offset{0});
  log_.cleaned_end_ = std::min(hints_.cleaned, log_.log_end_);
  log_.recovery_ = report_;
  if (!report_.walked) {
    log_.set_flushed_end(log_.log_end_);
    return {};
  }
  log_.directory_dirty_ = true;
  if (log_.epochs_.entries() == stored_epochs_.entries() && !log_.epochs_.empty()) log_.epochs_dirty_ = false;
  ORDEAL_TRY(log_.flush());
  log_.trace_.info("log.recovered", {{"topic", log_.partition_.topic},
                                     {"partition", log_.partition_.partition},
                                     {"start", log_.log_start_},
                                     {"end", log_.log_end_},
                                     {"flushed", hints_.recovery_point},
                                     {"truncated_bytes", report_.truncated_bytes},
                                     {"reason", std::string_view(report_.reason)}});
  return {};
}

}  // namespace ordeal::log

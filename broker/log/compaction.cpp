// The log's side of compaction: what a pass may read, and how its result takes the place of the segments it read.
//
// A successor takes over in steps that a crash may fall between: it gets its .swap name (from then on it is the truth:
// recovery finishes what follows), its predecessors and their indexes go, its own indexes get their names, and last it
// takes the name of the first of them. Each step is synced before the next.
#include <algorithm>
#include <limits>

#include "broker/base/invariant.h"
#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/log/partition_log.h"
#include "broker/log/segment.h"

namespace ordeal::log {
namespace {

bool waited(WallMs since, std::int64_t lag, WallMs now) { return since >= 0 && now - since >= lag; }

}  // namespace

// Where the active segment begins, or the first that is not flushed, not stable, or too fresh.
Offset PartitionLog::cleanable_end(WallMs now, Offset high_watermark) const {
  const Offset bound = last_stable(high_watermark);
  Offset end = segments_.begin()->first;
  for (auto it = segments_.begin(); std::next(it) != segments_.end(); ++it) {
    const Segment& segment = *it->second;
    const Offset next = std::next(it)->first;
    const bool fresh = config_.min_compaction_lag_ms > 0 && !segment.empty() &&
                       !waited(segment.newest(), config_.min_compaction_lag_ms, now);
    if (segment.dirty() || fresh) break;
    // What may yet be cut replaces nothing that is committed (KAFKA-13194).
    if (next > bound && !switches_.active(mutation::Bug::compact_above_hw)) break;
    end = next;
  }
  return end;
}

bool PartitionLog::cleaning_waits_for_flush() const {
  // What is not flushed is always a suffix of the segments.
  return config_.compacted && !uncleanable_ && segments_.size() > 1 && std::next(segments_.rbegin())->second->dirty();
}

std::optional<std::int32_t> PartitionLog::cleaning_due(WallMs now, Offset high_watermark) const {
  if (!config_.compacted || uncleanable_ || failure_ || files_outstanding_ || needs_files()) return std::nullopt;
  const Offset end = cleanable_end(now, high_watermark);
  std::int64_t clean = 0;
  std::int64_t dirty = 0;
  bool late = false;
  for (auto it = segments_.begin(); it != segments_.end() && it->first < end; ++it) {
    const bool done = std::next(it)->first <= cleaned_end_;
    (done ? clean : dirty) += static_cast<std::int64_t>(it->second->size());
    late = late || (!done && config_.max_compaction_lag_ms < std::numeric_limits<std::int64_t>::max() &&
                    waited(it->second->first_timestamp(), config_.max_compaction_lag_ms, now));
  }
  if (dirty == 0) return std::nullopt;
  const auto permille = static_cast<std::int32_t>(dirty * 1000 / (clean + dirty));
  if (permille < config_.min_cleanable_dirty_permille && !late && !rare("log.clean_early")) return std::nullopt;
  return permille;
}

CleanTicket PartitionLog::prepare_cleaning(WallMs now, Offset high_watermark) const {
  CleanTicket ticket;
  if (failure_ || uncleanable_) return ticket;
  ticket.disk_ = &disk_;
  ticket.switches_ = &switches_;
  ticket.dir_ = dir_;
  ticket.config_ = config_;
  ticket.now_ = now;
  ticket.dirty_from_ = std::max(cleaned_end_, segments_.begin()->first);
  ticket.end_ = cleanable_end(now, high_watermark);
  ticket.generation_ = generation_;
  if (ticket.end_ <= ticket.dirty_from_) return ticket;
  ORDEAL_INVARIANT("OffsetsOrdered", ticket.end_ <= last_stable(high_watermark),
                   "{} is compacted up to offset {}, which is not stable", partition_.to_string(), ticket.end_);
  for (auto it = segments_.begin(); it != segments_.end() && it->first < ticket.end_; ++it) {
    const Segment& segment = *it->second;
    ticket.sources_.push_back({it->first, std::next(it)->first, segment.size(), segment.name(), segment.file()});
  }
  ticket.aborted_ = aborted_between(segments_.begin()->first, ticket.end_);
  for (const auto& [id, entry] : producers_.entries()) {
    // The last that is committed: what comes after it may yet be cut.
    CleanTicket::LastBatch last{kNoOffset, !entry.batches.empty(), entry.epoch};
    for (const ProducerBatch& batch : entry.batches) {
      if (batch.last_offset >= high_watermark) break;
      last = {batch.last_offset, false, entry.epoch};
    }
    ticket.last_batches_[id] = last;
  }
  return ticket;
}

bool PartitionLog::still_there(const CleanTicket& ticket, const CleanTicket::Group& group) const {
  for (std::size_t i = group.first; i < group.first + group.count; ++i) {
    const auto found = segments_.find(ticket.sources_[i].base);
    if (found == segments_.end() || found->second->file() != ticket.sources_[i].file) return false;
  }
  return true;
}

Result<bool> PartitionLog::complete_cleaning(CleanTicket& ticket) {
  ORDEAL_TRY(check_usable());
  if (ticket.failure_ && ticket.failure_->code != Errc::corrupt) return fail(fail_log(*ticket.failure_).error());
  if (ticket.failure_ && ticket.generation_ == generation_) {
    ORDEAL_MARK("log.uncleanable");
    uncleanable_ = true;
    trace_.warn("log.uncleanable", {{"topic", partition_.topic},
                                    {"partition", partition_.partition},
                                    {"error", std::string_view(ticket.failure_->text)}});
  }
  const bool valid = ticket.done_ && ticket.generation_ == generation_;
  if (valid) ORDEAL_TRY(note_purge(ticket.purged_end_));
  bool all = valid;
  bool swapped = false;
  for (CleanTicket::Group& group : ticket.groups_) {
    const bool good = valid && still_there(ticket, group);
    all = all && good;
    if (!group.cleaned) continue;
    if (!good) {
      ORDEAL_MARK("log.cleaning_void");
      const Status dropped = drop_cleaned(ticket.sources_[group.first].base);
      if (!dropped) return fail(fail_log(dropped.error()).error());
      continue;
    }
    if (auto done = swap_in(ticket, group); !done) return fail(fail_log(done.error()).error());
    swapped = true;
  }
  if (!all) return swapped;
  cleaned_end_ = std::max(cleaned_end_, ticket.end_);
  trace_.debug("log.cleaned", {{"topic", partition_.topic},
                               {"partition", partition_.partition},
                               {"from", ticket.dirty_from_},
                               {"to", ticket.end_}});
  return swapped;
}

Status PartitionLog::note_purge(Offset end) {
  if (end <= purged_end_) return {};
  const Status noted = change_files([disk = &disk_, dir = dir_, path = path_of(end, kPurgedSuffix),
                                     previous = path_of(std::exchange(purged_end_, end), kPurgedSuffix)]() -> Status {
    ORDEAL_TRY(place_file(*disk, path, {}, true));
    ORDEAL_TRY(disk->sync_directory(dir));
    return remove_if_there(*disk, previous);
  });
  return noted ? Status{} : fail_log(noted.error());
}

Status PartitionLog::raise_purged_end(Offset end) {
  ORDEAL_TRY(note_purge(end));
  return settle_files();
}

Status PartitionLog::drop_cleaned(Offset base) {
  return change_files([disk = &disk_, path = path_of(base, "")]() -> Status {
    for (const char* suffix : {".log", ".index", ".timeindex", ".txnindex"}) {
      ORDEAL_TRY(remove_if_there(*disk, path + suffix + ".cleaned"));
    }
    return {};
  });
}

// In memory the successor takes over at once: what reads or has read the old files keeps them open.
Status PartitionLog::swap_in(const CleanTicket& ticket, CleanTicket::Group& group) {
  const Offset base = ticket.sources_[group.first].base;
  Segment& cleaned = *group.cleaned;
  std::vector<std::shared_ptr<Segment>> gone;
  for (std::size_t i = group.first + group.count - 1; i > group.first; --i) {
    gone.push_back(take_segment(ticket.sources_[i].base));
  }
  const bool aborted = cleaned.aborted().size() > 0;
  cleaned.renamed(path_of(base, ".log"));
  cleaned.flushed_size = cleaned.size();
  cleaned.indexes_unflushed = false;
  cleaned.aborted_flushed = cleaned.aborted().size();
  std::shared_ptr<Segment> replaced = std::exchange(segments_[base], std::move(group.cleaned));
  return change_files([disk = &disk_, dir = dir_, path = path_of(base, ""), gone = std::move(gone), aborted,
                       replaced = std::move(replaced)]() -> Status {
    ORDEAL_TRY(disk->rename(path + kCleanedLog, path + kSwapLog));
    ORDEAL_TRY(disk->sync_directory(dir));
    for (const std::shared_ptr<Segment>& segment : gone) {
      ORDEAL_TRY(remove_segment_files(*disk, dir, segment->base()));
    }
    for (const char* suffix : {".index", ".timeindex", ".txnindex"}) ORDEAL_TRY(remove_if_there(*disk, path + suffix));
    for (const char* suffix : {".index", ".timeindex"}) {
      ORDEAL_TRY(disk->rename(path + suffix + ".cleaned", path + suffix));
    }
    if (aborted) ORDEAL_TRY(disk->rename(path + ".txnindex.cleaned", path + ".txnindex"));
    ORDEAL_TRY(disk->sync_directory(dir));
    ORDEAL_TRY(disk->rename(path + kSwapLog, path + ".log"));
    return disk->sync_directory(dir);
  });
}

}  // namespace ordeal::log

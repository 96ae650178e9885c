// Reading whole batches: planned on the run queue, one pread anywhere, cut to what was asked for.
//
// The index is a hint of where to begin: one that leads past the wanted offset costs time and an event, never a record.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/log/batch_reader.h"
#include "broker/log/partition_log.h"
#include "broker/log/segment.h"

namespace ordeal::log {

namespace {
constexpr std::size_t kLendMin = 64 << 10;

// Returns the first index entry at or after `position`.
auto index_entry_at(const Segment& segment, std::uint64_t position) {
  return std::ranges::lower_bound(segment.offsets().entries(), static_cast<std::int32_t>(position), {},
                                  &OffsetIndex::Entry::position);
}
}  // namespace

Result<ReadPlan> PartitionLog::plan_read(Offset from, std::size_t max_bytes, Offset limit, bool at_least_one) const {
  ORDEAL_TRY(check_usable());
  if (from < log_start_ || from > log_end_) {
    return fail(Errc::out_of_range,
                fmt::format("{}: offset {} is outside [{}, {}]", partition_.to_string(), from, log_start_, log_end_));
  }
  ReadPlan plan;
  plan.generation_ = generation_;
  plan.limit_ = std::min(limit, log_end_);
  plan.from_ = plan.reached_ = from;
  if (from >= plan.limit_) return plan;
  auto segment = segment_of(from);
  // Compaction may leave nothing between the last batch of a segment and the next one's base.
  while (segment != segments_.end() && (segment->second->next_offset() <= from || segment->second->empty())) ++segment;
  if (segment == segments_.end()) return plan;
  plan.file_ = segment->second->readable();
  plan.name_ = segment->second->name();
  plan.position_ = segment->second->position_before(from);
  plan.end_position_ = segment->second->size();
  plan.segment_end_ = segment->second->next_offset();
  plan.segment_base_ = segment->first;
  const auto indexed = index_entry_at(*segment->second, plan.position_);
  if (indexed != segment->second->offsets().entries().end()) plan.indexed_last_ = segment->first + indexed->last;
  // That mutation never compares the epoch history with the batches.
  if (!switches_.is_on(mutation::Bug::disk_epoch_ckpt_unsynced)) {
    plan.epochs_.assign(epochs_.epoch_of(from), from);
    const auto& epochs = epochs_.entries();
    for (auto it = std::ranges::upper_bound(epochs, from, {}, &EpochEntry::start);
         it != epochs.end() && it->start < plan.segment_end_; ++it) {
      plan.epochs_.assign(it->epoch, it->start);
    }
  }
  plan.switches_ = &switches_;
  plan.recent_ = from >= recent_from_;
  plan.bytes_max_ = at_least_one && rare("log.read_one_batch") ? 1 : max_bytes;
  plan.slack_ = static_cast<std::size_t>(config_.index_interval_bytes) * 2;
  plan.at_least_one_ = at_least_one;
  plan.lend_min_ = rare("log.lend_little") ? 1 : kLendMin;
  return plan;
}

Result<Slice> PartitionLog::read(Offset from, std::size_t max_bytes, Offset limit, bool at_least_one) const {
  auto plan = plan_read(from, max_bytes, limit, at_least_one);
  if (!plan) return fail(plan.error());
  auto records = plan->run();
  return told(*plan, std::move(records));
}

Result<std::optional<Slice>> PartitionLog::read_cached(ReadPlan& plan) const {
  return told_cached(plan, rare("log.read_from_disk") ? std::nullopt : plan.run_cached());
}

Result<std::optional<Slice>> PartitionLog::lend_cached(ReadPlan& plan) const {
  return told_cached(plan, rare("log.read_from_disk") ? std::nullopt : plan.lend_cached());
}

Result<std::optional<Slice>> PartitionLog::told_cached(const ReadPlan& plan,
                                                       Result<std::optional<Slice>> records) const {
  if (records && !*records) return std::nullopt;
  auto known = told(plan, records ? Result<Slice>(std::move(**records)) : fail(records.error()));
  if (!known) return fail(known.error());
  return std::move(*known);
}

Result<Slice> PartitionLog::told(const ReadPlan& plan, Result<Slice> records) const {
  if (const auto found = plan.past_target()) trace_past_target(*segment_of(plan.from_)->second, plan.from_, *found);
  if (!records) {
    ORDEAL_MARK("log.read_failed");
    if (records.error().code == Errc::corrupt) mark_corrupt(records.error().text);
    trace_.warn("log.read_failed", {{"topic", partition_.topic},
                                    {"partition", partition_.partition},
                                    {"offset", plan.from_},
                                    {"error", std::string_view(records.error().text)}});
  }
  return records;
}

// Lookups never pass the target. The index is a hint that decides how far there is to scan, so one that does costs time
// and an event, never a record.
void PartitionLog::trace_past_target(const Segment& segment, Offset target, Offset found) const {
  ORDEAL_MARK("log.index_past_target");
  trace_.warn("log.index_past_target", {{"topic", partition_.topic},
                                        {"partition", partition_.partition},
                                        {"path", std::string_view(segment.name())},
                                        {"target", target},
                                        {"found", found}});
}

Result<std::uint64_t> PartitionLog::start_in(const Segment& segment, Offset offset) const {
  const std::uint64_t position = segment.position_before(offset);
  if (position == 0) return position;
  const auto found = segment.base_at(position);
  if (!found) return fail(found.error());
  if (*found != kNoOffset && *found <= offset) return position;
  trace_past_target(segment, offset, *found);
  return std::uint64_t{0};
}

Result<Offset> PartitionLog::end_after_truncation(Offset offset) const {
  if (offset >= log_end_) return log_end_;
  const Segment& segment = *segment_of(offset)->second;
  const auto entry = index_entry_at(segment, segment.position_before(offset));
  const Offset first = segment.base() + (entry == segment.offsets().entries().begin() ? 0 : std::prev(entry)->last);
  Offset end = segment.base();
  for (Offset next = std::max(first, log_start_); next <= offset;) {
    auto plan = plan_read(next, static_cast<std::size_t>(config_.index_interval_bytes), log_end_);
    if (!plan) return fail(plan.error());
    const auto records = told(*plan, plan->run());
    if (!records) return fail(records.error());
    if (records->empty()) break;
    for (wire::BatchIterator batches(records->view); const auto batch = batches.next();)
      if (batch->last_offset() < offset) end = batch->next_offset();
    next = plan->reached();
  }
  return end;
}

Result<Slice> ReadPlan::run() {
  auto records = read(true);
  if (!records && records.error().code == Errc::corrupt) records = read(true);  // the error may be transient
  if (!records) return fail(records.error());
  return std::move(**records);
}

// Offsets tell whether the reader may have more of this segment; how many bytes that is, only its end tells roughly.
void ReadPlan::note(std::uint64_t begin, std::size_t size, Offset reached) {
  reached_ = reached;
  available_ = reached < std::min(limit_, segment_end_) ? end_position_ - begin : size;
}

Result<std::optional<Slice>> ReadPlan::lend_cached() {
  if (!file_ || position_ + lend_min_ > end_position_) return run_cached();
  BatchReader reader(*this, BatchReader::Mode::headers_only);
  const auto selected = reader.select(position_);
  if (!selected || selected->size < lend_min_) return run_cached();  // which also says what is wrong
  auto lent = file_->lend_cached(*selected->begin, selected->size);
  if (!lent || (*lent && !recent_ && !reader.verify_lent((*lent)->view))) return run_cached();
  if (*lent) note(*selected->begin, selected->size, selected->reached);
  return lent;
}

Result<std::optional<Slice>> ReadPlan::read(bool may_wait) {
  if (!file_) return Slice{};
  const auto mode = may_wait ? BatchReader::Mode::blocking : BatchReader::Mode::cached;
  std::optional<BatchReader> reader(std::in_place, *this, mode);
  auto selected = reader->select(position_);
  const bool corrupt = !selected && selected.error().code == Errc::corrupt;
  if (!may_wait && !selected && (corrupt || selected.error().code == Errc::timed_out)) return std::nullopt;
  if (corrupt && position_ > 0 && !reader->start_verified()) {
    // Either the index entry or the batch is wrong. A scan from the start of the segment shows which.
    const Offset found = reader->first_offset();
    selected = reader.emplace(*this, mode).select(0);
    if (selected && (found == kNoOffset || found > from_)) past_target_ = found;
  }
  if (!selected) return fail(selected.error());
  reached_ = selected->reached;
  if (selected->begin) note(*selected->begin, selected->size, selected->reached);
  return reader->records();
}

}  // namespace ordeal::log

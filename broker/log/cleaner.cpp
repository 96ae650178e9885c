// One pass of compaction over copies of what the log had when it was prepared; cleaner.h has the rules.
#include "broker/log/cleaner.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/wire/batch_filter.h"

namespace ordeal::log {

using mutation::Bug;

namespace {

// What the map of keys may take; the pass then covers fewer segments. One is always covered.
constexpr std::size_t kMapBytes = 64 << 20;
constexpr std::size_t kMapEntryBytes = 96;  // of a key, besides its own bytes

}  // namespace

Status CleanTicket::run() {
  const auto work = [&]() -> Status {
    ORDEAL_TRY(build_map());
    form_groups();
    TxnFilter filter(aborted_);
    for (Group& group : groups_) ORDEAL_TRY(clean(group, filter));
    return disk_->sync_directory(dir_);
  };
  Status done = work();
  newest_.clear();
  if (*stopped_) return {};
  if (!done) failure_ = done.error();
  done_ = done.has_value();
  return done;
}

// Every batch of a source with its position, until one is refused or the pass is stopped.
Status CleanTicket::scan(const Source& source,
                         const std::function<Status(const wire::BatchView&, std::uint64_t)>& visit) const {
  Status bad;
  Offset next = source.base;
  const auto each = [&](const wire::BatchView& batch, std::uint64_t position) -> std::optional<std::string> {
    if (*stopped_) return std::string("stopped");
    // Rewriting a corrupt batch would give it a valid CRC, and a corrupt key could delete another key's records.
    if (batch.base_offset() < next || batch.last_offset() >= source.end || !checksum_good(batch, *switches_)) {
      return fmt::format("the batch at byte {} is corrupt", position);
    }
    next = batch.next_offset();
    bad = visit(batch, position);
    return bad ? std::nullopt : std::optional(bad.error().text);
  };
  const auto end = Segment::scan_file(*source.file, source.name, 0, source.size, each);
  if (!end) return fail(end.error());
  if (*stopped_) return fail(Errc::closed, "the pass was stopped");
  if (!bad) return bad;
  if (!end->bad.empty()) return fail(Errc::corrupt, fmt::format("{}: {}", source.name, end->bad));
  return {};
}

// The newest offset of each key in the part that was never cleaned. Ends the pass early when it gets too large.
Status CleanTicket::build_map() {
  TxnFilter filter(aborted_);
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const Source& source = sources_[i];
    if (source.end <= dirty_from_) continue;
    const auto note_keys = [&](const wire::BatchView& batch, std::uint64_t) -> Status {
      if (filter.discardable(batch) || batch.is_control() || batch.last_offset() < dirty_from_) return {};
      auto reader = wire::RecordReader::open(batch);
      if (!reader) return fail(reader.error().at(source.name));
      wire::Record record;
      while (true) {
        const auto more = reader->next(record);
        if (!more) return fail(more.error().at(source.name));
        if (!*more) return {};
        if (!record.key || record.offset < dirty_from_) continue;
        const auto [at, fresh] = newest_.insert_or_assign(std::string(as_text(*record.key)), record.offset);
        if (fresh) bytes += record.key->size() + kMapEntryBytes;
      }
    };
    ORDEAL_TRY(scan(source, note_keys));
    if (bytes > kMapBytes && i + 1 < sources_.size()) {
      ORDEAL_MARK("cleaner.map_full");
      end_ = source.end;
      sources_.resize(i + 1);
    }
  }
  return {};
}

void CleanTicket::form_groups() {
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const Source& source = sources_[i];
    const auto limit = static_cast<std::uint64_t>(std::min<std::int64_t>(config_.segment_bytes, INT32_MAX));
    const bool fits = !groups_.empty() && bytes + source.size <= limit &&
                      source.end - sources_[groups_.back().first].base <= std::numeric_limits<std::int32_t>::max();
    if (fits) {
      ++groups_.back().count;
      bytes += source.size;
    } else {
      groups_.push_back({i, 1, nullptr});
      bytes = source.size;
    }
  }
}

Status CleanTicket::clean(Group& group, TxnFilter& filter) {
  const Source& first = sources_[group.first];
  auto created = Segment::create_cleaned(*disk_, dir_, first.base, now_);
  if (!created) return fail(created.error());
  Segment& into = **created;
  bool changed = group.count > 1;
  LeaderEpoch epoch = 0;
  for (std::size_t i = group.first; i < group.first + group.count; ++i) {
    const Source& source = sources_[i];
    const bool last_source = i + 1 == group.first + group.count;
    const auto clean_one = [&](const wire::BatchView& batch, std::uint64_t position) {
      // Recovery and followers rebuild the epoch history from the batches. Without an epoch's first header, the
      // previous epoch would seem to end later, and a follower would keep its divergent records up to there.
      const bool begins_epoch = std::exchange(epoch, batch.partition_leader_epoch()) < batch.partition_leader_epoch();
      const bool ends_group = last_source && position + batch.size() == source.size;
      return clean_batch(batch, begins_epoch || ends_group, filter, into, changed);
    };
    ORDEAL_TRY(scan(source, clean_one));
  }
  for (const AbortedTxn& row : filter.take_rows()) into.aborted().append(row);
  if (!changed) return disk_->remove(into.name());
  into.seal();
  ORDEAL_TRY(into.file()->sync());
  ORDEAL_TRY(write_cleaned(*disk_, dir_, first.base, ".index", into.offsets().encode()));
  ORDEAL_TRY(write_cleaned(*disk_, dir_, first.base, ".timeindex", into.times().encode()));
  if (into.aborted().size() > 0) {
    ORDEAL_TRY(write_cleaned(*disk_, dir_, first.base, ".txnindex", into.aborted().encode()));
  }
  group.cleaned = std::move(*created);
  return {};
}

bool CleanTicket::is_last_of_producer(const wire::BatchView& batch) const {
  if (!batch.has_producer_id()) return false;
  const auto found = last_batches_.find(batch.producer_id());
  if (found == last_batches_.end()) return false;
  if (found->second.any && !batch.is_control()) return true;
  if (found->second.data != kNoOffset) return batch.last_offset() == found->second.data;
  return batch.is_control() && batch.producer_epoch() == found->second.epoch;
}

bool CleanTicket::retained(const wire::Record& record, bool expired) {
  if (!record.key) return false;  // from before the topic was compacted
  const auto newest = newest_.find(as_text(*record.key));
  if (newest != newest_.end() && record.offset < newest->second) return false;
  if (record.value || !expired) return true;
  purged_end_ = record.offset + 1;
  return false;
}

Status CleanTicket::clean_batch(const wire::BatchView& batch, bool is_boundary, TxnFilter& filter, Segment& into,
                                bool& changed) {
  const bool discardable = filter.discardable(batch);
  const bool control = batch.is_control();
  const bool over = may_purge_ && batch.has_delete_horizon() && batch.base_timestamp() <= now_;
  // A marker outlives what it ends: without it, that would belong to the producer's next transaction (KAFKA-13727).
  const bool early = control && !discardable && switches_->active(Bug::compact_drop_marker_early);
  const bool drop = early || (discardable && (!control || over || batch.record_count() == 0));
  if (drop && control && batch.record_count() > 0) purged_end_ = batch.next_offset();
  auto reader = wire::RecordReader::open(batch);
  if (!reader) return fail(reader.error());
  std::vector<wire::Record> kept;
  bool tombstones = false;
  wire::Record record;
  while (!drop) {
    const auto more = reader->next(record);
    if (!more) return fail(more.error());
    if (!*more) break;
    if (!control && !retained(record, over)) continue;
    tombstones = tombstones || (!control && !record.value);
    kept.push_back(record);
  }
  const bool all = !drop && kept.size() == static_cast<std::size_t>(batch.record_count());
  if (kept.empty()) {
    const bool needed = is_boundary || (is_last_of_producer(batch) &&
                                        !switches_->active(Bug::idem_compact_drops_last_seq));
    if (!needed) {
      changed = true;
      return {};
    }
    if (batch.record_count() == 0) return write(batch.bytes(), into);
    ORDEAL_MARK("cleaner.empty_batch_kept");
    changed = true;
    return write(wire::filtered_batch(batch, {}, std::nullopt), into);
  }
  std::optional<WallMs> horizon;
  if ((tombstones || (control && discardable)) && !batch.has_delete_horizon()) {
    const bool never = config_.delete_retention_ms > std::numeric_limits<WallMs>::max() - now_;
    horizon = never ? std::numeric_limits<WallMs>::max() : now_ + config_.delete_retention_ms;
  }
  if (all && !horizon) return write(batch.bytes(), into);
  changed = true;
  return write(wire::filtered_batch(batch, kept, horizon), into);
}

Status CleanTicket::write(ByteView batch, Segment& into) {
  ORDEAL_TRY(into.write(std::span<const ByteView>(&batch, 1)));
  const auto view = wire::BatchView::parse(batch);
  if (!view) return fail(view.error());
  into.note(facts_of(*view), config_.index_interval_bytes);
  return {};
}

}  // namespace ordeal::log

// Recovery: batches are read one by one, for what the indexes and checkpoints do not say or cannot be trusted to.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/log/recovery.h"

namespace ordeal::log {

namespace {
constexpr std::uint64_t kRewriteChunk = 1 << 20;
}  // namespace

// Whether the batches are asked when the checkpoint may say too little. The bug that writes it unsynced believes it
// too.
bool PartitionLog::Recovery::epochs_doubted() const {
  return !log_.switches_.is_on(mutation::Bug::disk_epoch_ckpt_unsynced);
}

// The checkpoint may be older than the segment (after a truncation a recovery point can cover what no flush did), and
// what it lacks are its newest entries: then the last batch's epoch is not the one it names.
Status PartitionLog::Recovery::check_epochs(const Segment& segment) {
  if (segment.empty() || log_.epochs_.epoch_of(segment.next_offset() - 1) == segment.last_epoch()) return {};
  if (!epochs_doubted()) return {};
  ORDEAL_TRY(compare_epoch(segment.next_offset() - 1, segment.last_epoch()));
  ORDEAL_MARK("log.epochs_rebuilt");
  log_.epochs_.truncate_from_end(segment.base());
  log_.epochs_dirty_ = true;
  const auto end =
      segment.scan(0, segment.size(), [&](const wire::BatchView& batch, std::uint64_t) -> std::optional<std::string> {
        note_rebuilt_epoch(log_.epochs_, batch, batch.base_offset(), log_.switches_);
        return std::nullopt;
      });
  if (!end) return fail(end.error());
  return {};
}

std::optional<std::string> PartitionLog::Recovery::why_not_next(const wire::BatchView& batch, const Segment& segment,
                                                                Offset expected) const {
  // A gap inside a file is compaction's, here or at the leader it was copied from, whatever the topic's policy is now:
  // had a crash taken something, the bytes after it would make no sense.
  if (batch.base_offset() < expected) {
    return fmt::format("offset {} where {} was expected", batch.base_offset(), expected);
  }
  if (!segment.fits({batch.base_offset(), batch.last_offset(), 0, 0}, INT64_MAX, INT32_MAX)) {
    return fmt::format("offset {} is too far from the segment's base", batch.last_offset());
  }
  if (!checksum_good(batch, log_.switches_)) return fmt::format("offset {}: bad checksum", batch.base_offset());
  return std::nullopt;
}

// Verifies a segment from its start and rebuilds its indexes; cuts it at the first bad batch.
Status PartitionLog::Recovery::walk(Segment& segment, Offset expected) {
  const auto file_size = segment.file_size();
  if (!file_size) return fail(file_size.error());
  segment.forget();
  Status epochs;
  const auto end =
      segment.scan(0, *file_size, [&](const wire::BatchView& batch, std::uint64_t) -> std::optional<std::string> {
        if (auto refused = why_not_next(batch, segment, expected)) return refused;
        epochs = batch.partition_leader_epoch() < log_.epochs_.epoch_of(batch.last_offset())
                     ? suspect(fmt::format("the leader epoch decreases at offset {}", batch.base_offset()))
                     : compare_epoch(batch.last_offset(), batch.partition_leader_epoch());
        if (!epochs) return epochs.error().text;
        ends_after_gap_ = batch.base_offset() > expected && segment.base() == *bases_.rbegin();
        segment.note(facts_of(batch), log_.config_.index_interval_bytes);
        expected = batch.next_offset();
        if (note_rebuilt_epoch(log_.epochs_, batch, batch.base_offset(), log_.switches_)) log_.epochs_dirty_ = true;
        return std::nullopt;
      });
  if (!end) return fail(end.error());
  if (!epochs) return epochs;
  if (!end->bad.empty()) {
    report_.reason = fmt::format("{} at byte {}: {}", segment.name(), end->position, end->bad);
    ORDEAL_TRY(count_tail(segment, *file_size));
    const bool trusted = !report_.walked || segment.base() < floor_;
    const bool zeros = segment.base() == *bases_.rbegin() && report_.truncated_bytes == report_.zero_bytes;
    // Nothing can be torn where all was flushed: load_trusted() refuses to open. After the bug that leaves the marker
    // of a clean stop it can, and nobody knows.
    damaged_ = trusted && !zeros && !log_.switches_.is_on(mutation::Bug::disk_keep_clean_marker);
    if (damaged_) return {};
    ORDEAL_TRY(check_torn(segment, *file_size));
    ORDEAL_MARK("log.torn_tail_cut");
    ORDEAL_TRY(segment.cut_tail());
  }
  // What a kill left may sit in the page cache only: settle() flushes it.
  if (segment.base() >= floor_ && report_.walked) {
    ORDEAL_TRY(write_again(segment));
    segment.flushed_size = 0;
    segment.created_unflushed = true;
    if (segment.base() != *bases_.rbegin()) segment.seal();
    // Stale index files of a segment that is walked must not outlive the rebuild.
    for (const char* suffix : kIndexSuffixes) {
      ORDEAL_TRY(remove_if_there(log_.disk_, log_.path_of(segment.base(), suffix)));
    }
    rows_from_ = std::min(rows_from_, segment.base());
  }
  return {};
}

// The same bytes in the same place, so a crash in the middle changes nothing; but now the next sync has to store them.
Status PartitionLog::Recovery::write_again(const Segment& segment) {
  if (segment.next_offset() <= hints_.recovery_point) return {};
  std::uint64_t at = segment.position_before(std::max(hints_.recovery_point, segment.base()));
  Bytes buffer;
  while (at < segment.size()) {
    buffer.resize(std::min<std::uint64_t>(kRewriteChunk, segment.size() - at));
    const auto got = segment.file()->read_at(at, buffer);
    if (!got) return fail(got.error().at(segment.name()));
    if (*got != buffer.size()) return fail(Errc::io, fmt::format("{}: short read at byte {}", segment.name(), at));
    ORDEAL_TRY(segment.file()->write_at(at, buffer));
    at += buffer.size();
  }
  return {};
}

Status PartitionLog::Recovery::count_tail(const Segment& segment, std::uint64_t file_size) {
  report_.truncated_bytes += static_cast<std::int64_t>(file_size - segment.size());
  Bytes buffer;
  bool zero = true;
  for (std::uint64_t at = segment.size(); zero && at < file_size;) {
    buffer.resize(std::min<std::uint64_t>(1 << 20, file_size - at));
    const auto got = segment.file()->read_at(at, buffer);
    if (!got) return fail(got.error());
    if (*got == 0) break;
    zero = std::all_of(buffer.begin(), buffer.begin() + static_cast<std::ptrdiff_t>(*got),
                       [](std::uint8_t byte) { return byte == 0; });
    at += *got;
  }
  if (zero) report_.zero_bytes += static_cast<std::int64_t>(file_size - segment.size());
  return {};
}

// Whether the batches around each border of the history are of the epochs that it names. Nothing else guards its file,
// and followers cut their logs by it. The last batch of each segment was compared before (check_epochs).
Result<bool> PartitionLog::Recovery::epochs_fit() const {
  for (const EpochEntry& entry : log_.epochs_.entries()) {
    if (entry.start >= log_.log_end_) continue;
    const Segment& segment = *log_.segment_of(std::max(entry.start, log_.log_start_))->second;
    bool fits = true;
    Status compared;
    const std::uint64_t from = segment.position_before(std::max(entry.start - 1, segment.base()));
    const auto end = segment.scan(
        from, segment.size(), [&](const wire::BatchView& batch, std::uint64_t) -> std::optional<std::string> {
          if (batch.last_offset() < log_.log_start_) return std::nullopt;
          const LeaderEpoch epoch = batch.partition_leader_epoch();
          compared = compare_epoch(batch.last_offset(), epoch);
          fits = log_.epochs_.epoch_of(std::max(batch.base_offset(), log_.log_start_)) == epoch &&
                 log_.epochs_.epoch_of(batch.last_offset()) == epoch;
          if (fits && batch.base_offset() < entry.start) return std::nullopt;
          return std::string("one beyond the border is enough");
        });
    if (!end) return fail(end.error());
    if (!compared) return fail(compared.error());
    if (!fits) return false;
  }
  return true;
}

// The log start on disk may be older than the one the epochs were trimmed to: the batches that are back name theirs.
// They also do if a border stands where none is.
Status PartitionLog::Recovery::complete_epochs() {
  if (log_.log_start_ == log_.log_end_ || !epochs_doubted()) return {};
  const auto fit = epochs_fit();
  if (!fit) return fail(fit.error());
  if (!*fit) log_.epochs_.clear();
  const auto& entries = log_.epochs_.entries();
  if (!entries.empty() && entries.front().start <= log_.log_start_) return {};
  ORDEAL_MARK("log.epochs_completed");
  EpochHistory whole;
  ORDEAL_TRY(log_.replay(log_.log_start_, [&](const wire::BatchView& batch) {
    note_rebuilt_epoch(whole, batch, std::max(batch.base_offset(), log_.log_start_), log_.switches_);
  }));
  for (const EpochEntry& entry : entries) whole.assign(entry.epoch, entry.start);
  log_.epochs_ = std::move(whole);
  log_.epochs_dirty_ = true;
  return {};
}

}  // namespace ordeal::log

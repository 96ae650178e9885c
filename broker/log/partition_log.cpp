// Segments as one log: finding them, rolling, failing. Appending, reading, flushing, truncation, recovery and timestamp
// lookups have files of their own.
#include "broker/log/partition_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/log/segment.h"

namespace ordeal::log {

PartitionLog::PartitionLog(env::Disk& disk, std::string dir, TopicPartition partition, LogConfig config,
                           const mutation::Switches& switches, TraceSink& trace, env::Buggify* buggify)
    : disk_(disk),
      dir_(std::move(dir)),
      partition_(std::move(partition)),
      config_(std::move(config)),
      switches_(switches),
      trace_(trace),
      buggify_(buggify) {}

PartitionLog::~PartitionLog() = default;

std::unique_ptr<PartitionLog> PartitionLog::create_in_memory(env::Disk& disk, std::string dir, TopicPartition partition,
                                                             LogConfig config, CreateDirectory create_directory,
                                                             const mutation::Switches& switches, TraceSink& trace,
                                                             WallMs now, env::Buggify* buggify) {
  std::unique_ptr<PartitionLog> log(
      new PartitionLog(disk, std::move(dir), std::move(partition), std::move(config), switches, trace, buggify));
  log->create_directory_ = std::move(create_directory);
  log->segments_.emplace(0, Segment::create_late(log->dir_, 0, now));
  log->directory_dirty_ = true;
  log->write_late();
  return log;
}

Status PartitionLog::ensure_directory() { return has_directory() ? Status{} : std::exchange(create_directory_, {})(); }

std::string PartitionLog::path_of(Offset base, std::string_view suffix) const {
  return dir_ + "/" + segment_file_name(base, suffix);
}

Status PartitionLog::check_usable() const {
  if (failure_) return fail(failure_->code, failure_->text);
  return {};
}

Status PartitionLog::fail_log(const Error& error) {
  if (!failure_) {
    failure_ = error.at(partition_.to_string());
    ORDEAL_MARK("log.failed");
    trace_.error("log.failed", {{"topic", partition_.topic},
                                {"partition", partition_.partition},
                                {"path", std::string_view(dir_)},
                                {"error", std::string_view(failure_->text)}});
  }
  return fail(*failure_);
}

std::map<Offset, std::unique_ptr<Segment>>::const_iterator PartitionLog::segment_of(Offset offset) const {
  const auto after = segments_.upper_bound(offset);
  return after == segments_.begin() ? after : std::prev(after);
}

std::int64_t PartitionLog::size_bytes() const {
  std::int64_t total = 0;
  for (const auto& [base, segment] : segments_) total += static_cast<std::int64_t>(segment->size());
  return total;
}

bool PartitionLog::must_roll(const BatchFacts& next, WallMs now) const {
  const Segment& last = *segments_.rbegin()->second;
  if (!last.fits(next, config_.segment_bytes, config_.segment_index_bytes)) return true;
  if (last.empty()) return false;
  // What is to be compacted after a while at the latest has to be in a sealed segment by then.
  const std::int64_t age_max =
      config_.compacted ? std::min(config_.segment_ms, config_.max_compaction_lag_ms) : config_.segment_ms;
  return last.age_ms(next.max_timestamp, now) > age_max || rare("log.roll_early");
}

// All of them, oldest first: what is not written has to stay a suffix.
Status PartitionLog::write_tails() {
  ORDEAL_TRY(ensure_directory());
  for (const auto& [base, segment] : segments_) {
    if (segment->file() && segment->tail().empty()) continue;
    ORDEAL_TRY(segment->write_tail(disk_, config_.preallocate ? config_.segment_bytes : 0));
  }
  written_end_ = log_end_;
  return {};
}

Status PartitionLog::roll(Offset base, WallMs now) {
  Segment& old = active();
  if (old.base() == base) {
    // Empty, and its base is too far from the offsets to come (only a follower of a compacted log gets here).
    return fail(Errc::internal, fmt::format("{}: nothing to roll at offset {}", old.name(), base));
  }
  old.seal();
  // A recovery point on disk may lie above this segment although its bytes are not synced: a truncation lowered
  // flushed_end after the checkpoint was written. Recovery would then not walk it, so it has to be safe at once, name
  // and bytes.
  if (base <= recovery_point_max_ && (old.flushed_size != old.size() || old.created_unflushed)) {
    ORDEAL_MARK("log.roll_below_recovery_point");
    if (auto written = write_tails(); !written) return fail_log(written.error());  // may create the file
    if (auto synced = disk_.sync_directory(dir_); !synced) return fail_log(synced.error());
    if (auto synced = old.file()->sync(); !synced) return fail_log(synced.error());
    old.flushed_size = old.size();
    old.created_unflushed = false;
    if (old.aborted_flushed != old.aborted().size()) {
      const Bytes rows = old.aborted().encode(old.aborted_flushed);
      if (auto written = write_txn_rows(disk_, dir_, old.base(), old.aborted_flushed, rows); !written) {
        return fail_log(written.error());
      }
      if (auto synced = disk_.sync_directory(dir_); !synced) return fail_log(synced.error());
      old.aborted_flushed = old.aborted().size();
    }
  }
  if (late_) {
    segments_.emplace(base, Segment::create_late(dir_, base, now));
  } else {
    auto created = Segment::create(disk_, dir_, base, now, config_.preallocate ? config_.segment_bytes : 0);
    if (!created) return fail_log(created.error());
    segments_.emplace(base, std::move(*created));
  }
  directory_dirty_ = true;
  pending_snapshots_[base] = producers_.encode_snapshot();
  return {};
}

// --- Producers ---

void PartitionLog::expire_producers(WallMs now) {
  forgot_producers(producers_.expire(now, config_.producer_id_expiration_ms, switches_));
  verifications_.expire(now, config_.producer_id_expiration_ms);
}

void PartitionLog::await_first(ByteView bytes, WallMs now) {
  const auto batch = wire::BatchView::parse(bytes);
  if (!batch || !batch->has_producer_id() || batch->base_sequence() < 0) return;
  if (producers_.find(batch->producer_id()) != nullptr) return;  // its state says what comes next
  verifications_.begin(batch->producer_id(), batch->producer_epoch(), batch->base_sequence(), false, now);
}

// --- Transactions ---

void PartitionLog::count_batch(const wire::BatchView& batch, Offset base, WallMs seen, const AppendProof& proof) {
  if (batch.is_control() && proof.transaction_version >= 2) {
    verifications_.end_before(batch.producer_id(), batch.producer_epoch());
  } else if (batch.is_control() || !batch.is_transactional()) {
    verifications_.end(batch.producer_id());
  }
  const std::optional<FinishedTxn> done = producers_.update(batch, base, seen);
  if (!done || !done->aborted) return;
  ORDEAL_MARK("log.transaction_aborted");
  segment_of(base)->second->aborted().append({done->producer, done->first, done->last, done->stable});
}

Offset PartitionLog::last_stable(Offset high_watermark) const {
  const auto unstable = producers_.first_unstable(high_watermark);
  return unstable ? std::min(high_watermark, std::max(*unstable, log_start_)) : high_watermark;
}

std::vector<AbortedTxn> PartitionLog::aborted_between(Offset from, Offset to) const {
  std::vector<AbortedTxn> found;
  for (auto it = segment_of(from); it != segments_.end(); ++it) {
    if (it->second->aborted().collect(from, to, found)) break;
  }
  std::ranges::stable_sort(found, {}, &AbortedTxn::first);
  return found;
}

std::optional<VerificationGuard> PartitionLog::begin_verification(ProducerId producer, ProducerEpoch epoch,
                                                                  std::int32_t first_sequence, bool epoch_bump,
                                                                  WallMs now) {
  // Who takes a new epoch with every transaction adds partitions by asking: without the question none is added.
  const bool asks = config_.verify_transactions || epoch_bump;
  if (!asks || producers_.in_transaction(producer, epoch)) return std::nullopt;
  if (!epoch_bump && switches_.active(mutation::Bug::txn_no_verify_on_append)) return std::nullopt;
  return verifications_.begin(producer, epoch, first_sequence, epoch_bump, now);
}

void PartitionLog::assign_epoch(LeaderEpoch epoch) {
  if (epochs_.assign(epoch, log_end_)) epochs_dirty_ = true;
}

}  // namespace ordeal::log

// The idempotence rules and the snapshot codec; producer_state.h has the contract.
#include "broker/log/producer_state.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace ordeal::log {
namespace {

constexpr std::int16_t kSnapshotVersion = 1;
constexpr std::size_t kSnapshotHeader = 10;  // version, crc, count
constexpr std::size_t kSnapshotEntry = 46;
constexpr std::size_t kCrcFrom = 6;

// The inverse of wire::add_sequence: where a batch began, from where it ended.
std::int32_t subtract_sequence(std::int32_t sequence, std::int32_t by) {
  if (sequence >= by) return sequence - by;
  return static_cast<std::int32_t>(std::int64_t{sequence} - by + (std::int64_t{1} << 31));
}

ProducerDecision refusal(ProducerVerdict verdict, std::string text) { return {verdict, {}, std::move(text)}; }

}  // namespace

Result<wire::ControlMarker> marker_of(const wire::BatchView& batch) {
  wire::Record record;
  auto reader = wire::RecordReader::open(batch);
  if (!reader || !reader->next(record).value_or(false)) return fail(Errc::corrupt, "a control batch without a record");
  return wire::parse_control_record(record);
}

ProducerDecision ProducerState::check(const wire::BatchView& batch, const mutation::Switches& switches, bool is_new,
                                      std::int32_t lowest) const {
  ProducerDecision decision;
  const auto found = entries_.find(batch.producer_id());
  if (found == entries_.end()) {
    // Where nothing can have been forgotten, a later batch than the first means that the first is still on its way: it
    // was refused for a passing reason. Let in now, this one would stand before it (KAFKA-14359).
    const bool skips = (is_new && batch.base_sequence() > 0) || (lowest >= 0 && batch.base_sequence() > lowest);
    if (!skips || switches.active(mutation::Bug::idem_any_first_seq)) return decision;
    ORDEAL_MARK("producer.first_batch_missing");
    return refusal(ProducerVerdict::out_of_order,
                   fmt::format("producer {} begins with sequence {} in a log without any of its batches",
                               batch.producer_id(), batch.base_sequence()));
  }
  const ProducerEntry& entry = found->second;
  const ProducerEpoch epoch = batch.producer_epoch();
  const std::int32_t first = batch.base_sequence();
  const std::int32_t last = batch.last_sequence();
  if (epoch == entry.epoch && first >= 0) {
    const auto same = std::ranges::find_if(entry.batches, [&](const ProducerBatch& old) {
      return old.first_sequence == first && old.last_sequence == last;
    });
    const bool remembered = same != entry.batches.end() && (std::next(same) == entry.batches.end() ||
                                                            !switches.active(mutation::Bug::idem_window_1));
    // Numbers begin anew after the last one: a batch across that point ends with a lower one than it began with.
    const bool whole = last >= first || !switches.active(mutation::Bug::idem_no_wrap);
    if (remembered && whole && !switches.active(mutation::Bug::idem_dup_is_out_of_order)) {
      decision.verdict = ProducerVerdict::duplicate;
      decision.original = *same;
      return decision;
    }
  }
  if (epoch < entry.epoch) {
    return refusal(ProducerVerdict::stale_epoch,
                   fmt::format("producer {} epoch {} is older than {}", batch.producer_id(), epoch, entry.epoch));
  }
  if (first >= 0) {
    // A new epoch starts at 0. An entry without an epoch or without batches of this epoch says nothing of the next
    // sequence but this: after a marker the same epoch goes on from nothing.
    const bool new_epoch = epoch != entry.epoch;
    const bool unknown = entry.epoch == wire::kNoProducerEpoch;
    const std::int32_t follows = entry.batches.empty() ? 0 : wire::next_sequence(entry.last_sequence());
    const bool goes_on =
        !new_epoch || (follows != 0 && switches.active(mutation::Bug::idem_new_epoch_requires_next_seq));
    const std::int32_t expected = goes_on ? follows : 0;
    const bool fits = unknown || first == expected ||
                      (first > expected && switches.active(mutation::Bug::idem_accept_gap));
    if (!fits) {
      return refusal(ProducerVerdict::out_of_order,
                     fmt::format("producer {} epoch {}: sequence {} came, {} was expected", batch.producer_id(), epoch,
                                 first, expected));
    }
  }
  if (entry.txn_first_offset != kNoOffset && !batch.is_transactional()) {
    ORDEAL_MARK("producer.plain_in_transaction");
    return refusal(ProducerVerdict::invalid_txn,
                   fmt::format("producer {} has an open transaction and sent a plain batch", batch.producer_id()));
  }
  return decision;
}

ProducerDecision ProducerState::check_epoch(const wire::BatchView& batch) const {
  const ProducerEntry* entry = find(batch.producer_id());
  if (entry == nullptr || batch.producer_epoch() >= entry->epoch) return {};
  ORDEAL_MARK("producer.stale_coordinator_batch");
  return refusal(ProducerVerdict::stale_epoch, fmt::format("producer {} epoch {} is older than {}", batch.producer_id(),
                                                           batch.producer_epoch(), entry->epoch));
}

ProducerDecision ProducerState::check_marker(const wire::BatchView& batch, const wire::ControlMarker& marker,
                                             std::int8_t transaction_version,
                                             const mutation::Switches& switches) const {
  ProducerDecision decision = check_epoch(batch);
  const ProducerEntry* entry = find(batch.producer_id());
  if (decision.verdict != ProducerVerdict::append || entry == nullptr) return decision;
  if (marker.coordinator_epoch < entry->coordinator_epoch &&
      !switches.active(mutation::Bug::txn_keep_coordinator_after_demotion)) {
    ORDEAL_MARK("producer.marker_of_old_coordinator");
    return refusal(ProducerVerdict::fenced,
                   fmt::format("producer {}: a marker of coordinator epoch {} after one of {}", batch.producer_id(),
                               marker.coordinator_epoch, entry->coordinator_epoch));
  }
  if (transaction_version < 2 || batch.producer_epoch() != entry->epoch) return decision;
  const bool open = entry->txn_first_offset != kNoOffset;
  if (open ? !switches.active(mutation::Bug::txn_marker_epoch_ge)
           : switches.active(mutation::Bug::txn_marker_retry_rejected)) {
    ORDEAL_MARK("producer.late_marker_in_next_transaction");
    return refusal(ProducerVerdict::stale_epoch,
                   fmt::format("producer {}: a marker of epoch {} in a transaction of that epoch", batch.producer_id(),
                               batch.producer_epoch()));
  }
  return decision;
}

std::optional<FinishedTxn> ProducerState::finish(ProducerId id, ProducerEntry& entry, const wire::BatchView& batch,
                                                 Offset base) {
  const auto marker = marker_of(batch);
  if (marker) entry.coordinator_epoch = std::max(entry.coordinator_epoch, marker->coordinator_epoch);
  if (entry.txn_first_offset == kNoOffset) return std::nullopt;
  FinishedTxn done{id, std::exchange(entry.txn_first_offset, kNoOffset), base + batch.last_offset_delta(), 0, false};
  open_.erase(done.first);
  finished_[done.first] = done.last;
  done.stable = open_.empty() ? done.last + 1 : open_.begin()->first;
  done.aborted = marker && marker->type == static_cast<std::int16_t>(wire::ControlType::abort);
  return done;
}

std::optional<FinishedTxn> ProducerState::update(const wire::BatchView& batch, Offset base, WallMs seen) {
  if (!batch.has_producer_id()) return std::nullopt;
  ProducerEntry& entry = entries_[batch.producer_id()];
  if (batch.producer_epoch() != entry.epoch) {
    entry.epoch = batch.producer_epoch();
    entry.batches.clear();
  }
  entry.last_timestamp = std::max({entry.last_timestamp, batch.max_timestamp(), seen});
  if (batch.is_control()) return finish(batch.producer_id(), entry, batch, base);
  if (batch.is_transactional() && entry.txn_first_offset == kNoOffset) {
    entry.txn_first_offset = base;
    open_[base] = batch.producer_id();
  }
  if (batch.base_sequence() < 0) return std::nullopt;  // a coordinator's own batch: it has no sequence
  entry.batches.push_back({batch.base_sequence(), batch.last_sequence(), base + batch.last_offset_delta(),
                           batch.last_offset_delta(), batch.max_timestamp()});
  if (entry.batches.size() > kBatchesRemembered) entry.batches.pop_front();
  return std::nullopt;
}

void ProducerState::backfill(const wire::BatchView& batch, std::optional<Offset> unseen) {
  if (!batch.has_producer_id()) return;
  backfill_transaction(batch, unseen);
  if (batch.is_control() || batch.base_sequence() < 0) return;
  const auto found = entries_.find(batch.producer_id());
  if (found == entries_.end()) return;
  ProducerEntry& entry = found->second;
  // Only what came before the batch that the snapshot kept, in the same epoch.
  if (entry.epoch != batch.producer_epoch() || entry.batches.empty()) return;
  const ProducerBatch newest = entry.batches.back();
  if (batch.last_offset() >= newest.last_offset) return;
  entry.batches.back() = {batch.base_sequence(), batch.last_sequence(), batch.last_offset(), batch.last_offset_delta(),
                          batch.max_timestamp()};
  entry.batches.push_back(newest);
  if (entry.batches.size() > kBatchesRemembered) entry.batches.pop_front();
}

void ProducerState::backfill_transaction(const wire::BatchView& batch, std::optional<Offset> unseen) {
  if (!batch.is_control()) {
    if (batch.is_transactional()) begun_.try_emplace(batch.producer_id(), batch.base_offset());
    return;
  }
  const auto begun = begun_.find(batch.producer_id());
  const std::optional<Offset> first = begun == begun_.end() ? unseen : begun->second;
  if (begun != begun_.end()) begun_.erase(begun);
  if (!first) return;  // it ended nothing here
  Offset& marker = finished_[*first];
  marker = std::max(marker, batch.last_offset());
}

template <class Condition>
ProducerId ProducerState::forget_if(const Condition& condition) {
  ProducerId largest = kNoProducerId;
  std::erase_if(entries_, [&](const auto& item) {
    const bool gone = condition(item.second);
    if (gone) largest = item.first;
    return gone;
  });
  return largest;
}

ProducerId ProducerState::expire(WallMs now, std::int64_t idle_ms, const mutation::Switches& switches) {
  return forget_if([&](const ProducerEntry& entry) {
    if (entry.txn_first_offset != kNoOffset) return false;
    if (now - entry.last_timestamp >= idle_ms) return true;
    const bool data_is_old = !entry.batches.empty() && now - entry.batches.back().timestamp >= idle_ms;
    return data_is_old && switches.active(mutation::Bug::txn_expire_state_ignoring_markers);
  });
}

ProducerId ProducerState::on_log_start(Offset start, const mutation::Switches& switches) {
  return forget_if([&](const ProducerEntry& entry) {
    const bool below = entry.txn_first_offset == kNoOffset && !entry.batches.empty() &&
                       entry.batches.back().last_offset < start;
    return below && switches.active(mutation::Bug::idem_evict_state_with_log_start);
  });
}

const ProducerEntry* ProducerState::find(ProducerId id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second;
}

bool ProducerState::in_transaction(ProducerId id, ProducerEpoch epoch) const {
  const ProducerEntry* entry = find(id);
  return entry != nullptr && entry->txn_first_offset != kNoOffset && entry->epoch == epoch;
}

std::optional<Offset> ProducerState::first_open_txn() const {
  if (open_.empty()) return std::nullopt;
  return open_.begin()->first;
}

std::optional<Offset> ProducerState::first_unstable(Offset high_watermark) const {
  std::optional<Offset> first = first_open_txn();
  for (const auto& [begin, marker] : finished_) {
    if (first && begin >= *first) break;
    if (marker < high_watermark) continue;
    first = begin;
    break;
  }
  return first;
}

void ProducerState::on_high_watermark(Offset high_watermark) {
  std::erase_if(finished_, [&](const auto& item) { return item.second < high_watermark; });
}

Bytes ProducerState::encode_snapshot() const {
  Bytes file(kSnapshotHeader + entries_.size() * kSnapshotEntry);
  store_be<std::int16_t>(file.data(), kSnapshotVersion);
  store_be<std::int32_t>(file.data() + 6, static_cast<std::int32_t>(entries_.size()));
  std::uint8_t* at = file.data() + kSnapshotHeader;
  for (const auto& [id, entry] : entries_) {
    const ProducerBatch last = entry.batches.empty() ? ProducerBatch{} : entry.batches.back();
    store_be<std::int64_t>(at, id);
    store_be<std::int16_t>(at + 8, entry.epoch);
    store_be<std::int32_t>(at + 10, last.last_sequence);
    store_be<std::int64_t>(at + 14, last.last_offset);
    store_be<std::int32_t>(at + 22, last.offset_delta);
    store_be<std::int64_t>(at + 26, entry.last_timestamp);
    store_be<std::int32_t>(at + 34, entry.coordinator_epoch);
    store_be<std::int64_t>(at + 38, entry.txn_first_offset);
    at += kSnapshotEntry;
  }
  store_be<std::uint32_t>(file.data() + 2, crc32c(ByteView(file).subspan(kCrcFrom)));
  if (invariants_observed()) assert_restored_by(file);
  return file;
}

// Recovery rebuilds the state from the log if a snapshot is unreadable, which would hide most faults of the format.
void ProducerState::assert_restored_by(ByteView snapshot) const {
  auto expected = entries_;
  for (auto& [id, entry] : expected) {
    if (entry.batches.empty()) continue;
    entry.batches = {entry.batches.back()};
    entry.batches.back().timestamp = entry.last_timestamp;
  }
  const Result<ProducerState> restored = decode_snapshot(snapshot);
  ORDEAL_INVARIANT("DerivedState", restored && restored->entries_ == expected && restored->open_ == open_,
                   "a snapshot of {} producers does not restore them", entries_.size());
}

Result<ProducerState> ProducerState::decode_snapshot(ByteView bytes) {
  if (bytes.size() < kSnapshotHeader) return fail(Errc::corrupt, "producer snapshot is cut short");
  const auto version = load_be<std::int16_t>(bytes.data());
  if (version != kSnapshotVersion) return fail(Errc::corrupt, fmt::format("producer snapshot version {}", version));
  const auto count = load_be<std::int32_t>(bytes.data() + 6);
  if (count < 0 || bytes.size() != kSnapshotHeader + static_cast<std::size_t>(count) * kSnapshotEntry) {
    return fail(Errc::corrupt, fmt::format("producer snapshot of {} bytes claims {} entries", bytes.size(), count));
  }
  if (load_be<std::uint32_t>(bytes.data() + 2) != crc32c(bytes.subspan(kCrcFrom))) {
    return fail(Errc::corrupt, "producer snapshot fails its checksum");
  }
  ProducerState state;
  for (std::int32_t i = 0; i < count; ++i) {
    const std::uint8_t* at = bytes.data() + kSnapshotHeader + static_cast<std::size_t>(i) * kSnapshotEntry;
    ProducerEntry entry;
    entry.epoch = load_be<std::int16_t>(at + 8);
    const auto last_sequence = load_be<std::int32_t>(at + 10);
    const auto last_offset = load_be<std::int64_t>(at + 14);
    const auto delta = load_be<std::int32_t>(at + 22);
    entry.last_timestamp = load_be<std::int64_t>(at + 26);
    entry.coordinator_epoch = load_be<std::int32_t>(at + 34);
    entry.txn_first_offset = load_be<std::int64_t>(at + 38);
    if (last_offset >= 0 && last_sequence >= 0 && delta >= 0) {
      entry.batches.push_back(
          {subtract_sequence(last_sequence, delta), last_sequence, last_offset, delta, entry.last_timestamp});
    }
    if (entry.txn_first_offset != kNoOffset) state.open_[entry.txn_first_offset] = load_be<std::int64_t>(at);
    state.entries_.emplace(load_be<std::int64_t>(at), std::move(entry));
  }
  return state;
}

}  // namespace ordeal::log

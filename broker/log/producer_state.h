// What a partition remembers of its producers: enough to append each batch exactly once (KIP-98, KIP-360), and which
// transactions are open in it, so that nothing unstable is read as if it were committed.
//
// Pure: no clock, no files. check() decides, update() records; callers check, append, then update, so that a failed
// append leaves no trace. Snapshots are Kafka's .snapshot bytes, which keep one batch per producer: backfill() restores
// from the batches before the snapshot what it lacks.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/record_batch.h"

namespace ordeal::log {

inline constexpr std::size_t kBatchesRemembered = 5;

// One appended batch of one producer.
struct ProducerBatch {
  std::int32_t first_sequence = wire::kNoSequence;
  std::int32_t last_sequence = wire::kNoSequence;
  Offset last_offset = kNoOffset;
  std::int32_t offset_delta = 0;  // last_offset - base offset
  WallMs timestamp = kNoTimestamp;
  Offset base_offset() const { return last_offset - offset_delta; }
  bool operator==(const ProducerBatch&) const = default;
};

struct ProducerEntry {
  ProducerEpoch epoch = wire::kNoProducerEpoch;
  std::deque<ProducerBatch> batches;  // the last five at most, oldest first
  WallMs last_timestamp = kNoTimestamp;
  std::int32_t coordinator_epoch = -1;
  Offset txn_first_offset = kNoOffset;  // of the open transaction; kNoOffset if none

  std::int32_t last_sequence() const { return batches.empty() ? wire::kNoSequence : batches.back().last_sequence; }
  bool operator==(const ProducerEntry&) const = default;
};

enum class ProducerVerdict : std::uint8_t {
  append,        // new and in order
  duplicate,     // already there: answer `original`
  stale_epoch,   // INVALID_PRODUCER_EPOCH
  out_of_order,  // OUT_OF_ORDER_SEQUENCE_NUMBER
  invalid_txn,   // INVALID_TXN_STATE: a plain batch inside the producer's open transaction
  fenced,        // TRANSACTION_COORDINATOR_FENCED: a marker of an older coordinator
};

struct ProducerDecision {
  ProducerVerdict verdict = ProducerVerdict::append;
  ProducerBatch original{};  // of a duplicate
  std::string text;          // of a refusal: what was expected and what came
};

// A transaction that a marker ended.
struct FinishedTxn {
  ProducerId producer = kNoProducerId;
  Offset first = kNoOffset;
  Offset last = kNoOffset;    // of the marker
  Offset stable = kNoOffset;  // where the earliest transaction begins that is still open, else after the marker
  bool aborted = false;
};

// What the first record of a control batch says.
Result<wire::ControlMarker> marker_of(const wire::BatchView& batch);

class ProducerState {
 public:
  // Decides about a client batch that carries a producer id. PROTOCOL section 2, in its order.
  // `is_new`: without state the producer has surely written nothing here, so its first batch is the one with sequence 0.
  // `lowest`: without state, no sequence after this one may come first (kNoSequence: any may).
  ProducerDecision check(const wire::BatchView& batch, const mutation::Switches& switches, bool is_new,
                         std::int32_t lowest = wire::kNoSequence) const;
  // A coordinator's own data batch: it has no sequence, but an old epoch is as dead.
  ProducerDecision check_epoch(const wire::BatchView& batch) const;
  // A marker. Version 1 of transactions ends them in the epoch of their data or a later one; version 2 always in a
  // later one, or a marker that comes late would end the next transaction (KAFKA-19446). An equal epoch is then the
  // repetition of a marker that was written, and harmless as long as no transaction is open (KAFKA-19999).
  ProducerDecision check_marker(const wire::BatchView& batch, const wire::ControlMarker& marker,
                                std::int8_t transaction_version,
                                const mutation::Switches& switches = mutation::no_switches()) const;

  // Records a batch that is in the log at `base` (batch.base_offset() may still be the client's). Control batches end
  // the producer's transaction, which is returned, and adopt the marker's epoch; the coordinator epoch never falls.
  // `seen` is when the broker appended or loaded it: expiry goes by that, of data and markers alike, not by what a
  // client wrote into its records (KAFKA-9144).
  std::optional<FinishedTxn> update(const wire::BatchView& batch, Offset base, WallMs seen);
  // What a snapshot does not say of a batch before it: its place in its producer's window, and which transactions had
  // ended, since their markers may not be committed yet. Call in offset order, before any update(). `unseen`: where the
  // first of these batches is, if there were others before; a transaction that had begun there counts from it on.
  void backfill(const wire::BatchView& batch, std::optional<Offset> unseen);

  // Forgets producers that were silent for longer than `idle_ms`; never one with an open transaction. Returns the
  // largest id that was forgotten, or kNoProducerId.
  ProducerId expire(WallMs now, std::int64_t idle_ms, const mutation::Switches& switches = mutation::no_switches());
  // Whose records are deleted is remembered all the same: a copy of them may still be on its way (KIP-360). Returns as
  // expire().
  ProducerId on_log_start(Offset start, const mutation::Switches& switches);
  void forget_unstable() { open_.clear(); }  // mutation::Bug::txn_lso_ahead_of_applied
  void clear() {
    entries_.clear();
    open_.clear();
    finished_.clear();
    begun_.clear();
  }

  const ProducerEntry* find(ProducerId id) const;
  const std::map<ProducerId, ProducerEntry>& entries() const { return entries_; }
  bool in_transaction(ProducerId id, ProducerEpoch epoch) const;
  // First offset of the earliest open transaction; nullopt if none is open.
  std::optional<Offset> first_open_txn() const;
  // The same, and a finished transaction counts as open while its marker is not below the high watermark: another
  // leader may lack it.
  std::optional<Offset> first_unstable(Offset high_watermark) const;
  // Forgets finished transactions whose markers are committed.
  void on_high_watermark(Offset high_watermark);

  Bytes encode_snapshot() const;
  static Result<ProducerState> decode_snapshot(ByteView bytes);  // Errc::corrupt: version, crc, sizes

 private:
  void assert_restored_by(ByteView snapshot) const;
  void backfill_transaction(const wire::BatchView& batch, std::optional<Offset> unseen);
  template <class Condition>
  ProducerId forget_if(const Condition& condition);
  std::optional<FinishedTxn> finish(ProducerId id, ProducerEntry& entry, const wire::BatchView& batch, Offset base);

  std::map<ProducerId, ProducerEntry> entries_;
  std::map<Offset, ProducerId> open_;  // by first offset
  std::map<Offset, Offset> finished_;  // by first offset: the markers of what ended, while perhaps not committed
  std::map<ProducerId, Offset> begun_;  // among the batches of backfill()
};

}  // namespace ordeal::log

// Leaves to begin a transaction in a partition (KIP-890 part 1).
//
// The coordinator alone knows whether a partition is in a producer's open transaction, and asking it takes a while in
// which that transaction may end: then the batch would open one that nobody ends. So a guard is taken before the
// coordinator is asked, every marker of the producer voids the guards that are out, and the append is refused with a
// void one. Guards are of this log object only: a restart or a truncation voids them all.
//
// With transaction version 2, a marker has the epoch of the next transaction, whose first batch may arrive before it.
// Such a marker ends only transactions of earlier epochs, so it voids only their guards.
#pragma once

#include <cstdint>
#include <map>

#include "broker/base/types.h"
#include "broker/wire/record_batch.h"

namespace ordeal::log {

struct VerificationGuard {
  std::uint64_t id = 0;  // 0: none was needed, or none was asked for
  bool empty() const { return id == 0; }
};

// What an append shows besides its batch.
struct AppendProof {
  VerificationGuard guard;
  std::int8_t transaction_version = 1;  // of a marker: 2 demands an epoch above that of the data (KIP-1228)
};

class Verifications {
 public:
  // Attempts of one producer and epoch share a guard; a newer epoch voids those of the older one.
  // `first_sequence`: of the batch that waits, kNoSequence if unknown. `epoch_bump`: the producer takes a new epoch
  // with every transaction (transaction.version 2), so without state here it begins at sequence 0.
  VerificationGuard begin(ProducerId producer, ProducerEpoch epoch, std::int32_t first_sequence, bool epoch_bump,
                          WallMs now);
  bool holds(ProducerId producer, ProducerEpoch epoch, VerificationGuard guard) const;
  // The lowest sequence that is on its way: a batch after it must not become the producer's first one here
  // (KAFKA-14904). Of a producer without transactions it is the lowest that was refused for a passing reason; nobody
  // takes its guard. kNoSequence: nothing is known.
  std::int32_t lowest_sequence(ProducerId producer, ProducerEpoch epoch) const;
  void end(ProducerId producer) { open_.erase(producer); }
  void end_before(ProducerId producer, ProducerEpoch epoch);
  void clear() { open_.clear(); }
  void expire(WallMs now, std::int64_t idle_ms);

 private:
  struct Entry {
    std::uint64_t id = 0;
    ProducerEpoch epoch = wire::kNoProducerEpoch;
    std::int32_t lowest_sequence = wire::kNoSequence;
    WallMs last_asked = kNoTimestamp;
  };
  std::map<ProducerId, Entry> open_;
  std::uint64_t given_ = 0;
};

}  // namespace ordeal::log

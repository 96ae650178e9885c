// What the coordinator remembers of one transactional id, and how its records say it.
//
// The record of an id holds everything: a shard is the last record of each of its keys. Kafka's schemas
// (TransactionLogKey 0, TransactionLogValue 0 and 1) and Kafka's names of states. One thing Kafka keeps in memory only
// is written too, in a tagged field that Kafka passes over: the epoch before this one, by which a producer's repeated
// InitProducerId or EndTxn is told from a zombie's. So a new coordinator answers a repetition as the old one would.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/coord/shard.h"

namespace ordeal::coord::txn {

// Kafka's numbers. Dead and PrepareEpochFence are states of Kafka's memory: never written, here never entered.
enum class State : std::int8_t {
  empty = 0,
  ongoing = 1,
  prepare_commit = 2,
  prepare_abort = 3,
  complete_commit = 4,
  complete_abort = 5,
  dead = 6,
  prepare_epoch_fence = 7,
};
std::string_view state_name(State state);  // "PrepareCommit"
std::optional<State> find_state(std::string_view name);
inline bool ending(State state) { return state == State::prepare_commit || state == State::prepare_abort; }

// Epochs go from 0 to 32766; 32767 is only ever a marker's, to fence 32766.
inline constexpr ProducerEpoch kNoProducerEpoch = -1;
inline constexpr ProducerEpoch kLastProducerEpoch = 32766;
inline bool exhausted(ProducerEpoch epoch) { return epoch >= kLastProducerEpoch; }

// The protocol between producer and broker (feature transaction.version). From 2 on (KIP-890) every end of a
// transaction bumps the epoch.
using TransactionVersion = std::int16_t;
inline constexpr TransactionVersion kExplicit = 0;
inline constexpr TransactionVersion kEpochPerTransaction = 2;

struct Identity {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  bool operator==(const Identity&) const = default;
};

struct Transaction {
  ProducerId producer_id = kNoProducerId;
  ProducerId previous_producer_id = kNoProducerId;  // before this one's epochs began
  ProducerId next_producer_id = kNoProducerId;      // while ending: what the producer goes on with, at epoch 0
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  ProducerEpoch last_producer_epoch = kNoProducerEpoch;  // whose owner is the owner of this one too; none: a newcomer's
  std::int32_t timeout_ms = 0;
  State state = State::empty;
  std::set<TopicPartition> partitions;  // to get the marker
  WallMs updated_at = kNoTimestamp;
  WallMs started_at = kNoTimestamp;
  TransactionVersion client_version = kExplicit;

  bool operator==(const Transaction&) const = default;
  Identity identity() const { return {producer_id, producer_epoch}; }
  // Who the producer is once this transaction has ended.
  Identity successor() const { return next_producer_id == kNoProducerId ? identity() : Identity{next_producer_id, 0}; }
};

// `who` had the epoch before the current one and passed it on: what it asked for again has been granted.
bool held_last(const Transaction& transaction, Identity who);

Record to_record(std::string_view transactional_id, const Transaction& transaction);
Record tombstone(std::string_view transactional_id);

struct KeyOrUnknown {
  std::optional<std::string> transactional_id;  // nullopt: a key of a version that is not ours
};
Result<KeyOrUnknown> decode_key(ByteView key);
// Errc::unsupported for a version of which nothing is known: the id's state would be a guess.
Result<Transaction> decode_value(ByteView value);

}  // namespace ordeal::coord::txn

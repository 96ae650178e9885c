// A transactional producer: KIP-98 with KIP-447, KIP-588 and, where the cluster has finalized it, KIP-890.
//
// Rules that matter to verdicts:
//   - a record's delivery and its transaction's end are told apart: what was delivered counts only if commit() said ok;
//   - commit() says `fail` only if the transaction can never be committed any more: no EndTxn that asks for it can have
//     taken effect. When a reply was lost it is asked again, and without an answer the outcome is `unknown`; then only
//     commit() may be called again (or the producer be closed, and another with the same id find out);
//   - any record or offset that could not be put into the transaction makes it abortable: it can only be aborted;
//   - a gap in the sequences is never mended inside a transaction; after the abort the epoch is raised (version 1 by
//     InitProducerId, version 2 by every EndTxn);
//   - fenced is for ever. So is an id the coordinator has forgotten (KAFKA-18019).
// Under transaction version 1 partitions join by AddPartitionsToTxn before their first record leaves, under version 2
// by being written to. One operation at a time; send() any time between begin() and its end.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "broker/wire/messages/transactions.h"
#include "workloads/client/native/coordinator.h"
#include "workloads/client/native/group.h"
#include "workloads/client/native/producer.h"

namespace ordeal::client {

struct TransactionOptions {
  std::string transactional_id;
  Duration transaction_timeout = 60s;
  std::int16_t version_max = 2;  // 1: behave as clients from before KIP-890 do
  std::int16_t version_min = 1;  // 2: speak version 2 although the cluster has not finalized it
  Duration retry_backoff = 50ms;
  ProducerOptions producer;  // its transactional id is set from here
};

// What can still be done after an error, as in Kafka's client.
enum class TxnSeverity : std::uint8_t {
  none,
  retriable,  // the same call may be made again
  abortable,  // abort(), then go on
  fatal       // this producer is finished
};

struct TxnReport {
  enum class Outcome : std::uint8_t { ok, fail, unknown } outcome = Outcome::unknown;
  TxnSeverity severity = TxnSeverity::none;
  std::string error;  // Kafka's name, or a local one that begins with '_'
  std::string text;
  ProducerId producer_id = kNoProducerId;  // under which the request was made
  ProducerEpoch producer_epoch = -1;
  std::int16_t version = 1;  // of the transaction protocol
  std::int32_t attempts = 0;
  std::int32_t lost_attempts = 0;  // may have taken effect, or may yet
  bool ok() const { return outcome == Outcome::ok; }
};

class NativeTransactions {
 public:
  enum class State : std::uint8_t { fresh, ready, open, flushing, abortable, committing, aborting, dead };

  NativeTransactions(NativeCluster& cluster, TransactionOptions options, NativeProducer::OnDelivery on_delivery,
                     NativeProducer::OnEpochChange on_epoch_change = nullptr);
  ~NativeTransactions();

  env::Task<TxnReport> init(Instant deadline);  // fences whoever had the id before and ends what it left open
  TxnReport begin();
  // False: nothing happened (no open transaction, or the buffer is full). Otherwise one delivery with this tag follows.
  bool send(const TopicPartition& to, std::optional<ByteView> key, ByteView value, std::uint64_t tag);
  // The group's offsets move if and only if the transaction commits, and only in the name of a current member.
  env::Task<TxnReport> send_offsets(Offsets offsets, GroupIdentity who, Instant deadline);
  env::Task<TxnReport> commit(Instant deadline);
  env::Task<TxnReport> abort(Instant deadline);

  State state() const { return state_; }
  const std::string& error() const { return error_; }
  ProducerId producer_id() const { return producer_.producer_id(); }
  ProducerEpoch producer_epoch() const { return producer_.producer_epoch(); }
  std::size_t queued() const { return producer_.queued(); }

  // Reports what is open and ends. An open transaction is left to its timeout, or to the next producer with its id.
  env::Task<> close(Instant deadline);

 private:
  TxnReport report() const;
  env::Task<TxnReport> ask_identity(Instant deadline, bool bump);
  void take_identity(ProducerId id, ProducerEpoch epoch, bool by_coordinator);
  void on_trouble(const ProducerTrouble& trouble);
  void fall(TxnSeverity severity, std::string error, std::string text);
  env::Task<> run_adds();
  env::Task<> reinit();        // mutation::Bug::cli_reinit_mid_txn
  env::Task<bool> add_once();  // false: try again
  env::Task<> await_adds(Instant deadline);
  env::Task<bool> add_group(std::string group_id, TxnReport* report, Instant deadline);
  env::Task<bool> flush(Instant deadline);
  env::Task<TxnReport> end(bool commit, TxnReport report, Instant deadline);
  bool take_end_error(bool commit, wire::ErrorCode error, NodeId used, TxnReport* report);
  void finish_transaction();
  TxnReport stopped(TxnReport report) const;  // by state_, when nothing was asked of the coordinator
  Instant now() const { return cluster_.env().scheduler.now(); }
  Instant until(Instant deadline) const { return std::min(deadline, now() + cluster_.options().request_timeout); }

  NativeCluster& cluster_;
  TransactionOptions options_;
  NativeProducer::OnEpochChange on_epoch_change_;
  NativeProducer producer_;
  NativeCoordinator coordinator_;
  std::map<std::string, std::unique_ptr<NativeCoordinator>> groups_;

  State state_ = State::fresh;
  std::int16_t version_ = 1;
  std::string error_;  // why abortable or dead
  std::string text_;
  TxnSeverity severity_ = TxnSeverity::none;
  std::int32_t cause_ = 0;
  TopicPartition cause_at_;
  std::set<TopicPartition> wanted_;  // not yet in the transaction (version 1)
  std::set<TopicPartition> added_;
  std::set<std::string> added_groups_;
  bool started_ = false;  // the coordinator has, or may have, an open transaction of ours
  bool surely_started_ = false;
  bool end_lost_ = false;  // an EndTxn of this transaction went without an answer
  bool ended_ = false;     // state aborting: the abort itself is done
  bool bump_needed_ = false;
  bool adding_ = false;
  env::Gate gate_;
  env::Signal changed_;
};

// How an error of a transaction's requests is met. `retriable`: the same request again, perhaps at another broker.
TxnSeverity severity_of(wire::ErrorCode error);

}  // namespace ordeal::client

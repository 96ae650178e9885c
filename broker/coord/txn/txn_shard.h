// Decides on the transactional ids of one partition of __transaction_state.
//
//   Empty -> Ongoing -> PrepareCommit -> CompleteCommit -> Ongoing ...
//                   \-> PrepareAbort  -> CompleteAbort  -/
//
// Rules
//   - Nothing begins in memory only: the partitions of a transaction are in its record before their data is (C15).
//   - Once Prepare* is committed the outcome stands. Its markers are due at once, and again whenever a shard is loaded;
//     Complete* follows when all are written. Of several who say so one is heard: the one that names the transaction in
//     Prepare* (C8). Until then who wants the id next hears CONCURRENT_TRANSACTIONS.
//   - Whoever ends somebody else's transaction (a newcomer, the time limit) does so with an epoch above the data's, so
//     that the late producer can add nothing (C4).
//   - A request that names an epoch other than the current one changes nothing; a repetition is known by the last
//     epoch. InitProducerId is the exception: it aborts what is open before its epoch is looked at.
//   - With transaction version 2 each end bumps the epoch once, so that nothing sent for one transaction can count for
//     another (C1), and markers carry the bumped epoch (C17).
//   - An id that was forgotten goes to whoever asks, with a new producer id. By that one who had it before can tell
//     that it may have been fenced meanwhile (C16).
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coord/shard.h"
#include "broker/coord/txn/transaction.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/error_codes.h"

namespace ordeal::coord::txn {

struct InitRequest {
  std::string transactional_id;
  std::int32_t timeout_ms = 0;
  Identity expected;                 // id -1: a producer that begins anew (KIP-360)
  ProducerId fresh = kNoProducerId;  // to be used if one is needed
};
struct InitAnswer {
  wire::ErrorCode error = wire::ErrorCode::none;
  Identity producer;
  bool needs_id = false;  // nothing was decided: ask again with a fresh producer id
};

struct AddRequest {
  std::string transactional_id;
  Identity producer;
  std::set<TopicPartition> partitions;
  TransactionVersion version = kExplicit;
};
struct AddAnswer {
  wire::ErrorCode error = wire::ErrorCode::none;
};

struct EndRequest {
  std::string transactional_id;
  Identity producer;
  bool commit = false;
  TransactionVersion version = kExplicit;
  ProducerId fresh = kNoProducerId;
};
struct EndAnswer {
  wire::ErrorCode error = wire::ErrorCode::none;
  Identity next;  // of the next transaction, in version 2
  bool needs_id = false;
};

// An action: these partitions have to get this marker. Answered with on_markers_written().
struct MarkersDue {
  std::string transactional_id;
  Identity producer;
  bool commit = false;
  TransactionVersion version = kExplicit;
  std::set<TopicPartition> partitions;
};

struct TransactionFilter {
  std::set<State> states;  // empty: all
  std::set<ProducerId> producer_ids;
  std::int64_t longer_than_ms = -1;
};

class TxnShard : public Shard {
 public:
  struct Options {
    std::int32_t max_timeout_ms = 900'000;
    Duration id_expiration = std::chrono::hours(24 * 7);
    Duration scan_interval = 10s;        // moments at which time limits are looked at are multiples of it
    std::size_t expired_at_once = 1000;  // records a batch
    ProducerEpoch first_epoch = 0;       // of a new id: tests come to the last one sooner
  };
  explicit TxnShard(Options options, const mutation::Switches& switches = mutation::no_switches())
      : options_(options), switches_(&switches) {}

  Status replay(const Record& record, const At& at) override;
  void replay_marker(const Marker& marker, Offset offset) override;
  Effects on_loaded(const Now& now) override;
  std::optional<Instant> next_timer() const override;
  std::vector<std::string> durable() const override;
  Effects on_timer(const Now& now) override;
  Effects refused(const Batch& batch, bool too_large, const Now& now) override;

  Effects init_producer_id(const InitRequest& request, Token token, const Now& now);
  Effects add_partitions(const AddRequest& request, Token token, const Now& now);
  Effects end(const EndRequest& request, Token token, const Now& now);
  Effects on_markers_written(const std::string& transactional_id, Identity producer, const Now& now);

  // What each of the partitions would be answered if records of `producer` arrived there now.
  std::map<TopicPartition, wire::ErrorCode> verify(const std::string& transactional_id, Identity producer,
                                                   const std::set<TopicPartition>& partitions) const;
  const Transaction* find(std::string_view transactional_id) const;  // nullptr: not known
  std::vector<std::pair<std::string, Transaction>> list(const TransactionFilter& filter, const Now& now) const;
  const std::map<std::string, Transaction, std::less<>>& all() const { return transactions_; }

 protected:
  std::vector<KeyState::Kept> state_of(ByteView key) const override;

 private:
  // Moments at which something is due for an id; at most one each. They say for which state they were set: what was
  // decided may turn out not to fit into a batch, and is not so then.
  class Deadlines {
   public:
    struct Due {
      Instant at{};
      std::string id;
      bool open = false;  // of an open transaction; else of an unused id
    };
    void set(const std::string& id, Instant at, bool open);
    void clear(const std::string& id);
    bool has(const std::string& id) const { return of_.contains(id); }
    std::optional<Due> first() const;

   private:
    std::map<std::string, std::pair<Instant, bool>> of_;
    std::set<std::pair<Instant, std::string>> ordered_;
  };

  Effects answer(Token token, std::any body) const;
  // Writes the id's new state, arms its deadline, and has markers sent if it is ending.
  void write(Effects& effects, const std::string& id, Transaction next, const Now& now);
  void arm(const std::string& id, const Transaction& transaction, Duration left, const Now& now);
  Duration limit_of(const Transaction& transaction) const;
  static MarkersDue due(const std::string& id, const Transaction& transaction);

  // txn_shard_init.cpp
  Effects begin_anew(const InitRequest& request, const Transaction& old, Token token, const Now& now);
  Effects create(const InitRequest& request, Token token, const Now& now);
  // Ends an ongoing transaction on somebody else's behalf, out of its producer's reach.
  static Transaction fenced(Transaction transaction, ProducerEpoch last, const Now& now);

  // txn_shard_end.cpp
  Effects end_explicit(const EndRequest& request, const Transaction& old, Token token, const Now& now);
  Effects end_with_bump(const EndRequest& request, const Transaction& old, Token token, const Now& now);
  Effects complete_at_once(const EndRequest& request, Transaction next, Token token, const Now& now);
  Effects prepare(const EndRequest& request, const Transaction& old, Token token, const Now& now);
  static Transaction completed(Transaction transaction, const Now& now);

  Options options_;
  const mutation::Switches* switches_;  // never null; a pointer, so that shards can be moved
  std::map<std::string, Transaction, std::less<>> transactions_;  // durable: what replay made of the records
  Deadlines deadlines_;                                           // armed when something is decided or loaded
  std::set<std::string> to_complete_;  // their markers are written, the record that says so was refused
};

}  // namespace ordeal::coord::txn

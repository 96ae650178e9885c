// Transactions of one native producer on Env, whose every step is recorded as RecordedProducer does it: one logical
// process with a transactional id.
//
// The native client knows more than others: what it calls `fail` can never be committed any more. Whatever is unknown
// ends the process; its successor under the same id is another one, since what this one has on the wire may still act.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "workloads/client/native/transactions.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

class RecordedTransactions {
 public:
  enum class Fate : std::uint8_t { committed, aborted, unknown };
  struct Place {
    std::uint16_t process = 0;
    std::size_t value_size = 100;
    std::vector<TopicPartition> objects;  // as the recorder's header has them
    KeyMode keys = KeyMode::none;
  };

  // All references outlive the tasks, that is, until close() returned. `next_value` counts the values of the recorder's
  // writer, over all its processes.
  RecordedTransactions(client::NativeCluster& cluster, client::TransactionOptions options, history::Recorder& recorder,
                       Progress& progress, std::uint64_t& next_value, Place place);

  env::Task<bool> init(Instant deadline);  // false: this process cannot begin
  bool begin();
  void send(std::uint16_t object);  // within the open transaction; failed() tells whether it was refused
  // The outcome of every record that was sent; false: the deadline came first.
  env::Task<bool> settle(Instant deadline);
  // `next`: of each object, the offset to be read next. False: this transaction can only be aborted.
  env::Task<bool> send_offsets(std::map<std::uint16_t, Offset> next, client::GroupIdentity who, Instant deadline);
  env::Task<Fate> commit(Instant deadline);  // an abort follows where the client asks for one
  env::Task<Fate> abort(Instant deadline);
  env::Task<> close(Instant deadline);  // what is open is left to its timeout, or to the next owner of the id

  bool open() const { return open_; }
  bool finished() const { return finished_; }          // another process is to go on
  const std::string& error() const { return error_; }  // of the last call, Kafka's name; empty: none
  const client::NativeTransactions& client() const { return client_; }

 private:
  Instant now() const { return env_.scheduler.now(); }
  std::int64_t txn() const { return open_ ? number_ : history::kNoTxn; }
  history::ErrorDetail why(const client::TxnReport& report);

  env::Env& env_;
  std::string transactional_id_;
  history::Recorder& recorder_;
  Progress& progress_;
  std::uint64_t& next_value_;
  const Place place_;
  std::uint64_t run_hash_;
  std::int64_t number_ = -1;
  bool open_ = false;
  bool finished_ = false;
  std::string error_;
  client::NativeTransactions client_;
};

}  // namespace ordeal::workload

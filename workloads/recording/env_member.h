// One member of a group on Env: the native client, with every step recorded as GroupMember records those of others.
//
// poll() has to be called again and again: it moves rebalances on. One poll() at a time; commits and questions may go on
// beside it. What it commits it commits in the name that the client goes by at that moment.
#pragma once

#include <map>
#include <vector>

#include "broker/env/env.h"
#include "workloads/client/native/subscriber.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"
#include "workloads/recording/group_member.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

class EnvMember {
 public:
  // `cluster`, `recorder` and `progress` outlive it; `cluster` and `process` are this member's alone.
  EnvMember(client::NativeCluster& cluster, const LogConfig& config, std::uint16_t process, history::Recorder& recorder,
            Progress& progress, client::SubscriberOptions options);

  env::Task<std::vector<Taken>> poll(Instant deadline, std::int64_t txn = history::kNoTxn);
  // True: acknowledged. A member that is in no generation asks nobody, and nothing is recorded.
  env::Task<bool> commit(client::Offsets next, Instant deadline);
  // Where each partition goes on after what was polled.
  env::Task<bool> commit_positions(Instant deadline);
  // The same in a name that may be old: what a zombie does.
  env::Task<bool> commit_as(client::GroupIdentity who, client::Offsets next, Instant deadline);
  // Commits the positions of what is taken from it, while it still may: what Kafka's consumers do with auto commit.
  void commit_when_revoked(bool on) { commits_when_revoked_ = on; }
  // What the coordinator says is committed; false: it did not say.
  env::Task<bool> fetch_committed(std::vector<TopicPartition> partitions, Instant deadline);
  void rewind();  // back to what the group has committed: after an aborted transaction

  // The name it had in the last generation that gave it something; also after it was thrown out.
  const client::GroupIdentity& last_name() const { return last_name_; }
  client::NativeSubscriber& subscriber() { return subscriber_; }
  std::uint64_t records_read() const { return records_read_; }

  // `leave`: in order, so that the others take over at once; otherwise without a word, as in a crash.
  env::Task<> close(Instant deadline, bool leave);

 private:
  void on_event(const client::GroupEvent& event);
  env::Task<> on_rebalance(client::GroupEvent event);
  void record_event(const client::ConsumerEvent& event);
  std::uint16_t object(const TopicPartition& tp) const { return object_of_.at(tp); }
  Instant now() const { return cluster_.env().scheduler.now(); }

  client::NativeCluster& cluster_;
  std::uint16_t process_;
  history::Recorder& recorder_;
  Progress& progress_;
  std::map<TopicPartition, std::uint16_t> object_of_;
  std::uint64_t run_hash_;
  bool stable_;
  client::GroupIdentity last_name_;
  bool joining_ = false;
  bool commits_when_revoked_ = false;
  std::uint64_t records_read_ = 0;
  client::NativeSubscriber subscriber_;
};

}  // namespace ordeal::workload

// Membership of a group: join, sync, heartbeat, leave, and the offsets committed in its name. By the classic protocol, or
// by the consumer protocol (KIP-848, group_consumer.cpp), where its generation is its member epoch.
//
// As Kafka's own consumers do it: heartbeats go by themselves, but a rebalance moves on only while somebody calls
// settle(). A member that is not called for max_poll_interval leaves its group; one whose heartbeats are refused learns
// that it was put out and gives up what it held at the next settle().
//
// What a history needs is told with its time: the observer hears of every step (who, which generation, which
// partitions); ownership of a partition lasts from `assigned` to `revoked` or `lost`, or to `fenced` if that came first
// and the member is to be judged by what it could know. The hook is awaited inside settle() and may commit:
// `revoked` comes while the member may still commit, `lost` when somebody else may own the partitions already.
// One settle(), leave() or close() at a time, and one member on one NativeCluster: its joins would wait for each other.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/env/sync.h"
#include "broker/wire/messages/consumer_groups.h"
#include "broker/wire/messages/groups.h"
#include "workloads/client/native/assignors.h"
#include "workloads/client/native/coordinator.h"

namespace ordeal::client {

struct GroupOptions {
  std::string group_id;
  std::optional<std::string> instance_id;  // a static member
  std::vector<std::string> topics;
  std::vector<Assignor> assignors{Assignor::range};  // what is liked best comes first; cooperative only if all are
  // The coordinator assigns, by `range` if that is the first above and else by `uniform`, and sets session and heartbeats.
  bool consumer_protocol = false;
  Duration session_timeout = 10s;
  Duration heartbeat_interval = 3s;
  Duration max_poll_interval = 30s;  // the rebalance timeout too
  Duration retry_backoff = 100ms;
  Duration metadata_interval = 2s;  // how often the leader looks whether topics have grown
  bool syncs = true;  // false: hangs in its first round, without asking for its assignment, and heartbeats all the same
};

// In whose name something is committed.
struct GroupIdentity {
  std::string group_id;
  std::int32_t generation = kNoGeneration;
  std::string member_id;
  std::optional<std::string> instance_id;
  bool is_member() const { return generation != kNoGeneration; }
  bool operator==(const GroupIdentity&) const = default;
};

struct GroupEvent {
  enum class Kind : std::uint8_t {
    joining,   // JoinGroup is about to be sent
    joined,    // a generation began; `text` says the protocol, and whether this member leads
    assigned,  // `partitions` are owned from now on
    revoked,   // `partitions` were owned until now
    lost,      // `partitions` are given up without a chance to commit
    fenced,    // the coordinator refused the member: what it owns may be somebody else's since before now
    expelled,  // the member left by itself, not having been called for max_poll_interval
    left,      // LeaveGroup was answered, or could not be sent
    failed     // for ever: `error` is the reason
  } kind = Kind::joining;
  Instant at{};
  GroupIdentity who;
  std::vector<TopicPartition> partitions;
  std::string error;  // Kafka's name
  std::string text;
};
using GroupObserver = std::function<void(const GroupEvent&)>;
using RebalanceHook = std::function<env::Task<>(GroupEvent)>;

struct CommittedOffset {
  Offset offset = kNoOffset;  // none: nothing was ever committed
  LeaderEpoch leader_epoch = kNoEpoch;
  bool operator==(const CommittedOffset&) const = default;
};
using Offsets = std::map<TopicPartition, CommittedOffset>;

// Into an OffsetCommit or a TxnOffsetCommit request.
template <class Request>
void put_offsets(Request& request, const Offsets& offsets) {
  for (const auto& [tp, committed] : offsets) {
    if (request.topics.empty() || request.topics.back().name != tp.topic) request.topics.emplace_back().name = tp.topic;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = tp.partition;
    partition.committed_offset = committed.offset;
    partition.committed_leader_epoch = committed.leader_epoch;
    partition.committed_metadata = "";
  }
}

struct CommitReport {
  // `fail` only if no attempt can have taken effect.
  enum class Outcome : std::uint8_t { ok, fail, unknown } outcome = Outcome::unknown;
  GroupIdentity who;
  std::map<TopicPartition, Outcome> partitions;
  std::string error;  // Kafka's name of the last one met; empty: ok
  std::string text;
  std::int32_t attempts = 0;
  std::int32_t lost_attempts = 0;  // without a reply: each may still arrive
};

class NativeGroup {
 public:
  NativeGroup(NativeCluster& cluster, GroupOptions options, RebalanceHook hook = nullptr,
              GroupObserver observer = nullptr);
  ~NativeGroup();

  // Does what membership needs now, hooks included, and waits no longer than the deadline for it to be settled. True:
  // owned() is what this generation gives. A deadline of now only takes the steps that need no waiting.
  env::Task<bool> settle(Instant deadline);
  const std::set<TopicPartition>& owned() const { return owned_; }
  const GroupIdentity& identity() const { return identity_; }
  bool settled() const { return stage_ == Stage::stable && !rejoin_ && !lost_; }
  const std::optional<Error>& failure() const { return failure_; }  // the member can never work again
  void on_change(std::function<void()> poke) { poke_ = std::move(poke); }

  // Retries what may be retried until the deadline. Outside a generation nothing is sent and the outcome is `fail`.
  env::Task<CommitReport> commit(Offsets offsets, Instant deadline);
  // The same in a name that may be old: what a zombie does.
  env::Task<CommitReport> commit_as(GroupIdentity who, Offsets offsets, Instant deadline);
  // What is committed; with `require_stable` it waits for transactions that are being completed.
  env::Task<Result<Offsets>> committed(std::vector<TopicPartition> partitions, Instant deadline,
                                       bool require_stable = true);

  // Gives everything up (hook: revoked) and leaves; a static member stays in the group unless `even_static`.
  env::Task<> leave(Instant deadline, bool even_static = false);
  // Ends the tasks without a word to the coordinator: what a crash looks like.
  env::Task<> close();

 private:
  enum class Stage : std::uint8_t { outside, joining, synced, stable };

  env::Task<> run_join();
  env::Task<bool> join_once();  // false: try again
  env::Task<bool> sync_once(wire::JoinGroupResponse joined, std::string protocol);
  wire::JoinGroupRequest make_join() const;
  env::Task<Result<wire::SyncGroupRequest>> make_sync(const wire::JoinGroupResponse* joined, std::string protocol);
  void on_join_error(wire::ErrorCode error, NodeId used);
  env::Task<> run_heartbeats();
  env::Task<> expel();
  env::Task<> beat();
  env::Task<> look_at_topics();
  env::Task<> send_leave(GroupIdentity who, std::string reason, Instant deadline);
  void tell_left(GroupIdentity who, std::optional<wire::ErrorCode> answered, const Error& unanswered) const;
  env::Task<> take_assignment();
  env::Task<> take_up(std::set<TopicPartition> target);

  // ---- The consumer protocol
  env::Task<> run_consumer_heartbeats();
  void beat_now();
  void begin_consumer_join();
  std::set<TopicPartition> claimed() const;
  wire::ConsumerGroupHeartbeatRequest make_consumer_beat(const std::set<TopicPartition>& claims) const;
  env::Task<Duration> consumer_beat();
  void take_consumer_answer(const wire::ConsumerGroupHeartbeatResponse& response);
  void on_consumer_error(wire::ErrorCode error, NodeId used);
  env::Task<> reconcile();
  env::Task<> send_consumer_leave(GroupIdentity who, bool for_good, Instant deadline);

  env::Task<> give_up(GroupEvent::Kind kind, std::set<TopicPartition> what);
  env::Task<> call_hook(GroupEvent event);
  void put_out(wire::ErrorCode error, bool forget_member);
  void fail_for_ever(wire::ErrorCode error);
  GroupEvent event(GroupEvent::Kind kind, std::vector<TopicPartition> partitions = {}, std::string error = {},
                   std::string text = {}) const;
  void tell(const GroupEvent& event) const;
  void note_change();
  // With the consumer protocol also while a new assignment waits: it keeps what it has until it gives it up.
  bool may_commit() const { return stage_ == Stage::stable || (options_.consumer_protocol && stage_ == Stage::synced); }
  Instant now() const { return cluster_.env().scheduler.now(); }
  Instant until(Instant deadline) const { return std::min(deadline, now() + cluster_.options().request_timeout); }

  NativeCluster& cluster_;
  GroupOptions options_;
  RebalanceHook hook_;
  GroupObserver observer_;
  std::function<void()> poke_;
  NativeCoordinator coordinator_;
  bool cooperative_ = false;

  Stage stage_ = Stage::outside;
  GroupIdentity identity_;
  bool leads_ = false;
  bool rejoin_ = false;  // stable, but another round is wanted
  bool lost_ = false;    // put out: what is owned must be given up as lost
  bool syncing_ = false;  // in a generation already, its part of it is awaited
  std::set<TopicPartition> owned_;
  std::int32_t owned_generation_ = kNoGeneration;  // in which owned_ was last given
  std::set<TopicPartition> target_;                // stage synced: what the new generation gives; a consumer keeps it
  PartitionCounts seen_counts_;                    // the leader's, at its last assignment
  std::optional<Error> failure_;
  Instant called_at_{};  // the last settle()
  bool being_called_ = false;
  Instant looked_at_{};  // at the topics' sizes
  std::optional<std::set<TopicPartition>> reported_;  // what the coordinator is known to have heard that it claims
  std::uint64_t joins_ = 0;
  bool beat_due_ = false;
  bool mute_ = false;                  // these two only by known bugs
  std::set<TopicPartition> leftover_;
  env::Gate gate_;
  env::Signal changed_;
};

}  // namespace ordeal::client

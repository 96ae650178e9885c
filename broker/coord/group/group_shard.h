// The decider of one partition of __consumer_offsets: the groups whose ids belong there, their members and offsets.
//
// Each request is decided at once; what it writes, and whom it answers, comes back as Effects (coord/shard.h says what
// becomes of them). JoinGroup and SyncGroup are answered by later events: the end of the round, the leader's
// assignment, a timer.
//
// Invariants
//   - What is in Group::durable, consumer, offsets and staged is replay's doing alone: a shard rebuilt from its records
//     has the same. An assignment leaves only together with the record that has it, so a generation handed out is in
//     the log.
//   - An offset commit is taken from a member of the present generation, or while nobody is in the group. In a consumer
//     group: from a member in its epoch, or in an earlier one for what it has held ever since (KIP-1251).
//   - Offsets of a transaction count from its marker on, unless a record that stands behind them counts already
//     (KAFKA-5247): compaction keeps the last record of a key, and must not change what is committed.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/config.h"
#include "broker/coord/group/group.h"
#include "broker/coord/group/share/share_groups.h"
#include "broker/coord/shard.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/messages/consumer_groups.h"
#include "broker/wire/messages/group_admin.h"
#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/groups.h"
#include "broker/wire/messages/transactions.h"

namespace ordeal::coord::group {

// Who asks to join, beyond the request's body.
struct Caller {
  std::int16_t version = 0;  // of the request
  std::string client_id;
  std::string client_host;  // "/10.0.0.1", as Kafka shows it
  Uuid fresh;               // random: makes a new member's id
  std::function<bool(const std::string& topic)> may_read = {};  // empty if there is no restriction
};

struct StreamsResult {
  wire::StreamsGroupHeartbeatResponse response;
  std::vector<wire::InternalTopic> missing_topics;  // for the caller to create
};

class GroupShard final : public Shard {
 public:
  // `switches` and `catalog` outlive it.
  GroupShard(GroupConfig config, const mutation::Switches& switches, const Catalog& catalog);

  Status replay(const Record& record, const At& at) override;
  void replay_marker(const Marker& marker, Offset offset) override;
  Effects on_loaded(const Now& now) override;
  std::optional<Instant> next_timer() const override;
  std::vector<std::string> durable() const override;
  Effects on_timer(const Now& now) override;
  Effects refused(const Batch& batch, bool too_large, const Now& now) override;

  // ---- Membership (shard_join.cpp, shard_members.cpp)
  Effects join(const wire::JoinGroupRequest& request, const Caller& caller, Token token, const Now& now);
  Effects sync(const wire::SyncGroupRequest& request, Token token, const Now& now);
  Effects heartbeat(const wire::HeartbeatRequest& request, Token token, const Now& now);
  // Of version 3 and later; what earlier ones say is put into `members`.
  Effects leave(const wire::LeaveGroupRequest& request, Token token, const Now& now);

  // ---- Consumer groups (shard_consumer.cpp). The request is well-formed: the coordinator has seen to that.
  Effects consumer_heartbeat(const wire::ConsumerGroupHeartbeatRequest& request, const Caller& caller, Token token,
                             const Now& now);
  wire::ConsumerGroupDescribeResponse::DescribedGroup describe_consumers(const std::string& group_id) const;

  // ---- Streams groups (shard_streams.cpp). The request is well-formed, and the reply is a StreamsResult.
  Effects streams_heartbeat(const wire::StreamsGroupHeartbeatRequest& request, const Caller& caller, Token token,
                            const Now& now);
  wire::StreamsGroupDescribeResponse::DescribedGroup describe_streams(const std::string& group_id) const;

  // ---- Share groups. An id is that of one kind of group.
  ShareGroups& shares() { return shares_; }
  const ShareGroups& shares() const { return shares_; }
  bool is_share_group(const std::string& group_id) const { return find(group_id) == nullptr && shares_.find(group_id) != nullptr; }

  // ---- Offsets (shard_offsets.cpp). Topics come with their names, ids where they are known.
  Effects commit(const wire::OffsetCommitRequest& request, Token token, const Now& now, std::int16_t version);
  Effects commit(const wire::TxnOffsetCommitRequest& request, Token token, const Now& now, std::int16_t version = 5);
  // Asks by name; with an id offsets of an earlier topic of that name are none. With `require_stable`, offsets that an
  // open transaction may change are UNSTABLE_OFFSET_COMMIT.
  wire::OffsetFetchResponse::OffsetFetchResponseGroup fetch(
      const wire::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable) const;
  Effects delete_offsets(const wire::OffsetDeleteRequest& request, Token token, const Now& now);
  // The topic is gone, and so are its offsets. Those of a `successor` with its name, or of any later one, remain.
  Effects forget_topic(const std::string& topic, const Now& now, const Uuid& successor = {});

  // ---- Questions of tools (shard_admin.cpp)
  wire::DescribeGroupsResponse::DescribedGroup describe(const std::string& group_id) const;
  std::vector<wire::ListGroupsResponse::ListedGroup> list(const wire::ListGroupsRequest& request) const;
  Effects delete_groups(const std::vector<std::string>& group_ids, Token token, const Now& now);

  const std::map<std::string, Group>& groups() const { return groups_; }

 protected:
  std::vector<KeyState::Kept> state_of(ByteView key) const override;

 private:
  using Code = wire::ErrorCode;
  using Key = std::pair<Instant, std::string>;

  template <class Body>
  static void answer(Effects& out, Token to, Body body) {
    if (to != 0) out.replies.push_back({to, std::any(std::move(body))});
  }
  static void answer_join(Effects& out, Token to, Code code, const std::string& member_id);
  static void answer_sync(Effects& out, Token to, Code code);

  Group* find(const std::string& group_id);
  const Group* find(const std::string& group_id) const;
  Group& find_or_create(const std::string& group_id);
  // After each event that touched the group: its timer, and whether it need be here at all.
  void settle(const std::string& group_id);
  static void write(Effects& out, const Group& group) {
    out.batch.records.push_back(group_record(group.id, group.value()));
  }

  // ---- Joining
  void join_new(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller, Token token,
                const Now& now);
  void join_known(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller, Token token,
                  const Now& now);
  void join_again_as_static(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller,
                            const std::string& member_id, Token token, const Now& now);
  void add_member(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller,
                  const std::string& member_id, Token token, const Now& now);
  void update_member(Effects& out, Member& member, const wire::JoinGroupRequest& request, const Caller& caller,
                     Token token, const Now& now);
  bool has_room(const Group& group, const std::string& member_id) const;
  static wire::JoinGroupResponse joined(const Group& group, const Member& member);

  // ---- Rounds
  void rebalance_or_complete(Effects& out, Group& group, const Now& now);
  void prepare_rebalance(Effects& out, Group& group, const Now& now);
  void try_complete_join(Effects& out, Group& group, const Now& now);
  void complete_join(Effects& out, Group& group, const Now& now);
  void round_over(Effects& out, Group& group, const Now& now);
  void remove_member(Effects& out, Group& group, const std::string& member_id);
  static void fail_syncs(Effects& out, Group& group, Code code, const Now& now);
  void run_timers_of(Effects& out, Group& group, const Now& now);
  void not_written(Effects& out, Group& group, const Now& now);
  static Code check_member(const Group& group, const std::string& member_id,
                           const std::optional<std::string>& instance_id);
  static Code check_sync(const Group& group, const wire::SyncGroupRequest& request);

  // ---- Consumer groups
  ConsumerChange change_of(Group& group, const Now& now) const;
  wire::ConsumerGroupHeartbeatResponse consumer_stays(Effects& out, Group& group,
                                                      const wire::ConsumerGroupHeartbeatRequest& request,
                                                      const Caller& caller, const Now& now);
  // Returns the refusal, or nullopt if the member may join or stay. A static member replaces its predecessor.
  std::optional<wire::ConsumerGroupHeartbeatResponse> admit(ConsumerChange& change, const ConsumerGroup& group,
                                                            const wire::ConsumerGroupHeartbeatRequest& request,
                                                            const std::string& member_id) const;
  // Updates an admitted member, moves it towards its target, and writes the change.
  static wire::ConsumerGroupHeartbeatResponse advance(Effects& out, ConsumerChange& change, Group& group,
                                                      const wire::ConsumerGroupHeartbeatRequest& request,
                                                      const std::string& member_id, const ConsumerMember& member,
                                                      const Now& now);
  void end_classic(Effects& out, Group& group, const Now& now) const;
  StreamsResult streams_stays(Effects& out, Group& group, const wire::StreamsGroupHeartbeatRequest& request,
                              const Caller& caller, const Now& now);
  StreamsResult streams_leaves(Effects& out, Group& group, const wire::StreamsGroupHeartbeatRequest& request,
                               const Now& now);
  wire::ConsumerGroupHeartbeatResponse consumer_leaves(Effects& out, ConsumerChange& change, Group& group,
                                                       const wire::ConsumerGroupHeartbeatRequest& request,
                                                       const Now& now);
  void remove_consumers(Effects& out, Group& group, const std::set<std::string>& member_ids, const Now& now);
  void remove_consumers(Effects& out, ConsumerChange& change, Group& group, const std::set<std::string>& member_ids,
                        const Now& now);
  void watch_consumers(Group& group, const Now& now) const;
  void run_consumer_timers(Effects& out, Group& group, const Now& now);
  void consumers_not_written(Effects& out, Group& group, const Now& now) const;
  std::set<std::string> consumed_by(const Group* group) const;  // topics that the members of a consumer group want
  Status replay_consumer(const ConsumerKey& key, const std::optional<Bytes>& value);

  // ---- From one protocol to the other (shard_migration.cpp)
  Status upgrade(ConsumerChange& change, const Group& group) const;
  static void send_waiting_back(Effects& out, Group& group, const Now& now);
  bool may_downgrade(const ConsumerChange& change, const Group& group) const;
  void downgrade(Effects& out, ConsumerChange& change, Group& group, bool round_due, const Now& now);
  wire::JoinGroupResponse join_consumers(Effects& out, Group& group, const wire::JoinGroupRequest& request,
                                         const Caller& caller, const Now& now);
  wire::SyncGroupResponse sync_consumers(Group& group, const wire::SyncGroupRequest& request, const Now& now) const;
  wire::HeartbeatResponse heartbeat_consumers(Effects& out, Group& group, const wire::HeartbeatRequest& request,
                                              const Now& now);
  wire::LeaveGroupResponse leave_consumers(Effects& out, Group& group, const wire::LeaveGroupRequest& request,
                                           const Now& now);

  // ---- Offsets
  template <class Request>
  Code check_commit(const Request& request, std::int32_t generation, bool transactional) const;
  template <class Request>
  Code fence_consumer_commit(const Group& of, const Request& request, std::int32_t epoch,
                             bool transactional) const;
  static Code fence_commit(const Group* group, std::int32_t generation, const std::string& member_id,
                           const std::optional<std::string>& instance_id, bool transactional);
  template <class Response, class Request>
  Response take_offsets(Effects& out, const Request& request, Code refusal, std::optional<WallMs> expires,
                        const Now& now) const;
  void replay_offset(const OffsetKey& key, const std::optional<OffsetValue>& value, const At& at);
  void replay_group(const std::string& group_id, std::optional<GroupValue> value);
  std::vector<KeyState::Kept> offset_state(const Group& group, const OffsetKey& key) const;

  // ---- What happens by itself (shard_expiry.cpp)
  void expire_offsets(Effects& out, const Now& now);
  bool expire_in(Effects& out, const Group& group, const Now& now, std::size_t records_max) const;
  bool expired(const Group& group, const TopicPartition& key, const OffsetValue& value, const Now& now) const;
  bool unused(const Group& group, const TopicPartition& key, const OffsetValue& value, const Now& now) const;
  void forget_topics(Effects& out);
  static void forget_group(Effects& out, const Group& group);

  const GroupConfig config_;
  const mutation::Switches& switches_;
  const Catalog& catalog_;
  std::map<std::string, Group> groups_;
  ShareGroups shares_;
  std::map<ProducerId, std::set<std::string>> open_;  // in which groups a producer's open transaction has offsets
  std::set<Key> timers_;
  bool loaded_ = false;
  Instant next_expiry_ = kForever;
  std::string expire_after_;           // the group that the sweep under way has come to
  std::map<std::string, std::set<Uuid>> gone_topics_;  // the ids whose offsets the log has yet to forget, by name
  Instant forget_from_ = Instant::min();
  std::size_t tombstones_max_ = 1000;  // in one event: a sweep over many groups goes on with the next one
  std::uint64_t offsets_replayed_ = 0;
};

}  // namespace ordeal::coord::group

// The share groups (KIP-932) of one shard: their members, and what is kept of their queues.
//
// A part of GroupShard, with its rules: events return records, and only replaying those changes what the log says.
#pragma once

#include "broker/coord/group/consumer/assignors.h"
#include "broker/coord/group/consumer/catalog.h"
#include "broker/coord/group/share/share_records.h"
#include "broker/coord/shard.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/messages/share_groups.h"
#include "broker/wire/messages/share_offsets.h"

namespace ordeal::coord::group {

struct ShareGroup {
  // ---- What the log says.
  std::optional<ShareEpoch> epoch;
  std::map<std::string, ShareMember> members;
  std::map<std::string, ShareAssignment> assignments;
  std::map<TopicIdPartition, ShareState> states;

  // ---- What the next coordinator begins anew.
  std::map<std::string, Instant> sessions;  // when each ends
  std::map<std::string, Partitions> targets;
  std::int32_t targets_epoch = 0;  // 0: there are none
  Instant targets_made{};

  [[nodiscard]] std::string_view state_name() const { return members.empty() ? "Empty" : "Stable"; }
};

class ShareGroups {
 public:
  // Both outlive it.
  ShareGroups(const Catalog& catalog, const mutation::Switches& switches) : catalog_(&catalog), switches_(&switches) {}

  [[nodiscard]] const std::map<std::string, ShareGroup>& all() const { return groups_; }
  [[nodiscard]] const ShareGroup* find(const std::string& group_id) const;  // nullptr: none

  // ---- The log (share_groups.cpp)
  Status replay(const ShareKey& key, const std::optional<Bytes>& value);
  [[nodiscard]] std::optional<Bytes> value_of(const ShareKey& key) const;
  [[nodiscard]] std::vector<ShareKey> keys_of(const std::string& group_id) const;  // all that have a value
  void not_written(const std::string& group_id);

  // ---- Members (share_members.cpp). `says` has the client's id and host.
  wire::ShareGroupHeartbeatResponse heartbeat(Batch& out, const wire::ShareGroupHeartbeatRequest& request,
                                              ShareMember says, const Now& now);
  [[nodiscard]] wire::ShareGroupDescribeResponse::DescribedGroup describe(const std::string& group_id) const;
  void begin_sessions(const Now& now);
  [[nodiscard]] Instant next_timer() const;
  void on_timer(Batch& out, const Now& now);  // for one group

  // ---- Queues (share_states.cpp)
  wire::ReadShareGroupStateResponse read(Batch& out, const wire::ReadShareGroupStateRequest& request) const;
  wire::WriteShareGroupStateResponse write(Batch& out, const wire::WriteShareGroupStateRequest& request) const;
  // Without the ends of the logs: a lag is what is to be taken from them.
  [[nodiscard]] wire::DescribeShareGroupOffsetsResponse::Group offsets(
      const wire::DescribeShareGroupOffsetsRequest::Group& request) const;
  wire::AlterShareGroupOffsetsResponse alter(Batch& out, const wire::AlterShareGroupOffsetsRequest& request) const;
  wire::DeleteShareGroupOffsetsResponse erase(Batch& out, const wire::DeleteShareGroupOffsetsRequest& request) const;
  // Tombstones for the states of deleted topics of that name, until the batch has `records_max`.
  void forget_topic(Batch& out, const std::string& topic, std::size_t records_max) const;

 private:
  using Members = std::map<std::string_view, const ShareMember*>;

  [[nodiscard]] const ShareState* state_of(const std::string& group_id, const TopicIdPartition& at) const;
  [[nodiscard]] TopicSizes assignable(const ShareGroup& group, const Members& members) const;
  [[nodiscard]] std::set<Uuid> topics_of(const ShareMember& member, const TopicSizes& sizes) const;
  wire::ShareGroupHeartbeatResponse stay(Batch& out, const wire::ShareGroupHeartbeatRequest& request, ShareGroup& group,
                                         const ShareMember& member, const ShareGroupConfig& config, const Now& now);
  void make_targets(ShareGroup& group, const Members& members, const TopicSizes& sizes) const;
  void begin_states(Batch& out, const std::string& group_id, const ShareMember& member, std::int32_t epoch) const;
  void remove(Batch& out, const std::string& group_id, const std::set<std::string>& member_ids) const;
  void set_session(const std::string& group_id, ShareGroup& group, const std::string& member_id, Instant ends);

  const Catalog* catalog_;
  const mutation::Switches* switches_;
  std::map<std::string, ShareGroup> groups_;
  std::set<std::tuple<Instant, std::string, std::string>> timers_;  // the sessions of all, with group and member
};

}  // namespace ordeal::coord::group

// The share groups (KIP-932) of one shard: their members and the persisted state of their share-partitions.
//
// This is part of GroupShard and follows its rules: events return records, and only replay changes the logged state.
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
  // ---- State from the log.
  std::optional<ShareEpoch> epoch;
  std::map<std::string, ShareMember> members;
  std::map<std::string, ShareAssignment> assignments;
  std::map<TopicIdPartition, ShareState> states;

  // ---- State that is rebuilt after a failover.
  std::map<std::string, Instant> sessions;  // expiry times
  std::map<std::string, Partitions> targets;
  std::int32_t targets_epoch = 0;  // 0: there are none
  Instant targets_made{};

  [[nodiscard]] std::string_view state_name() const { return members.empty() ? "Empty" : "Stable"; }
};

class ShareGroups {
 public:
  // Both arguments must outlive this object.
  ShareGroups(const Catalog& catalog, const mutation::Switches& switches) : catalog_(&catalog), switches_(&switches) {}

  [[nodiscard]] const std::map<std::string, ShareGroup>& all() const { return groups_; }
  [[nodiscard]] const ShareGroup* find(const std::string& group_id) const;  // nullptr: none

  // ---- The log (share_groups.cpp)
  Status replay(const ShareKey& key, const std::optional<Bytes>& value);
  [[nodiscard]] std::optional<Bytes> value_of(const ShareKey& key) const;
  [[nodiscard]] std::vector<ShareKey> keys_of(const std::string& group_id) const;  // the keys that have a value
  void not_written(const std::string& group_id);

  // ---- Members (share_members.cpp). `reported` has the client's id and host.
  wire::ShareGroupHeartbeatResponse heartbeat(Batch& out, const wire::ShareGroupHeartbeatRequest& request,
                                              ShareMember reported, const Now& now);
  [[nodiscard]] wire::ShareGroupDescribeResponse::DescribedGroup describe(const std::string& group_id) const;
  void begin_sessions(const Now& now);
  [[nodiscard]] Instant next_timer() const;
  void on_timer(Batch& out, const Now& now);  // for one group

  // ---- Share-partition state (share_states.cpp)
  wire::ReadShareGroupStateResponse read(Batch& out, const wire::ReadShareGroupStateRequest& request) const;
  wire::WriteShareGroupStateResponse write(Batch& out, const wire::WriteShareGroupStateRequest& request) const;
  // Log end offsets are unknown here, so each returned lag is the amount to subtract from the end offset.
  [[nodiscard]] wire::DescribeShareGroupOffsetsResponse::Group offsets(
      const wire::DescribeShareGroupOffsetsRequest::Group& request) const;
  wire::AlterShareGroupOffsetsResponse alter(Batch& out, const wire::AlterShareGroupOffsetsRequest& request) const;
  wire::DeleteShareGroupOffsetsResponse erase(Batch& out, const wire::DeleteShareGroupOffsetsRequest& request) const;
  // Writes tombstones for the states of deleted topics of that name, until the batch has `records_max` records.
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
  std::set<std::tuple<Instant, std::string, std::string>> timers_;  // expiry, group and member of every session
};

}  // namespace ordeal::coord::group

// The state of one consumer group (KIP-848) according to its records: members, target and current assignments.
//
// The last record of each key wins, in any order of keys, so a compacted log and the on-disk view yield the same group
// as the full log.
//
// Invariants between batches:
//   - No partition is assigned to a member while another has it assigned or pending revocation.
//   - member epoch <= target epoch <= group epoch, and none of them decreases while the group exists.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coord/group/consumer/consumer_records.h"
#include "broker/wire/error_codes.h"

namespace ordeal::coord::group {

class ConsumerGroup {
 public:
  // A missing value is a tombstone.
  Status replay(const ConsumerKey& key, const std::optional<Bytes>& value);
  [[nodiscard]] std::optional<Bytes> value_of(const ConsumerKey& key) const;
  // Returns the keys that have a value, in the order in which Kafka deletes them.
  [[nodiscard]] std::vector<ConsumerKey> keys(const std::string& group_id) const;

  [[nodiscard]] bool exists() const;
  [[nodiscard]] bool is_streams() const { return application_.has_value(); }
  [[nodiscard]] const Application& application() const;  // only of a streams group
  [[nodiscard]] const wire::StreamsTopology& topology() const { return application().topology; }
  [[nodiscard]] GroupEpoch epoch() const { return epoch_.value_or(GroupEpoch{}); }
  [[nodiscard]] TargetEpoch target_epoch() const { return target_epoch_.value_or(TargetEpoch{}); }
  [[nodiscard]] const std::map<std::string, ConsumerMember>& members() const { return members_; }
  [[nodiscard]] const ConsumerMember* member(const std::string& member_id) const;        // nullptr: none
  [[nodiscard]] const std::string* static_member(const std::string& instance_id) const;  // its id; nullptr: none
  [[nodiscard]] const Partitions& target_of(const std::string& member_id) const;
  [[nodiscard]] const CurrentAssignment& assignment_of(const std::string& member_id) const;
  [[nodiscard]] bool held_by_another(const TopicIdPartition& partition, const std::string& member_id) const;

  [[nodiscard]] bool reconciled(const std::string& member_id) const;  // it has its target, in the target epoch
  [[nodiscard]] bool stable() const;                  // all members are reconciled, and the targets are current
  [[nodiscard]] std::string_view state_name() const;  // Empty, NotReady, Assigning, Reconciling or Stable
  // Returns the assignor in `offered` that most members request, or else the first.
  [[nodiscard]] const std::string& assignor(const std::vector<std::string>& offered) const;

  // Checks that the member exists and owns the instance id.
  [[nodiscard]] wire::ErrorCode check_member(const std::string& member_id,
                                             const std::optional<std::string>& instance_id) const;

 private:
  void count_holder(const std::string& member_id, int by);

  std::optional<Application> application_;
  std::optional<GroupEpoch> epoch_;
  std::optional<TargetEpoch> target_epoch_;
  std::map<std::string, ConsumerMember> members_;
  std::map<std::string, Partitions> targets_;
  std::map<std::string, CurrentAssignment> assignments_;

  std::set<std::pair<std::string, std::string>> instances_;  // instance id, member id
  std::map<TopicIdPartition, int> holders_;
};

}  // namespace ordeal::coord::group

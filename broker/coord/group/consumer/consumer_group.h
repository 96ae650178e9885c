// One consumer group (KIP-848) as its records say: members, what each is to have, and what each holds.
//
// The last record of each key decides, in whatever order keys come: a compacted log and the view on disk make the same
// group as the whole log.
//
// Invariants, between batches
//   - No partition is given to a member while another holds it, assigned or yet to be revoked.
//   - member epoch <= target epoch <= group epoch, and none of them falls while the group exists.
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
  // No value: a tombstone.
  Status replay(const ConsumerKey& key, const std::optional<Bytes>& value);
  [[nodiscard]] std::optional<Bytes> value_of(const ConsumerKey& key) const;
  // All that have a value, in the order in which Kafka deletes them.
  [[nodiscard]] std::vector<ConsumerKey> keys(const std::string& group_id) const;

  [[nodiscard]] bool exists() const;
  [[nodiscard]] GroupEpoch epoch() const { return epoch_.value_or(GroupEpoch{}); }
  [[nodiscard]] TargetEpoch target_epoch() const { return target_epoch_.value_or(TargetEpoch{}); }
  [[nodiscard]] const std::map<std::string, ConsumerMember>& members() const { return members_; }
  [[nodiscard]] const ConsumerMember* member(const std::string& member_id) const;        // nullptr: none
  [[nodiscard]] const std::string* static_member(const std::string& instance_id) const;  // its id; nullptr: none
  [[nodiscard]] const Partitions& target_of(const std::string& member_id) const;
  [[nodiscard]] const CurrentAssignment& assignment_of(const std::string& member_id) const;
  [[nodiscard]] bool held_by_another(const TopicIdPartition& partition, const std::string& member_id) const;

  [[nodiscard]] bool reconciled(const std::string& member_id) const;  // it has its target, in the target's epoch
  [[nodiscard]] bool stable() const;                                  // every member is, and the targets are up to date
  [[nodiscard]] std::string_view state_name() const;                  // Empty, Assigning, Reconciling or Stable
  // The one of `offered` that most members ask for; else the first.
  [[nodiscard]] const std::string& assignor(const std::vector<std::string>& offered) const;

  // Whether that is a member, and the one that has the instance id.
  [[nodiscard]] wire::ErrorCode check_member(const std::string& member_id,
                                             const std::optional<std::string>& instance_id) const;

 private:
  void count_holder(const std::string& member_id, int by);

  std::optional<GroupEpoch> epoch_;
  std::optional<TargetEpoch> target_epoch_;
  std::map<std::string, ConsumerMember> members_;
  std::map<std::string, Partitions> targets_;
  std::map<std::string, CurrentAssignment> assignments_;

  std::set<std::pair<std::string, std::string>> instances_;  // instance id, member id
  std::map<TopicIdPartition, int> holders_;
};

}  // namespace ordeal::coord::group

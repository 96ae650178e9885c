// One member of the `group` workload: reads what the group gives it, commits now and then, and is unreliable: it
// leaves, dies, stands still beyond its session and comes back, some members under a group.instance.id of their own.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "workloads/group/config.h"
#include "workloads/host/host_drive.h"
#include "workloads/host/lives.h"
#include "workloads/recording/group_member.h"

namespace ordeal::workload {

class MemberLoop {
 public:
  MemberLoop(ClientContext context, const GroupConfig& group);
  Status run(const Stage& stage);

 private:
  Status come_up();
  Status round();
  void end(const std::string& why, bool leaving);
  void complete_skipped_rebalance();
  std::optional<std::size_t> owned_by_group();
  bool served();
  bool chance(double share);

  const ClientContext context_;
  const GroupConfig& group_;
  Random random_;
  Lives lives_;
  Accidents departures_;
  bool static_ = false;
  bool restarted_ = false;
  std::unique_ptr<GroupMember> member_;
};

}  // namespace ordeal::workload

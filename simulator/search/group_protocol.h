// Chooses the group protocol of a generated simulation, and adapts its workload and faults to that protocol.
#pragma once

#include <string>

#include "broker/base/random.h"
#include "faults/plan/plan.h"
#include "simulator/search/swarm.h"
#include "workloads/config/config.h"

namespace ordeal::sim {

enum class MemberProfile : std::uint8_t {
  plain,
  full,      // the group is at its maximum size, so only replacements of static members can join
  churning,  // members join and leave quickly, while others stall with partitions that they must revoke
  isolated,  // heartbeats are lost, so stalled members are removed from the group
};

struct Members {
  std::string protocol = "classic";  // or consumer, mixed
  MemberProfile profile = MemberProfile::plain;
};

// Returns whether the members of this workload support the consumer protocol.
bool has_group_protocol(const std::string& workload);
// Turns focus H (KIP-848 groups) into focus D (groups) with the consumer protocol. If a protocol is requested without a
// workload, chooses a workload that supports it.
Overrides with_protocol_settled(Random random, Overrides given);
// Chooses the members' protocol and profile, and writes them into the workload's section.
Members generate_members(Random random, const Overrides& overrides, const std::string& name,
                         workload::LogConfig& workload, ConfigMap& set);
// Redirects faults on requests of the classic protocol to the requests that these members send.
void target_member_requests(Random random, const Members& members, plan::Plan& generated);

}  // namespace ordeal::sim

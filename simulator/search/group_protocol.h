// Which protocol the members of a drawn world speak, and what follows from it for its workload and its faults.
#pragma once

#include <string>

#include "broker/base/random.h"
#include "faults/plan/plan.h"
#include "simulator/search/swarm.h"
#include "workloads/config/config.h"

namespace ordeal::sim {

// Whether that workload's members can speak the consumer protocol.
bool has_group_protocol(const std::string& workload);
// A search for bugs of consumer groups (H) is one for bugs of groups (D) with that protocol; a protocol that is asked
// for needs a workload that has one.
Overrides with_protocol_settled(Random random, Overrides given);
// Enters it into the workload's section. Returns classic, consumer or mixed.
std::string draw_group_protocol(Random random, const Overrides& overrides, const std::string& name,
                                workload::LogConfig& workload, ConfigMap& set);
// Faults that wait for requests of the classic protocol meet those that members do send.
void aim_at_protocol(Random random, const std::string& protocol, plan::Plan& drawn);

}  // namespace ordeal::sim

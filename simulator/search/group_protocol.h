// Which protocol the members of a drawn world speak, and what follows from it for its workload and its faults.
#pragma once

#include <string>

#include "broker/base/random.h"
#include "faults/plan/plan.h"
#include "simulator/search/swarm.h"
#include "workloads/config/config.h"

namespace ordeal::sim {

enum class Temper : std::uint8_t {
  plain,
  full,     // the group has no room but for the successors of its static members
  fickle,   // members come and go quickly, while others stand still with partitions that they are to give up
  cut_off,  // members are not heard, and lose their place while they stand still
};

struct Members {
  std::string protocol = "classic";  // or consumer, mixed
  Temper temper = Temper::plain;
};

// Whether that workload's members can speak the consumer protocol.
bool has_group_protocol(const std::string& workload);
// A search for bugs of consumer groups (H) is one for bugs of groups (D) with that protocol; a protocol that is asked
// for needs a workload that has one.
Overrides with_protocol_settled(Random random, Overrides given);
// Enters what they are like into the workload's section.
Members draw_members(Random random, const Overrides& overrides, const std::string& name, workload::LogConfig& workload,
                     ConfigMap& set);
// Faults that wait for requests of the classic protocol meet those that members do send.
void aim_at_members(Random random, const Members& members, plan::Plan& drawn);

}  // namespace ordeal::sim

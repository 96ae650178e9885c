// A broker may give up if it cannot reach its peers or ZooKeeper while it starts. A supervisor then starts it again.
#pragma once

#include "faults/real/injector.h"

namespace ordeal::nemesis {

// Whether the broker, which has just exited, was still starting while a fault kept it from another node.
bool has_fault_hit_startup(const Injector& injector, const Managed& broker);

}  // namespace ordeal::nemesis

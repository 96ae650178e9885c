// What this machine can do, found by doing it in a child process, and what each missing thing costs.
#pragma once

#include <nlohmann/json_fwd.hpp>

namespace ordeal::nemesis {

// {"kernel":..,"rootless":bool,"able":bool,"firewall":..,"capabilities":[{"name","ok","needed","detail","costs"}]}
// `able`: trials can run, as every needed capability is there. `firewall`: "bridge", "hosts" or null.
// Needs a single-threaded process; leaves nothing behind.
nlohmann::json examine_machine();

}  // namespace ordeal::nemesis

// The parts of a drawn world, one function an aspect. Each gets a random stream of its own.
//
// `focus` is a group of known bugs (A to G; H draws as D does) that is looked for, or empty: it shifts the odds, it never changes what
// a world may be.
#pragma once

#include <span>
#include <string_view>

#include "broker/base/random.h"
#include "faults/scenario/scenario.h"
#include "workloads/config/config.h"

namespace ordeal::sim {

// The plan language's own choices, grouped so that a world without, say, any power loss is a common world.
struct FaultClass {
  std::string_view name;
  std::uint64_t one_in;      // how often a world has it
  std::string_view suits;    // the groups of known bugs that it suits: what a search for one of them has more often
  std::string_view choices;  // a YAML list
};

inline constexpr std::string_view kAdmissionLost = "lost admission and disk";  // damages a node
inline constexpr std::string_view kVotersChange = "voter changes";             // never together with damage
inline constexpr std::string_view kIdleLog = "idle log";                       // deletes records, as the next does
inline constexpr std::string_view kEmptiedLog = "emptied logs";
std::span<const FaultClass> manoeuvres();
std::span<const FaultClass> coordinator_faults();  // only for worlds with groups or transactions
std::span<const FaultClass> rounds();              // manoeuvres of worlds with a focus only

int draw_nodes(Random random, bool small, std::string_view focus);
void draw_voters(Random random, int nodes, std::string_view focus, ConfigMap& set);
std::vector<workload::TopicSpec> draw_topics(Random random, int nodes, bool small);
void draw_guarantees(Random random, ConfigMap& set, workload::LogConfig& workload,
                     std::string_view focus);  // what is promised: durability, acks
void draw_timeouts(Random random, ConfigMap& set, std::string_view focus);
void draw_limits(Random random, ConfigMap& set);  // tiny segments, indexes, fetches, snapshots
void draw_clients(Random random, workload::LogConfig& workload, bool small, std::string_view focus);
std::string draw_workload(Random random, std::string_view focus);
// Returns the focus of a seed that was given none, or an empty string. The odds follow the amount of code in each area.
std::string generate_focus(Random random);
// Returns a workload that runs beside `first` on the same topics, if any.
std::optional<std::string> generate_companion(Random random, const std::string& first);
// Lowers the traffic between faults, which costs the most and reveals the least.
void lighten(workload::LogConfig& workload, ConfigMap& set);
// Makes of a drawn log workload another one: its section, its topics, and the settings of its coordinators.
void draw_workers(Random random, const std::string& name, workload::LogConfig& workload, ConfigMap& set,
                  std::string_view focus);
void draw_compaction(Random random, workload::LogConfig& workload, ConfigMap& set);  // after the clients
void draw_racks(Random random, int nodes, std::string_view focus, bool asked_for, workload::LogConfig& workload,
                ConfigMap& set);
scenario::NetworkSpec draw_network(Random random);
// A plan with a random section, not drawn yet.
plan::Plan draw_faults(Random random, int nodes, bool small, std::string_view focus,
                       const std::vector<std::string>& workloads, bool keyed);

}  // namespace ordeal::sim

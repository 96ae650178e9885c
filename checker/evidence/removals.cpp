// Pairs each partition state in the controllers' traces with the previous one.
#include "checker/evidence/removals.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/evidence/evidence.h"

namespace ordeal::checker {
namespace {

struct CommittedState {
  std::uint64_t t_ns = 0;
  std::int64_t partition_epoch = -1;
  Placement placement;
};

bool has_placement(const TraceEvent& event) {
  const nlohmann::json& body = event.body;
  const auto number = [&](const char* key) { return body.contains(key) && body[key].is_number_integer(); };
  const auto text = [&](const char* key) { return body.contains(key) && body[key].is_string(); };
  return event.kind == "controller.partition" && number("partition") && number("partition_epoch") && number("index") &&
         text("topic") && text("replicas") && text("isr") && text("adding");
}

}  // namespace

std::vector<Removal> removals_in(const std::vector<TraceEvent>& traces) {
  std::map<TopicPartition, std::map<std::int64_t, CommittedState>> logs;  // by offset in the metadata log
  for (const TraceEvent& event : traces) {
    if (!has_placement(event)) continue;
    const nlohmann::json& body = event.body;
    const auto nodes = [&](const char* key) { return parse_nodes(body[key].get<std::string>()); };
    logs[{body["topic"].get<std::string>(), body["partition"].get<PartitionId>()}].emplace(
        body["index"].get<std::int64_t>(), CommittedState{event.t_ns,
                                                          body["partition_epoch"].get<std::int64_t>(),
                                                          {nodes("replicas"), nodes("isr"), nodes("adding")}});
  }
  std::vector<Removal> removals;
  for (const auto& [at, log] : logs) {
    const CommittedState* before = nullptr;
    for (const auto& [index, after] : log) {
      const bool next =
          before != nullptr && after.partition_epoch > 0 && after.partition_epoch - 1 == before->partition_epoch;
      if (next && !std::ranges::includes(after.placement.replicas, before->placement.replicas))
        removals.push_back({at, after.t_ns, after.partition_epoch, before->placement, after.placement});
      before = &after;
    }
  }
  return removals;
}

}  // namespace ordeal::checker

// Stores the latest state of each host, and decides which report to use when hosts disagree.
#include "faults/real/real_state_view.h"

#include <algorithm>

#include "broker/base/json.h"

namespace ordeal::nemesis {
namespace {

std::string host_of(std::int64_t node) { return "n" + std::to_string(node); }
std::int64_t number_of(const std::string& host) { return std::stoll(host.substr(1)); }
std::string key_of(const plan::Value& partition) { return partition.to_string(); }

}  // namespace

void RealStateView::take(std::string_view line) {
  const nlohmann::json update = try_json(line);
  if (!update.is_object()) return;  // a kill left the line incomplete
  HostState& host = hosts_[update.at("host")];
  host.seen = Instant(Duration(update.at("t").get<std::int64_t>()));
  if (update.at("first") == true) host.state.clear();
  for (const auto& [key, value] : update.at("changed").items()) {
    host.state.erase(key);
    if (value.is_object()) host.state.emplace(key, value);
  }
}

const nlohmann::json& RealStateView::reported(const std::string& host, const std::string& key) const {
  static const nlohmann::json nothing = nlohmann::json::object();
  const auto found = hosts_.find(host);
  if (found == hosts_.end() || view_.killed.contains(host) || found->second.seen < found->second.started)
    return nothing;
  const auto row = found->second.state.find(key);
  return row == found->second.state.end() ? nothing : row->second;
}

// Returns the report of the broker with the newest metadata. If brokers do not report a metadata offset, the highest
// leader epoch wins, then the controller, then the partition's leader. For the list of brokers, all partitions count.
// ZooKeeper, if there is one, is always right.
const nlohmann::json& RealStateView::newest(const std::string& key) const {
  const auto rank = [&](const std::string& host) {
    const nlohmann::json& row = reported(host, key);
    std::int64_t epochs = 0, led = 0;
    const auto add = [&](const nlohmann::json& partition) {
      epochs += partition.value("epoch", -1);
      if (partition.value("leads", false)) ++led;
    };
    if (key == "node" && !row.empty()) {
      for (const auto& [name, partition] : hosts_.at(host).state) add(partition);
    } else if (!row.empty()) {
      add(row);
    }
    return std::tuple(reported(host, "node").value("image", std::int64_t{-1}), !row.empty(), epochs,
                      host == view_.controller, led);
  };
  if (view_.zookeeper) return reported("zookeeper", key);
  return reported(*std::ranges::max_element(view_.nodes, {}, rank), key);
}

// A node that is not a broker reports no state, so it serves once its port is open.
bool RealStateView::serves(const std::string& host) const {
  if (!view_.metadata.contains(host)) return reported(host, "node").value("serving", false);
  return !view_.killed.contains(host) && !view_.starting.contains(host) && !view_.paused.contains(host);
}

bool RealStateView::is_healthy() const {
  for (const std::string& node : view_.nodes) {
    if (!serves(node)) return false;
    for (const auto& [key, own] : hosts_.at(node).state) {
      const nlohmann::json& known = newest(key);
      if (!known.contains("replicas")) continue;
      const nlohmann::json& leader = reported(host_of(known["leader"]), key);
      const std::size_t all = known["replicas"].size();
      if (known["isr"].size() != all || !leader.value("leads", false) || leader["isr"].size() != all) return false;
    }
  }
  return true;
}

plan::Value RealStateView::of_cluster(std::string_view function) const {
  using plan::Value;
  if (function == "whole") return Value::truth(is_healthy());
  if (function == "voters") return scenario::value_in(newest("node"), function);
  if (function == "controller")
    return Value::number(serves(view_.controller) ? number_of(view_.controller) : plan::kNobody);
  if (function == "nodes") {
    plan::Nodes nodes;
    std::ranges::transform(view_.nodes, std::back_inserter(nodes), number_of);
    return Value::nodes(nodes);
  }
  std::int64_t records = 0;
  for (const std::string& host : view_.clients) records += reported(host, "records").value(function, std::int64_t{0});
  return Value::number(records);
}

Result<plan::Value> RealStateView::ask(std::string_view function, std::span<const plan::Value> arguments) const {
  using plan::Value;
  if (arguments.empty()) return of_cluster(function);
  if (const auto* node = std::get_if<std::int64_t>(&arguments[0].is)) {
    const std::string host = host_of(*node);
    if (function == "down")
      return Value::truth(view_.killed.contains(host) ||
                          (std::ranges::count(view_.nodes, host) == 0 && !view_.metadata.contains(host)));
    if (function == "serving") return Value::truth(serves(host));
    if (function == "fenced")
      return Value::truth(std::ranges::count(newest("node").value("unfenced", plan::Nodes{}), *node) == 0);
    return scenario::value_in(reported(host, arguments.size() == 2 ? key_of(arguments[1]) : "node"), function);
  }
  const nlohmann::json& partition = newest(key_of(arguments[0]));
  if (function != "followers" && function != "isr") return scenario::value_in(partition, function);
  plan::Nodes nodes = partition.value(function == "isr" ? "isr" : "replicas", plan::Nodes{});
  if (function == "followers") std::erase(nodes, partition.value("leader", 0));
  std::ranges::sort(nodes);
  return Value::nodes(nodes);
}

std::int64_t RealStateView::count(const plan::EventPattern& pattern) const {
  if (!events_.contains(pattern.kind)) return 0;
  return std::ranges::count_if(events_.at(pattern.kind),
                               [&](const auto& event) { return plan::matches(pattern, event); });
}

}  // namespace ordeal::nemesis

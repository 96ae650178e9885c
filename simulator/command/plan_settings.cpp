#include "simulator/command/plan_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "faults/plan/settings.h"
#include "faults/plan/text.h"
#include "simulator/command/modes.h"
#include "simulator/search/group_protocol.h"
#include "simulator/trial/sim_setup.h"
#include "workloads/config/config_fields.h"
#include "workloads/program/kinds.h"

namespace ordeal::sim {
namespace {

std::unexpected<Error> reject_key(const plan::PlanFile& file, const std::string& path, const std::string& cause) {
  const auto place = file.places.find(path);
  return fail(Errc::invalid_argument,
              fmt::format("{}: {}: {}", place == file.places.end() ? "--plan" : place->second, path, cause));
}

Status reject_unsupported(const plan::PlanFile& file) {
  const std::string cause = "it is not supported in a simulation; remove it, or use `ordeal run`";
  if (!file.app.is_null()) return reject_key(file, "app", cause);
  if (!file.situations.empty()) return reject_key(file, "situations", cause);
  if (!file.plan.promises.empty() && file.plan.promises != "declared") return reject_key(file, "promises", cause);
  for (const auto& [key, value] : file.plan.workload.items())
    if (plan::simulation_ignores(key, value)) return reject_key(file, "workload." + key, cause);
  return {};
}

// Moves the workload's name and group protocol from `load` to `world`.
Status select_workload(const plan::PlanFile& file, nlohmann::json& load, Overrides& world) {
  if (!world.workload_name && load.contains("name")) world.workload_name = load["name"].get<std::string>();
  if (!world.group_protocol && load.contains("protocol")) world.group_protocol = load["protocol"].get<std::string>();
  for (const char* key : {"name", "protocol", "client"}) load.erase(key);
  const std::string name = world.workload_name.value_or("group");
  if (workload::find_workload(name) == nullptr) {
    std::vector<std::string> names = workload::section_names();
    names.emplace_back("log");
    return reject_key(file, "workload.name",
                      "the simulator has no workload '" + name + "'" + plan::suggest(name, names));
  }
  if (!world.group_protocol) return {};
  const std::vector<std::string> protocols{"classic", "consumer", "mixed"};
  if (const std::string& protocol = *world.group_protocol; std::ranges::count(protocols, protocol) == 0)
    return reject_key(file, "workload.protocol", "'" + protocol + "' is unknown" + plan::suggest(protocol, protocols));
  if (!has_group_protocol(name)) return reject_key(file, "workload", "the workload " + name + " has no group protocol");
  return {};
}

// Sets the load and the replication of the plain simulation.
Status apply_load(const plan::PlanFile& file, nlohmann::json load, Overrides& world) {
  const nlohmann::json& cluster = file.plan.cluster;
  const std::string name = world.workload_name.value_or(world.group_protocol ? "group" : "log");
  const int nodes = world.nodes.value_or(3);
  const int rf = cluster.value("rf", load.value("rf", std::min(nodes, 3)));
  const int min_isr = cluster.value("min_isr", std::min(rf, nodes >= 3 ? 2 : 1));
  if (rf > nodes)
    return reject_key(file, cluster.contains("rf") ? "cluster.rf" : "workload.rf",
                      fmt::format("the cluster has only {} brokers", nodes));
  if (min_isr > rf) return reject_key(file, "cluster.min_isr", fmt::format("the replication factor is only {}", rf));
  world.set.try_emplace("min.insync.replicas", std::to_string(min_isr));
  if (cluster.contains("durability"))
    world.set.try_emplace("log.flush.interval.messages",
                          cluster["durability"] == "fsync" ? "1" : std::to_string(INT64_MAX));

  world.workload["topics"] = workload::workload_json(workload::default_workload(nodes, name))["topics"];
  for (nlohmann::json& topic : world.workload["topics"]) {
    topic["replication"] = rf;
    if (load.contains("partitions")) topic["partitions"] = load["partitions"];
  }
  for (const char* key : {"rf", "partitions"}) load.erase(key);
  if (load.value("acks", -1) != -1)
    load.emplace("idempotence", false);  // as in Kafka's clients, unless it is requested
  if (world.group_protocol) load["protocol"] = *world.group_protocol;
  const auto common = workload::config_fields({});
  for (const auto& [key, value] : load.items()) {
    if (key == name && value.is_object()) {
      world.workload[name].update(value);
    } else if (name != "log" && !common.contains(key)) {
      world.workload[name][key] = value;
    } else if (workload::find_workload(key) != nullptr) {
      return reject_key(file, "workload." + key,
                        fmt::format("the workload is log; select another one with `name: {}`", key));
    } else {
      world.workload[key] = value;  // check_settings() reports an unknown key
    }
  }
  return {};
}

// Returns " (did you mean x?)" if the message reports an unknown field that resembles a known one.
std::string suggest_field(const std::string& message, const plan::Places& places) {
  constexpr std::string_view kUnknown = "unknown field '";
  const std::size_t at = message.find(kUnknown);
  if (at == std::string::npos || !places.contains("workload")) return "";
  const std::string field = message.substr(at + kUnknown.size(), message.size() - at - kUnknown.size() - 1);
  std::vector<std::string> known{"name", "partitions"};
  for (const auto& [name, setter] : workload::config_fields(workload::section_names())) known.push_back(name);
  for (const std::string& section : workload::section_names()) {
    const auto defaults = workload::workload_json(workload::default_workload(3, section));
    for (const auto& [name, value] : defaults[section].items()) known.push_back(name);
  }
  const std::string near = plan::nearest(field, known);
  return near.empty() || near == field ? "" : " (did you mean " + near + "?)";
}

}  // namespace

Status apply_plan(const plan::PlanFile& file, Arguments& arguments) {
  ORDEAL_TRY(reject_unsupported(file));
  const plan::Plan& plan = file.plan;
  Overrides& world = arguments.world;
  if (file.needs_default_faults) {
    arguments.min_faults = plan.min_faults;
  } else {
    world.plan = plan;
  }
  if (!world.time) world.time = plan.time;
  if (!arguments.first_given) arguments.first = plan.seed.value_or(arguments.first);
  if (!world.nodes && plan.cluster.contains("nodes")) world.nodes = plan.cluster["nodes"].get<int>();
  world.set.merge(plan.cluster.value("config", ConfigMap{}));
  nlohmann::json load = plan.workload;
  ORDEAL_TRY(select_workload(file, load, world));
  if (load.contains("racks")) world.workload["racks"] = load["racks"];
  load.erase("racks");
  // Generated settings are fitted to the generated load, so a plan with a load of its own starts from the plain
  // settings.
  if (!load.empty() || plan.cluster.contains("rf") || plan.cluster.contains("min_isr") ||
      plan.cluster.contains("durability")) {
    arguments.plain = true;
    ORDEAL_TRY(apply_load(file, std::move(load), world));
  }
  return check_settings(world_of(arguments, arguments.first), file.places);
}

Status check_settings(const scenario::Scenario& scenario, const plan::Places& places) {
  const auto options = trial_options(scenario, false);
  if (options) return {};
  const std::string& message = options.error().text;
  const bool of_workload = message.starts_with("workload") || message.starts_with("topic ");
  const std::string section = of_workload                      ? "workload"
                              : places.contains("cluster.set") ? "cluster.set"
                                                               : "cluster.config";
  const std::string place = plan::place_of_error(places, section, message);
  return fail(Errc::invalid_argument, (place.empty() ? "" : place + ": ") + message + suggest_field(message, places));
}

}  // namespace ordeal::sim

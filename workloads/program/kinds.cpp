#include "workloads/program/kinds.h"

#include <fmt/format.h>

#include <set>

#include "workloads/config/parts.h"
#include "workloads/eos/driver.h"
#include "workloads/group/driver.h"
#include "workloads/register/driver.h"
#include "workloads/txn/driver.h"

namespace ordeal::workload {
namespace {

const std::string kFull = "full";

Status read_section(Chosen& chosen, LogConfig& config, const std::string& where) {
  if (chosen.name == "eos") {
    auto eos = read_eos_config(config, where);
    if (!eos) return fail(eos.error());
    chosen.eos = std::move(*eos);
    config.produce_to = chosen.eos.source;
  } else if (chosen.name == "txn") {
    auto txn = read_txn_config(config, where);
    if (!txn) return fail(txn.error());
    chosen.txn = std::move(*txn);
  } else if (chosen.name == "group") {
    auto group = read_group_config(config, where);
    if (!group) return fail(group.error());
    chosen.group = std::move(*group);
  } else if (chosen.name == "register") {
    auto reg = read_register_config(config, where);
    if (!reg) return fail(reg.error());
    chosen.reg = std::move(*reg);
  }
  return {};
}

std::vector<std::string> topics_of(const LogConfig& config) {
  std::vector<std::string> names;
  for (const TopicSpec& topic : config.topics) names.push_back(topic.name);
  return names;
}

}  // namespace

bool is_workload(const std::string& name) {
  static const std::set<std::string> all{"log", "eos", "group", "txn", "register", kFull};
  return all.contains(name);
}

std::string workload_name(const LogConfig& config) {
  if (config.sections.contains("parts")) return kFull;
  for (const char* name : {"eos", "group", "txn", "register"}) {
    if (config.sections.contains(name)) return name;
  }
  return "log";
}

Result<std::unique_ptr<Chosen>> choose_workload(const std::string& name, LogConfig config, const std::string& where) {
  auto chosen = std::make_unique<Chosen>();
  chosen->name = name;
  if (!is_workload(name)) return fail(Errc::invalid_argument, fmt::format("{}: there is no workload '{}'", where, name));
  if (name == kFull) {
    const auto parts = read_parts(config, where);
    if (!parts) return fail(parts.error());
    for (const Part& part : *parts) {
      auto one = choose_workload(part.workload, part.config, where + ": parts");
      if (!one) return fail(one.error());
      chosen->parts.push_back(std::move(*one));
    }
  }
  ORDEAL_TRY(read_section(*chosen, config, where));
  chosen->config = std::move(config);
  return chosen;
}

HostPlan plan_of(const Chosen& chosen, client::ClientFamily& family, const std::string& host, Progress& progress) {
  const LogConfig& config = chosen.config;
  if (chosen.name == "log") return {};
  if (chosen.name == "eos") return eos_plan(config, chosen.eos, family, host, progress);
  if (chosen.name == "txn") return txn_plan(config, chosen.txn, family, host, progress);
  if (chosen.name == "group") return group_plan(config, chosen.group, family, host, progress);
  return register_plan(config, chosen.reg, family, host, progress);
}

Result<std::vector<AuditedGroup>> audited_groups(const LogConfig& config, const std::string& where) {
  std::vector<AuditedGroup> groups;
  const auto& sections = config.sections;
  if (sections.contains("parts")) {
    const auto parts = read_parts(config, where);
    if (!parts) return fail(parts.error());
    for (const Part& part : *parts) {
      const auto of_part = audited_groups(part.config, where + ": parts");
      if (!of_part) return fail(of_part.error());
      groups.insert(groups.end(), of_part->begin(), of_part->end());
    }
  }
  if (sections.contains("eos")) {
    auto eos = read_eos_config(config, where);
    if (!eos) return fail(eos.error());
    groups.push_back({eos->group, {eos->source}});
  }
  if (sections.contains("txn")) {
    auto txn = read_txn_config(config, where);
    if (!txn) return fail(txn.error());
    groups.push_back({txn->group, topics_of(config)});
  }
  if (sections.contains("group")) {
    auto group = read_group_config(config, where);
    if (!group) return fail(group.error());
    groups.push_back({group->group, topics_of(config)});
  }
  if (sections.contains("register")) {
    auto reg = read_register_config(config, where);
    if (!reg) return fail(reg.error());
    groups.push_back({reg->group, topics_of(config)});
  }
  return groups;
}

}  // namespace ordeal::workload

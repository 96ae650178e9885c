#include "workloads/program/kinds.h"

#include <fmt/format.h>

#include "workloads/config/parts.h"

namespace ordeal::workload {
namespace {

const std::string kFull = "full";
constexpr WorkloadKind kLogWorkload{"log", "create the topics, then produce and consume for the configured time"};

}  // namespace

extern const WorkloadKind kEosWorkload, kTxnWorkload, kGroupWorkload, kRegisterWorkload, kShareWorkload;

std::vector<const WorkloadKind*>& workload_kinds() {
  static std::vector all{&kLogWorkload, &kEosWorkload, &kTxnWorkload, &kGroupWorkload, &kRegisterWorkload, &kShareWorkload};
  return all;
}

const WorkloadKind* find_workload(const std::string& name) {
  for (const WorkloadKind* kind : workload_kinds())
    if (name == kind->name) return kind;
  return nullptr;
}

std::vector<std::string> section_names() {
  std::vector<std::string> names;
  for (const WorkloadKind* kind : workload_kinds())
    if (kind->read != nullptr) names.emplace_back(kind->name);
  return names;
}

bool is_workload(const std::string& name) { return name == kFull || find_workload(name) != nullptr; }

std::string workload_name(const LogConfig& config) {
  if (config.sections.contains("parts")) return kFull;
  return config.sections.empty() ? kLogWorkload.name : config.sections.begin()->first;
}

Result<std::unique_ptr<Chosen>> choose_workload(const std::string& name, LogConfig config, const std::string& where) {
  auto chosen = std::make_unique<Chosen>();
  chosen->name = name;
  if (!is_workload(name)) return fail(Errc::invalid_argument, fmt::format("{}: unknown workload '{}'", where, name));
  if (name == kFull) {
    const auto parts = read_parts(config, where, section_names());
    if (!parts) return fail(parts.error());
    for (const Part& part : *parts) {
      auto one = choose_workload(part.workload, part.config, where + ": parts");
      if (!one) return fail(one.error());
      chosen->parts.push_back(std::move(*one));
    }
  } else if (const auto read = find_workload(name)->read) {
    auto workers = read(config, where);
    if (!workers) return fail(workers.error());
    chosen->workers = std::move(*workers);
  }
  chosen->config = std::move(config);
  return chosen;
}

HostPlan plan_of(const Chosen& chosen, client::ClientFamily& family, const std::string& host, Progress& progress) {
  return chosen.workers.plan ? chosen.workers.plan(chosen.config, family, host, progress) : HostPlan{};
}

Result<std::vector<AuditedGroup>> audited_groups(const LogConfig& config, const std::string& where) {
  std::vector<AuditedGroup> groups;
  const auto& sections = config.sections;
  if (sections.contains("parts")) {
    const auto parts = read_parts(config, where, section_names());
    if (!parts) return fail(parts.error());
    for (const Part& part : *parts) {
      const auto of_part = audited_groups(part.config, where + ": parts");
      if (!of_part) return fail(of_part.error());
      groups.insert(groups.end(), of_part->begin(), of_part->end());
    }
  }
  for (const std::string& name : section_names()) {
    if (!sections.contains(name)) continue;
    const auto chosen = choose_workload(name, config, where);
    if (!chosen) return fail(chosen.error());
    if (!(*chosen)->workers.group.topics.empty()) groups.push_back((*chosen)->workers.group);
  }
  return groups;
}

}  // namespace ordeal::workload

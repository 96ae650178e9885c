// Which workload a drawn world has, and what its workers are like.
#include <nlohmann/json.hpp>

#include "broker/base/json.h"
#include "simulator/search/settings.h"
#include "workloads/program/kinds.h"
#include "workloads/program/modest.h"

namespace ordeal::sim {
namespace {

// Clients that die and stand still, each in some worlds only.
void draw_accidents(Random random, nlohmann::json& section) {
  section["crash_every_s"] = one_of(random, {0, 0, 6, 15, 30});
  section["back_after_s"] = one_of(random, {0.3, 1.0, 2.0, 5.0});
  section["slow_every_s"] = one_of(random, {0, 0, 8, 20, 30});
  section["slow_s"] = one_of(random, {1, 4, 8, 14});
}

// What all have that are members of a group.
void draw_membership(Random random, std::int64_t transaction_timeout, nlohmann::json& section) {
  section["session_timeout_ms"] = random.between(1500, 6000);
  if (!section.contains("lock_ms"))  // a share group has one
    section["assignor"] = one_of<std::string>(random, {"range", "range", "roundrobin", "cooperative-sticky"});
  if (section.contains("transaction_timeout_ms")) section["transaction_timeout_ms"] = transaction_timeout;
  draw_accidents(random.fork("accidents"), section);
}

// What the bugs of one group need beside that, each in some of its worlds.
void suit_group(Random random, char group, nlohmann::json& section,
                workload::LogConfig& workload, ConfigMap& set) {
  if (group == 'C' && random.chance(1, 3))  // the last epoch is near
    set["ordeal.transaction.first.epoch"] = std::to_string(random.between(32'760, 32'766));
  if (group != 'D') return;
  workload.topics.front().partitions = static_cast<std::int32_t>(random.between(2, 5));
  if (section.contains("session_timeout_ms") && random.chance(1, 2)) {
    // Who waits in vain for an answer asks anew, and is still a member.
    workload.request_timeout_ms = static_cast<std::int32_t>(random.between(500, 800));
    section["session_timeout_ms"] = random.between(2500, 4000);
  }
  if (section.contains("session_timeout_ms") && random.chance(1, 2)) section["crash_every_s"] = one_of(random, {4, 8});
  if (section.contains("leave_every_s") && random.chance(1, 2)) section["leave_every_s"] = one_of(random, {4, 8});
}

// Time limits that a search is to come past within half a minute, in some of its worlds: of members, of transactions, and
// of what brokers remember. Whoever is forgotten by them has been silent for longer than any request may take.
void hurry_workers(Random random, nlohmann::json& section, ConfigMap& set) {
  if (section.contains("session_timeout_ms") && random.chance(1, 2))
    section["session_timeout_ms"] = random.between(1200, 2500);
  if (section.contains("transaction_timeout_ms") && random.chance(1, 2))
    section["transaction_timeout_ms"] = random.between(1000, 3000);
  if (section.contains("assignor") && random.chance(1, 3)) section["assignor"] = "cooperative-sticky";
  if (section.contains("transaction_timeout_ms")) section["workers"] = random.between(2, 4);
  set["offsets.retention.check.interval.ms"] = std::to_string(random.between(300, 2000));
  if (random.chance(1, 4)) set["transactional.id.expiration.ms"] = std::to_string(random.between(1500, 4000));
  if (random.chance(1, 4)) {
    set["producer.id.expiration.ms"] = std::to_string(random.between(5000, 8000));
    set["log.retention.check.interval.ms"] = std::to_string(random.between(200, 1000));
  }
}

// The clients that come past the code in which a group's bugs are: replication, storage and metadata need no others than
// those of plain records.
std::string focused_workload(Random& random, char group) {
  switch (group) {
    case 'B':
      return one_of<std::string>(random, {"log", "log", "log", "txn", "eos"});
    case 'C':
      return one_of<std::string>(random, {"txn", "txn", "txn", "eos", "eos"});
    case 'D':
      return one_of<std::string>(random, {"group", "group", "group", "eos", "eos", "txn"});
    case 'G':
      return one_of<std::string>(random, {"log", "log", "group", "txn", "txn", "eos"});
    case 'I':
      return "share";
    default:
      return "log";
  }
}

}  // namespace

std::string draw_workload(Random random, std::string_view focus) {
  if (!focus.empty()) return focused_workload(random, focus.front());
  if (!random.chance(2, 5)) return "log";
  std::vector<const char*> lots;
  for (const workload::WorkloadKind* kind : workload::workload_kinds()) lots.insert(lots.end(), kind->odds, kind->name);
  return lots[random.below(lots.size())];
}

std::string generate_focus(Random random) {
  // Every workload also exercises the log, replication and the controller (A, E and F).
  constexpr std::string_view kLots = "    AAABCCCDDDEFFGHHHHIIII";
  const char lot = kLots[random.below(kLots.size())];
  return lot == ' ' ? "" : std::string(1, lot);
}

std::optional<std::string> generate_companion(Random random, const std::string& first) {
  auto second = one_of<std::string>(random, {"txn", "txn", "eos", "group", "group", "share", "share", "register"});
  if (first == "log" || second == first || !random.chance(1, 3)) return std::nullopt;
  return second;
}

void lighten(workload::LogConfig& workload, ConfigMap& set) {
  workload.rate = std::max(5, workload.rate / 3);
  if (workload.list_end_interval_ms > 0) workload.list_end_interval_ms = std::max(workload.list_end_interval_ms, 500);
  if (const auto wait = set.find("replica.fetch.wait.max.ms"); wait != set.end() && std::stoi(wait->second) < 200)
    wait->second = "200";
}

void draw_workers(Random random, const std::string& name, workload::LogConfig& workload, ConfigMap& set,
                  std::string_view focus) {
  // What a world forgets by its settings is forgotten in the log workload: here it would only hide what workers do.
  set.erase("log.retention.bytes");
  set.erase("log.retention.check.interval.ms");
  workload.acks = -1;
  workload.isolation = "read_committed";  // else nobody's reads are judged by what transactions promise
  workload.transaction_version = static_cast<std::int32_t>(random.between(1, 2));
  workload.consumers = 1;
  workload.poll_interval_ms = one_of(random, {20, 100, 400});

  const std::int64_t timeout = random.between(2000, 8000);
  const std::int64_t scan = random.between(300, 2000);
  nlohmann::json section = parse_json(workload::default_workload(3, name).sections.at(name));
  section["workers"] = random.between(1, 4);
  if (section.contains("session_timeout_ms")) draw_membership(random.fork("membership"), timeout, section);
  workload::find_workload(name)->generate(random, workload, section);
  if (!focus.empty()) {
    hurry_workers(random.fork("haste"), section, set);
    suit_group(random.fork("group"), focus.front(), section, workload, set);
  }
  workload.sections[name] = section.dump();
  if (section.contains("sink")) {
    workload.topics.resize(1);
    workload.topics.push_back(workload.topics.front());
    workload.topics.back().name = section["sink"];
    workload.topics.back().partitions = static_cast<std::int32_t>(random.between(1, 3));
  }
  workload.audit_stable_s = std::max(workload.audit_stable_s, static_cast<double>(timeout + scan) / 1000 + 20);
  if (workload.sections.contains("eos")) workload.producers = std::max(workload.producers, 1);

  for (const auto& [key, value] : workload::quick_coordinators(workload)) set.try_emplace(key, value);
  set["offsets.topic.num.partitions"] = std::to_string(random.between(1, 4));
  set["transaction.state.log.num.partitions"] = std::to_string(random.between(1, 4));
  set["group.initial.rebalance.delay.ms"] = std::to_string(one_of(random, {0, 0, 500}));
  set["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = std::to_string(scan);
}

}  // namespace ordeal::sim

#include "simulator/search/features.h"

#include <fmt/format.h>

#include "broker/base/check.h"
#include "simulator/trial/sim_cluster.h"
#include "workloads/probes/kinds.h"

namespace ordeal::sim {
namespace {

using scenario::Scenario;

bool has_setting(const Scenario& scenario, const char* key, std::string_view value = "") {
  const auto found = scenario.cluster.set.find(key);
  return found != scenario.cluster.set.end() && !found->second.empty() && found->second.contains(value);
}

bool has_topic_setting(const Scenario& scenario, const char* key) {
  const auto has_it = [key](const nlohmann::json& topic) {
    return topic.contains("configs") && topic["configs"].contains(key);
  };
  return std::ranges::any_of(scenario.workload.value("topics", nlohmann::json::array()), has_it);
}

bool has_members_without(const Scenario& scenario, std::string_view other_protocol) {
  return std::ranges::any_of(std::array{"group", "eos"}, [&](const char* name) {
    return scenario.workload.contains(name) && scenario.workload[name].value("protocol", "classic") != other_protocol;
  });
}

bool has_protocol_option(const Scenario& scenario, const char* key) {
  return scenario.workload.contains("client_protocol") && scenario.workload["client_protocol"].contains(key);
}

struct Feature {
  std::string_view name;
  std::string_view evidence;  // the fault or trace event that shows its effect; empty if it needs none
  bool (*is_configured)(const Scenario&) = nullptr;  // null if the evidence suffices
};

constexpr Feature kFeatures[] = {
    {"pipeline", "", [](const Scenario& s) { return s.workload.contains("eos"); }},
    {"transactions", "", [](const Scenario& s) { return s.workload.contains("txn"); }},
    {"classic-group", "", [](const Scenario& s) { return has_members_without(s, "consumer"); }},
    {"consumer-group", "", [](const Scenario& s) { return has_members_without(s, "classic"); }},
    {"share-group", "", [](const Scenario& s) { return s.workload.contains("share"); }},
    {"offset-register", "", [](const Scenario& s) { return s.workload.contains("register"); }},
    {"compaction", "log.cleaned"},
    {"retention", "log.retention",
     [](const Scenario& s) {
       return has_topic_setting(s, "retention.bytes") || has_setting(s, "log.retention.bytes");
     }},
    {"deleted-records", "records.delete"},
    {"added-partitions", "partition.add"},
    {"recreated-topic", "topic.recreated", [](const Scenario& s) { return s.workload.value("recreate_topic", false); }},
    {"changed-settings", "topic.set"},
    {"reassignment", "partition.move"},
    {"removed-broker", "broker.remove"},
    {"changed-voters", "quorum.voters"},
    {"follower-reads", "partition.reader_sent", [](const Scenario& s) { return s.workload.contains("racks"); }},
    {"unclean-election", "",
     [](const Scenario& s) { return has_setting(s, "unclean.leader.election.enable", "true"); }},
    {"page-cache", "", [](const Scenario& s) { return has_setting(s, "log.flush.interval.messages", "0"); }},
    {"acls", "", [](const Scenario& s) { return has_setting(s, "authorizer.class.name"); }},
    {"other-versions", "", [](const Scenario& s) { return has_protocol_option(s, "versions"); }},
    {"fetch-sessions", "", [](const Scenario& s) { return has_protocol_option(s, "fetch_sessions"); }},
};

void set_if_classic(workload::LogConfig& workload, const char* section, const char* key, const nlohmann::json& value) {
  const auto found = workload.sections.find(section);
  if (found == workload.sections.end()) return;
  nlohmann::json fields = nlohmann::json::parse(found->second);
  if (fields.value("protocol", "classic") != "consumer") fields[key] = value;
  found->second = fields.dump();
}

// Writes steps at random times of the first three quarters of a simulation.
class StepWriter {
 public:
  StepWriter(Random random, Duration time) : random_(random), latest_ms_(time * 3 / 4 / 1ms) {}

  void add(std::int64_t at_most, std::int64_t hold_max_ms, const std::function<std::string(Random&)>& action) {
    for (std::int64_t left = random_.between(1, at_most); left > 0; --left) {
      const std::int64_t at = random_.between(latest_ms_ / 10, latest_ms_);
      const std::int64_t hold = random_.between(0, random_.chance(1, 3) ? hold_max_ms / 20 : hold_max_ms);
      text_ += fmt::format("- {{id: feature{}, when: {}ms, hold: {}ms, {}}}\n", ++count_, at, hold, action(random_));
    }
  }

  [[nodiscard]] std::vector<plan::Step> steps() const {
    if (count_ == 0) return {};
    Result<plan::Plan> parsed = plan::parse_plan("name: features\nsteps:\n" + text_, "the steps of the features");
    ORDEAL_CHECK(parsed.has_value(), "{}", parsed.error().to_string());
    return std::move(parsed->steps);
  }

 private:
  Random random_;
  std::int64_t latest_ms_;
  std::string text_;
  int count_ = 0;
};

}  // namespace

Features Features::generate(const Random& random) {
  const auto one_in = [&](std::string_view name, std::uint64_t n) { return random.fork(name).chance(1, n); };
  return {.compaction = one_in("compaction", 5),
          .retention = one_in("retention", 6),
          .recreation = one_in("recreation", 5),
          .follower_reads = one_in("follower reads", 5),
          .acls = one_in("acls", 25),
          .deletion = one_in("deletion", 5),
          .growth = one_in("growth", 5),
          .settings = one_in("settings", 6),
          .reassignment = one_in("reassignment", 3),
          .removal = one_in("removal", 15),
          .voters = one_in("voters", 15)};
}

// Only the first topic loses records. The second may be a pipeline's sink, whose outputs must all be audited.
void Features::configure(Random random, int nodes, workload::LogConfig& workload, ConfigMap& set) const {
  auto& configs = workload.topics.front().configs;
  if (compaction || retention) set["log.roll.ms"] = std::to_string(random.between(500, 3000));
  if (compaction) {
    if (workload.keys == workload::KeyMode::none) workload.keys = workload::KeyMode::hot;
    configs.emplace_back("cleanup.policy", retention || deletion ? "compact,delete" : "compact");
    configs.emplace_back("min.cleanable.dirty.ratio", one_of<std::string>(random, {"0.01", "0.01", "0.5"}));
    set["log.cleaner.backoff.ms"] = std::to_string(random.between(200, 3000));
  }
  if (retention) {
    configs.emplace_back("retention.bytes",
                         std::to_string(random.between(2, 10) * workload.rate * workload.value_size / 2));
    set["log.retention.check.interval.ms"] = std::to_string(random.between(200, 2000));
  }
  if (growth) {
    workload.topics.front().partitions = std::max(workload.topics.front().partitions, 3);
    // A classic group does not rebalance for a partition that was added while its static leader was restarting.
    set_if_classic(workload, "eos", "static_members", false);
    set_if_classic(workload, "group", "static_share", 0);
  }
  if (workload.sections.contains("share") && random.fork("locks").chance(1, 3))
    set["group.share.partition.max.record.locks"] = "100";
  if (voters && nodes > static_cast<int>(plan::kVotersMin))
    set["controller.quorum.voters"] = voters_setting(plan::kVotersMin);
}

void Features::schedule(Random random, const workload::LogConfig& workload, Duration time, plan::Plan& plan) const {
  const workload::TopicSpec& topic = workload.topics.front();
  const auto partition = [&](Random& own) {
    return fmt::format("{}/{}", topic.name, own.below(growth ? (topic.partitions + 1) / 2 : topic.partitions));
  };
  StepWriter writer(random, time);
  if (deletion)
    writer.add(4, 0, [&](Random& own) { return fmt::format("do: records.delete, on: leader({})", partition(own)); });
  if (growth) writer.add(3, 0, [](Random&) { return "do: partition.add"; });
  if (settings) {
    writer.add(3, 6000, [&](Random& own) {
      const auto* const change = one_of(own, {"segment.ms: 300", "min.insync.replicas: 1", "min.insync.replicas: 3",
                                              "message.timestamp.type: LogAppendTime", "compression.type: lz4"});
      return fmt::format("do: topic.set, params: {{topic: {}, set: {{{}}}}}", topic.name, change);
    });
  }
  if (reassignment) {
    writer.add(6, 4000, [&](Random& own) {
      const char* const role = one_of(own, {"leader", "followers"});
      const std::string target = own.chance(1, 3) ? role : fmt::format("{}({})", role, partition(own));
      return fmt::format("do: partition.move, on: {}, params: {{back: {}}}", target, own.chance(3, 4));
    });
  }
  if (removal) writer.add(1, 10'000, [](Random&) { return "do: broker.remove, on: random"; });
  if (voters && plan.loss == plan::Loss::none) {  // a voter that loses its disk during a change may cost the quorum
    writer.add(3, 0, [](Random& own) {
      return own.chance(2, 3) ? "do: quorum.voters, on: one(observers)"
                              : "do: quorum.voters, on: one(voters), params: {change: remove}";
    });
  }
  std::ranges::move(writer.steps(), std::back_inserter(plan.steps));
}

nlohmann::json generate_protocol(Random random, const workload::LogConfig& workload) {
  struct Range {
    const char* api;
    int oldest;  // that has every field which the checks rely on
    int newest;
  };
  static constexpr Range kRanges[] = {{"Fetch", 12, 17},         {"ListOffsets", 5, 9}, {"Metadata", 10, 13},
                                      {"FindCoordinator", 1, 6}, {"JoinGroup", 5, 9},   {"SyncGroup", 3, 5},
                                      {"Heartbeat", 3, 4},       {"LeaveGroup", 3, 5},  {"OffsetFetch", 7, 9}};
  nlohmann::json protocol = nlohmann::json::object();
  if (random.chance(1, 2)) {
    for (const Range& range : kRanges) protocol["versions"][range.api] = random.between(range.oldest, range.newest);
    if (workload.sections.empty() || workload.transaction_version < 2)
      protocol["versions"]["Produce"] = random.between(7, 11);
  }
  if (random.chance(1, 2)) protocol["fetch_sessions"] = true;
  if (workload.sections.contains("share") && random.chance(1, 2)) protocol["piggybacked_acks"] = true;
  return protocol;
}

nlohmann::json generate_probes(Random random, const workload::LogConfig& workload, ConfigMap& set) {
  nlohmann::json probes = nlohmann::json::array();
  if (probes::may_lose_records(set) || random.chance(2, 5)) return probes;
  for (const std::string_view kind : probes::kProbeKinds)
    if (random.chance(1, 3)) probes.push_back(kind);
  // On a slow network, the probe needs several seconds for a burst.
  if (set.contains("transactional.id.expiration.ms") && std::ranges::count(probes, "transactions") > 0)
    set["transactional.id.expiration.ms"] = std::to_string(random.between(6000, 8000));
  if (probes.empty() || !workload.sections.empty()) return probes;
  set.insert({{"offsets.topic.num.partitions", "1"},
              {"transaction.state.log.num.partitions", "1"},
              {"group.consumer.max.size", "3"},
              {"group.share.max.size", "4"}});
  return probes;
}

std::vector<std::string_view> feature_names() {
  std::vector<std::string_view> names;
  for (const Feature& feature : kFeatures) names.push_back(feature.name);
  return names;
}

std::vector<std::string_view> features_of(const Scenario& scenario,
                                          const std::function<bool(std::string_view)>& occurred) {
  std::vector<std::string_view> names;
  for (const Feature& feature : kFeatures)
    if ((feature.is_configured == nullptr || feature.is_configured(scenario)) &&
        (feature.evidence.empty() || occurred(feature.evidence)))
      names.push_back(feature.name);
  return names;
}

}  // namespace ordeal::sim

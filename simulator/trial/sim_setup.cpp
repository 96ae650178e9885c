#include "simulator/trial/sim_setup.h"
#include "workloads/probes/kinds.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config_roles.h"
#include "broker/meta/topic_config.h"
#include "broker/wire/api.h"
#include "faults/scenario/refusals.h"
#include "workloads/config/fields.h"
#include "workloads/program/kinds.h"

namespace ordeal::sim {
namespace {

// What is set for the topic alone, over what its brokers have. Some keys exist for topics only.
Result<TopicConfig> topic_config(const BrokerConfig& broker, const workload::TopicSpec& topic) {
  ConfigMap overrides;
  for (const auto& [key, value] : topic.configs) {
    if (find_topic_key(key) != nullptr)
      overrides[key] = value;
    else if (const auto wrong = meta::check_topic_config(key, value))
      return fail(Errc::invalid_argument, *wrong);
  }
  return make_topic_config(broker, overrides);
}

Status check_topics(const BrokerConfig& broker, const workload::LogConfig& workload, int nodes) {
  for (const workload::TopicSpec& topic : workload.topics) {
    if (topic.replication < 1 || topic.replication > nodes)
      return fail(Errc::invalid_argument,
                  fmt::format("topic {}: {} replicas on {} nodes", topic.name, topic.replication, nodes));
    if (const auto parsed = topic_config(broker, topic); !parsed) return fail(parsed.error().at("topic " + topic.name));
  }
  return {};
}

void read_versions(client::ProtocolOptions& into, const nlohmann::json& given) {
  using workload::fields::FieldError;
  if (!given.is_object()) throw FieldError{"must map API names to versions"};
  for (const auto& [name, version] : given.items()) {
    const auto api = std::ranges::find(wire::all_apis(), name, &wire::ApiVersionRange::name);
    if (api == wire::all_apis().end()) throw FieldError{fmt::format("has the unknown API {}", name)};
    if (!version.is_number_integer() || version < api->supported.from || version > api->supported.to)
      throw FieldError{fmt::format("must have a version of {} from {} to {}", name, api->supported.from, api->supported.to)};
    into.versions[name] = version.get<std::int16_t>();
  }
}

void read_probes(TrialOptions& into, const nlohmann::json& given) {
  using workload::fields::FieldError;
  if (!given.is_array()) throw FieldError{"must be a list"};
  for (const nlohmann::json& kind : given) {
    if (!kind.is_string() || std::ranges::count(probes::kProbeKinds, kind.get<std::string>()) == 0)
      throw FieldError{fmt::format("has the unknown probe {}; choose from: {}", kind.dump(), fmt::join(probes::kProbeKinds, ", "))};
    if (std::ranges::count(given, kind) > 1) throw FieldError{fmt::format("has {} twice", kind.dump())};
    into.probes.push_back(kind);
  }
}

// Reads the workload of a scenario, including the keys that only simulations have.
Status read_workload(nlohmann::json given, TrialOptions& into) {
  namespace fields = workload::fields;
  const nlohmann::json protocol = given.value("client_protocol", nlohmann::json::object());
  const nlohmann::json probes{{"recreate_topic", given.value("recreate_topic", nlohmann::json(false))},
                              {"probes", given.value("probes", nlohmann::json::array())}};
  for (const char* key : {"client_protocol", "recreate_topic", "probes"}) given.erase(key);
  auto workload = workload::workload_of(given, into.cluster.nodes, true);
  if (!workload) return fail(workload.error());
  const fields::Table<client::ProtocolOptions> options{
      {"versions", read_versions},
      {"fetch_sessions", fields::flag(&client::ProtocolOptions::fetch_sessions)},
      {"piggybacked_acks", fields::flag(&client::ProtocolOptions::piggybacked_acks)}};
  ORDEAL_TRY(fields::read(workload->protocol, protocol.dump(), options, "workload: client_protocol"));
  const fields::Table<TrialOptions> of_probes{{"recreate_topic", fields::flag(&TrialOptions::recreate_topic)}, {"probes", read_probes}};
  ORDEAL_TRY(fields::read(into, probes.dump(), of_probes, "workload"));
  for (const auto& [name, section] : workload->sections)
    if (const auto chosen = workload::choose_workload(name, *workload, "workload"); !chosen) return fail(chosen.error());
  into.workload = std::move(*workload);
  return {};
}

}  // namespace

Result<TrialOptions> trial_options(const scenario::Scenario& scenario, bool with_bug) {
  TrialOptions options;
  ClusterOptions& cluster = options.cluster;
  cluster.seed = scenario.seed;
  cluster.nodes = scenario.cluster.nodes;
  if (cluster.nodes < 1 || cluster.nodes > 7) return fail(Errc::invalid_argument,
      "a simulation must have 1 to 7 nodes");
  cluster.config = scenario.cluster.set;
  // A script that asks for a dedicated controller gets combined nodes, because the simulator has no others.
  if (!scenario.script.empty() && parse_roles(cluster.config) == NodeRoles::broker)
    cluster.config.erase("process.roles");
  const scenario::NetworkSpec& network = scenario.cluster.network;
  cluster.network.latency_min = network.latency_min;
  cluster.network.latency_max = std::max(network.latency_min, network.latency_max);
  cluster.network.slow_in = static_cast<std::uint64_t>(network.slow_in);
  cluster.network.slow_max = network.slow_max;
  cluster.network.window = static_cast<std::size_t>(network.window);
  cluster.network.split_in = static_cast<std::uint64_t>(network.split_in);
  cluster.loop.shuffle = scenario.cluster.shuffle;
  cluster.buggify = scenario.cluster.buggify;
  if (with_bug && !scenario.bug.empty()) {
    std::vector<std::string> names = scenario.with;
    names.insert(names.begin(), scenario.bug);
    for (const std::string& name : names) {
      const auto bug = mutation::find_bug(name);
      if (!bug) return fail(Errc::invalid_argument, name + " is not a known bug");
      cluster.mutations.push_back(*bug);
    }
  }
  ORDEAL_TRY(read_workload(scenario.workload, options));
  std::optional<workload::LogConfig>& workload = options.workload;
  const plan::Plan faults = scenario.plan ? *scenario.plan : scenario::faults_as_plan(scenario.script);
  workload->grow_topics |= std::ranges::count(plan::verbs_of(faults), plan::Verb::partition_add) > 0;
  if (!workload->sections.empty() || options.recreate_topic || !options.probes.empty())
    cluster.config.merge(workload::quick_coordinators(*workload));
  if (!options.probes.empty()) cluster.config.merge(probes::probe_settings());
  const auto broker = cluster_config(1, cluster.nodes, cluster.config);
  if (!broker) return fail(broker.error());
  ORDEAL_TRY(check_topics(*broker, *workload, cluster.nodes));
  return options;
}

std::map<std::string, std::string> effective_settings(const TrialOptions& options) {
  const workload::LogConfig workload = options.workload.value_or(workload::default_workload(options.cluster.nodes));
  const auto broker = cluster_config(1, options.cluster.nodes, options.cluster.config);
  ORDEAL_CHECK(broker.has_value(), "{}", broker.error().to_string());
  bool fsync = true;
  bool unclean = false;
  bool retention = false;
  bool compact = false;
  bool compact_sink = false;
  std::int64_t min_isr = 1 << 15;
  std::int64_t replication = 1 << 15;
  constexpr std::int64_t kLongerThanAnyWorld = 3600 * 1000;
  for (const workload::TopicSpec& topic : workload.topics) {
    const auto config = topic_config(*broker, topic);
    ORDEAL_CHECK(config.has_value(), "{}", config.error().to_string());
    fsync = fsync && config->fsync();
    unclean = unclean || config->unclean_leader_election;
    compact = compact || config->cleanup_compact;
    compact_sink = compact_sink || (config->cleanup_compact && !workload.produce_to.empty() && topic.name != workload.produce_to);
    retention = retention || config->retention_bytes >= 0 ||
                (config->retention_ms >= 0 && config->retention_ms < kLongerThanAnyWorld);
    min_isr = std::min<std::int64_t>(min_isr, config->min_insync_replicas);
    replication = std::min<std::int64_t>(replication, topic.replication);
  }
  const auto truth = [](bool is) { return is ? "true" : "false"; };
  std::map<std::string, std::string> effective{
      {"acks", workload.acks == -1 ? "all" : std::to_string(workload.acks)},
      {"enable.idempotence", truth(workload.idempotence)},
      {"producer.id.expiration.ms", std::to_string(broker->producer_id_expiration_ms)},
      {"max.in.flight.requests.per.connection", std::to_string(workload.max_in_flight)},
      {"isolation.level", workload.isolation},
      {"replication.factor", std::to_string(replication)},
      {"min.insync.replicas", std::to_string(min_isr)},
      {"unclean.leader.election.enable", truth(unclean)},
      {"log.flush.interval.messages", fsync ? "1" : "9223372036854775807"},
      {"log.cleanup.policy", compact ? "compact" : "delete"},
      {"log.retention.acts", truth(retention)},
      {"transaction.abort.timed.out.transaction.cleanup.interval.ms",
       std::to_string(broker->transactions.abort_check_interval / 1ms)}};
  // The outputs of a pipeline have keys of their own.
  if (!compact_sink) effective["record.keys"] = workload::key_mode_name(workload.keys);
  if (workload.retries >= 0) effective["retries"] = std::to_string(workload.retries);
  if (!workload.sections.empty()) {
    effective["transaction.version"] = std::to_string(workload.transaction_version);
    effective["offsets.topic.num.partitions"] = std::to_string(broker->groups.offsets_partitions);
  }
  return effective;
}

}  // namespace ordeal::sim

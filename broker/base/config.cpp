// Typed configuration out of text that was checked (config_text.cpp).
#include "broker/base/config.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/config_groups.h"
#include "broker/base/config_keys.h"
#include "broker/base/config_listeners.h"
#include "broker/base/config_roles.h"
#include "broker/base/config_text.h"
#include "broker/base/java_number.h"

namespace ordeal {

using namespace config_text;

namespace {

// Typed reads of values that check_given has passed, or of their defaults.
class Values {
 public:
  explicit Values(const ConfigMap& given) : given_(given) {}
  std::optional<std::string> find(std::string_view name) const {
    const ConfigKey* key = find_broker_key(name);
    ORDEAL_CHECK(key != nullptr, "{} is not in the table", name);
    if (const auto at = given_.find(name); at != given_.end()) return at->second;
    if (!key->fallback) return std::nullopt;
    return std::string(*key->fallback);
  }
  std::string text(std::string_view name) const { return find(name).value_or(""); }
  std::int64_t number(std::string_view name) const { return *to_integer(text(name)); }
  std::int32_t int32(std::string_view name) const { return static_cast<std::int32_t>(number(name)); }
  bool flag(std::string_view name) const { return text(name) == "true"; }
  Duration ms(std::string_view name) const {
    // Longer than a century is for ever, and must not overflow nanoseconds.
    constexpr std::int64_t kCenturyMs = 100LL * 365 * 24 * 3600 * 1000;
    return std::chrono::milliseconds(std::min(number(name), kCenturyMs));
  }

 private:
  const ConfigMap& given_;
};

TopicConfig typed_topic(const BrokerConfig& broker, const ConfigMap& overrides) {
  const auto text = [&](std::string_view name) -> std::string {
    if (const auto at = overrides.find(name); at != overrides.end()) return at->second;
    return config_keys::in_force(*find_topic_key(name), broker);
  };
  const auto number = [&](std::string_view name) { return *to_integer(text(name)); };
  const auto int32 = [&](std::string_view name) { return static_cast<std::int32_t>(number(name)); };
  const std::vector<std::string> policies = split(text("cleanup.policy"), ',');
  TopicConfig config;
  config.cleanup_delete = std::find(policies.begin(), policies.end(), "delete") != policies.end();
  config.cleanup_compact = std::find(policies.begin(), policies.end(), "compact") != policies.end();
  config.compression_type = text("compression.type");
  config.delete_retention_ms = number("delete.retention.ms");
  config.flush_messages = number("flush.messages");
  config.index_interval_bytes = int32("index.interval.bytes");
  config.max_compaction_lag_ms = number("max.compaction.lag.ms");
  config.max_message_bytes = int32("max.message.bytes");
  config.timestamp_after_max_ms = number("message.timestamp.after.max.ms");
  config.timestamp_before_max_ms = number("message.timestamp.before.max.ms");
  config.log_append_time = text("message.timestamp.type") == "LogAppendTime";
  config.min_cleanable_dirty_permille = to_permille(text("min.cleanable.dirty.ratio"));
  config.min_compaction_lag_ms = number("min.compaction.lag.ms");
  config.min_insync_replicas = int32("min.insync.replicas");
  config.preallocate = text("preallocate") == "true";
  config.retention_bytes = std::max<std::int64_t>(number("retention.bytes"), -1);
  config.retention_ms = std::max<std::int64_t>(number("retention.ms"), -1);
  config.segment_bytes = int32("segment.bytes");
  config.segment_index_bytes = int32("segment.index.bytes");
  config.segment_ms = number("segment.ms");
  config.unclean_leader_election = text("unclean.leader.election.enable") == "true";
  return config;
}

// Either name gives the id, and both are shown.
Status settle_id(ConfigMap& given) {
  const auto node = given.find("node.id");
  const auto broker = given.find("broker.id");
  const bool named = broker != given.end() && broker->second != "-1";
  if (node == given.end() && named) {
    given["node.id"] = broker->second;
  } else if (node != given.end() && named && node->second != broker->second) {
    return wrong(fmt::format("node.id={} and broker.id={} must be equal", node->second, broker->second));
  } else if (node != given.end()) {
    given["broker.id"] = node->second;
  }
  return {};
}

Status fill_places(BrokerConfig& config, const Values& values) {
  for (const std::string_view name : {"node.id", "cluster.id", "listeners", "controller.quorum.voters"}) {
    if (values.text(name).empty()) return wrong(fmt::format("'{}' is required", name));
  }
  config.node_id = values.int32("node.id");
  config.cluster_id = values.text("cluster.id");
  config.rack = values.text("broker.rack");
  ORDEAL_TRY(fill_listeners(config));
  auto voters = parse_voters(values.text("controller.quorum.voters"));
  if (!voters) return fail(std::move(voters).error());
  config.voters = std::move(*voters);
  if (config.voters.empty()) return wrong("controller.quorum.voters must list at least one voter");
  if (config.voters.size() > kVotersMax) {
    return wrong(
        fmt::format("controller.quorum.voters lists {} voters, but the maximum is {}: remove the others, which then "
                    "follow the metadata log as observers",
                    config.voters.size(), kVotersMax));
  }
  const Result<NodeRoles> roles = parse_roles(config.given);
  if (!roles) return fail(roles.error());
  if (*roles == NodeRoles::broker && config.voters.contains(config.node_id))
    return wrong("process.roles must include controller, because this node is in controller.quorum.voters");
  const std::string dirs = values.text("log.dirs").empty() ? values.text("log.dir") : values.text("log.dirs");
  const std::vector<std::string> parts = split(dirs, ',');
  if (parts.size() != 1) return wrong(fmt::format("log.dirs={}: exactly one directory must be given", dirs));
  config.log_dir = parts.front();
  if (config.log_dir.front() != '/') return wrong(fmt::format("log.dirs={}: must be an absolute path", dirs));
  config.metadata_dir = values.text("metadata.log.dir");
  if (config.metadata_dir.empty()) config.metadata_dir = config.log_dir + "/__cluster_metadata";
  return {};
}

void fill_coordinators(BrokerConfig& config, const Values& values) {
  GroupConfig& groups = config.groups;
  groups.offsets_partitions = values.int32("offsets.topic.num.partitions");
  groups.offsets_replication_factor = values.int32("offsets.topic.replication.factor");
  groups.offsets_retention = std::chrono::minutes(values.number("offsets.retention.minutes"));
  groups.offsets_retention_check_interval = values.ms("offsets.retention.check.interval.ms");
  groups.offset_metadata_max_bytes = values.int32("offset.metadata.max.bytes");
  groups.min_session_timeout = values.ms("group.min.session.timeout.ms");
  groups.max_session_timeout = values.ms("group.max.session.timeout.ms");
  groups.initial_rebalance_delay = values.ms("group.initial.rebalance.delay.ms");
  groups.max_size = values.int32("group.max.size");
  TransactionConfig& transactions = config.transactions;
  transactions.state_partitions = values.int32("transaction.state.log.num.partitions");
  transactions.state_replication_factor = values.int32("transaction.state.log.replication.factor");
  transactions.state_min_isr = values.int32("transaction.state.log.min.isr");
  transactions.max_timeout = values.ms("transaction.max.timeout.ms");
  transactions.id_expiration_ms = values.number("transactional.id.expiration.ms");
  transactions.abort_check_interval = values.ms("transaction.abort.timed.out.transaction.cleanup.interval.ms");
  transactions.verify_partitions = values.flag("transaction.partition.verification.enable");
}

void fill_numbers(BrokerConfig& config, const Values& values) {
  config.num_partitions = values.int32("num.partitions");
  config.default_replication_factor = values.int32("default.replication.factor");
  config.auto_create_topics = values.flag("auto.create.topics.enable");
  config.delete_topic = values.flag("delete.topic.enable");
  config.election_timeout = values.ms("controller.quorum.election.timeout.ms");
  config.quorum_fetch_timeout = values.ms("controller.quorum.fetch.timeout.ms");
  config.broker_heartbeat_interval = values.ms("broker.heartbeat.interval.ms");
  config.broker_session_timeout = values.ms("broker.session.timeout.ms");
  config.auto_leader_rebalance = values.flag("auto.leader.rebalance.enable");
  config.leader_imbalance_check_interval = std::chrono::seconds(
      std::min<std::int64_t>(values.number("leader.imbalance.check.interval.seconds"), 3'000'000'000));
  config.controlled_shutdown = values.flag("controlled.shutdown.enable");
  config.controlled_shutdown_timeout = values.ms("ordeal.controlled.shutdown.timeout.ms");
  config.replica_lag_time_max = values.ms("replica.lag.time.max.ms");
  config.replica_fetch_wait_max = values.ms("replica.fetch.wait.max.ms");
  config.replica_fetch_min_bytes = values.int32("replica.fetch.min.bytes");
  config.replica_fetch_max_bytes = values.int32("replica.fetch.max.bytes");
  config.replica_fetch_response_max_bytes = values.int32("replica.fetch.response.max.bytes");
  config.replica_fetch_backoff = values.ms("replica.fetch.backoff.ms");
  config.replica_socket_timeout = values.ms("replica.socket.timeout.ms");
  config.high_watermark_checkpoint_interval = values.ms("replica.high.watermark.checkpoint.interval.ms");
  config.retention_check_interval = values.ms("log.retention.check.interval.ms");
  config.flush_offset_checkpoint_interval = values.ms("log.flush.offset.checkpoint.interval.ms");
  config.producer_id_expiration_ms = values.number("producer.id.expiration.ms");
  config.io_threads = values.int32("num.io.threads");
  config.socket_request_max_bytes = values.int32("socket.request.max.bytes");
  config.fetch_max_bytes = values.int32("fetch.max.bytes");
  config.metadata_log_entries_max = values.number("ordeal.metadata.log.max.entries");
  config.fetch_session_slots = values.int32("max.incremental.fetch.session.cache.slots");
  config.max_connections = values.int32("max.connections");
  config.connections_max_idle = values.ms("connections.max.idle.ms");
  config.max_in_flight = values.int32("ordeal.max.in.flight.requests.per.connection");
  fill_coordinators(config, values);
  config.mutations = split(values.text("ordeal.mutations"), ',');
  config.trace_file = values.text("ordeal.trace.file");
  config.hw_trace_interval = values.ms("ordeal.trace.hw.interval.ms");
}

const Endpoint* find_listener(const std::vector<ListenerAddress>& listeners, std::string_view name) {
  for (const ListenerAddress& listener : listeners) {
    if (listener.name == name) return &listener.endpoint;
  }
  return nullptr;
}

}  // namespace

const Endpoint* BrokerConfig::listener(std::string_view name) const { return find_listener(listeners, name); }
const Endpoint* BrokerConfig::advertised(std::string_view name) const {
  return find_listener(advertised_listeners, name);
}

Result<BrokerConfig> make_broker_config(ConfigMap given) {
  BrokerConfig config;
  for (auto& [name, value] : given) {
    Result<std::string> plain = plain_given(name, value);
    if (!plain) return fail(std::move(plain).error());
    if (*plain == value) continue;
    config.written[name] = std::exchange(value, std::move(*plain));
  }
  ORDEAL_TRY(settle_id(given));
  assume_standalone(given);
  const Values values(given);
  config.given = given;
  ORDEAL_TRY(fill_places(config, values));
  fill_numbers(config, values);
  config.topic_defaults = typed_topic(config, {});
  if (config.broker_heartbeat_interval >= config.broker_session_timeout) {
    return wrong("broker.heartbeat.interval.ms must be below broker.session.timeout.ms");
  }
  if (config.election_timeout >= config.quorum_fetch_timeout * 2) {
    return wrong("controller.quorum.election.timeout.ms must be below twice controller.quorum.fetch.timeout.ms");
  }
  if (config.replica_fetch_wait_max > config.replica_lag_time_max) {
    return wrong("replica.fetch.wait.max.ms must not exceed replica.lag.time.max.ms");
  }
  if (config.groups.min_session_timeout > config.groups.max_session_timeout) {
    return wrong("group.min.session.timeout.ms must not exceed group.max.session.timeout.ms");
  }
  ORDEAL_TRY(check_consumer_groups(config));
  ORDEAL_TRY(check_share_groups(config));
  ORDEAL_TRY(check_streams_groups(config));
  return config;
}

Result<BrokerConfig> parse_broker_config(std::string_view properties, std::string_view source,
                                         std::span<const std::string> sets, const ReadFile& read_file) {
  Result<ConfigMap> given = parse_properties(properties, source);
  if (!given) return fail(std::move(given).error());
  for (const std::string& set : sets) {
    const std::size_t at = set.find('=');
    if (at == std::string::npos) return wrong(fmt::format("--set {}: expected key=value", set));
    (*given)[std::string(trim(std::string_view(set).substr(0, at)))] = trim(std::string_view(set).substr(at + 1));
  }
  if (read_file) ORDEAL_TRY(resolve_variables(*given, read_file));
  return make_broker_config(std::move(*given));
}

void take_changes(BrokerConfig& broker, ConfigMap here, ConfigMap for_all) {
  broker.changed_here = std::move(here);
  broker.changed_for_all = std::move(for_all);
  const auto text = [&](std::string_view name) { return config_keys::synonyms_of(broker, {name}).front().value; };
  broker.max_connections = static_cast<std::int32_t>(*to_integer(text("max.connections")));
  broker.producer_id_expiration_ms = *to_integer(text("producer.id.expiration.ms"));
  broker.transactions.verify_partitions = text("transaction.partition.verification.enable") == "true";
  broker.topic_defaults = typed_topic(broker, {});
}

std::int32_t to_permille(std::string_view ratio) {
  constexpr double kSlip = 1e-6;  // 0.029 * 1000 is a little less than 29
  const double number = java_double(ratio).value_or(1);
  return number >= 0 && number < 1 ? static_cast<std::int32_t>(number * 1000 + kSlip) : 1000;
}

Result<TopicConfig> make_topic_config(const BrokerConfig& broker, const ConfigMap& overrides) {
  ConfigMap plain;
  for (const auto& [name, value] : overrides) {
    if (find_topic_key(name) == nullptr)
      return wrong(fmt::format("unknown topic config '{}'{}", name, suggestion(name, true)));
    Result<std::string> one = plain_topic_value(name, value);
    if (!one) return fail(std::move(one).error());
    plain[name] = std::move(*one);
  }
  return typed_topic(broker, plain);
}

}  // namespace ordeal

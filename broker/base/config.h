// Broker and topic configuration under Kafka's names: one table says what exists, its type, default, range and meaning.
//
// Sources, strongest first: a topic's own overrides, what was changed for this broker while it ran, the same for all
// brokers, what the properties file or --set said, the default. Every key of Kafka 4.3 is known: what has no meaning here
// is taken all the same. An unknown key is an error that names the nearest known one; a value out of range is an error
// that names the range. Text in, typed values out: nothing here reads files. Defaults are Kafka 4.3's except where a
// key's text says otherwise.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal {

enum class ConfigType : std::uint8_t { boolean, string, int16, int32, int64, float64, list, class_name, password, unknown };

// What a setting of a broker does here.
enum class ConfigUse : std::uint8_t {
  works,
  nothing,     // Kafka has it: it is taken, and named in the log once
  protection,  // a security feature that is not supported: only its default is accepted
  security,    // works, and may be set per listener
};

struct ConfigKey {
  std::string_view name;
  ConfigType type = ConfigType::string;
  std::optional<std::string_view> fallback;  // the default as text; nullopt: none
  std::int64_t min = std::numeric_limits<std::int64_t>::min();
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  std::string_view allowed;  // "CreateTime|LogAppendTime"; empty: anything. Of a list: its elements
  std::string_view doc;
  ConfigUse use = ConfigUse::works;
  bool internal = false;  // shown only where it is set
};

// A topic key and the broker keys that give its default, strongest first.
struct TopicKey {
  ConfigKey key;  // `fallback` only where no broker key has one
  struct Synonym {
    std::string_view broker_key;
    std::int64_t factor = 1;  // from the broker key's unit to the topic key's (hours to milliseconds)
  };
  std::vector<Synonym> synonyms;
};

std::span<const ConfigKey> broker_config_keys();   // sorted by name
const std::vector<TopicKey>& topic_config_keys();  // sorted by name
const ConfigKey* find_broker_key(std::string_view name);
const TopicKey* find_topic_key(std::string_view name);
bool changes_at_run_time(std::string_view broker_key);  // here, and not only in Kafka

using ConfigMap = std::map<std::string, std::string, std::less<>>;

// Settings of one topic, defaulted and checked.
struct TopicConfig {
  bool cleanup_delete = true;  // cleanup.policy
  bool cleanup_compact = false;
  std::string compression_type = "producer";  // producer, uncompressed, gzip, snappy, lz4, zstd
  std::int64_t delete_retention_ms = 86400000;
  std::int64_t flush_messages = 1;  // 1: fsync before acknowledging; more: page cache
  std::int32_t index_interval_bytes = 4096;
  std::int64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();
  std::int32_t max_message_bytes = 1048588;
  std::int64_t timestamp_after_max_ms = 3600000;
  std::int64_t timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  bool log_append_time = false;                     // message.timestamp.type
  std::int32_t min_cleanable_dirty_permille = 500;  // min.cleanable.dirty.ratio
  std::int64_t min_compaction_lag_ms = 0;
  std::int32_t min_insync_replicas = 1;
  bool preallocate = false;
  std::int64_t retention_bytes = -1;
  std::int64_t retention_ms = 7LL * 24 * 3600 * 1000;
  std::int32_t segment_bytes = 1 << 30;
  std::int32_t segment_index_bytes = 10 << 20;
  std::int64_t segment_ms = 7LL * 24 * 3600 * 1000;
  bool unclean_leader_election = false;

  // Durability mode: true if a record counts only once it is flushed.
  bool fsync() const { return flush_messages == 1; }
  bool operator==(const TopicConfig&) const = default;
};

enum class SecurityProtocol : std::uint8_t { plaintext, ssl, sasl_plaintext, sasl_ssl };

struct ListenerAddress {
  std::string name;
  Endpoint endpoint;
  SecurityProtocol protocol = SecurityProtocol::plaintext;
  auto operator<=>(const ListenerAddress&) const = default;
};

// Consumer groups and their offsets (__consumer_offsets).
struct GroupConfig {
  std::int32_t offsets_partitions = 50;         // offsets.topic.num.partitions
  std::int32_t offsets_replication_factor = 3;  // offsets.topic.replication.factor; fewer while fewer brokers live
  Duration offsets_retention{};                 // offsets.retention.minutes
  Duration offsets_retention_check_interval{};  // offsets.retention.check.interval.ms
  std::int32_t offset_metadata_max_bytes = 4096;
  Duration min_session_timeout{};
  Duration max_session_timeout{};
  Duration initial_rebalance_delay{};
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();  // group.max.size
  bool operator==(const GroupConfig&) const = default;
};

// Transactions and their state (__transaction_state).
struct TransactionConfig {
  std::int32_t state_partitions = 50;         // transaction.state.log.num.partitions
  std::int32_t state_replication_factor = 3;  // transaction.state.log.replication.factor; fewer while fewer live
  std::int32_t state_min_isr = 2;             // transaction.state.log.min.isr; never above the replicas there are
  Duration max_timeout{};                     // transaction.max.timeout.ms
  std::int64_t id_expiration_ms = 0;          // transactional.id.expiration.ms
  Duration abort_check_interval{};            // transaction.abort.timed.out.transaction.cleanup.interval.ms
  bool verify_partitions = true;              // transaction.partition.verification.enable
  bool operator==(const TransactionConfig&) const = default;
};

struct BrokerConfig {
  // Who and where. Both listener lists have the same names, in sorted order.
  NodeId node_id = kNoNode;
  std::string cluster_id;
  std::string rack;  // empty: none
  std::vector<ListenerAddress> listeners;
  std::vector<ListenerAddress> advertised_listeners;
  std::string inter_broker_listener;
  std::string controller_listener;
  std::optional<Endpoint> metrics_listener;
  std::map<NodeId, Endpoint> voters;  // controller.quorum.voters: of a cluster that has not changed them yet
  std::string log_dir;                // the one directory of log.dirs, absolute
  std::string metadata_dir;           // metadata.log.dir: the metadata store; by default inside log_dir

  // Topics.
  std::int32_t num_partitions = 1;
  std::int32_t default_replication_factor = 1;
  bool auto_create_topics = true;
  bool delete_topic = true;

  // Metadata plane.
  Duration election_timeout{};
  Duration quorum_fetch_timeout{};
  Duration broker_heartbeat_interval{};
  Duration broker_session_timeout{};
  bool auto_leader_rebalance = true;
  Duration leader_imbalance_check_interval{};
  std::int64_t metadata_log_entries_max = 0;  // ordeal.metadata.log.max.entries
  bool controlled_shutdown = true;
  Duration controlled_shutdown_timeout{};

  // Replication.
  Duration replica_lag_time_max{};
  Duration replica_fetch_wait_max{};
  std::int32_t replica_fetch_min_bytes = 1;
  std::int32_t replica_fetch_max_bytes = 1 << 20;
  std::int32_t replica_fetch_response_max_bytes = 10 << 20;
  Duration replica_fetch_backoff{};
  Duration replica_socket_timeout{};
  Duration high_watermark_checkpoint_interval{};

  // Logs.
  Duration retention_check_interval{};
  Duration flush_offset_checkpoint_interval{};
  std::int64_t producer_id_expiration_ms = 0;
  std::int32_t io_threads = 8;  // num.io.threads: the pool for blocking file work

  // Connections.
  std::int32_t socket_request_max_bytes = 0;
  std::int32_t fetch_max_bytes = 0;
  std::int32_t fetch_session_slots = 1000;  // max.incremental.fetch.session.cache.slots
  std::int32_t max_connections = 0;
  Duration connections_max_idle{};
  std::int32_t max_in_flight = 0;  // ordeal.max.in.flight.requests.per.connection

  // Coordinators.
  GroupConfig groups;
  TransactionConfig transactions;

  // The harness.
  std::vector<std::string> mutations;  // ordeal.mutations
  std::string trace_file;              // ordeal.trace.file; empty: none
  Duration hw_trace_interval{};        // ordeal.trace.hw.interval.ms; zero: every change

  TopicConfig topic_defaults;
  ConfigMap given;    // keys that the file or --set gave, each value in its plain form ("TRUE" is "true")
  ConfigMap written;  // those of them that were written otherwise, as they were
  // Changed at run time: for this broker, and for each that has nothing of its own.
  ConfigMap changed_here;
  ConfigMap changed_for_all;

  const Endpoint* listener(std::string_view name) const;    // nullptr: none of that name
  const Endpoint* advertised(std::string_view name) const;  // likewise
  // CLIENT, or else the first listener that is only for clients, or else the inter-broker listener.
  const ListenerAddress& client_listener() const;
};

// `properties` is the text of a server.properties file, `source` its name for errors, `sets` are "key=value" overrides.
// `read_file` resolves the ${file:PATH:KEY} variables of Kafka's FileConfigProvider.
using ReadFile = std::function<Result<std::string>(const std::string& path)>;
Result<BrokerConfig> parse_broker_config(std::string_view properties, std::string_view source,
                                         std::span<const std::string> sets = {}, const ReadFile& read_file = {});
// The same from a map, for programs that build a configuration (the simulator).
Result<BrokerConfig> make_broker_config(ConfigMap given);

// Keys that were given and have no meaning here, sorted.
std::vector<std::string> given_without_meaning(const BrokerConfig& broker);

// A value of a topic key as Kafka keeps it in mind: "compact,delete" for " compact, delete". An error (Errc::
// invalid_argument) says what is wrong with it, as Kafka's INVALID_CONFIG would.
Result<std::string> plain_topic_value(std::string_view name, std::string_view value);

// Of a ratio from 0 to 1, in whole thousandths. What is no number below 1 is all of them.
std::int32_t to_permille(std::string_view ratio);

// The same of a broker's setting that is to change while it runs. What only counts at the start is refused.
Result<std::string> plain_change(std::string_view name, std::string_view value);
// Changes of that kind take effect, in place of those before: for this broker, and for all.
void take_changes(BrokerConfig& broker, ConfigMap here, ConfigMap for_all);

// Of a group (KIP-848, KIP-932) and of a subscription to client metrics (KIP-714).
Result<std::string> plain_group_value(const BrokerConfig& broker, std::string_view name, std::string_view value);
// Kafka tells these errors apart: Errc::not_found, an unknown name; out_of_range; and invalid_argument, all else.
Result<std::string> plain_metrics_value(std::string_view name, std::string_view value);

// A topic's settings over the broker's defaults. Errors as above.
Result<TopicConfig> make_topic_config(const BrokerConfig& broker, const ConfigMap& overrides);

// For DescribeConfigs.
// `topic`: the topic itself, or the group or subscription that is described.
enum class ConfigOrigin : std::uint8_t { topic, changed_here, changed_for_all, static_broker, default_config };
struct ConfigSynonym {
  std::string name;
  std::string value;  // as it was written
  ConfigOrigin origin = ConfigOrigin::default_config;
};
struct DescribedConfig {
  std::string name;
  std::optional<std::string> value;
  ConfigOrigin origin = ConfigOrigin::default_config;
  ConfigType type = ConfigType::string;
  std::string_view doc;
  bool sensitive = false;               // neither its value nor its synonyms' are to be shown
  std::vector<ConfigSynonym> synonyms;  // all that would apply, the one in force first
};
std::vector<DescribedConfig> describe_broker(const BrokerConfig& broker);
std::vector<DescribedConfig> describe_topic(const BrokerConfig& broker, const ConfigMap& overrides);
// The same, as the answer to its creation has it: inherited values as they were written, and where each is from.
std::vector<DescribedConfig> describe_new_topic(const BrokerConfig& broker, const ConfigMap& overrides);
std::vector<DescribedConfig> describe_group(const BrokerConfig& broker, const ConfigMap& own);
std::vector<DescribedConfig> describe_metrics(const ConfigMap& own);

// The closest of `names` if it is close enough to be a slip of the pen; empty otherwise.
std::string_view nearest_name(std::string_view wrong, std::span<const std::string_view> names);

}  // namespace ordeal

// The broker's keys that have a meaning here: data only. config_others.cpp has the rest of Kafka's.
#include <algorithm>
#include <array>

#include "broker/base/config_keys.h"

namespace ordeal {
namespace {

constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kInt64Max = std::numeric_limits<std::int64_t>::max();
constexpr std::string_view kForever64 = "9223372036854775807";
constexpr std::string_view kCompressionTypes = "producer|uncompressed|gzip|snappy|lz4|zstd";

constexpr ConfigKey flag(std::string_view name, std::string_view fallback, std::string_view doc) {
  return {name, ConfigType::boolean, fallback, 0, 0, "true|false", doc};
}
constexpr ConfigKey text(std::string_view name, std::optional<std::string_view> fallback, std::string_view doc,
                         std::string_view allowed = "") {
  return {name, ConfigType::string, fallback, 0, 0, allowed, doc};
}
constexpr ConfigKey list(std::string_view name, std::optional<std::string_view> fallback, std::string_view doc,
                         std::string_view allowed = "") {
  return {name, ConfigType::list, fallback, 0, 0, allowed, doc};
}
constexpr ConfigKey int32(std::string_view name, std::optional<std::string_view> fallback, std::int64_t min,
                          std::string_view doc, std::int64_t max = kInt32Max) {
  return {name, ConfigType::int32, fallback, min, max, "", doc};
}
constexpr ConfigKey int16(std::string_view name, std::string_view fallback, std::string_view doc) {
  return {name, ConfigType::int16, fallback, 1, 32767, "", doc};
}
constexpr ConfigKey int64(std::string_view name, std::optional<std::string_view> fallback, std::int64_t min,
                          std::string_view doc) {
  return {name, ConfigType::int64, fallback, min, kInt64Max, "", doc};
}

constexpr auto make_broker_keys() {
  std::array keys = {
      int32("node.id", std::nullopt, 0, "The id of this node, both as a broker and as a metadata voter."),
      int32("broker.id", "-1", -1, "An alias for node.id."),
      text("cluster.id", std::nullopt, "The id of the cluster. Data and messages from another cluster are rejected."),
      text("broker.rack", std::nullopt, "The rack of this broker. Replicas are spread across racks."),
      list("process.roles", "broker,controller",
           "The roles of this node. A node that is only a controller has no replicas and serves no clients.", "broker|controller"),
      list("listeners", std::nullopt, "The listeners, each as NAME://host:port."),
      list("advertised.listeners", std::nullopt,
           "The addresses advertised to clients and brokers. Defaults to `listeners`."),
      text("inter.broker.listener.name", "REPLICATION", "The listener that followers fetch from."),
      list("controller.listener.names", "CONTROLLER", "The listener of the metadata quorum."),
      list("controller.quorum.voters", std::nullopt,
           "The initial voters (at most five), each as id@host:port. A node that is not listed is an observer."),
      list("log.dirs", std::nullopt, "The directory for partition logs. Only one is supported."),
      list("log.dir", std::nullopt, "The log directory, if log.dirs is not set."),
      text("listener.security.protocol.map", "CLIENT:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT",
           "The NAME:PROTOCOL of each listener."),
      text("metadata.log.dir", std::nullopt,
           "The directory of the metadata store. By default it is inside the log directory."),
      int32("num.partitions", "1", 1, "The default number of partitions for a new topic."),
      int32("default.replication.factor", "1", 1, "The default replication factor for a new topic.", 32767),
      flag("auto.create.topics.enable", "true", "Create a topic when a client requests its metadata."),
      flag("delete.topic.enable", "true", "Allow the deletion of topics."),
      int32("controller.quorum.election.timeout.ms", "300", 1,
            "A voter starts an election after this long without a leader (randomized, up to twice as long). Kafka: "
            "1000."),
      int32("controller.quorum.fetch.timeout.ms", "600", 1,
            "A quorum leader resigns after this long without responses from a majority. Kafka: 2000."),
      int32("broker.heartbeat.interval.ms", "200", 1,
            "The interval between heartbeats to the controller. Kafka: 2000."),
      int32("broker.session.timeout.ms", "1500", 1,
            "A broker is fenced after this long without a heartbeat. Kafka: 9000."),
      int32("ordeal.broker.suspicion.timeout.ms", "400", 0,
            "After this long without any message from a broker, leadership of its partitions moves to other in-sync "
            "replicas, even before it is fenced. With 0, only fencing moves leadership, as in Kafka."),
      int32("ordeal.eligible.replica.wait.ms", "0", 0,
            "How long a restarted leader below the minimum ISR waits for the eligible leader replicas, even if they are "
            "down, before it admits another follower. They have the records that a rollback of its disk would lose."),
      flag("auto.leader.rebalance.enable", "true", "Move leadership back to preferred replicas."),
      int64("leader.imbalance.check.interval.seconds", "300", 1, "How often preferred leadership is restored."),
      int32("ordeal.auto.balance.interval.ms", "0", 0,
            "How often the controller's node checks the balance of replicas and leaders and reassigns some. 0 disables "
            "this, as in Kafka."),
      flag("controlled.shutdown.enable", "true", "Transfer partition leadership before shutting down."),
      int32("ordeal.controlled.shutdown.timeout.ms", "10000", 0, "The maximum time to wait for a controlled shutdown."),
      flag("unclean.leader.election.enable", "false",
           "Allow a replica outside the ISR to become leader, which can lose records."),
      int64("replica.lag.time.max.ms", "10000", 1,
            "A follower that has not caught up for this long leaves the ISR. Kafka: 30000."),
      int32("replica.fetch.wait.max.ms", "500", 0, "The maximum time that a follower's fetch waits for data."),
      int32("replica.fetch.min.bytes", "1", 0, "The minimum number of bytes that a follower's fetch waits for."),
      int32("replica.fetch.max.bytes", "1048576", 0, "The maximum bytes per partition in a follower's fetch."),
      int32("replica.fetch.response.max.bytes", "10485760", 0, "The maximum bytes in a follower's fetch response."),
      int32("replica.fetch.backoff.ms", "100", 0, "The backoff after a failed follower fetch. Kafka: 1000."),
      int32("replica.socket.timeout.ms", "5000", 1,
            "The timeout of a follower's fetch, in addition to its wait for data. Kafka: 30000."),
      text("replica.selector.class", std::nullopt,
           "If the name ends in RackAwareReplicaSelector, consumers fetch from an in-sync replica in their rack. "
           "Otherwise they fetch from the leader."),
      int32("num.replica.fetchers", "1", 1, "The number of fetch connections per source broker."),
      int64("replica.high.watermark.checkpoint.interval.ms", "5000", 1, "How often high watermarks are checkpointed."),
      int32("min.insync.replicas", "1", 1, "The number of replicas that must have a record before acks=all succeeds."),
      int32("log.segment.bytes", "1073741824", 1024, "The maximum size of a segment file. Kafka's minimum is 1048576."),
      int64("log.roll.ms", std::nullopt, 1, "The age at which a segment is rolled."),
      int32("log.roll.hours", "168", 1, "The age in hours at which a segment is rolled, if log.roll.ms is not set."),
      int32("log.index.interval.bytes", "4096", 0, "The number of log bytes between two index entries."),
      int32("log.index.size.max.bytes", "10485760", 4, "The maximum size of an index file."),
      int64("log.retention.ms", std::nullopt, config_keys::kUnbounded,
            "The age at which segments are deleted; -1 means no limit."),
      int32("log.retention.minutes", std::nullopt, config_keys::kUnbounded,
            "The retention time in minutes, if log.retention.ms is not set."),
      int32("log.retention.hours", "168", config_keys::kUnbounded,
            "The retention time in hours, if neither log.retention.ms nor log.retention.minutes is set."),
      int64("log.retention.bytes", "-1", config_keys::kUnbounded,
            "The log size above which old segments are deleted; -1 means no limit."),
      int64("log.retention.check.interval.ms", "300000", 1, "How often retention is applied."),
      list("log.cleanup.policy", "delete", "Whether old segments are deleted, compacted or both.", "delete|compact"),
      int64("log.cleaner.backoff.ms", "15000", 0, "The pause when no log needs compaction. Changes at run time have no effect."),
      int64("log.cleaner.delete.retention.ms", "86400000", 0,
            "How long a compacted log retains tombstones and transaction markers."),
      int64("log.cleaner.min.compaction.lag.ms", "0", 0, "Records younger than this are not compacted."),
      int64("log.cleaner.max.compaction.lag.ms", kForever64, 1,
            "Records older than this are compacted regardless of the dirty ratio."),
      ConfigKey{"log.cleaner.min.cleanable.ratio", ConfigType::float64, "0.5", 0, 1, "",
                "The fraction of a log that must be uncompacted before compaction runs."},
      int64("log.flush.interval.messages", "1", 1,
            "With 1, records are flushed to disk before they are acknowledged. With Kafka's default, "
            "9223372036854775807, they are acknowledged from the page cache."),
      int32("log.flush.offset.checkpoint.interval.ms", "60000", 1, "How often recovery points are checkpointed."),
      text("log.message.timestamp.type", "CreateTime", "Whether the producer or the broker sets record timestamps.",
           "CreateTime|LogAppendTime"),
      int64("log.message.timestamp.before.max.ms", kForever64, 0, "How far in the past a record's timestamp may be."),
      int64("log.message.timestamp.after.max.ms", "3600000", 0, "How far in the future a record's timestamp may be."),
      flag("log.preallocate", "false", "Preallocate a segment file when it is created."),
      int64("log.segment.delete.delay.ms", "60000", 0, "The delay before the files of a deleted segment are removed."),
      int32("max.decompressed.message.bytes", "2147483639", 1,
            "The maximum size of one record in a compressed batch, after decompression.", 2147483639),
      int32("message.max.bytes", "1048588", 0, "The maximum size of a record batch, as sent."),
      text("compression.type", "producer", "The codec of stored batches; `producer` retains the producer's codec.",
           kCompressionTypes),
      int32("producer.id.expiration.ms", "86400000", 1, "A producer's state expires after this long without a write."),
      int32("num.io.threads", "8", 1, "The number of threads for blocking file I/O.", 256),
      int32("socket.request.max.bytes", "104857600", 1, "The maximum size of a request."),
      int32("fetch.max.bytes", "57671680", 1024, "The maximum bytes in a fetch response."),
      int32("max.incremental.fetch.session.cache.slots", "1000", 0,
            "The maximum number of cached fetch sessions; 0 disables them."),
      int32("max.request.partition.size.limit", "2000", 1,
            "The maximum number of partitions in a DescribeTopicPartitions response."),
      int32("max.connections", "2147483647", 1,
            "The maximum number of connections. Further clients wait; brokers are exempt."),
      int64("connections.max.idle.ms", "600000", 1, "A connection that is idle for this long is closed."),
      int32("ordeal.max.in.flight.requests.per.connection", "64", 1,
            "The maximum number of in-flight requests per connection; reading pauses at the limit. If this is not set, "
            "up to 1,024 Produce requests may be in flight, within 16 MiB.",
            65536),
      int32("offsets.topic.num.partitions", "50", 1,
            "The number of partitions that __consumer_offsets is created with.", 10000),
      int16("offsets.topic.replication.factor", "3",
            "The replication factor that __consumer_offsets is created with, capped at the number of live brokers."),
      int32("offsets.retention.minutes", "10080", 1, "The offsets of an empty group expire after this long."),
      int64("offsets.retention.check.interval.ms", "600000", 1,
            "How often the coordinator checks for expired offsets."),
      int32("offset.metadata.max.bytes", "4096", 0, "The maximum size of the metadata in an offset commit."),
      int32("group.min.session.timeout.ms", "6000", 1, "The minimum session timeout that a member may request."),
      int32("group.max.session.timeout.ms", "1800000", 1, "The maximum session timeout that a member may request."),
      int32("group.initial.rebalance.delay.ms", "3000", 0,
            "How long the first rebalance of an empty group waits for more members."),
      int32("group.max.size", "2147483647", 1, "The maximum number of members in a classic group."),
      list("group.coordinator.rebalance.protocols", "classic,consumer,streams",
           "The enabled group protocols. Without `consumer` or `streams`, their heartbeats are rejected.",
           "consumer|classic|share|streams"),
      list("group.consumer.assignors", "uniform,range",
           "The assignors that members may request. The first is the default."),
      int32("group.consumer.assignment.interval.ms", "1000", 0,
            "The minimum time between two assignments of a consumer group."),
      int32("group.consumer.min.assignment.interval.ms", "0", 0, "The lower bound for the per-group setting."),
      int32("group.consumer.max.assignment.interval.ms", "15000", 0, "The upper bound for the per-group setting."),
      int32("group.consumer.heartbeat.interval.ms", "5000", 1,
            "The heartbeat interval for members of consumer groups."),
      int32("group.consumer.min.heartbeat.interval.ms", "5000", 1, "The lower bound for the per-group setting."),
      int32("group.consumer.max.heartbeat.interval.ms", "15000", 1, "The upper bound for the per-group setting."),
      int32("group.consumer.session.timeout.ms", "45000", 1,
            "A consumer group member is removed after this long without a heartbeat."),
      int32("group.consumer.min.session.timeout.ms", "45000", 1, "The lower bound for the per-group setting."),
      int32("group.consumer.max.session.timeout.ms", "60000", 1, "The upper bound for the per-group setting."),
      int32("group.consumer.max.size", "2147483647", 1, "The maximum number of members in a consumer group."),
      text("group.consumer.migration.policy", "bidirectional",
           "Whether a non-empty group may migrate from the classic protocol to the consumer protocol, and back.",
           "disabled|DISABLED|downgrade|DOWNGRADE|upgrade|UPGRADE|bidirectional|BIDIRECTIONAL"),
      flag("errors.deadletterqueue.auto.create.topics.enable", "false",
           "Create the dead-letter topic of a share group when it is first needed."),
      text("errors.deadletterqueue.topic.name.prefix", "dlq.", "The required prefix of dead-letter topics."),
      int32("group.share.assignment.interval.ms", "1000", 0,
            "The minimum time between two assignments of a share group."),
      int32("group.share.min.assignment.interval.ms", "0", 0, "The lower bound for the per-group setting."),
      int32("group.share.max.assignment.interval.ms", "15000", 0, "The upper bound for the per-group setting."),
      int32("group.share.delivery.count.limit", "5", 2,
            "A record that is released after this many deliveries is archived.", 10),
      int32("group.share.min.delivery.count.limit", "2", 2, "The lower bound for the per-group setting.", 5),
      int32("group.share.max.delivery.count.limit", "10", 5, "The upper bound for the per-group setting.", 25),
      int32("group.share.heartbeat.interval.ms", "5000", 1, "The heartbeat interval for members of share groups."),
      int32("group.share.min.heartbeat.interval.ms", "5000", 1, "The lower bound for the per-group setting."),
      int32("group.share.max.heartbeat.interval.ms", "15000", 1, "The upper bound for the per-group setting."),
      int32("group.share.max.share.sessions", "2000", 1, "The maximum number of share sessions per broker."),
      int32("group.share.max.size", "200", 1, "The maximum number of members in a share group.", 1000),
      int32("group.share.partition.max.record.locks", "2000", 100,
            "How far deliveries may run ahead of the share-partition's start offset.", 10000),
      int32("group.share.min.partition.max.record.locks", "100", 100, "The lower bound for the per-group setting.",
            2000),
      int32("group.share.max.partition.max.record.locks", "4000", 2000, "The upper bound for the per-group setting.",
            10000),
      int32("group.share.record.lock.duration.ms", "30000", 1000,
            "How long a consumer holds the lock on an acquired record.", 3600000),
      int32("group.share.min.record.lock.duration.ms", "15000", 1000, "The lower bound for the per-group setting.",
            30000),
      int32("group.share.max.record.lock.duration.ms", "60000", 30000, "The upper bound for the per-group setting.",
            3600000),
      int32("group.share.session.timeout.ms", "45000", 1,
            "A share group member is removed after this long without a heartbeat."),
      int32("group.share.min.session.timeout.ms", "45000", 1, "The lower bound for the per-group setting."),
      int32("group.share.max.session.timeout.ms", "60000", 1, "The upper bound for the per-group setting."),
      int32("group.streams.assignment.interval.ms", "1000", 0,
            "The minimum time between two assignments of a streams group."),
      int32("group.streams.min.assignment.interval.ms", "0", 0, "The lower bound for the per-group setting."),
      int32("group.streams.max.assignment.interval.ms", "15000", 0, "The upper bound for the per-group setting."),
      int32("group.streams.heartbeat.interval.ms", "5000", 1, "The heartbeat interval for members of streams groups."),
      int32("group.streams.min.heartbeat.interval.ms", "5000", 1, "The lower bound for the per-group setting."),
      int32("group.streams.max.heartbeat.interval.ms", "15000", 1, "The upper bound for the per-group setting."),
      int32("group.streams.initial.rebalance.delay.ms", "3000", 0,
            "How long the first assignment of an empty streams group waits for more members."),
      int32("group.streams.max.size", "2147483647", 1, "The maximum number of members in a streams group."),
      int32("group.streams.num.standby.replicas", "0", 0, "The number of standby tasks per stateful task."),
      int32("group.streams.max.standby.replicas", "2", 0, "The upper bound for the per-group setting."),
      list("group.streams.rack.aware.assignment.tags", "",
           "The client tags whose absence a member is warned of. They do not affect the assignment."),
      int32("group.streams.session.timeout.ms", "45000", 1,
            "A member of a streams group is removed after this time without a heartbeat."),
      int32("group.streams.min.session.timeout.ms", "45000", 1, "The lower bound for the per-group setting."),
      int32("group.streams.max.session.timeout.ms", "60000", 1, "The upper bound for the per-group setting."),
      int32("transaction.state.log.num.partitions", "50", 1,
            "The number of partitions that __transaction_state is created with.", 10000),
      int16("transaction.state.log.replication.factor", "3",
            "The replication factor that __transaction_state is created with, capped at the number of live brokers."),
      int32("transaction.state.log.min.isr", "2", 1,
            "The min.insync.replicas of __transaction_state, capped at its replication factor."),
      int32("transaction.max.timeout.ms", "900000", 1, "The maximum transaction timeout that a producer may request."),
      int32("transactional.id.expiration.ms", "604800000", 1,
            "A transactional id expires after this long without use."),
      int32("transaction.abort.timed.out.transaction.cleanup.interval.ms", "10000", 1,
            "How often the coordinator checks for timed-out transactions."),
      flag("transaction.partition.verification.enable", "true",
           "Verify with the transaction coordinator before appending the first record of a transaction."),
      int32("ordeal.transaction.version", "2", 1,
            "The finalized level of Kafka's transaction.version feature; it must be equal on all brokers. With 2, each "
            "transaction has its own producer epoch (KIP-890). With 1, all clients use the older protocol.",
            2),
      text("ordeal.kafka.release", "4.4",
           "Offer clients only the API versions and features of this release of Apache Kafka. Its bugs, defaults and "
           "other behavior are not imitated.",
           "2.8|3.0|3.1|3.2|3.3|3.4|3.5|3.6|3.7|3.8|3.9|4.0|4.1|4.2|4.3|4.4"),
      int32("ordeal.transaction.first.epoch", "0", 0,
            "For tests: the initial producer epoch of a new transactional id. The maximum is 32766.", 32766),
      int64("ordeal.metadata.log.max.entries", "4096", 8,
            "The number of applied metadata log entries to retain. Above it, the older half is deleted."),
      list("ordeal.mutations", "", "The mutations (known bugs) to enable."),
      text("ordeal.trace.file", "", "The file for trace events. Tracing is disabled if this is empty."),
      int32("ordeal.trace.hw.interval.ms", "100", 0,
            "The minimum time between two high watermark trace events per partition; 0 traces every change."),
  };
  std::sort(keys.begin(), keys.end(), [](const ConfigKey& a, const ConfigKey& b) { return a.name < b.name; });
  return keys;
}
constexpr auto kBrokerKeys = make_broker_keys();

}  // namespace

std::span<const ConfigKey> broker_config_keys() {
  static const std::vector<ConfigKey> keys = [] {
    std::vector<ConfigKey> all(kBrokerKeys.begin(), kBrokerKeys.end());
    config_keys::append_kafkas_others(all);
    config_keys::append_security_keys(all);
    std::ranges::sort(all, {}, &ConfigKey::name);
    return all;
  }();
  return keys;
}

const ConfigKey* find_broker_key(std::string_view name) {
  const auto keys = broker_config_keys();
  const auto at = std::ranges::lower_bound(keys, name, {}, &ConfigKey::name);
  return at != keys.end() && at->name == name ? &*at : nullptr;
}

}  // namespace ordeal

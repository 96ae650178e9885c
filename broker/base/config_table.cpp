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
      int32("node.id", std::nullopt, 0, "Id of this node, as broker and as metadata voter."),
      int32("broker.id", "-1", -1, "The same; may be given instead."),
      text("cluster.id", std::nullopt, "Id of the cluster; data and messages of another cluster are refused."),
      text("broker.rack", std::nullopt, "Rack of this broker: replicas are spread over racks."),
      list("process.roles", "broker,controller", "Every node plays both roles.", "broker|controller"),
      list("listeners", std::nullopt, "NAME://host:port for CLIENT, REPLICATION and CONTROLLER."),
      list("advertised.listeners", std::nullopt, "What others are told to connect to; as `listeners` when empty."),
      text("inter.broker.listener.name", "REPLICATION", "The listener followers fetch from.", "REPLICATION"),
      list("controller.listener.names", "CONTROLLER", "The listener of the metadata quorum.", "CONTROLLER"),
      list("controller.quorum.voters", std::nullopt,
           "id@host:port of every voter that the cluster begins with, five at most; a node that is not among them "
           "follows."),
      list("log.dirs", std::nullopt, "The directory of the partition logs (one)."),
      list("log.dir", std::nullopt, "Used when log.dirs is not given."),
      text("listener.security.protocol.map", "CLIENT:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT",
           "NAME:PROTOCOL of each listener; only PLAINTEXT is spoken."),
      text("metadata.log.dir", std::nullopt, "Where the metadata store lives; inside the log directory when empty."),
      int32("num.partitions", "1", 1, "Partitions of a topic created without a number."),
      int32("default.replication.factor", "1", 1, "Replicas of a topic created without a number.", 32767),
      flag("auto.create.topics.enable", "true", "Create a topic when a client asks for its metadata."),
      flag("delete.topic.enable", "true", "Allow the deletion of topics."),
      int32("controller.quorum.election.timeout.ms", "300", 1,
            "A voter that heard no leader for this long (up to twice, drawn) asks for votes. Kafka: 1000."),
      int32("controller.quorum.fetch.timeout.ms", "600", 1,
            "A leader that no majority answered for this long resigns. Kafka: 2000."),
      int32("broker.heartbeat.interval.ms", "200", 1, "Heartbeats to the controller. Kafka: 2000."),
      int32("broker.session.timeout.ms", "1500", 1, "A broker silent for this long is fenced. Kafka: 9000."),
      int32("ordeal.broker.suspicion.timeout.ms", "400", 0,
            "A broker of which nothing at all was heard for this long hands over what others in sync can lead, though "
            "it is not fenced yet; 0: only fencing moves leadership, as in Kafka."),
      flag("auto.leader.rebalance.enable", "true", "Move leadership back to preferred replicas."),
      int64("leader.imbalance.check.interval.seconds", "300", 1, "How often preferred leadership is restored."),
      int32("ordeal.auto.balance.interval.ms", "0", 0,
            "How often the controller's node looks whether replicas and leaders are spread evenly, and moves some; 0: "
            "never, as in Kafka."),
      flag("controlled.shutdown.enable", "true", "Move leaderships away before stopping."),
      int32("ordeal.controlled.shutdown.timeout.ms", "10000", 0, "The longest wait for that."),
      flag("unclean.leader.election.enable", "false", "Let a replica outside the ISR lead, losing records."),
      int64("replica.lag.time.max.ms", "10000", 1,
            "A follower that has not caught up for this long leaves the ISR. Kafka: 30000."),
      int32("replica.fetch.wait.max.ms", "500", 0, "The longest a follower's fetch waits for data."),
      int32("replica.fetch.min.bytes", "1", 0, "Bytes a follower's fetch waits for."),
      int32("replica.fetch.max.bytes", "1048576", 0, "Bytes of one partition in a follower's fetch."),
      int32("replica.fetch.response.max.bytes", "10485760", 0, "Bytes of a follower's whole fetch."),
      int32("replica.fetch.backoff.ms", "100", 0, "Pause after a failed follower fetch. Kafka: 1000."),
      int32("replica.socket.timeout.ms", "5000", 1,
            "A follower gives up on an unanswered fetch after this and its wait. Kafka: 30000."),
      text("replica.selector.class", std::nullopt,
           "A name that ends in RackAwareReplicaSelector: consumers are sent to an in-sync replica in their rack. With "
           "any other, to the leader."),
      int32("num.replica.fetchers", "1", 1, "Fetch connections per source broker."),
      int64("replica.high.watermark.checkpoint.interval.ms", "5000", 1, "How often high watermarks are saved."),
      int32("min.insync.replicas", "1", 1, "Replicas that must have a record before acks=all succeeds."),
      int32("log.segment.bytes", "1073741824", 1024, "Size of a segment file. Kafka's least value: 1048576."),
      int64("log.roll.ms", std::nullopt, 1, "Age at which a segment is rolled."),
      int32("log.roll.hours", "168", 1, "The same in hours; log.roll.ms wins."),
      int32("log.index.interval.bytes", "4096", 0, "Log bytes between two index entries."),
      int32("log.index.size.max.bytes", "10485760", 4, "Size of an index file."),
      int64("log.retention.ms", std::nullopt, config_keys::kUnbounded, "Age at which segments are deleted; -1 never."),
      int32("log.retention.minutes", std::nullopt, config_keys::kUnbounded, "The same in minutes; log.retention.ms wins."),
      int32("log.retention.hours", "168", config_keys::kUnbounded, "The same in hours; the finer units win."),
      int64("log.retention.bytes", "-1", config_keys::kUnbounded, "Size above which old segments are deleted; -1 none."),
      int64("log.retention.check.interval.ms", "300000", 1, "How often retention is applied."),
      list("log.cleanup.policy", "delete", "What becomes of old segments.", "delete|compact"),
      int64("log.cleaner.delete.retention.ms", "86400000", 0,
            "How long tombstones of a compacted log stay, and the markers of transactions."),
      int64("log.cleaner.min.compaction.lag.ms", "0", 0, "Records younger than this are not compacted."),
      int64("log.cleaner.max.compaction.lag.ms", kForever64, 1, "Records older than this are compacted in any case."),
      ConfigKey{"log.cleaner.min.cleanable.ratio", ConfigType::float64, "0.5", 0, 1, "",
                "How much of a log must be new for it to be compacted."},
      int64("log.flush.interval.messages", "1", 1,
            "1: records are flushed to disk before they are acknowledged. Kafka's default, 9223372036854775807: "
            "the page cache is enough."),
      int32("log.flush.offset.checkpoint.interval.ms", "60000", 1, "How often recovery points are saved."),
      text("log.message.timestamp.type", "CreateTime", "Whose clock stamps records.", "CreateTime|LogAppendTime"),
      int64("log.message.timestamp.before.max.ms", kForever64, 0, "How far back a record's timestamp may lie."),
      int64("log.message.timestamp.after.max.ms", "3600000", 0, "How far ahead a record's timestamp may lie."),
      flag("log.preallocate", "false", "Reserve a segment's size when it is created."),
      int64("log.segment.delete.delay.ms", "60000", 0, "Deleted files stay this long before they are swept."),
      int32("message.max.bytes", "1048588", 0, "The largest record batch, as sent."),
      text("compression.type", "producer", "Codec of stored batches; producer: as sent.", kCompressionTypes),
      int32("producer.id.expiration.ms", "86400000", 1, "A producer silent for this long is forgotten."),
      int32("num.io.threads", "8", 1, "Threads for blocking file work.", 256),
      int32("socket.request.max.bytes", "104857600", 1, "The largest request accepted."),
      int32("fetch.max.bytes", "57671680", 1024, "Bytes of a whole fetch response."),
      int32("max.incremental.fetch.session.cache.slots", "1000", 0, "Fetch sessions kept at a time; 0: none."),
      int32("max.request.partition.size.limit", "2000", 1, "Partitions that one DescribeTopicPartitions answer has."),
      int32("max.connections", "2147483647", 1, "Connections served at a time; further clients wait, brokers do not."),
      int64("connections.max.idle.ms", "600000", 1, "A connection silent for this long is closed."),
      int32("ordeal.max.in.flight.requests.per.connection", "64", 1,
            "Requests of one connection being answered; reading pauses beyond it. Unless this is set, Produce requests "
            "go on to 1,024, within 16 MiB.",
            65536),
      int32("offsets.topic.num.partitions", "50", 1, "Partitions of __consumer_offsets, when it is created.", 10000),
      int16("offsets.topic.replication.factor", "3",
            "Replicas of __consumer_offsets, when it is created; no more than there are brokers alive then."),
      int32("offsets.retention.minutes", "10080", 1, "Offsets of an empty group are forgotten after this."),
      int64("offsets.retention.check.interval.ms", "600000", 1, "How often forgotten offsets are looked for."),
      int32("offset.metadata.max.bytes", "4096", 0, "The longest text a client may keep with an offset."),
      int32("group.min.session.timeout.ms", "6000", 1, "The shortest session timeout a member may ask for."),
      int32("group.max.session.timeout.ms", "1800000", 1, "The longest session timeout a member may ask for."),
      int32("group.initial.rebalance.delay.ms", "3000", 0,
            "How long the first rebalance of an empty group waits for more members."),
      int32("group.max.size", "2147483647", 1, "Members of one group."),
      list("group.coordinator.rebalance.protocols", "classic,consumer,streams",
           "Without `consumer`, ConsumerGroupHeartbeat is refused.", "consumer|classic|share|streams"),
      list("group.consumer.assignors", "uniform,range", "What members may ask for; the first one is the default."),
      int32("group.consumer.assignment.interval.ms", "1000", 0, "The least time between two assignments of a group."),
      int32("group.consumer.min.assignment.interval.ms", "0", 0, "The shortest that a group may be set to."),
      int32("group.consumer.max.assignment.interval.ms", "15000", 0, "The longest that a group may be set to."),
      int32("group.consumer.heartbeat.interval.ms", "5000", 1, "How often members of consumer groups are to call."),
      int32("group.consumer.min.heartbeat.interval.ms", "5000", 1, "The shortest that a group may be set to."),
      int32("group.consumer.max.heartbeat.interval.ms", "15000", 1, "The longest that a group may be set to."),
      int32("group.consumer.session.timeout.ms", "45000", 1, "A member that is silent for so long is removed."),
      int32("group.consumer.min.session.timeout.ms", "45000", 1, "The shortest that a group may be set to."),
      int32("group.consumer.max.session.timeout.ms", "60000", 1, "The longest that a group may be set to."),
      int32("group.consumer.max.size", "2147483647", 1, "Members of one consumer group."),
      text("group.consumer.migration.policy", "bidirectional",
           "Whether a group with members may go from the classic protocol to the consumer protocol, and back.",
           "disabled|DISABLED|downgrade|DOWNGRADE|upgrade|UPGRADE|bidirectional|BIDIRECTIONAL"),
      int32("group.share.assignment.interval.ms", "1000", 0, "The least time between two assignments of a share group."),
      int32("group.share.min.assignment.interval.ms", "0", 0, "The least that a group may be set to."),
      int32("group.share.max.assignment.interval.ms", "15000", 0, "The most that a group may be set to."),
      int32("group.share.delivery.count.limit", "5", 2, "A record that was delivered so often, and is given back, is archived.", 10),
      int32("group.share.min.delivery.count.limit", "2", 2, "The least that a group may be set to.", 5),
      int32("group.share.max.delivery.count.limit", "10", 5, "The most that a group may be set to.", 25),
      int32("group.share.heartbeat.interval.ms", "5000", 1, "How often members of share groups are to call."),
      int32("group.share.min.heartbeat.interval.ms", "5000", 1, "The least that a group may be set to."),
      int32("group.share.max.heartbeat.interval.ms", "15000", 1, "The most that a group may be set to."),
      int32("group.share.max.share.sessions", "2000", 1, "Share sessions on one broker."),
      int32("group.share.max.size", "200", 1, "Members of one share group.", 1000),
      int32("group.share.partition.max.record.locks", "2000", 100, "How far deliveries may be ahead of the first record that is not settled.", 10000),
      int32("group.share.min.partition.max.record.locks", "100", 100, "The least that a group may be set to.", 2000),
      int32("group.share.max.partition.max.record.locks", "4000", 2000, "The most that a group may be set to.", 10000),
      int32("group.share.record.lock.duration.ms", "30000", 1000, "How long a consumer has a record to itself.", 3600000),
      int32("group.share.min.record.lock.duration.ms", "15000", 1000, "The least that a group may be set to.", 30000),
      int32("group.share.max.record.lock.duration.ms", "60000", 30000, "The most that a group may be set to.", 3600000),
      int32("group.share.session.timeout.ms", "45000", 1, "A member of a share group that is silent for so long is removed."),
      int32("group.share.min.session.timeout.ms", "45000", 1, "The least that a group may be set to."),
      int32("group.share.max.session.timeout.ms", "60000", 1, "The most that a group may be set to."),
      int32("transaction.state.log.num.partitions", "50", 1, "Partitions of __transaction_state, when it is created.",
            10000),
      int16("transaction.state.log.replication.factor", "3",
            "Replicas of __transaction_state, when it is created; no more than there are brokers alive then."),
      int32("transaction.state.log.min.isr", "2", 1,
            "min.insync.replicas of __transaction_state; never above its replicas."),
      int32("transaction.max.timeout.ms", "900000", 1, "The longest transaction timeout a producer may ask for."),
      int32("transactional.id.expiration.ms", "604800000", 1, "A transactional id unused for this long is forgotten."),
      int32("transaction.abort.timed.out.transaction.cleanup.interval.ms", "10000", 1,
            "How often transactions that ran out of time are looked for."),
      flag("transaction.partition.verification.enable", "true",
           "Ask the transaction coordinator before the first record of a transaction is taken."),
      int32("ordeal.transaction.version", "2", 1,
            "The finalized level of Kafka's feature transaction.version, alike on every broker. 2: each transaction "
            "has a producer epoch of its own (KIP-890); 1: the protocol of before, also for clients that know better.",
            2),
      int32("ordeal.transaction.first.epoch", "0", 0,
            "For tests: the producer epoch that a new transactional id begins with. The last one is 32766.", 32766),
      int64("ordeal.metadata.log.max.entries", "4096", 8,
            "Entries of the metadata log that are kept behind what is applied; beyond them the older half goes."),
      list("ordeal.mutations", "", "Named bugs to switch on."),
      text("ordeal.trace.file", "", "Where trace events go; nowhere when empty."),
      int32("ordeal.trace.hw.interval.ms", "100", 0,
            "The least time between two events about one partition's high watermark; 0: every change."),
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

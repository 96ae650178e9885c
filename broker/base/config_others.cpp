// The settings of Apache Kafka 4.4 that this broker does not use, with Kafka's names, types, defaults and ranges.
#include <array>

#include "broker/base/config_keys.h"

namespace ordeal::config_keys {
namespace {

using enum ConfigType;

struct Row {
  std::string_view name;
  ConfigType type;
  std::optional<std::string_view> fallback;
  std::int64_t min = kUnbounded;  // for a string: 1 if it must not be empty
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  std::string_view allowed = "";
};

constexpr auto kWithoutMeaning = std::to_array<Row>({
    {"add.partitions.to.txn.retry.backoff.max.ms", int32, "100", 0},
    {"add.partitions.to.txn.retry.backoff.ms", int32, "20", 1},
    {"alter.log.dirs.replication.quota.window.num", int32, "11", 1},
    {"alter.log.dirs.replication.quota.window.size.seconds", int32, "1", 1},
    {"background.threads", int32, "10", 1},
    {"compression.gzip.level", int32, "-1", -1, 9, "-1|1|2|3|4|5|6|7|8|9"},
    {"compression.lz4.level", int32, "9", 1, 17},
    {"compression.zstd.level", int32, "3", -131072, 22},
    {"controller.quorum.append.linger.ms", int32, "25", 0},
    {"controller.quorum.auto.join.enable", boolean, "false"},
    {"controller.quorum.bootstrap.servers", list, ""},
    {"controller.quorum.election.backoff.max.ms", int32, "1000", 0},
    {"controller.quorum.fetch.max.bytes", int32, "1048576", 1},
    {"controller.quorum.fetch.snapshot.max.bytes", int32, "1048576", 1},
    {"controller.quorum.request.timeout.ms", int32, "2000", 0},
    {"controller.quorum.retry.backoff.ms", int32, "20", 0},
    {"controller.quota.window.num", int32, "11", 1},
    {"controller.quota.window.size.seconds", int32, "1", 1},
    {"controller.socket.timeout.ms", int32, "30000"},
    {"cordoned.log.dirs", list, ""},
    {"delete.records.purgatory.purge.interval.requests", int32, "1"},
    {"early.start.listeners", list, {}},
    {"fetch.purgatory.purge.interval.requests", int32, "1000"},
    {"follower.fetch.last.tiered.offset.enable", boolean, "false"},
    {"group.coordinator.append.linger.ms", int32, "-1", -1},
    {"group.coordinator.background.threads", int32, "2", 1},
    {"group.coordinator.cached.buffer.max.bytes", int32, "1048588", 524288},
    {"group.coordinator.threads", int32, "4", 1},
    {"group.share.assignors", list, "simple"},
    {"group.streams.assignors", list, "sticky"},
    {"group.streams.topology.description.plugin.class", class_name, {}},
    {"initial.broker.registration.timeout.ms", int32, "60000"},
    {"kafka.metrics.polling.interval.secs", int32, "10", 1},
    {"kafka.metrics.reporters", list, ""},
    {"log.cleaner.dedupe.buffer.size", int64, "134217728"},
    {"log.cleaner.enable", boolean, "true"},
    {"log.cleaner.io.buffer.load.factor", float64, "0.9"},
    {"log.cleaner.io.buffer.size", int32, "524288", 0},
    {"log.cleaner.io.max.bytes.per.second", float64, "1.7976931348623157E308"},
    {"log.cleaner.threads", int32, "1", 0},
    {"log.dir.failure.timeout.ms", int64, "30000", 1},
    {"log.flush.interval.ms", int64, {}},
    {"log.flush.scheduler.interval.ms", int64, "9223372036854775807"},
    {"log.flush.start.offset.checkpoint.interval.ms", int32, "60000", 0},
    {"log.local.retention.bytes", int64, "-2", -2},
    {"log.local.retention.ms", int64, "-2", -2},
    {"log.remote.copy.lag.bytes", int64, "-1", -1},
    {"log.remote.copy.lag.ms", int64, "0", -1},
    {"log.roll.jitter.hours", int32, "0", 0},
    {"log.roll.jitter.ms", int64, {}},
    {"metadata.log.max.record.bytes.between.snapshots", int64, "20971520", 1},
    {"metadata.log.max.snapshot.interval.ms", int64, "3600000", 0},
    {"metadata.log.segment.bytes", int32, "1073741824", 8388608},
    {"metadata.log.segment.ms", int64, "604800000"},
    {"metadata.max.idle.interval.ms", int32, "500", 0},
    {"metadata.max.retention.bytes", int64, "104857600"},
    {"metadata.max.retention.ms", int64, "604800000"},
    {"metric.reporters", list, "org.apache.kafka.common.metrics.JmxReporter"},
    {"metrics.num.samples", int32, "2", 1},
    {"metrics.recording.level", string, "INFO"},
    {"metrics.sample.window.ms", int64, "30000", 1},
    {"num.network.threads", int32, "3", 1},
    {"num.recovery.threads.per.data.dir", int32, "2", 1},
    {"num.replica.alter.log.dirs.threads", int32, {}},
    {"offsets.commit.timeout.ms", int32, "5000", 1},
    {"offsets.load.buffer.size", int32, "5242880", 1},
    {"offsets.topic.compression.codec", int32, "0"},
    {"offsets.topic.segment.bytes", int32, "104857600", 1},
    {"producer.purgatory.purge.interval.requests", int32, "1000"},
    {"queued.max.request.bytes", int64, "-1"},
    {"queued.max.requests", int32, "500", 1},
    {"remote.fetch.max.wait.ms", int32, "500", 1},
    {"remote.list.offsets.request.timeout.ms", int64, "30000", 1},
    {"remote.log.index.file.cache.total.size.bytes", int64, "1073741824", 1},
    {"remote.log.manager.copier.thread.pool.size", int32, "10", 1},
    {"remote.log.manager.copy.max.bytes.per.second", int64, "9223372036854775807", 1},
    {"remote.log.manager.copy.quota.window.num", int32, "11", 1},
    {"remote.log.manager.copy.quota.window.size.seconds", int32, "1", 1},
    {"remote.log.manager.expiration.thread.pool.size", int32, "10", 1},
    {"remote.log.manager.fetch.max.bytes.per.second", int64, "9223372036854775807", 1},
    {"remote.log.manager.fetch.quota.window.num", int32, "11", 1},
    {"remote.log.manager.fetch.quota.window.size.seconds", int32, "1", 1},
    {"remote.log.manager.follower.thread.pool.size", int32, "2", 1},
    {"remote.log.manager.task.interval.ms", int64, "30000", 1},
    {"remote.log.manager.thread.pool.size", int32, "2", 1},
    {"remote.log.metadata.custom.metadata.max.bytes", int32, "128", 0},
    {"remote.log.metadata.manager.class.name", string,
     "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager", 1},
    {"remote.log.metadata.manager.class.path", string, {}},
    {"remote.log.metadata.manager.impl.prefix", string, "rlmm.config.", 1},
    {"remote.log.metadata.manager.listener.name", string, {}, 1},
    {"remote.log.reader.max.pending.tasks", int32, "100", 1},
    {"remote.log.reader.threads", int32, "10", 1},
    {"remote.log.storage.manager.class.name", string, {}, 1},
    {"remote.log.storage.manager.class.path", string, {}},
    {"remote.log.storage.manager.impl.prefix", string, "rsm.config.", 1},
    {"remote.log.storage.system.enable", boolean, "false"},
    {"replica.socket.receive.buffer.bytes", int32, "65536"},
    {"replication.quota.window.num", int32, "11", 1},
    {"replication.quota.window.size.seconds", int32, "1", 1},
    {"request.timeout.ms", int32, "30000"},
    {"share.coordinator.append.linger.ms", int32, "-1", -1},
    {"share.coordinator.cached.buffer.max.bytes", int32, "1048588", 524288},
    {"share.coordinator.load.buffer.size", int32, "5242880", 1},
    {"share.coordinator.snapshot.update.records.per.snapshot", int32, "500", 0, 500},
    {"share.coordinator.state.topic.compression.codec", int32, "0"},
    {"share.coordinator.state.topic.min.isr", int16, "2", 1},
    {"share.coordinator.state.topic.num.partitions", int32, "50", 1},
    {"share.coordinator.state.topic.replication.factor", int16, "3", 1},
    {"share.coordinator.state.topic.segment.bytes", int32, "104857600", 1},
    {"share.coordinator.threads", int32, "1", 1},
    {"share.coordinator.write.timeout.ms", int32, "5000", 1},
    {"share.fetch.purgatory.purge.interval.requests", int32, "1000"},
    {"socket.connection.setup.timeout.max.ms", int64, "30000"},
    {"socket.connection.setup.timeout.ms", int64, "10000"},
    {"socket.listen.backlog.size", int32, "50", 1},
    {"socket.receive.buffer.bytes", int32, "102400"},
    {"socket.send.buffer.bytes", int32, "102400"},
    {"ssl.secure.random.implementation", string, {}},
    {"telemetry.max.bytes", int32, "1048576", 1},
    {"transaction.remove.expired.transaction.cleanup.interval.ms", int32, "3600000", 1},
    {"transaction.state.log.load.buffer.size", int32, "5242880", 1},
    {"transaction.state.log.segment.bytes", int32, "104857600", 1},
    {"transaction.two.phase.commit.enable", boolean, "false"},
});

// Kafka's internal settings, which it describes only when they are set.
constexpr auto kInternal = std::to_array<Row>({
    {"controller.performance.always.log.threshold.ms", int64, "2000", 0},
    {"controller.performance.sample.period.ms", int64, "60000", 100},
    {"group.consumer.assignor.offload.enable", boolean, "true"},
    {"group.consumer.regex.refresh.interval.ms", int32, "600000", 10000},
    {"group.share.assignor.offload.enable", boolean, "true"},
    {"group.share.dlq.manager.class.name", string, "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager"},
    {"group.share.initialize.retry.interval.ms", int32, "30000", 1},
    {"group.share.persister.class.name", string, "org.apache.kafka.server.share.persister.DefaultStatePersister"},
    {"group.streams.acceptable.recovery.lag", int64, "10000", 0},
    {"group.streams.assignor.offload.enable", boolean, "true"},
    {"group.streams.max.warmup.replicas", int32, "20", 0},
    {"group.streams.min.task.offset.interval.ms", int32, "15000", 1},
    {"group.streams.num.warmup.replicas", int32, "2", 0},
    {"group.streams.task.offset.interval.ms", int32, "60000", 1},
    {"internal.metadata.delete.delay.millis", int64, "60000"},
    {"internal.metadata.log.segment.bytes", int32, {}},
    {"internal.metadata.max.batch.size.in.bytes", int32, "8388608"},
    {"log.initial.task.delay.ms", int64, "30000", 0},
    {"producer.id.expiration.check.interval.ms", int32, "600000", 1},
    {"remote.log.index.file.cache.ttl.ms", int64, "900000", -1},
    {"remote.log.manager.task.retry.backoff.max.ms", int64, "30000", 1},
    {"remote.log.manager.task.retry.backoff.ms", int64, "500", 1},
    {"remote.log.manager.task.retry.jitter", float64, "0.2", 0, 1},
    {"server.max.startup.time.ms", int64, "9223372036854775807", 0},
    {"share.coordinator.cold.partition.snapshot.interval.ms", int32, "300000", 1},
    {"share.coordinator.state.topic.prune.interval.ms", int32, "300000", 1},
    {"unclean.leader.election.interval.ms", int64, "300000", 1},
    {"unstable.api.versions.enable", boolean, "false"},
    {"unstable.feature.versions.enable", boolean, "false"},
});

// Security settings, whose features are not implemented.
constexpr auto kProtection = std::to_array<Row>({
    {"alter.config.policy.class.name", class_name, {}},
    {"client.quota.callback.class", class_name, {}},
    {"create.topic.policy.class.name", class_name, {}},
    {"delegation.token.expiry.check.interval.ms", int64, "3600000", 1},
    {"delegation.token.expiry.time.ms", int64, "86400000", 1},
    {"delegation.token.max.lifetime.ms", int64, "604800000", 1},
    {"delegation.token.secret.key", password, {}},
    {"principal.builder.class", class_name,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"sasl.client.callback.handler.class", class_name, {}},
    {"sasl.kerberos.kinit.cmd", string, "/usr/bin/kinit"},
    {"sasl.kerberos.min.time.before.relogin", int64, "60000"},
    {"sasl.kerberos.principal.to.local.rules", list, "DEFAULT"},
    {"sasl.kerberos.service.name", string, {}},
    {"sasl.kerberos.ticket.renew.jitter", float64, "0.05"},
    {"sasl.kerberos.ticket.renew.window.factor", float64, "0.8"},
    {"sasl.login.callback.handler.class", class_name, {}},
    {"sasl.login.class", class_name, {}},
    {"sasl.login.connect.timeout.ms", int32, {}},
    {"sasl.login.read.timeout.ms", int32, {}},
    {"sasl.login.refresh.buffer.seconds", int16, "300"},
    {"sasl.login.refresh.min.period.seconds", int16, "60"},
    {"sasl.login.refresh.window.factor", float64, "0.8"},
    {"sasl.login.refresh.window.jitter", float64, "0.05"},
    {"sasl.login.retry.backoff.max.ms", int64, "10000"},
    {"sasl.login.retry.backoff.ms", int64, "100"},
    {"sasl.oauthbearer.assertion.algorithm", string, "RS256", 0, 0, "es256|ES256|rs256|RS256"},
    {"sasl.oauthbearer.assertion.claim.aud", string, {}},
    {"sasl.oauthbearer.assertion.claim.exp.seconds", int32, "300", 0, 86400},
    {"sasl.oauthbearer.assertion.claim.iss", string, {}},
    {"sasl.oauthbearer.assertion.claim.jti.include", boolean, "false"},
    {"sasl.oauthbearer.assertion.claim.nbf.seconds", int32, "60", 0, 3600},
    {"sasl.oauthbearer.assertion.claim.sub", string, {}},
    {"sasl.oauthbearer.assertion.file", string, {}},
    {"sasl.oauthbearer.assertion.private.key.file", string, {}},
    {"sasl.oauthbearer.assertion.private.key.passphrase", password, {}},
    {"sasl.oauthbearer.assertion.template.file", string, {}},
    {"sasl.oauthbearer.client.credentials.client.id", string, {}},
    {"sasl.oauthbearer.client.credentials.client.secret", password, {}},
    {"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", int64, "10000"},
    {"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", int64, "100"},
    {"sasl.oauthbearer.jwt.retriever.class", class_name,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever"},
    {"sasl.oauthbearer.jwt.validator.class", class_name,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator"},
    {"sasl.oauthbearer.scope", string, {}},
    {"sasl.oauthbearer.scope.claim.name", string, "scope"},
    {"sasl.oauthbearer.token.endpoint.url", string, {}},
    {"security.providers", string, {}},
    {"ssl.allow.dn.changes", boolean, "false"},
    {"ssl.allow.san.changes", boolean, "false"},
    {"ssl.engine.factory.class", class_name, {}},
    {"ssl.keymanager.algorithm", string, "SunX509"},
    {"ssl.provider", string, {}},
    {"ssl.trustmanager.algorithm", string, "PKIX"},
});

template <std::size_t Size>
void append(const std::array<Row, Size>& rows, ConfigUse use, bool internal, std::vector<ConfigKey>& keys) {
  constexpr std::string_view kDoc =
      "An Apache Kafka setting. It is validated as in Kafka, but has no effect on this broker.";
  constexpr std::string_view kProtectionDoc =
      "An Apache Kafka setting. This broker starts only with its default value.";
  for (const Row& row : rows) {
    ConfigKey key{row.name, row.type, row.fallback, row.min, row.max, row.allowed, kDoc, use, internal};
    if (use == ConfigUse::protection) key.doc = kProtectionDoc;
    keys.push_back(key);
  }
}

}  // namespace

void append_kafkas_others(std::vector<ConfigKey>& keys) {
  append(kWithoutMeaning, ConfigUse::nothing, false, keys);
  append(kInternal, ConfigUse::nothing, true, keys);
  append(kProtection, ConfigUse::protection, false, keys);
}

}  // namespace ordeal::config_keys

// Dynamic broker settings: which ones Apache Kafka 4.4 allows, and how a change is applied.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "broker/base/config_keys.h"
#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"

namespace ordeal {
namespace {

constexpr auto kChangeable = std::to_array<std::string_view>({
    "background.threads",
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "config.providers",
    "cordoned.log.dirs",
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    "follower.fetch.last.tiered.offset.enable",
    "group.consumer.assignment.interval.ms",
    "group.coordinator.cached.buffer.max.bytes",
    "group.share.assignment.interval.ms",
    "group.streams.assignment.interval.ms",
    "listener.security.protocol.map",
    "listeners",
    "log.cleaner.backoff.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.delete.retention.ms",
    "log.cleaner.io.buffer.load.factor",
    "log.cleaner.io.buffer.size",
    "log.cleaner.io.max.bytes.per.second",
    "log.cleaner.max.compaction.lag.ms",
    "log.cleaner.min.cleanable.ratio",
    "log.cleaner.min.compaction.lag.ms",
    "log.cleaner.threads",
    "log.cleanup.policy",
    "log.flush.interval.messages",
    "log.flush.interval.ms",
    "log.index.interval.bytes",
    "log.index.size.max.bytes",
    "log.local.retention.bytes",
    "log.local.retention.ms",
    "log.message.timestamp.after.max.ms",
    "log.message.timestamp.before.max.ms",
    "log.message.timestamp.type",
    "log.preallocate",
    "log.remote.copy.lag.bytes",
    "log.remote.copy.lag.ms",
    "log.retention.bytes",
    "log.retention.ms",
    "log.roll.jitter.ms",
    "log.roll.ms",
    "log.segment.bytes",
    "log.segment.delete.delay.ms",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "max.decompressed.message.bytes",
    "message.max.bytes",
    "metric.reporters",
    "min.insync.replicas",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
    "principal.builder.class",
    "producer.id.expiration.ms",
    "remote.fetch.max.wait.ms",
    "remote.list.offsets.request.timeout.ms",
    "remote.log.index.file.cache.total.size.bytes",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.fetch.max.bytes.per.second",
    "remote.log.manager.follower.thread.pool.size",
    "remote.log.reader.threads",
    "sasl.enabled.mechanisms",
    "sasl.jaas.config",
    "sasl.kerberos.kinit.cmd",
    "sasl.kerberos.min.time.before.relogin",
    "sasl.kerberos.principal.to.local.rules",
    "sasl.kerberos.service.name",
    "sasl.kerberos.ticket.renew.jitter",
    "sasl.kerberos.ticket.renew.window.factor",
    "sasl.login.refresh.buffer.seconds",
    "sasl.login.refresh.min.period.seconds",
    "sasl.login.refresh.window.factor",
    "sasl.login.refresh.window.jitter",
    "sasl.mechanism.inter.broker.protocol",
    "share.coordinator.cached.buffer.max.bytes",
    "ssl.cipher.suites",
    "ssl.client.auth",
    "ssl.enabled.protocols",
    "ssl.endpoint.identification.algorithm",
    "ssl.engine.factory.class",
    "ssl.key.password",
    "ssl.keymanager.algorithm",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.protocol",
    "ssl.provider",
    "ssl.secure.random.implementation",
    "ssl.trustmanager.algorithm",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
    "transaction.partition.verification.enable",
    "unclean.leader.election.enable",
});
static_assert(std::ranges::is_sorted(kChangeable));

// These are dynamic in Kafka, but this broker reads them only at start-up.
constexpr auto kFixedHere = std::to_array<std::string_view>({
    "listener.security.protocol.map",
    "listeners",
    "num.io.threads",
});

// Reassignment throttles, which exist only as dynamic settings.
constexpr auto kThrottles = std::to_array<std::string_view>({
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
});

}  // namespace

bool config_keys::is_throttle(std::string_view broker_key) {
  return std::ranges::find(kThrottles, broker_key) != kThrottles.end();
}

bool changes_at_run_time(std::string_view broker_key) {
  return std::ranges::binary_search(kChangeable, broker_key) &&
         std::ranges::find(kFixedHere, broker_key) == kFixedHere.end();
}

Result<std::string> plain_change(std::string_view name, std::string_view value) {
  if (config_keys::is_throttle(name)) {
    const ConfigKey rate{name, ConfigType::int64, std::nullopt, 0};
    Result<std::string> plain = config_text::plain_value(rate, value);
    if (!plain) return config_text::wrong(fmt::format("{}={}: {}", name, value, plain.error().text));
    return plain;
  }
  if (const ConfigKey* base = config_text::ruling_key(name); base != nullptr && base->use == ConfigUse::security) {
    if (name.starts_with(kListenerPrefix) && base->name.starts_with("ssl."))
      return config_text::plain_given(name, value);
    return config_text::wrong(fmt::format("{}: at run time, only the ssl settings of one listener can change", name));
  }
  if (name.starts_with(kListenerPrefix) && config_text::ruling_key(name) != nullptr)
    return config_text::plain_given(name, value);
  const ConfigKey* key = find_broker_key(name);
  if (key == nullptr) return std::string(value);  // Kafka stores unknown keys for plugins
  if (!changes_at_run_time(name))
    return config_text::wrong(fmt::format("Cannot update these configs dynamically: Set({})", name));
  return config_text::plain_given(name, value);
}

}  // namespace ordeal

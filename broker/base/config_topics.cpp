// The topic settings and the broker settings that provide their defaults. Ranges are those of Kafka 4.4, or wider.
#include <algorithm>

#include "broker/base/config_keys.h"

namespace ordeal {
namespace topic_keys {
namespace {

using enum ConfigType;
using config_keys::kUnbounded;

constexpr std::int64_t kHour = 3'600'000;
constexpr std::int64_t kMinute = 60'000;
constexpr std::int64_t kMax32 = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kMax64 = std::numeric_limits<std::int64_t>::max();

// The description is taken from the broker key.
TopicKey topic(std::string_view name, ConfigType type, std::int64_t min, std::int64_t max,
               std::vector<TopicKey::Synonym> synonyms) {
  const ConfigKey& broker = *find_broker_key(synonyms.front().broker_key);
  return {{name, type, std::nullopt, min, max, broker.allowed, broker.doc, broker.use}, std::move(synonyms)};
}

// A setting that Kafka has only for topics, and whose feature this broker lacks.
TopicKey lone(std::string_view name, ConfigType type, std::string_view fallback) {
  constexpr std::string_view kDoc =
      "An Apache Kafka setting. It is validated as in Kafka, but has no effect on this broker.";
  return {{name, type, fallback, kUnbounded, kMax64, "", kDoc, ConfigUse::nothing}, {}};
}

std::vector<TopicKey> make_topic_keys() {
  std::vector<TopicKey> keys = {
      topic("cleanup.policy", list, 0, 0, {{"log.cleanup.policy"}}),
      topic("compression.gzip.level", int32, -1, 9, {{"compression.gzip.level"}}),
      topic("compression.lz4.level", int32, 1, 17, {{"compression.lz4.level"}}),
      topic("compression.type", string, 0, 0, {{"compression.type"}}),
      topic("compression.zstd.level", int32, -131072, 22, {{"compression.zstd.level"}}),
      topic("delete.retention.ms", int64, 0, kMax64, {{"log.cleaner.delete.retention.ms"}}),
      topic("file.delete.delay.ms", int64, 0, kMax64, {{"log.segment.delete.delay.ms"}}),
      topic("flush.messages", int64, 1, kMax64, {{"log.flush.interval.messages"}}),
      topic("flush.ms", int64, 0, kMax64, {{"log.flush.interval.ms"}, {"log.flush.scheduler.interval.ms"}}),
      topic("index.interval.bytes", int32, 0, kMax32, {{"log.index.interval.bytes"}}),
      topic("local.retention.bytes", int64, -2, kMax64, {{"log.local.retention.bytes"}}),
      topic("local.retention.ms", int64, -2, kMax64, {{"log.local.retention.ms"}}),
      topic("max.compaction.lag.ms", int64, 1, kMax64, {{"log.cleaner.max.compaction.lag.ms"}}),
      topic("max.decompressed.message.bytes", int32, 1, 2147483639, {{"max.decompressed.message.bytes"}}),
      topic("max.message.bytes", int32, 0, kMax32, {{"message.max.bytes"}}),
      topic("message.timestamp.after.max.ms", int64, 0, kMax64, {{"log.message.timestamp.after.max.ms"}}),
      topic("message.timestamp.before.max.ms", int64, 0, kMax64, {{"log.message.timestamp.before.max.ms"}}),
      topic("message.timestamp.type", string, 0, 0, {{"log.message.timestamp.type"}}),
      topic("min.cleanable.dirty.ratio", float64, 0, 1, {{"log.cleaner.min.cleanable.ratio"}}),
      topic("min.compaction.lag.ms", int64, 0, kMax64, {{"log.cleaner.min.compaction.lag.ms"}}),
      topic("min.insync.replicas", int32, 1, kMax32, {{"min.insync.replicas"}}),
      topic("preallocate", boolean, 0, 0, {{"log.preallocate"}}),
      topic("remote.copy.lag.bytes", int64, -1, kMax64, {{"log.remote.copy.lag.bytes"}}),
      topic("remote.copy.lag.ms", int64, -1, kMax64, {{"log.remote.copy.lag.ms"}}),
      topic("retention.bytes", int64, kUnbounded, kMax64, {{"log.retention.bytes"}}),
      topic("retention.ms", int64, -1, kMax64,
            {{"log.retention.ms"}, {"log.retention.minutes", kMinute}, {"log.retention.hours", kHour}}),
      topic("segment.bytes", int32, 14, kMax32, {{"log.segment.bytes"}}),
      topic("segment.index.bytes", int32, 4, kMax32, {{"log.index.size.max.bytes"}}),
      topic("segment.jitter.ms", int64, 0, kMax64, {{"log.roll.jitter.ms"}, {"log.roll.jitter.hours", kHour}}),
      topic("segment.ms", int64, 1, kMax64, {{"log.roll.ms"}, {"log.roll.hours", kHour}}),
      topic("unclean.leader.election.enable", boolean, 0, 0, {{"unclean.leader.election.enable"}}),
      {{"internal.segment.bytes", int32, std::nullopt, 14, kMax32, "",
        "Like segment.bytes, but without Kafka's minimum.", ConfigUse::works, true},
       {}},
      {{"errors.deadletterqueue.group.enable", boolean, "false", 0, 0, "",
        "Share groups may use this topic for dead letters."},
       {}},
      lone("follower.replication.throttled.replicas", list, ""),
      lone("leader.replication.throttled.replicas", list, ""),
      lone("remote.log.copy.disable", boolean, "false"),
      lone("remote.log.delete.on.disable", boolean, "false"),
      lone("remote.storage.enable", boolean, "false"),
  };
  std::ranges::sort(keys, {}, [](const TopicKey& key) { return key.key.name; });
  return keys;
}

}  // namespace
}  // namespace topic_keys

const std::vector<TopicKey>& topic_config_keys() {
  static const std::vector<TopicKey> keys = topic_keys::make_topic_keys();
  return keys;
}

const TopicKey* find_topic_key(std::string_view name) {
  const std::vector<TopicKey>& keys = topic_config_keys();
  const auto at = std::ranges::lower_bound(keys, name, {}, [](const TopicKey& key) { return key.key.name; });
  return at != keys.end() && at->key.name == name ? &*at : nullptr;
}

}  // namespace ordeal

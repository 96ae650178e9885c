#include "broker/replica/topic_config.h"

#include <algorithm>
#include <string_view>

#include "broker/base/config.h"

namespace ordeal::replica {
namespace {

// `value` is in its plain form, and within the key's range.
void take(std::string_view key, const std::string& value, TopicSettings& into) {
  log::LogConfig& log = into.log;
  const auto number = [&] { return std::stoll(value); };
  const auto int32 = [&] { return static_cast<std::int32_t>(std::stoll(value)); };
  if (key == "segment.bytes" || key == "internal.segment.bytes") log.segment_bytes = int32();
  if (key == "segment.ms") log.segment_ms = number();
  if (key == "index.interval.bytes") log.index_interval_bytes = int32();
  if (key == "segment.index.bytes") log.segment_index_bytes = int32();
  if (key == "retention.ms") log.retention_ms = std::max<std::int64_t>(number(), -1);
  if (key == "retention.bytes") log.retention_bytes = std::max<std::int64_t>(number(), -1);
  if (key == "max.message.bytes") log.max_message_bytes = int32();
  if (key == "max.decompressed.message.bytes") log.max_decompressed_bytes = int32();
  if (key == "message.timestamp.before.max.ms") log.timestamp_before_max_ms = number();
  if (key == "message.timestamp.after.max.ms") log.timestamp_after_max_ms = number();
  if (key == "min.compaction.lag.ms") log.min_compaction_lag_ms = number();
  if (key == "max.compaction.lag.ms") log.max_compaction_lag_ms = number();
  if (key == "delete.retention.ms") log.delete_retention_ms = number();
  if (key == "file.delete.delay.ms") log.file_delete_delay_ms = number();
  if (key == "min.cleanable.dirty.ratio") log.min_cleanable_dirty_permille = to_permille(value);
  if (key == "min.insync.replicas") into.min_isr = int32();
  if (key == "preallocate") log.preallocate = value == "true";
  if (key == "message.timestamp.type") log.log_append_time = value == "LogAppendTime";
  if (key == "cleanup.policy") {
    log.delete_old = value.find("delete") != std::string::npos;
    log.compacted = value.find("compact") != std::string::npos;
  }
  if (key == "compression.type") {
    if (value == "producer") log.compression.reset();
    if (value == "uncompressed") log.compression = wire::Codec::none;
    if (const auto codec = wire::find_codec(value)) log.compression = *codec;
  }
}

}  // namespace

TopicSettings settings_of(const meta::TopicImage& topic, const TopicSettings& defaults) {
  TopicSettings out = defaults;
  for (const auto& [key, value] : topic.configs) {
    if (key.ends_with(".throttled.replicas")) continue;  // long lists, and of single partitions
    const bool hidden = key == "segment.bytes" && topic.config("internal.segment.bytes") != nullptr;
    if (const Result<std::string> plain = plain_topic_value(key, value); plain && !hidden) take(key, *plain, out);
  }
  return out;
}

TopicSettings changed_defaults(const meta::ClusterImage& image, NodeId broker, TopicSettings defaults) {
  if (image.resource_configs().empty()) return defaults;
  for (const TopicKey& topic : topic_config_keys()) {
    if (topic.synonyms.empty()) continue;
    // Of the keys that mean the same only the first, in the topic's own unit, changes at run time.
    const std::string* value = image.changed_broker_config(broker, topic.synonyms.front().broker_key);
    if (value != nullptr) take(topic.key.name, *value, defaults);
  }
  if (const std::string* value = image.changed_broker_config(broker, "producer.id.expiration.ms"))
    defaults.log.producer_id_expiration_ms = std::stoll(*value);
  if (const std::string* value = image.changed_broker_config(broker, "transaction.partition.verification.enable"))
    defaults.log.verify_transactions = *value == "true";
  return defaults;
}

}  // namespace ordeal::replica

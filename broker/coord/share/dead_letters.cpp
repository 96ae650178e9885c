#include "broker/coord/share/dead_letters.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config_keys.h"
#include "broker/base/config_text.h"
#include "broker/wire/messages/produce.h"

namespace ordeal::coord::share {
namespace {

constexpr Duration kDeadLetterTimeout = 2s;
constexpr const char* kDeadLetterOptIn = "errors.deadletterqueue.group.enable";

std::string topic_setting(const BrokerConfig& broker, const meta::TopicImage& topic, std::string_view key) {
  const std::string* own = topic.config(key);
  return config_text::lower_case(own != nullptr ? std::string(config_text::trim(*own))
                                                : config_keys::in_force(*find_topic_key(key), broker));
}

// Returns why a group may not write to the topic, or "". `topic` is null if it does not exist.
std::string misconfiguration(const BrokerConfig& broker, const std::string& name, const meta::TopicImage* topic) {
  const auto setting = [&](std::string_view key) { return config_keys::synonyms_of(broker, {key}).front().value; };
  if (const std::string prefix = setting("errors.deadletterqueue.topic.name.prefix"); !name.starts_with(prefix))
    return fmt::format("the name {} does not begin with errors.deadletterqueue.topic.name.prefix={}", name, prefix);
  if (topic == nullptr && setting("errors.deadletterqueue.auto.create.topics.enable") != "true")
    return fmt::format("{} does not exist, and errors.deadletterqueue.auto.create.topics.enable is false", name);
  if (topic != nullptr && topic_setting(broker, *topic, kDeadLetterOptIn) != "true")
    return fmt::format("{} does not have {}=true", name, kDeadLetterOptIn);
  return "";
}

// Reads the batch that contains the offset, or else the next one.
env::Task<replica::FetchResult> read_batch(const Wiring* wiring, LedPtr source, Offset offset) {
  replica::FetchParams params{.min_bytes = 0, .max_bytes = 1};
  params.partitions.push_back({.at = {source->at.topic, source->key.first, source->at.partition},
                               .current_leader_epoch = source->epoch,
                               .fetch_offset = offset,
                               .max_bytes = 1});
  std::vector<replica::FetchResult> results = co_await wiring->partitions->fetch(std::move(params));
  co_return std::move(results.front());
}

}  // namespace

void DeadLetterWriter::close() {
  for (auto& [node, link] : links_) link.close();
}

void DeadLetterWriter::warn(std::string_view event, const LedPartition& source, Letters letters,
                            std::string_view reason) const {
  wiring_->env->trace.warn(event, {{"group", group_id_},
                                   {"topic", source.at.topic},
                                   {"partition", source.at.partition},
                                   {"offset", letters.front().offset},
                                   {"records", std::ssize(letters)},
                                   {"error", reason}});
}

void DeadLetterWriter::append(wire::BatchBuilder& batch, const LedPartition& source,
                              const SharePartition::DeadLetter& letter, const wire::Record& original) const {
  // Consumers distinguish the two causes by these values.
  const std::string_view cause =
      letter.rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
  batch.append(wiring_->env->scheduler.wall_ms(), original.key, original.value,
               {{"__dlq.errors.topic", as_bytes(source.at.topic)},
                {"__dlq.errors.partition", as_bytes(std::to_string(source.at.partition))},
                {"__dlq.errors.offset", as_bytes(std::to_string(letter.offset))},
                {"__dlq.errors.group", as_bytes(group_id_)},
                {"__dlq.errors.delivery.count", as_bytes(std::to_string(letter.deliveries))},
                {"__dlq.errors.message", as_bytes(cause)}});
}

// Takes at least one letter. `originals` is the batch to copy keys and values from, or empty.
wire::BatchBuilder DeadLetterWriter::build(const LedPartition& source, Letters letters, ByteView originals,
                                           std::size_t bytes_max) const {
  constexpr std::size_t kDeltaBytes = 8;  // a record's deltas are longer than they are at the start of a batch
  const auto stored = wire::BatchView::parse(originals);
  Result<wire::RecordReader> reader = stored ? wire::RecordReader::open(*stored) : fail(stored.error());
  std::map<Offset, wire::Record> records;
  for (wire::Record record; reader && !stored->is_control() && reader->next(record).value_or(false);)
    records[record.offset] = record;
  wire::BatchBuilder batch;
  for (const SharePartition::DeadLetter& letter : letters) {
    const bool is_missing = stored && !records.contains(letter.offset);
    wire::BatchBuilder alone;
    append(alone, source, letter, records[letter.offset]);
    const std::size_t size = batch.uncompressed_size() + alone.uncompressed_size() - wire::kBatchHeaderSize;
    if (!batch.empty() && (is_missing || size + kDeltaBytes > bytes_max)) break;
    if (is_missing || size > bytes_max) {
      warn("share.dead_letter_not_copied", source, {&letter, 1},
           is_missing ? "the log has no such record" : "the record exceeds max.message.bytes of the dead-letter topic");
      records[letter.offset] = {};
    }
    append(batch, source, letter, records[letter.offset]);
  }
  return batch;
}

env::Task<wire::ErrorCode> DeadLetterWriter::produce(meta::TopicPtr topic, PartitionId source, Bytes batch) {
  constexpr std::int16_t kWithTopicIds = 13;
  const PartitionId partition = source % static_cast<PartitionId>(topic->partitions.size());
  const NodeId leader = topic->partition(partition)->leader;
  wire::ProduceRequest request{.acks = -1, .timeout_ms = static_cast<std::int32_t>(kDeadLetterTimeout / 1ms)};
  request.topic_data.push_back({topic->name, topic->id, {{partition, Slice::own(std::move(batch))}}});
  const std::string name = fmt::format("broker-{}-dead-letters", wiring_->config->node_id);
  txn::BrokerLink& link = links_.try_emplace(leader, *wiring_->env, leader, name).first->second;
  const auto response = co_await link.call(wiring_->image(), std::move(request), kWithTopicIds, kDeadLetterTimeout);
  if (!response || response->responses.empty() || response->responses.front().partition_responses.empty())
    co_return wire::ErrorCode::request_timed_out;
  co_return response->responses.front().partition_responses.front().error_code;
}

env::Task<std::size_t> DeadLetterWriter::write(LedPtr source, Letters letters, ShareGroupConfig config) {
  const std::string& name = config.dead_letter_topic;
  const meta::TopicPtr topic = wiring_->image()->topic(name);
  const auto drop = [&](Letters dropped, std::string_view reason) {
    warn("share.dead_letter_dropped", *source, dropped, reason);
    return dropped.size();
  };
  if (name.empty()) co_return drop(letters, "the group no longer has a dead-letter topic");
  if (const std::string reason = misconfiguration(*wiring_->config, name, topic.get()); !reason.empty())
    co_return drop(letters, reason);
  if (!topic) {
    ConfigMap settings{{kDeadLetterOptIn, "true"}, {"message.timestamp.type", "CreateTime"}};
    const wire::ErrorCode error =
        co_await wiring_->create_topic(name, std::move(settings), wiring_->now() + kDeadLetterTimeout);
    if (error == wire::ErrorCode::none || error == wire::ErrorCode::topic_already_exists || wire::is_retriable(error))
      co_return 0;
    co_return drop(letters, fmt::format("cannot create {}: {}", name, wire::error_name(error)));
  }
  replica::FetchResult originals;
  if (config.copies_dead_letters) {
    originals = co_await read_batch(wiring_, source, letters.front().offset);
    if (originals.error != wire::ErrorCode::none && originals.error != wire::ErrorCode::offset_out_of_range)
      co_return 0;
    if (originals.records.empty()) {
      letters = letters.first(1);
      warn("share.dead_letter_not_copied", *source, letters, "the record was deleted");
    }
  }
  const auto limit = [&](std::string_view key) { return std::stoul(topic_setting(*wiring_->config, *topic, key)); };
  wire::BatchBuilder batch =
      build(*source, letters, originals.records.view, std::min(limit("max.message.bytes"), limit("segment.bytes")));
  letters = letters.first(static_cast<std::size_t>(batch.count()));
  const wire::ErrorCode error = co_await produce(topic, source->at.partition, batch.build());
  if (error == wire::ErrorCode::none) co_return letters.size();
  if (wire::is_retriable(error)) co_return 0;
  co_return drop(letters, fmt::format("cannot write to {}: {}", name, wire::error_name(error)));
}

}  // namespace ordeal::coord::share

#include "broker/wire/consumer_protocol.h"

#include <algorithm>
#include <map>

#include "broker/wire/codec.h"

namespace ordeal::wire {

namespace {

void write_partitions(Writer& out, const std::vector<TopicPartition>& partitions) {
  std::map<std::string, std::vector<PartitionId>> topics;
  for (const TopicPartition& tp : partitions) topics[tp.topic].push_back(tp.partition);
  out.array_count(topics.size(), Style::old);
  for (auto& [topic, ids] : topics) {
    out.string(topic, Style::old);
    std::ranges::sort(ids);
    out.array_count(ids.size(), Style::old);
    for (const PartitionId id : ids) out.integer<std::int32_t>(id);
  }
}

std::vector<TopicPartition> read_partitions(Reader& in) {
  std::vector<TopicPartition> partitions;
  const std::size_t topics = in.array_count(Style::old).value_or(0);
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    const std::string topic(in.string(Style::old).value_or(""));
    const std::size_t count = in.array_count(Style::old).value_or(0);
    for (std::size_t k = 0; k < count && in.ok(); ++k) partitions.push_back({topic, in.integer<std::int32_t>()});
  }
  return partitions;
}

void write_user_data(Writer& out, const std::optional<Bytes>& data) {
  if (data) {
    out.bytes(*data, Style::old);
  } else {
    out.null_bytes(Style::old);
  }
}

std::optional<Bytes> read_user_data(Reader& in) {
  const std::optional<Slice> data = in.bytes(Style::old);
  if (!data) return std::nullopt;
  return Bytes(data->view.begin(), data->view.end());
}

Status check(const Reader& in, const char* what, std::int16_t version) {
  if (version < 0) return fail(Errc::corrupt, std::string(what) + ": version below zero");
  if (in.ok()) return {};
  return fail(Errc::corrupt, std::string(what) + " at byte " + std::to_string(in.failed_at()) + ": " + in.failure());
}

}  // namespace

Bytes encode_subscription(const Subscription& subscription, std::int16_t version) {
  Bytes bytes;
  Writer out(bytes);
  out.integer<std::int16_t>(version);
  out.array_count(subscription.topics.size(), Style::old);
  for (const std::string& topic : subscription.topics) out.string(topic, Style::old);
  write_user_data(out, subscription.user_data);
  if (version >= 1) write_partitions(out, subscription.owned);
  if (version >= 2) out.integer<std::int32_t>(subscription.generation);
  if (version >= 3) {
    if (subscription.rack) {
      out.string(*subscription.rack, Style::old);
    } else {
      out.null_string(Style::old);
    }
  }
  return bytes;
}

Result<Subscription> decode_subscription(ByteView bytes) {
  Reader in(bytes);
  Subscription subscription;
  const auto version = in.integer<std::int16_t>();
  const std::size_t topics = in.array_count(Style::old).value_or(0);
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    subscription.topics.emplace_back(in.string(Style::old).value_or(""));
  }
  subscription.user_data = read_user_data(in);
  // Some clients of old wrote version 1 in front of fields they did not write: nothing left is nothing owned.
  if (version >= 1 && in.remaining() > 0) subscription.owned = read_partitions(in);
  if (version >= 2 && in.remaining() > 0) subscription.generation = in.integer<std::int32_t>();
  if (version >= 3 && in.remaining() > 0) {
    const std::optional<std::string_view> rack = in.string(Style::old);
    if (rack) subscription.rack = std::string(*rack);
  }
  ORDEAL_TRY(check(in, "subscription", version));
  return subscription;
}

Bytes encode_assignment(const Assignment& assignment, std::int16_t version) {
  Bytes bytes;
  Writer out(bytes);
  out.integer<std::int16_t>(version);
  write_partitions(out, assignment.partitions);
  write_user_data(out, assignment.user_data);
  return bytes;
}

Result<Assignment> decode_assignment(ByteView bytes) {
  Assignment assignment;
  if (bytes.empty()) return assignment;
  Reader in(bytes);
  const auto version = in.integer<std::int16_t>();
  assignment.partitions = read_partitions(in);
  if (in.remaining() > 0) assignment.user_data = read_user_data(in);
  ORDEAL_TRY(check(in, "assignment", version));
  return assignment;
}

Bytes encode_generation(std::int32_t generation) {
  Bytes bytes;
  Writer(bytes).integer<std::int32_t>(generation);
  return bytes;
}

std::int32_t claimed_generation(const Subscription& subscription) {
  if (subscription.generation != kNoGeneration) return subscription.generation;
  if (!subscription.user_data || subscription.user_data->size() < 4) return kNoGeneration;
  return load_be<std::int32_t>(subscription.user_data->data());
}

}  // namespace ordeal::wire

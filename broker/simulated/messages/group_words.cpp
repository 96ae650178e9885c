// Describes the epochs and assignments in heartbeats, and the records in share fetches and acknowledgements.
#include "broker/simulated/messages/group_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>

namespace ordeal::sim {
namespace {

MessageText refusal(wire::ErrorCode code) { return {"rejected: " + error_words(code), {}}; }

std::string describe_heartbeat(std::int32_t epoch) {
  if (epoch == wire::kJoinEpoch) return "join";
  if (epoch == wire::kStaticLeaveEpoch) return "leave temporarily (static member)";
  return epoch == wire::kLeaveEpoch ? "leave" : fmt::format("heartbeat in epoch {}", epoch);
}

MessageText with_partitions(const std::string& summary, const std::vector<wire::PartitionsOfTopic>& topics,
                            const TopicNames& names) {
  MessageText message{summary, {}};
  for (const wire::PartitionsOfTopic& topic : topics)
    for (const std::int32_t partition : topic.partitions)
      message.parts.push_back({partition_name(names.of(topic.topic_id), partition), ""});
  if (message.parts.empty()) message.say += " nothing";
  return {sentence(message), {}};  // neither the request nor its response counts as being about these partitions
}

template <class Response>
MessageText heartbeat_response(const Response& body, const TopicNames& names) {
  if (body.error_code != wire::ErrorCode::none) return refusal(body.error_code);
  if (body.member_epoch < 0) return {"left the group", {}};
  const std::string summary = fmt::format("member epoch {}", body.member_epoch);
  if (!body.assignment) return {summary, {}};
  return with_partitions(summary + ", assigned", body.assignment->topic_partitions, names);
}

// Describes the first few ranges, each with `describe`.
template <class Range, class Describe>
std::string first_runs(const std::vector<Range>& all, const Describe& describe) {
  constexpr std::size_t kShown = 3;
  std::vector<std::string> shown;
  for (const Range& one : all | std::views::take(kShown)) {
    shown.push_back(describe(one, one.first_offset == one.last_offset
                                      ? std::to_string(one.first_offset)
                                      : fmt::format("{}..{}", one.first_offset, one.last_offset)));
  }
  if (all.size() > kShown) shown.push_back(fmt::format("{} more", all.size() - kShown));
  return fmt::to_string(fmt::join(shown, " and "));
}

std::string acknowledged(const wire::AcknowledgementBatch& batch, const std::string& offsets) {
  constexpr std::array kTypes{"gap", "accept", "release", "reject", "renew"};
  std::vector<std::string_view> types;
  for (std::size_t type = 0; type < kTypes.size(); ++type)
    if (std::ranges::count(batch.acknowledge_types, static_cast<wire::AcknowledgeType>(type)) > 0)
      types.emplace_back(kTypes.at(type));
  return fmt::format("{} {}", fmt::join(types, "/"), offsets);
}

template <class Request>
MessageText of_session(const char* verb, const Request& body, const TopicNames& names) {
  const std::int32_t epoch = body.share_session_epoch;
  MessageText message{epoch == wire::kOpensShareSession    ? fmt::format("{} in a new session", verb)
                      : epoch == wire::kClosesShareSession ? "close the session"
                                                           : fmt::format("{} in session epoch {}", verb, epoch),
                      {}};
  for (const wire::ShareRequestTopic& topic : body.topics)
    for (const wire::ShareRequestPartition& one : topic.partitions)
      message.parts.push_back({partition_name(names.of(topic.topic_id), one.partition_index),
                               first_runs(one.acknowledgement_batches, acknowledged)});
  if (!message.parts.empty()) message.say += ':';
  return message;
}

// `describe` describes a partition without an error. A partition with an empty description is omitted.
template <class Response, class Describe>
MessageText of_partitions(const char* summary, const Response& body, const TopicNames& names,
                          const Describe& describe) {
  if (body.error_code != wire::ErrorCode::none) return refusal(body.error_code);
  MessageText message{summary, {}};
  for (const auto& topic : body.responses) {
    for (const auto& one : topic.partitions) {
      std::string text = one.error_code == wire::ErrorCode::none ? describe(one) : refusal(one.error_code).say;
      if (!text.empty())
        message.parts.push_back({partition_name(names.of(topic.topic_id), one.partition_index), std::move(text)});
    }
  }
  message.say += message.parts.empty() ? " nothing" : ":";
  return message;
}

}  // namespace

MessageText words(const wire::ConsumerGroupHeartbeatRequest& body, const TopicNames& names) {
  const std::string summary = describe_heartbeat(body.member_epoch);
  if (!body.topic_partitions || body.member_epoch <= 0) return {summary, {}};
  return with_partitions(summary + ", owns", *body.topic_partitions, names);
}

MessageText words(const wire::ConsumerGroupHeartbeatResponse& body, const TopicNames& names) {
  return heartbeat_response(body, names);
}

MessageText words(const wire::ShareGroupHeartbeatRequest& body, const TopicNames& /*names*/) {
  return {describe_heartbeat(body.member_epoch), {}};
}

MessageText words(const wire::ShareGroupHeartbeatResponse& body, const TopicNames& names) {
  return heartbeat_response(body, names);
}

MessageText words(const wire::ShareFetchRequest& body, const TopicNames& names) {
  return of_session("acquire", body, names);
}

MessageText words(const wire::ShareFetchResponse& body, const TopicNames& names) {
  return of_partitions("acquired", body, names, [](const wire::ShareFetchResponse::Partition& one) {
    if (one.acknowledge_error_code != wire::ErrorCode::none)
      return "acknowledgements " + refusal(one.acknowledge_error_code).say;
    return first_runs(one.acquired_records, [](const wire::AcquiredRecords& run, const std::string& offsets) {
      return fmt::format("{} (delivery {})", offsets, run.delivery_count);
    });
  });
}

MessageText words(const wire::ShareAcknowledgeRequest& body, const TopicNames& names) {
  return of_session("acknowledge", body, names);
}

MessageText words(const wire::ShareAcknowledgeResponse& body, const TopicNames& names) {
  return of_partitions("acknowledged", body, names, [](const auto& /*one*/) { return std::string("done"); });
}

}  // namespace ordeal::sim

// Builds the responses to denied requests. Kafka's messages give the same fields many names, which the accessors unify.
#pragma once

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/server/authorization/authorization.h"

namespace ordeal::server {

using security::Operation;
using security::Resource;

namespace denials {

using wire::ErrorCode;

template <class Topic>
auto& topic_name(Topic& topic) {
  if constexpr (requires { topic.name; })
    return topic.name;
  else if constexpr (requires { topic.topic; })
    return topic.topic;
  else
    return topic.topic_name;
}

template <class Topic>
Uuid topic_id(const Topic& topic) {
  if constexpr (requires { topic.topic_id; })
    return topic.topic_id;
  else
    return {};
}

template <class Topic>
auto& partitions(Topic& topic) {
  if constexpr (requires { topic.partitions; })
    return topic.partitions;
  else if constexpr (requires { topic.partition_indexes; })
    return topic.partition_indexes;
  else if constexpr (requires { topic.partition_data; })
    return topic.partition_data;
  else if constexpr (requires { topic.partition_responses; })
    return topic.partition_responses;
  else if constexpr (requires { topic.partition_result; })
    return topic.partition_result;
  else
    return topic.results_by_partition;
}

template <class Partition>
auto& number(Partition& partition) {
  if constexpr (std::is_integral_v<Partition>)
    return partition;
  else if constexpr (requires { partition.partition_index; })
    return partition.partition_index;
  else if constexpr (requires { partition.partition; })
    return partition.partition;
  else if constexpr (requires { partition.partition_id; })
    return partition.partition_id;
  else
    return partition.index;
}

// Returns `entry` with the error, and with Kafka's values for "none" in the fields whose default is another.
template <class Entry>
Entry with_error(ErrorCode error, Entry entry = {}) {
  if constexpr (requires { entry.error_code; })
    entry.error_code = error;
  else
    entry.partition_error_code = error;
  if constexpr (requires { entry.error_message; }) entry.error_message = std::string(wire::error_name(error));
  if constexpr (requires { entry.base_offset; }) entry.base_offset = kNoOffset;
  if constexpr (requires { entry.lag; }) entry.start_offset = kNoOffset;
  if constexpr (requires { entry.metadata; }) entry.metadata = "";
  return entry;
}

// Returns a result with the error for each partition of `topic`.
template <class TopicResult, class Topic>
TopicResult failed_topic(const Topic& topic, ErrorCode error) {
  TopicResult result;
  if constexpr (requires { topic.name; } || requires { topic.topic; } || requires { topic.topic_name; })
    topic_name(result) = topic_name(topic);
  if constexpr (requires { result.topic_id; }) result.topic_id = topic_id(topic);
  for (const auto& partition : partitions(topic)) {
    auto& entry = partitions(result).emplace_back();
    entry = with_error(error, entry);
    number(entry) = number(partition);
  }
  return result;
}

// These reject the entire request if there is an error: in its error field, or in each partition.
template <class Response>
Authorization<Response> reject_on(ErrorCode error, Response response = {}) {
  if (error == ErrorCode::none) return {};
  return {with_error(error, std::move(response)), {}};
}

template <class Response, class TopicResult, class Topic>
Authorization<Response> reject_on(ErrorCode error, const std::vector<Topic>& topics,
                                  std::vector<TopicResult> Response::* results, Response response = {}) {
  if (error == ErrorCode::none) return {};
  for (const Topic& topic : topics) (response.*results).push_back(failed_topic<TopicResult>(topic, error));
  return {std::move(response), {}};
}

// Removes the entries for which `check` returns an error, and returns what `to_result` makes of each.
template <class Entry, class Check, class ToResult>
auto take_denied(std::vector<Entry>& entries, Check check, ToResult to_result) {
  std::vector<std::invoke_result_t<ToResult, const Entry&, ErrorCode>> denied;
  std::erase_if(entries, [&](const Entry& entry) {
    const ErrorCode error = check(entry);
    if (error != ErrorCode::none) denied.push_back(to_result(entry, error));
    return error != ErrorCode::none;
  });
  return denied;
}

template <class TopicResult, class Topic>
std::vector<TopicResult> take_denied_topics(const Rights& rights, Operation operation, std::vector<Topic>& topics) {
  const auto check = [&](const Topic& topic) { return rights.topic(operation, topic_name(topic), topic_id(topic)); };
  return take_denied(topics, check, failed_topic<TopicResult, Topic>);
}

// Completes a response by applying `filter` to it, and then appending the denied entries.
template <class Response, class Entry>
Authorization<Response> append(std::vector<Entry> Response::* results, std::vector<Entry> denied,
                               std::type_identity_t<std::function<void(Response&)>> filter = {}) {
  return {{}, [results, denied = std::move(denied), filter = std::move(filter)](Response& response) {
            if (filter) filter(response);
            std::ranges::copy(denied, std::back_inserter(response.*results));
          }};
}

// For a request that needs the same right on each of its topics, and has a result for each partition.
template <class Response, class TopicResult, class Topic>
Authorization<Response> per_topic(const Rights& rights, Operation operation, std::vector<Topic>& topics,
                                  std::vector<TopicResult> Response::* results) {
  return append(results, take_denied_topics<TopicResult>(rights, operation, topics));
}

}  // namespace denials

inline bool denied(wire::ErrorCode error) { return error != wire::ErrorCode::none; }

}  // namespace ordeal::server

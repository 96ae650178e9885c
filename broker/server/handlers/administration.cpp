// What administrators ask for besides topics: elections, and what lies in the log directory.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "broker/meta/control.pb.h"
#include "broker/meta/placement.h"
#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::ErrorCode;

namespace {

wire::ElectLeadersResponse refuse_elections(const wire::ElectLeadersRequest& request, ErrorCode code,
                                            const std::string& why) {
  wire::ElectLeadersResponse response;
  response.error_code = code;
  if (!request.topic_partitions) return response;
  for (const auto& asked : *request.topic_partitions) {
    wire::ElectLeadersResponse::ReplicaElectionResult& topic = response.replica_election_results.emplace_back();
    topic.topic = asked.topic;
    for (const PartitionId number : asked.partitions) topic.partition_result.push_back({number, code, why});
  }
  return response;
}

std::string election_words(ErrorCode code) {
  switch (code) {
    case ErrorCode::unknown_topic_or_partition:
      return "there is no such partition";
    case ErrorCode::election_not_needed:
      return "the partition has the leader that was asked for";
    case ErrorCode::preferred_leader_not_available:
      return "the preferred leader is not in sync or does not serve";
    case ErrorCode::eligible_leaders_not_available:
      return "no replica serves";
    default:
      return std::string(wire::error_name(code));
  }
}

using Elections = std::map<std::string, std::map<PartitionId, ErrorCode>>;

wire::ElectLeadersResponse elections_as_asked(const wire::ElectLeadersRequest& request, Elections held) {
  wire::ElectLeadersResponse response;
  for (const auto& asked : *request.topic_partitions) {
    auto& topic = response.replica_election_results.emplace_back();
    topic.topic = asked.topic;
    const auto& codes = held[asked.topic];
    for (const PartitionId number : asked.partitions) {
      const ErrorCode code = codes.contains(number) ? codes.at(number) : ErrorCode::unknown_topic_or_partition;
      topic.partition_result.push_back({number, code, std::nullopt});
      if (code != ErrorCode::none) topic.partition_result.back().error_message = election_words(code);
    }
  }
  return response;
}

std::set<TopicPartition> partitions_of(const wire::DescribeLogDirsRequest& request) {
  std::set<TopicPartition> all;
  if (!request.topics) return all;
  for (const auto& topic : *request.topics) {
    if (!valid_topic_name(topic.topic)) continue;
    for (const PartitionId number : topic.partitions) all.insert({topic.topic, number});
  }
  return all;
}

}  // namespace

env::Task<wire::ElectLeadersResponse> elect_leaders(Services& services, const Call&,
                                                    wire::ElectLeadersRequest request) {
  if (request.election_type != static_cast<std::int8_t>(wire::ElectionType::preferred) &&
      request.election_type != static_cast<std::int8_t>(wire::ElectionType::unclean)) {
    co_return refuse_elections(request, ErrorCode::invalid_request,
                               fmt::format("election type {}", int{request.election_type}));
  }
  meta::ControllerRequest forward;
  meta::ElectLeadersRequest& elect = *forward.mutable_elect_leaders();
  elect.set_unclean(request.election_type == static_cast<std::int8_t>(wire::ElectionType::unclean));
  if (request.topic_partitions) {
    for (const auto& topic : *request.topic_partitions) {
      if (!valid_topic_name(topic.topic)) continue;  // the name would go with each partition, there and back
      for (const PartitionId number : topic.partitions) {
        meta::ElectLeadersRequest::Partition& partition = *elect.add_partitions();
        partition.set_topic(topic.topic);
        partition.set_partition(number);
      }
    }
    // To the controller none means all.
    if (elect.partitions().empty()) co_return elections_as_asked(request, {});
  }
  const Instant deadline = services.in_ms(request.timeout_ms);
  Result<meta::ControllerResponse> answer = co_await services.metadata.call_controller(std::move(forward), deadline);
  if (const std::optional<ControllerFailure> failure = failure_of(answer))
    co_return refuse_elections(request, failure->code, failure->text);
  Elections held;
  for (const auto& partition : answer->elect_leaders().partitions())
    held[partition.topic()][partition.partition()] = static_cast<ErrorCode>(partition.error_code());
  if (!request.topic_partitions) {  // every topic is named, with the partitions that needed an election
    const meta::ImagePtr image = services.metadata.image();
    for (const auto& [name, topic] : image->topics()) held.try_emplace(name);
    request.topic_partitions.emplace();
    for (const auto& [name, partitions] : held) {
      request.topic_partitions->push_back({name, {}});
      for (const auto& [number, code] : partitions) request.topic_partitions->back().partitions.push_back(number);
    }
  }
  co_return elections_as_asked(request, std::move(held));
}

wire::DescribeLogDirsResponse describe_log_dirs(const Services& services, const Call&,
                                                const wire::DescribeLogDirsRequest& request) {
  wire::DescribeLogDirsResponse response;
  wire::DescribeLogDirsResponse::DescribeLogDirsResult& directory = response.results.emplace_back();
  directory.log_dir = services.config.log_dir;
  directory.is_cordoned = meta::is_cordoned(*services.metadata.image(), services.config.node_id);
  if (const auto space = services.env.disk.space(services.config.log_dir)) {  // else unknown, -1
    directory.total_bytes = static_cast<std::int64_t>(space->total);
    directory.usable_bytes = static_cast<std::int64_t>(space->usable);
  }
  const std::set<TopicPartition> wanted = partitions_of(request);
  for (const replica::PartitionStatus& status : services.partitions.status()) {
    if (request.topics && !wanted.contains(status.at)) continue;
    if (directory.topics.empty() || directory.topics.back().name != status.at.topic)
      directory.topics.push_back({status.at.topic, {}});
    const Offset lag = std::max<Offset>(status.high_watermark - status.log_end, 0);
    directory.topics.back().partitions.push_back({status.at.partition, status.log_bytes, lag, false});
  }
  return response;
}

}  // namespace ordeal::server

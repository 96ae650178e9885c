// Sends one request for each administrative step of a script, and checks its response.
#include "workloads/script/admin.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/elections.h"
#include "workloads/script/moves.h"

namespace ordeal::workload {
namespace {

constexpr std::int32_t kAdminMs = 10'000;

Status granted(wire::ErrorCode error) {
  if (error == wire::ErrorCode::none || error == wire::ErrorCode::election_not_needed) return {};
  return fail(Errc::refused, "rejected with " + std::string(wire::error_name(error)));
}

Status all_granted(const auto& items) {
  for (const auto& item : items) ORDEAL_TRY(granted(item.error_code));
  return {};
}

}  // namespace

env::Task<Status> administer(client::NativeCluster* cluster, const nlohmann::json* order) {
  const Instant deadline = cluster->env().scheduler.now() + std::chrono::milliseconds(kAdminMs);
  const std::string verb = order->at("verb");
  const std::string topic = order->at("topic");
  const auto set = order->value("set", std::map<std::string, std::string>());
  if (verb == "create") {
    const client::TopicToCreate wanted{
        topic, order->value("partitions", 1), order->value("replication", std::int16_t{-1}), {set.begin(), set.end()}};
    co_return co_await cluster->create_topics({wanted}, deadline);
  }
  if (verb == "elect") {
    wire::ElectLeadersRequest request{.election_type = static_cast<std::int8_t>(order->value("unclean", false)),
                                      .timeout_ms = kAdminMs};
    request.topic_partitions.emplace().push_back({topic, {order->at("partition").get<PartitionId>()}});
    const auto response = co_await cluster->call_any(std::move(request), deadline);
    if (!response) co_return fail(response.error());
    for (const auto& result : response->replica_election_results) ORDEAL_CO_TRY(all_granted(result.partition_result));
    co_return granted(response->error_code);
  }
  if (verb == "move") {
    const TopicPartition at{topic, order->at("partition").get<PartitionId>()};
    co_return co_await request_reassignment(cluster, at, order->value("to", std::vector<NodeId>()), deadline);
  }
  if (verb == "alter") {
    wire::IncrementalAlterConfigsRequest request{
        .resources = {{std::to_underlying(wire::ConfigResourceType::topic), topic, {}}}};
    for (const auto& [key, value] : set) request.resources[0].configs.push_back({.name = key, .value = value});
    const auto response = co_await cluster->call_any(std::move(request), deadline);
    co_return response ? all_granted(response->responses) : fail(response.error());
  }
  if (verb != "delete") co_return fail(Errc::invalid_argument, "unknown command " + verb);
  constexpr std::int16_t kByName = 5;
  const auto response = co_await cluster->call_any(
      wire::DeleteTopicsRequest{.topic_names = {topic}, .timeout_ms = kAdminMs}, deadline, kByName);
  co_return response ? all_granted(response->responses) : fail(response.error());
}

}  // namespace ordeal::workload

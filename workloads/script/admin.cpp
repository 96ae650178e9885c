// Sends one request for each administrative step of a script, and checks its response.
#include "workloads/script/admin.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "broker/wire/messages/elections.h"
#include "workloads/client/native/retry.h"
#include "workloads/script/changes.h"
#include "workloads/script/membership.h"
#include "workloads/script/moves.h"

namespace ordeal::workload {
namespace {

constexpr std::int32_t kAdminMs = 10'000;

Status granted(wire::ErrorCode error) { return client::accepted(error, {}, wire::ErrorCode::election_not_needed); }

Status all_granted(const auto& items) {
  for (const auto& item : items) ORDEAL_TRY(granted(item.error_code));
  return {};
}

}  // namespace

env::Task<Status> administer(client::NativeCluster* cluster, const nlohmann::json* order) {
  const Instant deadline = cluster->env().scheduler.now() + std::chrono::milliseconds(kAdminMs);
  const std::string verb = order->at("verb");
  if (verb == "voters") {
    const bool remove = order->contains("remove");
    if (order->contains("add") == remove) co_return fail(Errc::invalid_argument, "voters takes either add or remove");
    co_return co_await change_voter(cluster, order->at(remove ? "remove" : "add"), remove, deadline);
  }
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
    co_return co_await request_reassignments(cluster, {{at, order->value("to", std::vector<NodeId>())}}, deadline);
  }
  if (verb == "alter") co_return co_await request_overrides(cluster, topic, {set.begin(), set.end()}, deadline);
  if (verb != "delete") co_return fail(Errc::invalid_argument, "unknown command " + verb);
  constexpr std::int16_t kByName = 5;
  const auto response = co_await cluster->call_any(
      wire::DeleteTopicsRequest{.topic_names = {topic}, .timeout_ms = kAdminMs}, deadline, kByName);
  co_return response ? all_granted(response->responses) : fail(response.error());
}

}  // namespace ordeal::workload

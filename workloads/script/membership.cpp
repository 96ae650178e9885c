#include "workloads/script/membership.h"

#include <fmt/format.h>

#include "broker/wire/messages/features.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/quorum.h"
#include "broker/wire/messages/reassignments.h"
#include "broker/wire/messages/voters.h"
#include "workloads/client/native/retry.h"
#include "workloads/script/moves.h"

namespace ordeal::workload {
namespace {

constexpr Duration kUndrainTimeout = 8s;

struct Quorum {
  std::set<NodeId> voters;
  std::map<NodeId, Uuid> directories;            // of voters and observers
  wire::AddRaftVoterRequest::Listener listener;  // all nodes of a trial use the same name and port
};

env::Task<Result<Quorum>> read_quorum(client::NativeCluster* cluster, Instant deadline) {
  wire::DescribeQuorumRequest request;
  request.topics.emplace_back(wire::kMetadataTopic).partitions.emplace_back();
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  if (!response) co_return fail(response.error());
  ORDEAL_CO_TRY(client::accepted(response->error_code, response->error_message));
  if (response->topics.empty() || response->topics[0].partitions.empty())
    co_return fail(Errc::corrupt, "the response to DescribeQuorum is empty");
  const auto& log = response->topics[0].partitions[0];
  ORDEAL_CO_TRY(client::accepted(log.error_code, log.error_message));
  Quorum quorum;
  for (const auto& observer : log.observers) quorum.directories[observer.replica_id] = observer.replica_directory_id;
  for (const auto& voter : log.current_voters) {
    quorum.voters.insert(voter.replica_id);
    quorum.directories[voter.replica_id] = voter.replica_directory_id;
  }
  for (const auto& node : response->nodes) {
    if (!node.listeners.empty()) quorum.listener = {.name = node.listeners[0].name, .port = node.listeners[0].port};
  }
  co_return quorum;
}

template <class Request>
env::Task<Status> send_change(client::NativeCluster* cluster, Request request, Instant deadline) {
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  co_return response ? client::accepted(response->error_code, response->error_message) : fail(response.error());
}

env::Task<Status> request_voter(client::NativeCluster* cluster, Quorum quorum, NodeId node, Instant deadline) {
  const auto metadata = co_await cluster->call_any(wire::MetadataRequest{}, deadline);
  if (!metadata) co_return fail(metadata.error());
  for (const auto& broker : metadata->brokers) {
    if (broker.node_id == node) quorum.listener.host = broker.host;
  }
  if (quorum.listener.host.empty() || !quorum.directories.contains(node))
    co_return fail(Errc::refused, fmt::format("n{} is not a live observer of the quorum", node));
  const wire::AddRaftVoterRequest request{.timeout_ms = client::ms_until(cluster->env(), deadline),
                                          .voter_id = node,
                                          .voter_directory_id = quorum.directories[node],
                                          .listeners = {quorum.listener}};
  co_return co_await send_change(cluster, request, deadline);
}

env::Task<Status> try_voter_change(client::NativeCluster* cluster, NodeId node, bool remove, Instant deadline) {
  auto quorum = co_await read_quorum(cluster, deadline);
  if (!quorum) co_return fail(quorum.error());
  if (quorum->voters.contains(node) != remove) co_return Status{};
  if (remove) {
    const wire::RemoveRaftVoterRequest request{.voter_id = node, .voter_directory_id = quorum->directories[node]};
    ORDEAL_CO_TRY(co_await send_change(cluster, request, deadline));
  } else {
    ORDEAL_CO_TRY(co_await request_voter(cluster, *quorum, node, deadline));
  }
  co_return fail(Errc::timed_out, "DescribeQuorum did not show the change");  // the next attempt checks that
}

// The live brokers and all replicas. It fails while a partition is being reassigned.
env::Task<Result<balance::Layout>> read_layout(client::NativeCluster* cluster, Instant deadline) {
  const wire::ListPartitionReassignmentsRequest list{.timeout_ms = client::ms_until(cluster->env(), deadline)};
  const auto moving = co_await cluster->call_any(list, deadline);
  if (!moving) co_return fail(moving.error());
  ORDEAL_CO_TRY(client::accepted(moving->error_code, moving->error_message));
  if (!moving->topics.empty()) co_return fail(Errc::timed_out, "a reassignment is still in progress");
  const auto metadata = co_await cluster->call_any(wire::MetadataRequest{}, deadline);
  if (!metadata) co_return fail(metadata.error());
  balance::Layout layout;
  for (const auto& broker : metadata->brokers) layout.racks[broker.node_id] = broker.rack.value_or("");
  for (const auto& topic : metadata->topics) {
    for (const auto& partition : topic.partitions)
      layout.replicas[{topic.name.value_or(""), partition.partition_index}] = partition.replica_nodes;
  }
  co_return layout;
}

// Plans again after each round, because partitions can be created meanwhile.
env::Task<Status> drain(client::NativeCluster* cluster, std::vector<NodeId> nodes, balance::Replicas* before,
                        Instant deadline) {
  env::Env& env = cluster->env();
  Status sent;
  for (; env.scheduler.now() < deadline; co_await env.scheduler.sleep_for(200ms)) {
    const auto layout =
        co_await client::retry_until(&env, deadline, [=](Instant until) { return read_layout(cluster, until); });
    if (!layout) co_return fail(layout.error());
    const auto moves = balance::plan_drain(*layout, nodes);
    if (moves && moves->empty()) co_return Status{};
    if (!moves && before->empty()) co_return fail(moves.error());
    if (!moves) continue;  // a broker is down, or the metadata predates the end of the reassignments
    for (const auto& [at, replicas] : *moves) before->try_emplace(at, layout->replicas.at(at));
    sent = co_await request_reassignments(cluster, *moves, env.scheduler.now() + 2s);
  }
  co_return sent ? fail(Errc::timed_out, "it still has replicas") : sent;
}

// Only the response to a repeated request shows that the registration is gone.
env::Task<Status> try_to_unregister(client::NativeCluster* cluster, NodeId node, Instant deadline) {
  const auto response = co_await cluster->call_any(wire::UnregisterBrokerRequest{.broker_id = node}, deadline);
  if (!response) co_return fail(response.error());
  if (response->error_code == wire::ErrorCode::broker_id_not_registered) co_return Status{};
  ORDEAL_CO_TRY(client::accepted(response->error_code, response->error_message));
  co_return fail(Errc::timed_out, fmt::format("n{} is still registered", node));
}

}  // namespace

env::Task<Status> change_voter(client::NativeCluster* cluster, NodeId node, bool remove, Instant deadline) {
  return client::retry_until(&cluster->env(), deadline,
                             [=](Instant until) { return try_voter_change(cluster, node, remove, until); });
}

env::Task<Result<std::set<NodeId>>> change_voters(client::NativeCluster* cluster, std::vector<NodeId> nodes,
                                                  bool remove, std::size_t minimum, Instant deadline) {
  const auto quorum = co_await client::retry_until(&cluster->env(), deadline,
                                                   [=](Instant until) { return read_quorum(cluster, until); });
  if (!quorum) co_return fail(quorum.error());
  std::erase_if(nodes, [&](NodeId node) { return quorum->voters.contains(node) != remove; });
  if (nodes.empty()) co_return fail(Errc::refused, remove ? "no target is a voter" : "every target is a voter already");
  if (remove && quorum->voters.size() < minimum + nodes.size())
    co_return fail(Errc::refused, fmt::format("at least {} voters must remain", minimum));
  for (const NodeId node : nodes) ORDEAL_CO_TRY(co_await change_voter(cluster, node, remove, deadline));
  co_return quorum->voters;
}

env::Task<Result<balance::Replicas>> drain_brokers(client::NativeCluster* cluster, std::vector<NodeId> nodes,
                                                   Instant deadline) {
  balance::Replicas before;
  Status drained = co_await drain(cluster, std::move(nodes), &before, deadline);
  if (drained) co_return before;
  if (!before.empty()) {
    const Status undone = co_await move_back(cluster, before, cluster->env().scheduler.now() + kUndrainTimeout);
    if (!undone) drained.error().text += "; the rollback failed too: " + undone.error().text;
  }
  co_return fail(drained.error());
}

env::Task<Status> unregister_broker(client::NativeCluster* cluster, NodeId node, Instant deadline) {
  return client::retry_until(&cluster->env(), deadline,
                             [=](Instant until) { return try_to_unregister(cluster, node, until); });
}

}  // namespace ordeal::workload

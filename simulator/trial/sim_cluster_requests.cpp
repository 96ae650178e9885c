// Sends requests to the controller and the leaders of a simulated cluster.
#include <fmt/format.h>

#include <memory>
#include <numeric>

#include "broker/meta/control.pb.h"
#include "broker/server/internal_topics.h"
#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

namespace {

env::Task<> ask(meta::Node* node, meta::ControllerRequest request, Instant deadline,
                std::shared_ptr<Result<meta::ControllerResponse>> out) {
  Result<meta::ControllerResponse> answer = co_await node->call_controller(std::move(request), deadline);
  *out = std::move(answer);
}

// The outcome does not matter: like any request of a fault, this one may be rejected or time out.
env::Task<> delete_records(replica::ReplicaManager* replicas, replica::DeleteRecordsQuery query, Instant deadline) {
  std::vector<replica::DeleteRecordsQuery> queries{std::move(query)};
  (void)co_await replicas->delete_records(std::move(queries), deadline);
}

}  // namespace

Result<NodeId> SimCluster::asker(NodeId via) {
  if (via == kNoNode) via = controller();
  for (const NodeId id : world_.nodes())
    if (via == kNoNode && serving(id) && world_.state(id) == NodeState::running) via = id;
  if (via == kNoNode || !serving(via)) return fail(Errc::unreachable,
      "no node is serving that could forward the request to the controller");
  return via;
}

Result<meta::ControllerResponse> SimCluster::ask_controller(meta::ControllerRequest request, Duration bound,
                                                            NodeId via) {
  const Result<NodeId> from = asker(via);
  if (!from) return fail(from.error());
  auto answer = std::make_shared<Result<meta::ControllerResponse>>(fail(Errc::timed_out, "no response"));
  const bool ended =
      finish(world_.env(*from), ask(&broker(*from)->node(), std::move(request), world_.now() + bound, answer),
             "scenario.request", bound + 1s);
  if (!ended) return fail(Errc::timed_out, "the controller did not respond in time");
  return std::move(*answer);
}

Status SimCluster::tell_controller(meta::ControllerRequest request, Duration bound, NodeId via) {
  const Result<NodeId> from = asker(via);
  if (!from) return fail(from.error());
  auto answer = std::make_shared<Result<meta::ControllerResponse>>(fail(Errc::timed_out, "no response"));
  world_.env(*from).scheduler.spawn(
      ask(&broker(*from)->node(), std::move(request), world_.now() + bound, std::move(answer)), "scenario.request");
  return {};
}

Result<Offset> SimCluster::delete_older_half(const TopicPartition& at) {
  if (server::is_internal_topic(at.topic)) return fail(Errc::refused, at.topic + " is an internal topic");
  const NodeId node = leader(at);
  const std::optional<replica::PartitionStatus> log = node == kNoNode ? std::nullopt : status(node, at);
  if (!log || !log->leading) return fail(Errc::unreachable, at.to_string() + " has no leader");
  const Offset middle = std::midpoint(log->log_start, log->high_watermark);
  if (middle <= log->log_start) return fail(Errc::not_found, at.to_string() + " has too few records");
  world_.env(node).scheduler.spawn(
      delete_records(&broker(node)->replicas(), {{at.topic, log->topic_id, at.partition}, middle}, world_.now() + 1s),
      "scenario.request");
  return middle;
}

}  // namespace ordeal::sim

// Sends requests to the controller of a simulated cluster.
#include <fmt/format.h>

#include <memory>

#include "broker/meta/control.pb.h"
#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

namespace {

env::Task<> ask(meta::Node* node, meta::ControllerRequest request, Instant deadline,
                std::shared_ptr<Result<meta::ControllerResponse>> out) {
  Result<meta::ControllerResponse> answer = co_await node->call_controller(std::move(request), deadline);
  *out = std::move(answer);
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

}  // namespace ordeal::sim

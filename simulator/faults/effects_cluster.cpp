// The simulated faults that change the size of the cluster: added partitions, and a broker that is removed and added.
#include <fmt/format.h>

#include <algorithm>

#include "broker/meta/control.pb.h"
#include "simulator/faults/effects.h"

namespace ordeal::sim {

Result<std::string> Effects::request_partitions(const plan::Step& step) {
  meta::ControllerRequest request;
  for (const auto& [name, count] : hooks_.growing_topics()) {
    auto* topic = request.mutable_create_partitions()->add_topics();
    topic->set_name(name);
    topic->set_count(count + 1);
  }
  if (!request.has_create_partitions()) return fail(Errc::not_found, "every topic already has all its partitions");
  ORDEAL_TRY(send_request(step, request));
  return "requested one more partition per topic";
}

Status Effects::reassign(const balance::Replicas& wanted) const {
  meta::ControllerRequest request;
  for (const auto& [at, replicas] : wanted) request.MergeFrom(reassignment_request(at, replicas));
  return wanted.empty() ? Status() : hooks_.send_request(request, kNoNode);
}

Result<bool> Effects::drain(const std::vector<NodeId>& nodes) {
  const std::optional<balance::Layout> layout = hooks_.layout();
  if (!layout) return fail(Errc::not_found, "a reassignment is in progress");
  const auto moves = balance::plan_drain(*layout, nodes);
  if (!moves) return fail(Errc::not_found, moves.error().text);
  ORDEAL_TRY(reassign(*moves));
  for (const auto& [at, replicas] : *moves) before_removal_.try_emplace(at, layout->replicas.at(at));
  return moves->empty();
}

bool Effects::unregister(const std::vector<NodeId>& nodes) {
  return std::ranges::all_of(nodes, [this](NodeId id) {
    meta::ControllerRequest request;
    request.mutable_unregister_broker()->set_broker_id(id);
    return world_.state(id) == NodeState::down && hooks_.send_request(request, kNoNode).has_value();
  });
}

Result<std::string> Effects::begin_removal(const plan::Step& step) {
  const std::vector<NodeId> nodes = nodes_of(step);
  if (!hooks_.layout || nodes.empty()) return fail(Errc::not_found, "no target is a broker");
  if (!removal_.empty() || !replicas_before_.empty())
    return fail(Errc::not_found, "another fault is reassigning partitions");
  ORDEAL_TRY(drain(nodes));
  removal_ = step.id;
  unregistered_ = false;
  const auto advance = [this, nodes, id = step.id, stopping = false]() mutable {
    if (removal_ != id) return true;
    if (stopping) return unregistered_ = unregister(nodes);
    stopping = drain(nodes).value_or(false);  // other faults can make an attempt fail
    if (stopping) std::ranges::for_each(nodes, stop_);
    return false;
  };
  repeat_until(advance, world_.now() + step.params.timeout);
  return "draining";
}

std::string Effects::end_removal(const plan::Step& step) {
  if (removal_ != step.id) return "ended";
  removal_.clear();
  const auto restore = [this, nodes = nodes_of(step), before = std::exchange(before_removal_, {})] {
    const std::optional<balance::Layout> layout = hooks_.layout();
    const auto is_live = [&](NodeId id) { return layout && layout->racks.contains(id); };
    return std::ranges::all_of(nodes, is_live) && reassign(before).has_value();
  };
  if (step.params.restart) repeat_until(restore, world_.now() + step.params.timeout);
  return "ended";
}

void Effects::repeat_until(std::function<bool()> done, Instant deadline) {
  world_.at(world_.now() + 100ms, [this, done = std::move(done), deadline] {
    if (!stopped_ && !done() && world_.now() < deadline) repeat_until(done, deadline);
  });
}

}  // namespace ordeal::sim

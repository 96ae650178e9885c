#include "faults/plan/targets.h"

#include <fmt/format.h>

#include <set>

#include "faults/plan/evaluator.h"
#include "faults/plan/text.h"

namespace ordeal::plan {

namespace {

// Collects directed cuts, sorted and without repetition.
class Cuts {
 public:
  void one_way(const Set& from, const Set& to) {
    for (const std::string& a : from) {
      for (const std::string& b : to) {
        if (a != b) cuts_.insert({a, b});
      }
    }
  }
  void both_ways(const Set& a, const Set& b) {
    one_way(a, b);
    one_way(b, a);
  }
  std::vector<Cut> list() const { return {cuts_.begin(), cuts_.end()}; }

 private:
  std::set<Cut> cuts_;
};

Set servers_of(const WorldView& view) {
  Set servers = view.metadata;
  servers.insert(view.nodes.begin(), view.nodes.end());
  return servers;
}

Status need_four(const WorldView& view, std::string_view shape) {
  if (view.nodes.size() >= 4) return {};
  return fail(Errc::invalid_argument,
              fmt::format("a {} needs at least four nodes, but the cluster has {}", shape, view.nodes.size()));
}

Status cut_partition(const Step& step, const WorldView& view, Evaluator& evaluator, const Set& targets, Cuts& cuts) {
  const Set nodes = servers_of(view);
  const Set clients = to_set(view.clients);
  const Set others = minus(nodes, targets);
  const Clients wanted = step.params.clients;
  switch (step.params.shape) {
    case Shape::isolate:
      cuts.both_ways(targets, nodes);
      if (wanted != Clients::keep) cuts.both_ways(targets, clients);
      return {};
    case Shape::brokers_not_clients:
      cuts.both_ways(targets, nodes);
      if (wanted == Clients::cut) cuts.both_ways(targets, clients);
      return {};
    case Shape::halves:
      cuts.both_ways(targets, others);
      if (wanted == Clients::cut) cuts.both_ways(targets, clients);
      return {};
    case Shape::bridge: {
      ORDEAL_TRY(need_four(view, "bridge"));
      const Set brokers = minus(others, view.metadata);
      const Set half = evaluator.sample(brokers, brokers.size() / 2);
      cuts.both_ways(half, minus(brokers, half));
      return {};
    }
    case Shape::ring: {
      ORDEAL_TRY(need_four(view, "ring"));
      const std::size_t count = view.nodes.size();
      for (std::size_t i = 0; i < count; ++i) {
        for (std::size_t j = i + 2; j < count; ++j) {
          if (i != 0 || j != count - 1) cuts.both_ways({view.nodes[i]}, {view.nodes[j]});
        }
      }
      return {};
    }
    case Shape::link:
    case Shape::client_broker:
      return fail(Errc::internal, "this shape must be resolved by cut_links");
  }
  return fail(Errc::internal, "unknown shape");
}

Result<Resolution> resolve_links(const Step& step, Evaluator& evaluator) {
  auto from = evaluator.evaluate(step.on.from);
  if (!from) return fail(from.error());
  auto to = evaluator.evaluate(step.on.to);
  if (!to) return fail(to.error());
  Cuts cuts;
  if (step.verb != Verb::net_partition) {
    cuts.one_way(*from, *to);
  } else {
    cuts.both_ways(*from, *to);
  }
  Resolution resolution = evaluator.resolution();
  resolution.from.assign(from->begin(), from->end());
  resolution.to.assign(to->begin(), to->end());
  from->insert(to->begin(), to->end());
  resolution.targets.assign(from->begin(), from->end());
  resolution.cuts = cuts.list();
  if (resolution.cuts.empty()) return fail(Errc::not_found, "both ends are the same host");
  return resolution;
}

// Either end may be anyone, which is "*".
Result<Resolution> resolve_message(const Step& step, Evaluator& evaluator) {
  Set ends[2] = {{"*"}, {"*"}};
  const std::string* sides[2] = {&step.on.from, &step.on.to};
  Set targets;
  for (std::size_t i = 0; i < 2; ++i) {
    if (sides[i]->empty()) continue;
    auto found = evaluator.evaluate(*sides[i]);
    if (!found) return fail(found.error());
    targets.insert(found->begin(), found->end());
    ends[i] = std::move(*found);
  }
  Resolution resolution = evaluator.resolution();
  resolution.targets.assign(targets.begin(), targets.end());
  resolution.from.assign(ends[0].begin(), ends[0].end());
  resolution.to.assign(ends[1].begin(), ends[1].end());
  for (const std::string& from : ends[0]) {
    for (const std::string& to : ends[1]) {
      if (from != to || from == "*") resolution.cuts.push_back({from, to});
    }
  }
  if (resolution.cuts.empty()) return fail(Errc::not_found, "both ends are the same host");
  return resolution;
}

// What is asked for concerns a partition, a topic or a node; who asks may be left open.
Result<Resolution> resolve_request(const Step& step, Evaluator& evaluator) {
  Set targets;
  Set via;
  if (!step.on.nodes.empty()) {
    auto found = evaluator.evaluate(step.on.nodes);
    if (!found) return fail(found.error());
    targets = std::move(*found);
  }
  if (!step.on.from.empty()) {
    auto found = evaluator.evaluate(step.on.from);
    if (!found) return fail(found.error());
    via = std::move(*found);
  }
  const bool of_partition = step.verb == Verb::partition_elect || step.verb == Verb::records_delete ||
                            (step.verb == Verb::topic_set && step.params.topic.empty());
  if (of_partition) {
    if (const auto found = evaluator.any_partition(); !found) return fail(found.error());
  }
  Resolution resolution = evaluator.resolution();
  resolution.targets.assign(targets.begin(), targets.end());
  resolution.from.assign(via.begin(), via.end());
  return resolution;
}

// The one target gives its replica to a node that has none, if there is such a one.
Result<Resolution> resolve_move(const Step& step, const WorldView& view, Evaluator& evaluator) {
  const auto targets = evaluator.evaluate(step.on.nodes);
  if (!targets) return fail(targets.error());
  const auto at = evaluator.any_partition();
  if (!at) return fail(at.error());
  if (!view.partitions.contains(*at)) return fail(Errc::not_found, at->to_string() + " is not known");
  const Set& replicas = view.partitions.at(*at).replicas;
  const Set others = minus(to_set(view.nodes), replicas);
  const Set from = evaluator.sample(minus(*targets, minus(*targets, replicas)), 1);
  if (from.empty()) return fail(Errc::not_found, "no target has a replica of " + at->to_string());
  const Set to = evaluator.sample(others, 1);
  Resolution resolution = evaluator.resolution();
  resolution.targets.assign(from.begin(), from.end());
  resolution.to.assign(to.begin(), to.end());
  return resolution;
}

}  // namespace

Result<ReplicaMove> move_of(const Resolution& resolution) {
  const auto only_node = [](const std::vector<std::string>& hosts) {
    const bool one = hosts.size() == 1 && hosts.front().starts_with('n');
    return one ? parse_int<NodeId>(std::string_view(hosts.front()).substr(1)).value_or(kNoNode) : kNoNode;
  };
  if (!resolution.partition || only_node(resolution.targets) == kNoNode)
    return fail(Errc::not_found, "a resolved reassignment needs a partition and exactly one node");
  return ReplicaMove{*resolution.partition, only_node(resolution.targets), only_node(resolution.to)};
}

std::string describe(const ReplicaMove& move) {
  return fmt::format("the replica of {}/{} on {} {}", move.at.topic, move.at.partition, node_name(move.from),
                     move.to == kNoNode ? "is removed" : "moves to " + node_name(move.to));
}

std::vector<std::string> steps_needed(const Step& step) {
  std::vector<std::string> ids;
  if (step.when.kind == Trigger::Kind::after) ids.push_back(step.when.step);
  if (!step.when.since.empty()) ids.push_back(step.when.since);
  if (step.resolved) return ids;  // who is meant is known
  for (const std::string* text : {&step.on.nodes, &step.on.from, &step.on.to}) {
    for (std::string& id : steps_named(*text)) ids.push_back(std::move(id));
  }
  return ids;
}

Result<Resolution> resolve(const Step& step, const WorldView& view, const std::vector<Step>& plan) {
  if (step.resolved) return *step.resolved;
  Evaluator evaluator(step, view, plan);
  if (is_request(step.verb)) return resolve_request(step, evaluator);
  if (step.verb == Verb::partition_move) return resolve_move(step, view, evaluator);
  if (step.verb == Verb::clients_pause) {
    Resolution resolution = evaluator.resolution();
    resolution.targets = view.clients;
    return resolution;
  }
  if (step.verb == Verb::net_message) return resolve_message(step, evaluator);
  if (!step.on.from.empty()) return resolve_links(step, evaluator);
  auto targets = evaluator.evaluate(step.on.nodes);
  if (!targets) return fail(targets.error());
  Cuts cuts;
  if (step.verb == Verb::net_partition) ORDEAL_TRY(cut_partition(step, view, evaluator, *targets, cuts));
  if (step.verb == Verb::net_simplex) {
    Set others = servers_of(view);
    others.insert(view.clients.begin(), view.clients.end());
    others = minus(others, *targets);
    step.params.direction == Direction::out ? cuts.one_way(*targets, others) : cuts.one_way(others, *targets);
  }
  if (is_link_fault(step.verb)) {  // from and to everyone
    Set others = servers_of(view);
    others.insert(view.clients.begin(), view.clients.end());
    cuts.both_ways(*targets, others);
  }
  Resolution resolution = evaluator.resolution();
  resolution.targets.assign(targets->begin(), targets->end());
  resolution.cuts = cuts.list();
  if (is_network(step.verb) && resolution.cuts.empty()) return fail(Errc::not_found,
      "the network partition would block no link");
  return resolution;
}

std::string why_moved(const Resolution& resolution, const WorldView& view) {
  if (resolution.role.empty()) return {};
  if (resolution.role == "controller") {
    if (view.controller_term <= resolution.epoch || view.controller == resolution.holder) return {};
    return fmt::format("the controller moved from {} to {}", resolution.holder, view.controller);
  }
  for (const auto& [partition, role] : view.partitions) {
    if (resolution.role != fmt::format("leader({}/{})", partition.topic, partition.partition)) continue;
    if (role.leader_epoch <= resolution.epoch || role.leader == resolution.holder) return {};
    return fmt::format("{} moved from {} to {} in epoch {}", resolution.role, resolution.holder, role.leader,
                       role.leader_epoch);
  }
  return {};
}

}  // namespace ordeal::plan

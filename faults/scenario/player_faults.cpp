// Resolves the targets of a script's faults, and finds the faults that a later step heals.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "faults/plan/targets.h"
#include "faults/scenario/player.h"

namespace ordeal::scenario {
namespace {

bool is_on(const Fault& fault, NodeId node) {
  return resolved(fault.step).targets == std::vector{plan::node_name(node)};
}
auto verb_on(plan::Verb verb, NodeId node) {
  return [=](const Fault& fault) { return fault.step.verb == verb && is_on(fault, node); };
}
bool takes_down(const Fault& fault) {
  return plan::subject_of(fault.step.verb) == plan::Subject::process && fault.step.verb != plan::Verb::proc_pause;
}
bool of_disk(const Fault& fault) { return plan::subject_of(fault.step.verb) == plan::Subject::disk; }
bool of_links(const Fault& fault) { return plan::is_network(fault.step.verb) || plan::is_link_fault(fault.step.verb); }

}  // namespace

bool Player::inject_or_heal(const Step& step, const Given& given) {
  if (step.verb == "start") {
    for (const NodeId id : nodes(given)) start_node(id);
  } else if (step.verb == "resume") {
    for (const NodeId id : nodes(given)) heal(verb_on(plan::Verb::proc_pause, id));
  } else if (step.verb == "disk_heal") {
    for (const NodeId id : nodes(given)) heal([&](const Fault& fault) { return of_disk(fault) && is_on(fault, id); });
  } else if (step.verb == "release") {
    const auto named = [&](const Fault& fault) { return given == fault.name; };
    for (NodeId id = 1; id < kClients; ++id) {
      if (std::ranges::any_of(open_,
                              [&](auto& fault) { return named(fault) && takes_down(fault) && is_on(fault, id); })) {
        reach(fmt::format("down({})", id), 60s, false, fmt::format("n{} is down", id));
        start_node(id);
      }
    }
    heal(named);
  } else if (step.verb == "heal_all") {
    must(stage_.heal_all(take_open(
        [](const Fault& fault) { return of_disk(fault) || plan::verb_name(fault.step.verb).starts_with("net."); })));
  } else {
    std::vector<Fault> faults = faults_of(step);
    for (Fault& fault : faults) {
      if (step.verb == "fault") {
        begin_anywhere(fault, step.arguments);
      } else if (step.verb == "make_leader") {
        make_leader(fault, node(given["node"]), partition(given["partition"]));
      } else if (!of_links(fault)) {
        begin_on_nodes(step, given, fault);
      } else if (const plan::Resolution links = links_of(fault.step, given);
                 step.verb == "heal" || step.verb == "rejoin") {
        open_links(fault.step, links.cuts);
      } else if (!links.cuts.empty()) {
        begin(fault, links);
      }
    }
    return !faults.empty() || step.verb == "clock";
  }
  return true;
}

void Player::begin(Fault fault, plan::Resolution on) {
  fault.step.id = fmt::format("f{}", ++faults_begun_);
  fault.step.resolved = std::move(on);
  const Status begun = stage_.begin(fault);
  const bool momentary = fault.step.verb == plan::Verb::net_reset && fault.step.params.one_in == 0;
  if (momentary && !begun && begun.error().code == Errc::not_found) return;
  must(begun);
  if (momentary) return must(stage_.heal(fault));
  open_.push_back(std::move(fault));
}

// Does nothing if the node is already in the requested state, such as a kill of a node that is down.
void Player::begin_on_node(const Fault& fault, NodeId node) {
  using enum plan::Verb;
  const plan::Verb verb = fault.step.verb;
  if (verb == node_crash && is_down(node))
    stop(Errc::invalid_argument, fmt::format("n{} is down, so it performs no file operation", node));
  if ((verb == proc_kill || verb == proc_restart || verb == proc_pause) && is_down(node)) return;
  if (verb == proc_pause && std::ranges::any_of(open_, verb_on(verb, node))) return;
  begin(fault, {.targets = {plan::node_name(node)}});
}

void Player::begin_on_nodes(const Step& step, const Given& given, Fault fault) {
  plan::Params& params = fault.step.params;
  const plan::Verb verb = fault.step.verb;
  fault.step.on.nodes = given.is_object() ? given["node"] : given;
  const std::vector<NodeId> targets = nodes(fault.step.on.nodes);
  if (verb == plan::Verb::clock_drift) params.ppm = number(given["drift_ppm"]);
  if (verb == plan::Verb::clock_jump)
    params.offset = value<Duration>(given["offset"], "offset: a duration is expected");
  if (verb == plan::Verb::disk_bitflip && given.contains("offset")) params.byte = number(given["offset"]);
  for (const NodeId id : targets) {
    if (step.verb == "clock") heal(verb_on(verb, id));  // replaces the earlier offset or drift
    begin_on_node(fault, id);
  }
}

// Evaluates the target expressions, then forms partition shapes from those hosts as a plan does.
void Player::begin_anywhere(Fault fault, const Given& beside) {
  plan::Targets& on = fault.step.on;
  on = {beside.value("on", ""), beside.value("from", ""), beside.value("to", "")};
  if (!of_links(fault)) {
    for (const NodeId id : nodes(on.nodes)) begin_on_node(fault, id);
    return;
  }
  plan::Step named = fault.step;
  for (std::string* side : {&named.on.nodes, &named.on.from, &named.on.to}) {
    if (side->empty()) continue;
    const Hosts meant = hosts(*side);
    if (meant.empty()) stop(Errc::timed_out, *side + " currently matches no host");
    *side = fmt::format("{}", fmt::join(meant, "|"));
  }
  plan::WorldView view{.nodes = hosts("nodes()"), .metadata = stage_.metadata_nodes()};
  for (std::size_t i = 0; i <= clients_.size(); ++i) view.clients.push_back(fmt::format("c{}", i + 1));
  begin(std::move(fault), must(plan::resolve(named, view)));
}

// A link that is named twice is blocked twice.
plan::Resolution Player::links_of(plan::Step& fault, const Given& given) {
  fault.on = {given.value("node", ""), given.value("from", ""), given.value("to", "")};
  const bool around = !fault.on.nodes.empty();
  const auto end = [&](const std::string& text) { return text.empty() ? Hosts{"*"} : hosts(text); };
  plan::Resolution links{.from = end(around ? fault.on.nodes : fault.on.from),
                         .to = end(around ? "nodes()" : fault.on.to)};
  if (around) std::ranges::copy(stage_.metadata_nodes(), std::back_inserter(links.to));
  if (given.value("clients", false)) links.to.emplace_back("c1");
  for (const std::string& from : links.from) {
    for (const std::string& to : links.to) {
      if (from == to && from != "*") continue;
      links.cuts.push_back({from, to});
      if (fault.verb == plan::Verb::net_partition) links.cuts.push_back({to, from});
    }
  }
  std::set<std::string> targets(links.from.begin(), links.from.end());
  if (!around) targets.insert(links.to.begin(), links.to.end());
  targets.erase("*");
  links.targets.assign(targets.begin(), targets.end());
  return links;
}

// Removes each link from the most recent network partition that blocks it. The remaining links of that partition
// continue as a new fault.
void Player::open_links(const plan::Step& like, const std::vector<plan::Cut>& links) {
  std::multiset<plan::Cut> wanted(links.begin(), links.end());
  const std::vector<Fault> latest_first(open_.rbegin(), open_.rend());
  for (const Fault& cut : latest_first) {
    if (!plan::is_network(cut.step.verb) || cut.step.params.listeners != like.params.listeners) continue;
    plan::Resolution left = resolved(cut.step);
    if (std::erase_if(left.cuts, [&](const plan::Cut& link) { return !wanted.extract(link).empty(); }) == 0) continue;
    if (!left.cuts.empty()) begin(cut, left);
    heal([&](const Fault& fault) { return fault.step.id == cut.step.id; });
  }
}

std::vector<Fault> Player::take_open(const std::function<bool(const Fault&)>& which) {
  std::vector<Fault> taken;
  std::ranges::copy_if(open_, std::back_inserter(taken), which);
  std::erase_if(open_, which);
  return taken;
}

void Player::heal(const std::function<bool(const Fault&)>& which) {
  for (const Fault& fault : take_open(which)) must(stage_.heal(fault));
}

bool Player::is_down(NodeId node) const {
  return std::get<bool>(must(ask("down", std::array{Value::number(node)})).is);
}

void Player::start_node(NodeId node) {
  if (!is_down(node)) return;
  heal(verb_on(plan::Verb::proc_pause, node));
  take_open([&](const Fault& fault) { return takes_down(fault) && is_on(fault, node); });
  must(stage_.start(node));
}

// Kills and restarts each other leader until the wanted node is elected.
void Player::make_leader(const Fault& kill, NodeId wanted, const TopicPartition& at) {
  constexpr int kAttempts = 8;
  const std::string leader = fmt::format("leader('{}'/{})", at.topic, at.partition);
  for (int i = 0; i < kAttempts && number(leader) != wanted; ++i) {
    const auto old = static_cast<NodeId>(number(leader));
    if (old != kNobody) begin_on_node(kill, old);
    reach(fmt::format("not {} in {{0, {}}}", leader, old), 20s, false, "a new leader");
    if (old != kNobody) start_node(old);
    reach("whole()", 30s, false, "a healthy cluster after a kill");
  }
  if (number(leader) != wanted) stop(Errc::timed_out, fmt::format("timed out waiting for: n{} leads", wanted));
}

}  // namespace ordeal::scenario

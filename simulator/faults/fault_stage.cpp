// Applies the steps of a plan to a simulation, and waits until their effects are visible.
#include "simulator/faults/fault_stage.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "faults/plan/targets.h"

namespace ordeal::sim {
namespace {

constexpr Duration kPoll{5'000'000};

}  // namespace

std::string FaultEvent::to_json() const {
  nlohmann::ordered_json line;
  line["t"] = at.time_since_epoch().count();
  line["event"] = event;
  if (!step.empty()) line["id"] = step;
  if (!kind.empty()) line["kind"] = kind;
  if (!targets.empty()) line["targets"] = targets;
  line["verified"] = verified;
  if (!evidence.empty()) line["evidence"] = evidence;
  return line.dump();
}

FaultStage::FaultStage(World& world, const std::vector<std::string>& client_hosts, std::function<void(NodeId)> stop,
                       ClusterHooks hooks)
    : world_(world), effects_(world, client_hosts, std::move(stop), std::move(hooks)) {
  for (const NodeId id : world_.nodes()) view_.nodes.push_back(plan::node_name(id));
  for (std::size_t i = 0; i < client_hosts.size(); ++i) view_.clients.push_back(fmt::format("c{}", i + 1));
  for (const TraceEvent& event : world_.trace().events()) observe(event);  // events from before the stage existed
  world_.trace().observe([this](const TraceEvent& event) { observe(event); });
}

const plan::WorldView& FaultStage::view() {
  view_.killed.clear();
  view_.paused.clear();
  for (const NodeId id : world_.nodes()) {
    if (world_.state(id) == NodeState::down) view_.killed.insert(plan::node_name(id));
    if (world_.state(id) == NodeState::paused) view_.paused.insert(plan::node_name(id));
  }
  return view_;
}

Status FaultStage::pass(Duration time) {
  world_.run_for(time);
  return {};
}

void FaultStage::revive() {
  awaited_.clear();
  effects_.stop();
  world_.heal_all();
  for (const NodeId id : world_.nodes()) {
    world_.disk(id).clear_faults();
    world_.disk(id).disarm_crash();
    if (world_.clock_drift(id) != 0) world_.set_clock_drift(id, 0);
    if (world_.state(id) == NodeState::paused) world_.resume(id);
    if (world_.state(id) == NodeState::down) world_.start(id);
  }
}

void FaultStage::observe(const TraceEvent& event) {
  if (event.kind == "broker.ready") ready_[event.node] = world_.incarnation(event.node);
  const auto& is_hidden = effects_.hooks().is_hidden;
  if (const auto topic = event.text("topic"); !topic || !is_hidden || !is_hidden(*topic))
    plan::RoleTracker::observe(event, view_);
  if (on_event) on_event(event);
}

void FaultStage::when(std::function<bool()> condition, Duration timeout, std::function<void(bool)> then) {
  const bool holds = condition();
  if (holds || timeout <= Duration::zero()) {
    then(holds);
    return;
  }
  world_.at(world_.now() + kPoll, [this, condition = std::move(condition), timeout, then = std::move(then)] {
    when(condition, timeout - kPoll, then);
  });
}

void FaultStage::note(std::string event, const plan::Step& step, bool verified, std::string evidence) {
  FaultEvent line{world_.now(), std::move(event),   step.id, std::string(plan::verb_name(step.verb)), {},
                  verified,     std::move(evidence)};
  if (step.resolved) line.targets = step.resolved->targets;
  world_.loop().digest().note(line.event, line.at, std::string_view(line.step));
  events_.push_back(std::move(line));
}

Status FaultStage::within_loss_limit(const Cue& cue) {
  if (!plan::kind_of(cue.step.verb).corrupts) return {};
  const std::size_t nodes = world_.nodes().size();
  const std::size_t voters = effects_.hooks().voters ? effects_.hooks().voters().size() : nodes;
  return loss_.admit(cue.step.verb, resolved(cue.step).targets, cue.plan.loss, std::min(nodes, voters), nodes);
}

void FaultStage::miss(const Cue& cue, std::string why) {
  note("fault.missed", cue.step, false, std::move(why));
  cue.events.gave_up();
}

void FaultStage::begin_and_verify(const Cue& cue) {
  const Result<plan::Resolution> resolved = plan::resolve(cue.step, view(), cue.plan.steps);
  if (!resolved) return miss(cue, resolved.error().text);
  cue.events.resolved(*resolved);
  note("fault.resolve", cue.step, true, resolved->role);
  if (const Status allowed = within_loss_limit(cue); !allowed) return miss(cue, allowed.error().text);
  Result<std::string> struck = effects_.begin(cue.step);
  if (!struck) return miss(cue, struck.error().text);
  if (plan::subject_of(cue.step.verb) == plan::Subject::process) return await_node_state(cue);
  began(cue, std::move(*struck));
}

void FaultStage::await_node_state(const Cue& cue) {
  const plan::Step& step = cue.step;
  const std::vector<NodeId> nodes = effects_.nodes_of(step);
  const NodeState wanted = step.verb == plan::Verb::proc_pause ? NodeState::paused : NodeState::down;
  const bool removal = step.verb == plan::Verb::broker_remove;
  const auto struck = [this, nodes, wanted, removal] {
    if (removal) return effects_.unregistered();
    return std::ranges::all_of(nodes, [&](NodeId id) { return world_.state(id) == wanted; });
  };
  const bool crash = step.verb == plan::Verb::node_crash;
  const bool power = crash && !step.params.process;
  const Duration copied = step.verb == plan::Verb::node_rollback ? plan::rollback_age(step.params) : Duration::zero();
  awaited_.push_back(&step);
  when(struck, crash ? Duration(1s) : copied + step.params.timeout,
       [this, cue, nodes, crash, power, removal](bool done) {
         const bool ended = std::erase(awaited_, &cue.step) == 0;
         // The plan has ended, so nothing would restart the nodes, and no check would expect another crash.
         if (ended && (crash || !done)) return;
         for (const NodeId id : nodes) {  // after a timeout, the nodes are taken down by force
           if (!done && power) world_.power_cut(id);
           if (!done && !power) world_.kill(id);
         }
         began(cue, done ? "observed down or stopped" : "killed after the timeout");
         if (removal && !done) note("fault.missed", cue.step, false, "the broker was killed before it was removed");
       });
}

void FaultStage::began(const Cue& cue, std::string evidence) {
  active_.push_back(&cue.step);
  note("fault.begin", cue.step, true, std::move(evidence));
  cue.events.begun();
}

// The plan ends while the crash waits for its file operation. It may have struck since the last poll.
void FaultStage::cancel_crash(const plan::Step& step) {
  const std::vector<NodeId> nodes = effects_.nodes_of(step);
  for (const NodeId id : nodes) world_.disk(id).disarm_crash();
  if (std::ranges::any_of(nodes, [&](NodeId id) { return world_.disk(id).crash_struck(); }))
    note("fault.begin", step, true, "observed down or stopped");
  else
    note("fault.missed", step, false, "the plan ended first");
}

void FaultStage::heal_and_verify(const Cue& cue) {
  const plan::Step& step = cue.step;
  if (!step.resolved) return healed(cue, false, "it never began");
  if (std::erase(awaited_, &step) > 0 && step.verb == plan::Verb::node_crash) cancel_crash(step);
  const Result<std::string> done = effects_.heal(step);
  if (!done) return healed(cue, false, done.error().text);
  const plan::Subject subject = plan::subject_of(step.verb);
  std::vector<NodeId> nodes = effects_.nodes_of(step);
  if (subject == plan::Subject::process && step.verb != plan::Verb::proc_pause) {
    if (!step.params.restart) return healed(cue, true, "it stays down, as planned");
    return await_serving(cue, std::move(nodes), "serving again");
  }
  // A broker may have exited because of the disk fault. It is then restarted on the healed disk.
  std::erase_if(nodes, [&](NodeId id) { return world_.state(id) != NodeState::down || down_for_other_step(step, id); });
  if (subject != plan::Subject::disk || !step.params.restart || nodes.empty()) return healed(cue, true, *done);
  await_serving(cue, std::move(nodes), *done + ", restarted");
}

// Returns whether another active step has taken this node down.
bool FaultStage::down_for_other_step(const plan::Step& by_others_than, NodeId id) const {
  return std::ranges::any_of(active_, [&](const plan::Step* step) {
    return step != &by_others_than && plan::subject_of(step->verb) == plan::Subject::process &&
           std::ranges::count(effects_.nodes_of(*step), id) > 0;
  });
}

// Starts the nodes that are down, and reports the step as healed when all nodes are ready.
void FaultStage::await_serving(const Cue& cue, std::vector<NodeId> nodes, std::string done) {
  for (const NodeId id : nodes)
    if (world_.state(id) == NodeState::down) world_.start(id);
  const auto serving = [this, nodes = std::move(nodes)] {
    return std::ranges::all_of(nodes, [this](NodeId id) {
      return world_.state(id) != NodeState::down && ready_[id] == world_.incarnation(id);
    });
  };
  when(serving, cue.step.params.timeout, [this, cue, done = std::move(done)](bool ready) {
    healed(cue, ready, ready ? done : "did not resume serving within the timeout");
  });
}

void FaultStage::healed(const Cue& cue, bool verified, std::string evidence) {
  std::erase(active_, &cue.step);
  note("fault.heal", cue.step, verified, std::move(evidence));
  cue.events.healed();
}

}  // namespace ordeal::sim

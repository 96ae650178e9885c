#include "simulator/faults/plan_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/check.h"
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

PlanRunner::PlanRunner(World& world, plan::Plan drawn, std::vector<std::string> client_hosts,
                       std::function<void(NodeId)> stop, PlanHands hands)
    : world_(world),
      conductor_(std::move(drawn)),
      effects_(
          world, client_hosts,
          [&world, stop = std::move(stop)](NodeId id) {
            if (world.state(id) == NodeState::running) stop(id);
          },
          std::move(hands)) {
  for (const NodeId id : world_.nodes()) view_.nodes.push_back(plan::node_name(id));
  for (std::size_t i = 0; i < client_hosts.size(); ++i) view_.clients.push_back(fmt::format("c{}", i + 1));
  for (const TraceEvent& event : world_.trace().events()) observe(event);  // what the nodes said before
  world_.trace().observe([this](const TraceEvent& event) { observe(event); });
}

const plan::WorldView& PlanRunner::view() {
  view_.killed.clear();
  view_.paused.clear();
  for (const NodeId id : world_.nodes()) {
    if (world_.state(id) == NodeState::down) view_.killed.insert(plan::node_name(id));
    if (world_.state(id) == NodeState::paused) view_.paused.insert(plan::node_name(id));
  }
  return view_;
}

void PlanRunner::start() {
  zero_ = world_.now();
  started_ = true;
  perform(conductor_.advance(elapsed()));
}

void PlanRunner::operation_completed() {
  ++operations_;
  if (started_) perform(conductor_.operations(elapsed(), operations_));
}

void PlanRunner::finish() { perform(conductor_.finish()); }

void PlanRunner::revive() {
  world_.heal_all();
  for (const NodeId id : world_.nodes()) {
    world_.disk(id).clear_faults();
    world_.disk(id).disarm_crash();
    if (world_.clock_drift(id) != 0) world_.set_clock_drift(id, 0);
    if (world_.state(id) == NodeState::paused) world_.resume(id);
    if (world_.state(id) == NodeState::down) world_.start(id);
  }
}

// Called inside the emitting node's step: what follows from the event happens between steps.
void PlanRunner::observe(const TraceEvent& event) {
  if (event.kind == "broker.ready") ready_[event.node] = world_.incarnation(event.node);
  plan::RoleTracker::observe(event, view_);
  if (!started_) return;
  std::vector<plan::Action> actions = conductor_.observe(elapsed(), event);
  if (actions.empty()) {
    arm();
    return;
  }
  world_.at(world_.now(), [this, actions] { perform(actions); });
}

void PlanRunner::perform(std::vector<plan::Action> actions) {
  for (const plan::Action& action : actions) {
    if (action.kind == plan::Action::Kind::begin)
      begin(action.step);
    else
      heal(action.step);
  }
  arm();
}

// One wake-up for the conductor's next deadline; superfluous ones find nothing due.
void PlanRunner::arm() {
  const std::optional<Duration> next = conductor_.next_deadline();
  if (!started_ || !next) return;
  world_.at(zero_ + *next, [this, due = *next] {
    if (conductor_.next_deadline() == due) perform(conductor_.advance(elapsed()));
  });
}

void PlanRunner::when(std::function<bool()> condition, Duration patience, std::function<void(bool)> then) {
  const bool holds = condition();
  if (holds || patience <= Duration::zero()) {
    then(holds);
    return;
  }
  world_.at(world_.now() + kPoll, [this, condition = std::move(condition), patience, then = std::move(then)] {
    when(condition, patience - kPoll, then);
  });
}

void PlanRunner::note(std::string event, std::size_t index, bool verified, std::string evidence) {
  const plan::Step& step = conductor_.plan().steps[index];
  FaultEvent line{world_.now(), std::move(event),   step.id, std::string(plan::verb_name(step.verb)), {},
                  verified,     std::move(evidence)};
  if (step.resolved) line.targets = step.resolved->targets;
  world_.loop().digest().note(line.event, line.at, std::string_view(line.step));
  events_.push_back(std::move(line));
}

// No plan damages more nodes than it declares: beyond that nothing is promised, and nothing would be learnt.
Status PlanRunner::within_envelope(const plan::Step& step) {
  if (!plan::kind_of(step.verb).damages) return {};
  std::set<NodeId> damaged = damaged_;
  for (const NodeId id : effects_.nodes_of(step)) damaged.insert(id);
  const plan::Loss loss = conductor_.plan().loss;
  std::size_t whole = world_.nodes().size();
  if (effects_.hands().voters) whole = std::min(whole, effects_.hands().voters().size());  // what few nodes vote on must survive too
  const std::size_t minority = (whole - 1) / 2;
  if (loss != plan::Loss::any && damaged.size() > (loss == plan::Loss::minority ? minority : 0))
    return fail(Errc::unsupported, fmt::format("it would damage {} of {} nodes, more than the plan's loss allows",
                                               damaged.size(), world_.nodes().size()));
  damaged_ = std::move(damaged);
  return {};
}

void PlanRunner::miss(std::size_t index, std::string why) {
  note("fault.missed", index, false, std::move(why));
  perform(conductor_.gave_up(elapsed(), index));
}

void PlanRunner::begin(std::size_t index) {
  plan::Step& step = conductor_.plan().steps[index];
  Result<plan::Resolution> resolved = plan::resolve(step, view(), conductor_.plan().steps);
  if (!resolved) {
    miss(index, resolved.error().text);
    return;
  }
  step.resolved = std::move(*resolved);
  note("fault.resolve", index, true, step.resolved->role);
  if (const Status allowed = within_envelope(step); !allowed) {
    miss(index, allowed.error().text);
    return;
  }
  Result<std::string> struck = effects_.begin(step);
  if (!struck)
    miss(index, struck.error().text);
  else if (plan::subject_of(step.verb) == plan::Subject::process)
    await_struck(index, step);
  else
    began(index, std::move(*struck));
}

void PlanRunner::await_struck(std::size_t index, const plan::Step& step) {
  const std::vector<NodeId> nodes = effects_.nodes_of(step);
  const NodeState wanted = step.verb == plan::Verb::proc_pause ? NodeState::paused : NodeState::down;
  auto struck = [this, nodes, wanted] {
    return std::all_of(nodes.begin(), nodes.end(), [&](NodeId id) { return world_.state(id) == wanted; });
  };
  const bool crash = step.verb == plan::Verb::node_crash;
  const bool power = crash && !step.params.process;
  when(struck, crash ? Duration(1s) : step.params.timeout, [this, index, nodes, power](bool done) {
    for (const NodeId id : nodes) {  // neither a file call nor an orderly end came: by force
      if (!done && power) world_.power_cut(id);
      if (!done && !power) world_.kill(id);
    }
    began(index, done ? "seen down or stopped" : "ended by force after the timeout");
  });
}

void PlanRunner::began(std::size_t index, std::string evidence) {
  ++verified_;
  holding_.insert(index);
  note("fault.begin", index, true, std::move(evidence));
  perform(conductor_.began(elapsed(), index));
}

void PlanRunner::heal(std::size_t index) {
  const plan::Step& step = conductor_.plan().steps[index];
  if (!step.resolved) {
    healed(index, false, "it never began");
    return;
  }
  const Result<std::string> done = effects_.heal(step);
  if (!done) return healed(index, false, done.error().text);
  const plan::Subject subject = plan::subject_of(step.verb);
  std::vector<NodeId> nodes = effects_.nodes_of(step);
  if (subject == plan::Subject::process && step.verb != plan::Verb::proc_pause) {
    if (!step.params.restart) return healed(index, true, "stays down as the plan wants");
    return wait_serving(index, std::move(nodes), "serving again");
  }
  // A broker may have ended itself over what its disk did to it: then it is started again on the healed disk.
  std::erase_if(nodes, [&](NodeId id) { return world_.state(id) != NodeState::down || kept_down(index, id); });
  if (subject != plan::Subject::disk || !step.params.restart || nodes.empty()) return healed(index, true, *done);
  wait_serving(index, std::move(nodes), *done + ", started again");
}

// Whether another step that still holds has taken this node down.
bool PlanRunner::kept_down(std::size_t by_others_than, NodeId id) const {
  return std::any_of(holding_.begin(), holding_.end(), [&](std::size_t index) {
    const plan::Step& step = conductor_.plan().steps[index];
    if (index == by_others_than || !step.resolved) return false;
    if (plan::subject_of(step.verb) != plan::Subject::process) return false;
    const std::vector<NodeId> nodes = effects_.nodes_of(step);
    return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
  });
}

// Starts those of the nodes that are down, and calls the step healed when all of them have said that they are ready.
void PlanRunner::wait_serving(std::size_t index, std::vector<NodeId> nodes, std::string done) {
  const Duration timeout = conductor_.plan().steps[index].params.timeout;
  for (const NodeId id : nodes)
    if (world_.state(id) == NodeState::down) world_.start(id);
  auto serving = [this, nodes = std::move(nodes)] {
    return std::all_of(nodes.begin(), nodes.end(), [this](NodeId id) {
      return world_.state(id) != NodeState::down && ready_[id] == world_.incarnation(id);
    });
  };
  when(serving, timeout, [this, index, done = std::move(done)](bool ready) {
    healed(index, ready, ready ? done : "did not serve again within the timeout");
  });
}

void PlanRunner::healed(std::size_t index, bool verified, std::string evidence) {
  holding_.erase(index);
  note("fault.heal", index, verified, std::move(evidence));
  perform(conductor_.healed(elapsed(), index));
}

}  // namespace ordeal::sim

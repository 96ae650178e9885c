// The part of the simulated stage that does not need brokers: time, roles, and verified faults.
//
// Every begin and heal of a plan's step is verified against the simulation: a link is blocked, a node is down, or a
// node has reported that it is ready again. Each is recorded as a fault event with the field names of faults.jsonl.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "faults/plan/loss.h"
#include "faults/scenario/stage.h"
#include "simulator/faults/effects.h"

namespace ordeal::sim {

struct FaultEvent {
  Instant at{};
  std::string event;  // "fault.begin", "fault.missed", "fault.heal", ...
  std::string step;   // the step's id; empty for events that concern the entire plan
  std::string kind;   // the verb
  std::vector<std::string> targets;
  bool verified = false;
  std::string evidence;

  [[nodiscard]] std::string to_json() const;  // one line of faults.jsonl
};

class FaultStage : public scenario::Stage {
 public:
  // Derives the roles from the trace that `world` has recorded so far. Client hosts are named c1, c2, ... in the order
  // given. `stop` requests a clean shutdown (proc.restart). It must lead to NodeContext::exit, or the node is killed
  // after the step's timeout. The stage must outlive the simulation's run.
  FaultStage(World& world, const std::vector<std::string>& client_hosts, std::function<void(NodeId)> stop,
             ClusterHooks hooks);
  FaultStage(const FaultStage&) = delete;
  FaultStage& operator=(const FaultStage&) = delete;

  [[nodiscard]] Instant now() const override { return world_.now(); }
  void at(Instant time, std::function<void()> act) override { world_.at(time, std::move(act)); }
  Status pass(Duration time) override;
  const plan::WorldView& view() override;
  void begin_and_verify(const scenario::Cue& cue) override;
  void heal_and_verify(const scenario::Cue& cue) override;

  void revive();  // ends a plan: heals the network, resumes paused nodes and starts those that are down
  [[nodiscard]] bool has_active_fault() const { return !active_.empty(); }
  [[nodiscard]] const std::vector<FaultEvent>& events() const { return events_; }  // of a plan's steps

 protected:
  Effects& effects() { return effects_; }

 private:
  using Cue = scenario::Cue;
  void observe(const TraceEvent& event);
  void began(const Cue& cue, std::string evidence);
  void healed(const Cue& cue, bool verified, std::string evidence);
  void miss(const Cue& cue, std::string why);
  void cancel_crash(const plan::Step& step);
  void await_node_state(const Cue& cue);
  void await_serving(const Cue& cue, std::vector<NodeId> nodes, std::string done);
  Status within_loss_limit(const Cue& cue);
  [[nodiscard]] bool down_for_other_step(const plan::Step& by_others_than, NodeId id) const;
  // Calls `then(true)` as soon as `condition` holds, or `then(false)` if it does not hold within `timeout`.
  void when(std::function<bool()> condition, Duration timeout, std::function<void(bool)> then);
  void note(std::string event, const plan::Step& step, bool verified, std::string evidence);

  World& world_;
  Effects effects_;
  plan::WorldView view_;
  std::map<NodeId, std::uint64_t> ready_;  // the latest incarnation that has reported ready
  std::vector<FaultEvent> events_;
  std::vector<const plan::Step*> active_;  // the steps that have begun and are not healed
  plan::LossLimit loss_;
  std::vector<const plan::Step*> awaited_;  // the steps whose nodes are not yet down or paused
};

}  // namespace ordeal::sim

// The part of a simulated stage that needs no brokers: time, roles, and faults with their proofs.
//
// Every begin and heal of a plan's step is verified against the world itself (a cut stands in the network, a node is
// down, a node said that it is ready again) and noted as a fault event with the names of faults.jsonl.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "faults/scenario/stage.h"
#include "simulator/faults/effects.h"

namespace ordeal::sim {

struct FaultEvent {
  Instant at{};
  std::string event;  // "fault.begin", "fault.missed", "fault.heal", ...
  std::string step;   // the step's id; empty for events of the plan as a whole
  std::string kind;   // the verb
  std::vector<std::string> targets;
  bool verified = false;
  std::string evidence;

  [[nodiscard]] std::string to_json() const;  // one line of faults.jsonl
};

class FaultStage : public scenario::Stage {
 public:
  // Knows the roles from the trace that `world` has kept so far. Client hosts are named c1, c2, ... in the order given.
  // `stop` asks a node to end in order (proc.restart); it must lead to NodeContext::exit, or the node is killed after
  // the step's timeout. The stage outlives the world's run.
  FaultStage(World& world, const std::vector<std::string>& client_hosts, std::function<void(NodeId)> stop,
             PlanHands hands);
  FaultStage(const FaultStage&) = delete;
  FaultStage& operator=(const FaultStage&) = delete;

  [[nodiscard]] Instant now() const override { return world_.now(); }
  void at(Instant time, std::function<void()> act) override { world_.at(time, std::move(act)); }
  Status pass(Duration time) override;
  const plan::WorldView& view() override;
  void begin_and_prove(const scenario::Cue& cue) override;
  void heal_and_prove(const scenario::Cue& cue) override;

  void revive();  // after a plan: network whole, every paused node resumed, every down node started
  [[nodiscard]] const std::vector<FaultEvent>& events() const { return events_; }  // of a plan's steps

 protected:
  Effects& effects() { return effects_; }

 private:
  using Cue = scenario::Cue;
  void observe(const TraceEvent& event);
  void began(const Cue& cue, std::string evidence);
  void healed(const Cue& cue, bool verified, std::string evidence);
  void miss(const Cue& cue, std::string why);
  void await_struck(const Cue& cue);
  void await_serving(const Cue& cue, std::vector<NodeId> nodes, std::string done);
  Status within_envelope(const Cue& cue);
  [[nodiscard]] bool kept_down(const plan::Step& by_others_than, NodeId id) const;
  // Runs `then(true)` as soon as `condition` holds, `then(false)` if it does not within `patience`.
  void when(std::function<bool()> condition, Duration patience, std::function<void(bool)> then);
  void note(std::string event, const plan::Step& step, bool verified, std::string evidence);

  World& world_;
  Effects effects_;
  plan::WorldView view_;
  std::map<NodeId, std::uint64_t> ready_;  // the incarnation that last said it is ready
  std::vector<FaultEvent> events_;
  std::vector<const plan::Step*> holding_;  // begun and not healed
  std::set<NodeId> damaged_;                // by verbs that cost a node what it had promised to keep
  bool revived_ = false;
};

}  // namespace ordeal::sim

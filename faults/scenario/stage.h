// The interface through which the player acts on a simulated or real cluster.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>

#include "faults/plan/expression.h"
#include "faults/plan/roles.h"
#include "faults/scenario/convert.h"

namespace ordeal::scenario {

// Callbacks for the progress of a fault. Each may run before the call that causes it returns.
struct FaultEvents {
  std::function<void(const plan::Resolution&)> resolved;
  std::function<void()> begun;
  std::function<void()> gave_up;  // it was missed or failed to begin, so there is nothing to heal
  std::function<void()> healed;   // whether or not the heal was verified
};

// A step of a plan that is due.
struct Cue {
  const plan::Plan& plan;  // includes the targets resolved so far; lives as long as the player
  const plan::Step& step;
  bool drawn = false;  // it was generated, and no other step depends on it
  FaultEvents events;
};

// Hosts are named n1, n2, ... and c1, c2, .... In a script, c1 runs the workload and the other client hosts run the
// script's clients. As a Sight, a stage evaluates every function except those about these clients, and held() takes the
// id of a fault.
class Stage : public Sight {
 public:
  [[nodiscard]] virtual Instant now() const = 0;
  virtual void at(Instant time, std::function<void()> act) = 0;  // never runs during a node's step
  virtual Status pass(Duration time) = 0;
  // Returns false on timeout. With `closely`, `done` is tested after every event, if the stage has discrete events.
  virtual bool wait(const std::function<bool()>& done, Duration within, bool closely) = 0;
  virtual const plan::WorldView& view() = 0;  // the current roles and process states
  [[nodiscard]] virtual std::set<std::string> metadata_nodes() const { return {}; }  // as WorldView::metadata

  // These methods resolve the step's targets and wait until its effect is verified. Healing restarts the nodes that the
  // step took down.
  virtual void begin_and_verify(const Cue& cue) = 0;
  virtual void heal_and_verify(const Cue& cue) = 0;

  // These methods do not wait for the effect, because a script has explicit waits. Each fault is already resolved and
  // has a unique id. Network partitions accumulate. Errc::not_found means that there was nothing to act on.
  virtual Status begin(const Fault& fault) = 0;
  virtual Status heal(const Fault& fault) = 0;
  virtual Status heal_all(const std::vector<Fault>& of_links_and_disks) = 0;
  virtual Status start(NodeId node) = 0;  // starts a node that is down, which ends the faults that took it down

  // Sends a step, with its expressions evaluated, to a client or the controller (docs/internals/nemesis.md, "Orders").
  // With `wait`, it returns after the response. For a client of the script, it only waits until the client has accepted
  // the order.
  virtual Status order(const nlohmann::json& order) = 0;
  // Returns the state that a client of the script reports, keyed by function name. It is null before the client's first
  // order.
  [[nodiscard]] virtual nlohmann::json client(int number) const = 0;

  std::function<void(const TraceEvent&)> on_event;  // set by the player; called after view() reflects the event
};

// Returns the field of `state` that is named after the function, or the function's default value if there is none.
Value value_in(const nlohmann::json& state, std::string_view function);

}  // namespace ordeal::scenario

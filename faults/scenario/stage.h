// What the player needs of the world that it plays a plan or a script in, simulated or real.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>

#include "faults/plan/expression.h"
#include "faults/plan/roles.h"
#include "faults/scenario/convert.h"

namespace ordeal::scenario {

// What becomes of a fault; each may be called before the call that causes it returns.
struct FaultEvents {
  std::function<void(const plan::Resolution&)> resolved;
  std::function<void()> begun;
  std::function<void()> gave_up;  // missed, or failed to begin; nothing is left to heal
  std::function<void()> healed;   // proven or not
};

// A step of a plan that is due.
struct Cue {
  const plan::Plan& plan;  // with what its steps were resolved to so far; lives as long as the player
  const plan::Step& step;
  bool drawn = false;  // nobody wrote it down, and no other step stands on it
  FaultEvents events;
};

// Hosts are n1, n2, ... and c1, c2, ...; in a script c1 has the workload, the others its own clients. As a Sight it is
// asked for everything but those clients, and for held() with the id of a fault.
class Stage : public Sight {
 public:
  [[nodiscard]] virtual Instant now() const = 0;
  virtual void at(Instant time, std::function<void()> act) = 0;  // never inside a step of a node
  virtual Status pass(Duration time) = 0;
  // False: the time ran out. `closely`: after every single event, where the world knows such.
  virtual bool wait(const std::function<bool()>& done, Duration within, bool closely) = 0;
  virtual const plan::WorldView& view() = 0;  // roles and process states as of now

  // These resolve the step, wait for its proof, and start nodes again that it took down.
  virtual void begin_and_prove(const Cue& cue) = 0;
  virtual void heal_and_prove(const Cue& cue) = 0;

  // These act at once: a script says itself what it waits for. Faults come resolved, each with an id of its own. Cuts
  // add up. Errc::not_found: it found nothing to act on.
  virtual Status begin(const Fault& fault) = 0;
  virtual Status heal(const Fault& fault) = 0;
  virtual Status heal_all(const std::vector<Fault>& of_links_and_disks) = 0;
  virtual Status start(NodeId node) = 0;  // one that is down; that ends the faults that took it down

  // A step for clients or the controller with its expressions evaluated (docs/formats/nemesis.md, "Orders"). With
  // `wait` it returns with the answer; a client of the script only has to have taken it.
  virtual Status order(const nlohmann::json& order) = 0;
  // What that client of the script says of itself, by the names of functions; null before its first order.
  [[nodiscard]] virtual nlohmann::json client(int number) const = 0;

  std::function<void(const TraceEvent&)> on_event;  // the player's; told after view() knows the event
};

// The field of a state that is named like the function, or what the function is when nobody tells.
Value value_in(const nlohmann::json& state, std::string_view function);

}  // namespace ordeal::scenario

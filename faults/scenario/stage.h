// What a script needs of the world that it is played in, simulated or real.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>

#include "faults/plan/expression.h"
#include "faults/scenario/convert.h"

namespace ordeal::scenario {

// Hosts are n1, n2, ...; c1 has the workload, c2, c3, ... the script's own clients. As a Sight it is asked for
// everything but those clients, and for held() with the id of a fault.
class Stage : public Sight {
 public:
  virtual Status pass(Duration time) = 0;
  // False: the time ran out. `closely`: after every single event, where the world knows such.
  virtual bool wait(const std::function<bool()>& done, Duration within, bool closely) = 0;

  // Faults come resolved, each with an id of its own. Cuts add up. Errc::not_found: it found nothing to act on.
  virtual Status begin(const Fault& fault) = 0;
  virtual Status heal(const Fault& fault) = 0;
  virtual Status heal_all(const std::vector<Fault>& of_links_and_disks) = 0;
  virtual Status start(NodeId node) = 0;  // one that is down; that ends the faults that took it down

  // A step for clients or the controller with its expressions evaluated (docs/formats/nemesis.md, "Orders"). With
  // `wait` it returns with the answer; a client of the script only has to have taken it.
  virtual Status order(const nlohmann::json& order) = 0;
  // What that client of the script says of itself, by the names of functions; null before its first order.
  [[nodiscard]] virtual nlohmann::json client(int number) const = 0;
};

// Errc::timed_out says that a situation did not come about, others that a step makes no sense. The text begins with the
// place of the step in its file.
Status play(const Script& script, int nodes, Stage& stage);

// The field of a state that is named like the function, or what the function is when nobody tells.
Value value_in(const nlohmann::json& state, std::string_view function);

}  // namespace ordeal::scenario

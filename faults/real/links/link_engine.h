// Impairs links without netem, in a process of its own.
//
// To divert a link, the sender's neighbour entry for the receiver is pointed at the bridge itself. The engine captures
// the frames there, and later sends them again from the sender's interface, so they still pass the firewall. A link
// without a fault does not touch the engine.
#pragma once

#include <map>
#include <memory>

#include "faults/plan/plan.h"
#include "faults/real/companion.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {

class LinkEngine {
 public:
  // The calling thread must be in the switch's network namespace.
  static Result<std::unique_ptr<LinkEngine>> start(const Switch& network);

  // Returns the number of the new rule.
  Result<std::uint32_t> impair(const plan::Step& step, const std::vector<plan::Cut>& links);
  // Returns how many TCP packets the rule has affected.
  Result<std::uint64_t> repair(std::uint32_t rule);

  LinkEngine(const Switch& network, Companion process, const Mac& bridge)
      : network_(network), process_(std::move(process)), bridge_(bridge) {}

 private:
  [[nodiscard]] Status route(const plan::Cut& link) const;  // through the engine exactly if a rule names it

  const Switch& network_;
  Companion process_;
  Mac bridge_;
  std::map<std::uint32_t, std::vector<plan::Cut>> rules_;
  std::uint32_t last_rule_ = 0;
};

}  // namespace ordeal::nemesis

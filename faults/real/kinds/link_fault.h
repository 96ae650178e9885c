// What the faults of links have in common.
#pragma once

#include "faults/real/fault.h"

namespace ordeal::nemesis {

class LinkFault : public Fault {
 public:
  using Fault::Fault;
  void begin() final;

 protected:
  virtual void begin_on_links() = 0;  // every link of the resolution belongs to the trial's network

  [[nodiscard]] const Host& host(const std::string& id) const { return *world().network().find(id); }
  [[nodiscard]] std::set<PortCut> cuts_of(const plan::Resolution& links) const;
  // Destroys the sockets of the step's listeners at the sending end of each link, or at both ends. Returns how many.
  [[nodiscard]] Result<int> destroy_sockets(bool both_ends) const;
};

}  // namespace ordeal::nemesis

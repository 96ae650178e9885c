// A fault that the controlling program injects entirely.
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class Delegated final : public Fault {
 public:
  using Fault::Fault;
  void begin() override { begun(""); }
  void heal() override { healed(true, ""); }
};

}  // namespace

std::unique_ptr<Fault> make_delegated(Injector& injector) { return std::make_unique<Delegated>(injector); }

}  // namespace ordeal::nemesis

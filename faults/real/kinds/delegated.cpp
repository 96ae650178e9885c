// A fault that the controlling program has injected entirely. Only the view of the cluster is left to update, so that
// later steps choose among the brokers that run.
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class Delegated final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    if (std::set<std::string>* away = absent_nodes())
      away->insert(resolution.targets.begin(), resolution.targets.end());
    begun("");
  }

  void heal() override {
    if (std::set<std::string>* away = absent_nodes(); away != nullptr && step.params.restart) {
      for (const std::string& node : resolution.targets) away->erase(node);
    }
    healed(true, "");
  }

 private:
  [[nodiscard]] std::set<std::string>* absent_nodes() const {
    if (plan::subject_of(step.verb) != plan::Subject::process) return nullptr;
    return step.verb == plan::Verb::proc_pause ? &world().view.paused : &world().view.killed;
  }
};

}  // namespace

std::unique_ptr<Fault> make_delegated(Injector& injector) { return std::make_unique<Delegated>(injector); }

}  // namespace ordeal::nemesis

// Resolves the targets of faults, starts and heals them (fault.h), and knows which are active.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "faults/plan/loss.h"
#include "faults/real/fault.h"
#include "faults/real/real_state_view.h"

namespace ordeal::nemesis {

using scenario::FaultEvents;

class Injector {
 public:
  Injector(Loop& loop, Journal& journal, World& world);

  // Answers through `events`, maybe before it returns. The step's id must not belong to a fault that is not over.
  // `again`: a step that nobody wrote down but the seed drew it may be drawn again when other faults have done already
  // what it would do.
  void begin(const plan::Step& step, FaultEvents events, bool again = false);
  void heal(const std::string& id);  // no-op when it is over or healing already
  Status report(const std::string& id, const Report& report);  // of a delegated fault
  std::vector<std::string> active() const;
  const Fault* find(const std::string& id) const;
  const std::map<std::string, std::unique_ptr<Fault>>& faults() const { return faults_; }
  void start_afresh(plan::Loss loss);  // before a new plan or script reuses ids

  // Overlapping cuts add up: a link is open only when no fault cuts it any more.
  Status apply_cuts();
  std::set<PortCut> sum_of_cuts() const;

  // Roles: when did each last change hands, for "the role had moved before the fault acted".
  void role_changed(const std::string& role, std::int64_t t) { role_changed_[role] = t; }
  bool role_changed_before(const std::string& role, Instant time) const;
  void await_convergence(const Fault& fault);
  // Emits fault.converged for healed faults; call when the view changed and now and then.
  void check_convergence(Duration budget);

  Loop& loop() const { return loop_; }
  Journal& journal() const { return journal_; }
  World& world() const { return world_; }

  // A script cuts a link once more that is cut already, waits for effects itself, and starts nodes itself.
  bool scripted = false;
  RealStateView client_states;  // what has been read from the clients' channels

 private:
  Result<plan::Resolution> resolve(const Fault& fault, bool again, nlohmann::json& fields);
  std::string who_is_away() const;

  struct Converging {
    std::string id;
    std::string kind;
    Instant since;
  };

  Loop& loop_;
  Journal& journal_;
  World& world_;
  std::map<std::string, std::unique_ptr<Fault>> faults_;
  std::vector<Converging> converging_;
  std::map<std::string, std::int64_t> role_changed_;
  plan::Loss loss_ = plan::Loss::any;
  plan::LossLimit lost_;
};

}  // namespace ordeal::nemesis

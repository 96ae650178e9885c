// Carries out single faults: resolve, invoke, prove the begin, hold, undo, prove the heal.
//
// A fault whose begin cannot be proven is undone and counts for nothing; a fault whose heal cannot be proven says so.
// Overlapping cuts add up: a link is open only when no fault cuts it any more, and every probe is judged against the
// sum. Steps of one fault: fault.resolve, fault.invoke, fault.begin | fault.missed | fault.failed, fault.heal.invoke,
// fault.heal, fault.converged.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "faults/plan/plan.h"
#include "faults/plan/targets.h"
#include "faults/real/world.h"
#include "faults/scenario/stage.h"

namespace ordeal::nemesis {

using scenario::FaultEvents;

struct Fault {
  enum class State { beginning, held, healing, over };
  enum class Outcome { open, verified, failed, missed, superseded };
  plan::Step step;
  plan::Resolution resolution;
  FaultEvents events;
  State state = State::beginning;
  Outcome outcome = Outcome::open;
  bool begin_verified = false;
  bool heal_verified = false;
  bool heal_wanted = false;  // asked for while it was still beginning
  std::string evidence;      // of the last thing that was proven or not
  Instant invoked{};
  Instant heal_invoked{};
  std::map<std::string, int> victims;  // process id -> incarnation that was hit
  std::set<PortCut> cuts;
  std::int64_t touched = 0;  // messages, as far as they are told one by one
  std::vector<NodeId> replicas_before;  // of a move, until it is taken back
  int pending = 0;  // restarts under way
  std::string trouble;
  std::vector<std::function<void(bool verified)>> inherited;  // heals of earlier faults that end with this one's
};

class Injector {
 public:
  Injector(Loop& loop, Journal& journal, World& world) : loop_(loop), journal_(journal), world_(world) {
    world_.on_message = [this](const nlohmann::json& told) { on_message(told); };
  }

  // Answers through `events`, maybe before it returns. The step's id must not belong to a fault that is not over.
  // `again`: a step that nobody wrote down but the seed drew it may be drawn again when other faults have done already
  // what it would do.
  void begin(const plan::Step& step, FaultEvents events, bool again = false);
  void heal(const std::string& id);  // no-op when it is over or healing already
  std::vector<std::string> active() const;
  const Fault* find(const std::string& id) const;
  const std::map<std::string, std::unique_ptr<Fault>>& faults() const { return faults_; }
  void forget_finished();  // before a new plan reuses ids

  // Roles: when did each last change hands, for "the role had moved before the fault acted".
  void role_changed(const std::string& role, std::int64_t t) { role_changed_[role] = t; }
  // Emits fault.converged for healed faults; call when the view changed and now and then.
  void check_convergence(Duration budget);

  bool cuts_add_up = false;  // a link that is cut already is cut once more, as scripts count them

 private:
  void begin_network(Fault& fault);
  void begin_reset(Fault& fault);
  void heal_nothing(Fault& fault) { healed(fault, true, "over"); }
  struct Effect {
    void (Injector::*begin)(Fault&);
    void (Injector::*heal)(Fault&);
  };
  static Effect effect_of(plan::Verb verb);
  void begin_kill(Fault& fault);
  void begin_pause(Fault& fault);
  void begin_restart(Fault& fault);
  void begin_start(Fault& fault);
  void begin_messages(Fault& fault);
  void begin_move(Fault& fault);
  void heal_move(Fault& fault);
  void ask_mover(const nlohmann::json& wanted, Duration within, const std::function<void(Result<nlohmann::json>)>& done);
  void restart_stopped(const std::string& id, Managed& managed, const ExitStatus& status);
  void heal_network(Fault& fault);
  void heal_pause(Fault& fault);
  void heal_start(Fault& fault);
  void heal_messages(Fault& fault);
  void on_message(const nlohmann::json& told);
  void heal_by_start(Fault& fault);
  void returned(const std::string& id, const std::string& wrong, const std::string& evidence);
  Fault* holder_of(const std::string& process, const Fault& earlier);

  Result<plan::Resolution> resolve(const plan::Step& step, bool again, nlohmann::json& told);
  std::string why_superseded(const plan::Resolution& resolution, const plan::Step& step) const;
  std::string who_is_away() const;
  std::string why_not_ours(const plan::Resolution& resolution) const;
  std::set<PortCut> cuts_of(const plan::Resolution& resolution, const plan::Step& step) const;
  bool choose_victims(Fault& fault, bool may_be_paused);
  std::set<PortCut> sum_of_cuts(const Fault* without) const;
  int purge(const Fault& fault, std::string& trouble);
  void begun(Fault& fault, const std::string& evidence);
  void missed(Fault& fault, const std::string& why, bool superseded = false);
  void failed_to_begin(Fault& fault, const std::string& why);
  void healed(Fault& fault, bool verified, const std::string& evidence, nlohmann::json more = nlohmann::json::object());
  void event(const std::string& name, const Fault& fault, nlohmann::json fields);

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
};

}  // namespace ordeal::nemesis

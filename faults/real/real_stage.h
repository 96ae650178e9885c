// Runs plans and scripts on real processes. Faults go to the injector, and orders are appended to a file per client
// host.
//
// The event loop keeps running while a method of this class waits.
#pragma once

#include "faults/real/injector.h"
#include "faults/real/real_state_view.h"
#include "faults/real/tail.h"
#include "faults/scenario/player.h"

namespace ordeal::nemesis {

class RealStage final : private scenario::Stage {
 public:
  struct Wiring {
    std::vector<std::string> states;            // state files; without them conditions cannot be evaluated
    std::map<std::string, std::string> orders;  // one file per client host
    int timeout_factor = 1;                     // multiplies the timeouts of the script
  };
  RealStage(Loop& loop, World& world, Injector& injector, Wiring wiring);

  scenario::Player& player() { return player_; }
  void start_plan(plan::Plan drawn, std::size_t written);
  Instant tick();  // runs the actions that are due, and returns when the next one is

  Status play(const scenario::Scenario& scenario);
  void interrupt() { interrupted_ = true; }  // makes play() return at its next wait
  Status heal_and_resume();                  // heals every fault and resumes the producers
  void observe(const TraceEvent& event);

 private:
  [[nodiscard]] Instant now() const override;
  void at(Instant time, std::function<void()> act) override { due_.emplace(time, std::move(act)); }
  const plan::WorldView& view() override { return world_.view; }
  [[nodiscard]] std::set<std::string> metadata_nodes() const override { return world_.view.metadata; }
  void begin_and_verify(const scenario::Cue& cue) override { injector_.begin(cue.step, cue.events, cue.drawn); }
  void heal_and_verify(const scenario::Cue& cue) override { injector_.heal(cue.step.id); }
  Status pass(Duration time) override;
  bool wait(const std::function<bool()>& done, Duration within, bool closely) override;
  Status begin(const scenario::Fault& fault) override;
  Status heal(const scenario::Fault& fault) override;
  Status heal_all(const std::vector<scenario::Fault>& of_links_and_disks) override;
  Status start(NodeId node) override;
  Status order(const nlohmann::json& order) override;
  [[nodiscard]] nlohmann::json client(int number) const override;
  [[nodiscard]] Result<plan::Value> ask(std::string_view function,
                                        std::span<const plan::Value> arguments) const override;
  [[nodiscard]] Result<plan::Value> count(
      const std::string& kind, const std::vector<std::pair<std::string, plan::Value>>& fields) const override;
  void read_states();
  [[nodiscard]] std::int64_t forwarding_broker() const;
  [[nodiscard]] Status outcome_of(const std::string& id) const;

  Loop& loop_;
  World& world_;
  Injector& injector_;
  Wiring wiring_;
  std::vector<Tail> states_;
  RealStateView state_view_;
  Instant began_ = kForever;
  bool interrupted_ = false;
  std::multimap<Instant, std::function<void()>> due_;  // unlike the loop's timers, these end with the stage
  scenario::Player player_{*this};
};

}  // namespace ordeal::nemesis

// A stage for testing plans in a simulation without brokers. Expressions and orders fail.
#pragma once

#include <algorithm>

#include "faults/scenario/player.h"
#include "simulator/faults/fault_stage.h"

namespace ordeal::sim {

class BareStage final : public FaultStage {
 public:
  using FaultStage::FaultStage;
  [[nodiscard]] std::int64_t verified_faults() const {
    return std::ranges::count(events(), "fault.begin", &FaultEvent::event);
  }

  scenario::Player player{*this};

 private:
  static std::unexpected<Error> no_brokers() { return fail(Errc::unsupported, "this simulation has no brokers"); }
  bool wait(const std::function<bool()>& done, Duration, bool) override { return done(); }
  Status begin(const scenario::Fault&) override { return no_brokers(); }
  Status heal(const scenario::Fault&) override { return no_brokers(); }
  Status heal_all(const std::vector<scenario::Fault>&) override { return no_brokers(); }
  Status start(NodeId) override { return no_brokers(); }
  Status order(const nlohmann::json&) override { return no_brokers(); }
  [[nodiscard]] nlohmann::json client(int) const override { return {}; }
  [[nodiscard]] Result<plan::Value> ask(std::string_view, std::span<const plan::Value>) const override {
    return no_brokers();
  }
  [[nodiscard]] Result<plan::Value> count(const std::string&,
                                          const std::vector<std::pair<std::string, plan::Value>>&) const override {
    return no_brokers();
  }
};

}  // namespace ordeal::sim

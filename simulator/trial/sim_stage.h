// The stage of a simulation. Faults go to Effects, and orders go to the clients and the controller.
#pragma once

#include "simulator/trial/sim_state_view.h"

namespace ordeal::sim {

class SimStage final : public SimStateView {
 public:
  using SimStateView::SimStateView;

  bool wait(const std::function<bool()>& done, Duration within, bool closely) override;
  Status begin(const scenario::Fault& fault) override;
  Status heal(const scenario::Fault& fault) override;
  Status heal_all(const std::vector<scenario::Fault>& of_links_and_disks) override;
  Status start(NodeId node) override;
  Status order(const nlohmann::json& order) override;
  [[nodiscard]] nlohmann::json client(int number) const override;

 private:
  Status record(const std::string& event, const scenario::Fault& fault, const Result<std::string>& done);
  Status order_client(const nlohmann::json& order);
  Status send(const nlohmann::json& order);
  Status send_to_controller(const nlohmann::json& order);

  std::map<int, workload::ScriptedClient*> clients_;  // the trial owns them
};

}  // namespace ordeal::sim

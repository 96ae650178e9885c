// Evaluates the functions of expressions from the state that real brokers, their watcher and the clients report.
#pragma once

#include "faults/plan/roles.h"
#include "faults/scenario/stage.h"

namespace ordeal::nemesis {

class RealStateView {
 public:
  explicit RealStateView(const plan::WorldView& view) : view_(view) {}

  void take(std::string_view line);  // one line of a state file
  void observe(const TraceEvent& event) { events_[event.kind].push_back(event); }
  void started(const std::string& host, Instant at) { hosts_[host].started = at; }  // invalidates earlier reports

  [[nodiscard]] Result<plan::Value> ask(std::string_view function, std::span<const plan::Value> arguments) const;
  [[nodiscard]] std::int64_t count(const plan::EventPattern& pattern) const;
  [[nodiscard]] const nlohmann::json& reported(const std::string& host, const std::string& key) const;  // or {}

 private:
  struct HostState {
    std::map<std::string, nlohmann::json> state;
    Instant seen;
    Instant started;
  };
  [[nodiscard]] const nlohmann::json& newest(const std::string& key) const;
  [[nodiscard]] bool serves(const std::string& host) const;
  [[nodiscard]] bool is_healthy() const;
  [[nodiscard]] plan::Value of_cluster(std::string_view function) const;

  const plan::WorldView& view_;
  std::map<std::string, HostState> hosts_;
  std::map<std::string, std::vector<TraceEvent>> events_;
};

}  // namespace ordeal::nemesis

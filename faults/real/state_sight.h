// Answers the functions of a script from what real brokers, their watcher and the clients tell of themselves.
#pragma once

#include "faults/plan/roles.h"
#include "faults/scenario/stage.h"

namespace ordeal::nemesis {

class StateSight {
 public:
  explicit StateSight(const plan::WorldView& view) : view_(view) {}

  void take(std::string_view line);  // of a state file
  void observe(const TraceEvent& event) { events_[event.kind].push_back(event); }
  void started(const std::string& host, Instant at) { hosts_[host].started = at; }  // what it told before is void

  [[nodiscard]] Result<plan::Value> ask(std::string_view function, std::span<const plan::Value> arguments) const;
  [[nodiscard]] std::int64_t count(const plan::EventPattern& pattern) const;
  [[nodiscard]] const nlohmann::json& told(const std::string& host, const std::string& key) const;  // empty: nothing

 private:
  struct HostState {
    std::map<std::string, nlohmann::json> state;
    Instant seen;
    Instant started;
  };
  [[nodiscard]] const nlohmann::json& newest(const std::string& key) const;
  [[nodiscard]] bool whole() const;
  [[nodiscard]] plan::Value of_world(std::string_view function) const;

  const plan::WorldView& view_;
  std::map<std::string, HostState> hosts_;
  std::map<std::string, std::vector<TraceEvent>> events_;
};

}  // namespace ordeal::nemesis

// The control loop: reads commands, answers them, follows traces, runs plans. See docs/internals/nemesis.md.
//
// Commands are dispatched by name to one member function each; those that take time answer later from a callback.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "faults/real/injector.h"
#include "faults/real/journal.h"
#include "faults/real/loop.h"
#include "faults/real/real_stage.h"
#include "faults/real/tail.h"
#include "faults/real/world.h"

namespace ordeal::nemesis {

// A plan given as an object, as YAML text, or by the name of a built-in one.
Result<plan::Plan> plan_of(const nlohmann::json& value);

enum class Privileges : std::uint8_t { root, user_namespace, none };

class Nemesis {
 public:
  // Call with the reaper running; `setup` decides whether the caller's network namespace is left. `rootless`: inside a
  // user namespace of our own.
  Nemesis(int input, int output, Privileges privileges);

  int run();  // until shutdown or end of input; returns the exit code

 private:
  using json = nlohmann::json;
  void read_input();
  void dispatch(const std::string& line);
  void execute(const std::string& name, const json& command, const json& re);

  void setup(const json& command, const json& re);
  Status equip(const json& command);
  Result<sim::Protocol> controllers_protocol(const nlohmann::json& command) const;
  Status build_on_loopback(const nlohmann::json& command, const World::Hosts& nodes, const World::Hosts& clients,
                           const std::map<Place, Place>& aliases);
  Status start_message_proxy(const json& command, Proxied proxied);
  void spawn(const json& command, const json& re);
  void stop_process(const json& command, const json& re);
  void wait_process(const json& command, const json& re);
  void signal_process(const json& command, const json& re);
  void exec(const json& command, const json& re);
  void plan_start(const json& command, const json& re);
  void plan_stop(const json& re);
  void end_plan_if_done();
  json plan_summary();
  void script_play(const json& command, const json& re);
  void script_stop(const json& re);
  void fault_begin(const json& command, const json& re);
  void tap_fetches(const json& command, const json& re);
  void fault_heal(const json& command, const json& re);
  void heal_all(const json& re);
  void converge(const json& command, const json& re);
  void matrix(const json& re);
  void status(const json& re);

  void follow(const json& traces);
  void poll_traces();
  void observe(const TraceEvent& event);
  void when_healed(std::vector<std::string> ids, std::function<void()> done);
  void poll_converge(const json& re, Instant start, Instant deadline);
  void reply_on_exit(Managed& managed, const json& re, std::optional<Duration> timeout);
  Instant idle();
  json environment() const;

  int input_;
  Privileges privileges_;
  bool rootless_;
  std::string pending_input_;
  Loop loop_;
  Journal journal_;
  World world_{loop_, journal_};
  Injector injector_{loop_, journal_, world_};
  std::unique_ptr<RealStage> plan_;  // of the last plan; it stays for `status`
  bool plan_over_ = true;
  std::vector<json> plan_stops_;  // whom to answer when it is over
  std::unique_ptr<RealStage> script_;
  std::optional<json> script_stop_;  // whom to answer when all is healed
  std::map<std::string, Tail> tails_;
  std::vector<std::string> untracked_;  // prefixes of topics
  std::string tcp_profile_;
  std::string congestion_control_;
  std::int64_t lost_trace_events_ = 0;
  int next_fault_ = 1;
};

}  // namespace ordeal::nemesis

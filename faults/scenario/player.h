// Runs a schedule on a simulated or real Stage. The steps of a script run in sequence, and those of a plan run
// concurrently. Conditions and roles have the same meaning in both.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "broker/base/random.h"
#include "faults/plan/conductor.h"
#include "faults/scenario/scenario.h"
#include "faults/scenario/stage.h"

namespace ordeal::scenario {

class Player final : private Sight {
 public:
  explicit Player(Stage& stage) : stage_(stage) {}
  Player(const Player&) = delete;
  Player& operator=(const Player&) = delete;

  // Runs the scenario's script to its end. Errc::timed_out means that an awaited situation did not occur, and any other
  // error means that a step is invalid. The message begins with the step's position in its file.
  Status play(const Scenario& scenario);

  // Starts a plan at the current time. It advances with the stage's clock. The first `written` steps come from the plan
  // file, and the others were generated from its seed.
  void start(plan::Plan drawn, std::size_t written = 0);
  // Returns the plan with its resolved targets, or null before start(). The next four methods also require start().
  [[nodiscard]] const plan::Plan* plan() const { return conductor_ ? &conductor_->plan() : nullptr; }
  void operations(std::int64_t completed);  // reports the client operations so far, for triggers that count them
  void finish();                            // heals the active faults and starts no new ones
  [[nodiscard]] bool done() const { return conductor_->done(); }
  [[nodiscard]] const Status& condition_error() const { return condition_error_; }  // such a condition is false

 private:
  using Given = nlohmann::ordered_json;
  using Hosts = std::vector<std::string>;
  // A step that fails throws this, and play() catches it.
  struct Stopped {
    Error error;
    bool placed = false;
  };
  [[noreturn]] static void stop(Errc code, std::string text) { throw Stopped{{code, std::move(text)}}; }
  template <class T>
  static T must(Result<T> result) {
    if (!result) throw Stopped{std::move(result).error()};
    return *std::move(result);
  }

  void play_steps(const Script& steps);
  bool flow(const Step& step, const Given& given);  // returns false if it does not handle the verb
  bool inject_or_heal(const Step& step, const Given& given);
  void order(const Step& step, const Given& given);
  void reach(const std::string& condition, Duration within, bool closely, const std::string& message);

  // player_faults.cpp
  void begin(Fault fault, plan::Resolution on);
  void begin_anywhere(Fault fault, const Given& beside);
  void begin_on_node(const Fault& fault, NodeId node);
  void begin_on_nodes(const Step& step, const Given& given, Fault fault);
  plan::Resolution links_of(plan::Step& fault, const Given& given);
  void open_links(const plan::Step& like, const std::vector<plan::Cut>& links);
  std::vector<Fault> take_open(const std::function<bool(const Fault&)>& which);
  void heal(const std::function<bool(const Fault&)>& which);
  void start_node(NodeId node);
  void make_leader(const Fault& kill, NodeId wanted, const TopicPartition& at);
  [[nodiscard]] bool is_down(NodeId node) const;

  // player_plan.cpp
  [[nodiscard]] Duration elapsed() const { return stage_.now() - zero_; }
  void observe(const TraceEvent& event);
  void watch_conditions();
  void perform(const std::vector<plan::Action>& actions);
  void arm();
  Cue cue(std::size_t index);

  [[nodiscard]] Result<Value> ask(std::string_view function, std::span<const Value> arguments) const override;
  [[nodiscard]] Result<Value> count(const std::string& kind,
                                    const std::vector<std::pair<std::string, Value>>& fields) const override {
    return stage_.count(kind, fields);
  }
  const Result<Expression>& parsed(const std::string& text);
  Result<Value> evaluated(const std::string& text);
  template <class T>
  T value(const std::string& text, const std::string& wanted) {
    const Value found = must(evaluated(text));
    if (const T* is = std::get_if<T>(&found.is)) return *is;
    stop(Errc::invalid_argument, wanted + ", not " + found.to_string());
  }
  Result<bool> truth(const std::string& text);
  std::int64_t number(const std::string& text) { return value<std::int64_t>(text, "a number is expected"); }
  TopicPartition partition(const std::string& text) { return value<TopicPartition>(text, "a partition is expected"); }
  std::vector<NodeId> nodes(const std::string& text, bool or_clients = false);
  NodeId node(const std::string& text);
  Hosts hosts(const std::string& text);

  Stage& stage_;
  Scope scope_{.nodes = plan::kAnyNode};
  Bindings bindings_;
  std::map<std::string, Result<Expression>> parsed_;

  std::unique_ptr<plan::Conductor> conductor_;
  std::size_t written_ = 0;
  Instant zero_{};
  Status condition_error_;

  std::vector<std::string> clients_;  // the names of the script's clients
  Random choices_{0};                 // chooses among hosts
  std::vector<Fault> open_;           // the active faults, oldest first
  int faults_begun_ = 0;
  std::set<std::string> groups_;  // the groups of the script's members
};

}  // namespace ordeal::scenario

// Plays the steps of a script one after another on a Stage. Private to faults/scenario.
#pragma once

#include <map>
#include <set>

#include "faults/scenario/stage.h"

namespace ordeal::scenario {

class Player final : private Sight {
 public:
  Player(const Script& script, int nodes, Stage& stage);
  Status play_all();

 private:
  using Given = nlohmann::ordered_json;
  using Hosts = std::vector<std::string>;
  // Thrown by a step that cannot be done, and caught by play_all().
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

  void play(const Script& steps);
  bool flow(const Step& step, const Given& given);  // these two: whether the verb is theirs
  bool break_or_heal(const Step& step, const Given& given);
  void order(const Step& step, const Given& given);
  void reach(const std::string& condition, Duration within, bool closely, const std::string& say);

  // player_faults.cpp
  void begin(Fault fault, plan::Resolution on);
  void begin_anywhere(Fault fault, const Given& beside);
  void begin_on_node(const Fault& fault, NodeId node);
  void begin_on_nodes(const Step& step, const Given& given, Fault fault);
  plan::Resolution links_of(plan::Step& fault, const Given& given);
  void open_links(const plan::Step& like, const std::vector<plan::Cut>& links);
  std::vector<Fault> take_open(const std::function<bool(const Fault&)>& which);
  void heal(const std::function<bool(const Fault&)>& which);
  void start(NodeId node);
  void make_leader(const Fault& kill, NodeId wanted, const TopicPartition& at);
  [[nodiscard]] bool is_down(NodeId node) const;

  [[nodiscard]] Result<Value> ask(std::string_view function, std::span<const Value> arguments) const override;
  [[nodiscard]] Result<Value> count(const std::string& kind,
                                    const std::vector<std::pair<std::string, Value>>& fields) const override {
    return stage_.count(kind, fields);
  }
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

  const Script& script_;
  Stage& stage_;
  const Scope scope_;
  const std::vector<std::string> clients_;
  Bindings bindings_;
  std::map<std::string, Expression> parsed_;
  std::vector<Fault> open_;  // begun and not healed, oldest first
  int faults_begun_ = 0;
  std::set<std::string> groups_;  // of the script's members
};

}  // namespace ordeal::scenario

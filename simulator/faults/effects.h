// What each fault of faults/plan/catalog.h does to a simulated world, whether a plan or a script schedules it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/simulated/sim_world.h"
#include "faults/plan/plan.h"

namespace ordeal::meta {
class ControllerRequest;
}

namespace ordeal::sim {

// What a plan's requests go through: the cluster's controller and its clients. A world without them (it has no
// brokers) lets such steps miss.
struct PlanHands {
  // Asks as node `via` (kNoNode: whoever can); the answer is not awaited.
  std::function<Status(const meta::ControllerRequest& request, NodeId via)> ask;
  std::function<void(bool off)> pause_clients;
  std::function<std::vector<NodeId>()> voters;
  // What a topic overrides of the settings named; one it does not override is not in the answer.
  std::function<std::map<std::string, std::string>(const std::string& topic)> topic_settings;
  // Of a partition that is there and does not move, else empty; and its min.insync.replicas.
  std::function<std::pair<std::vector<NodeId>, std::int32_t>(const TopicPartition& at)> replicas;
};

meta::ControllerRequest election_request(const TopicPartition& at, bool unclean);
meta::ControllerRequest move_request(const TopicPartition& at, const std::vector<NodeId>& replicas);  // none: cancel
meta::ControllerRequest voters_request(NodeId node, const std::string& host, bool remove);
// A setting without a value goes back to its default.
meta::ControllerRequest settings_request(const std::string& topic,
                                         const std::map<std::string, std::optional<std::string>>& set);

class Effects {
 public:
  // Client hosts are named c1, c2, ... in the order given. `stop` asks a node to end in order.
  Effects(World& world, const std::vector<std::string>& client_hosts, std::function<void(NodeId)> stop,
          PlanHands hands);

  // Of a resolved step, at once: what was done, or why there was nothing to do. Nobody is waited for, nor started
  // again.
  Result<std::string> begin(const plan::Step& step) { return apply(step, true); }
  Result<std::string> heal(const plan::Step& step) { return apply(step, false); }

  [[nodiscard]] std::vector<NodeId> nodes_of(const plan::Step& step) const;
  [[nodiscard]] const PlanHands& hands() const { return hands_; }

 private:
  using OnLink = std::function<void(const std::string& from, const std::string& to, std::uint16_t port)>;
  Result<std::string> apply(const plan::Step& step, bool begins);
  void each_link(const plan::Step& step, const OnLink& act) const;
  Result<std::string> end_connections(const plan::Step& step);
  std::string strike_calls(const plan::Step& step, bool begins, DiskFault::Kind kind, FileOp op, std::uint64_t count);
  Result<std::string> flip_bits(const plan::Step& step);
  Random draw_for(const plan::Step& step, NodeId id) { return draw_.fork(step.id).fork(world_.host(id)); }
  // effects_requests.cpp
  Result<std::string> pause_clients(bool begins);
  [[nodiscard]] Status ask(const plan::Step& step, const meta::ControllerRequest& request) const;
  Result<std::string> ask_election(const plan::Step& step);
  Result<std::string> ask_voters(const plan::Step& step);
  Result<std::string> ask_settings(const plan::Step& step);
  std::string restore_settings(const plan::Step& step);
  Result<std::string> ask_move(const plan::Step& step);
  std::string ask_move_back(const plan::Step& step);

  World& world_;
  std::function<void(NodeId)> stop_;
  PlanHands hands_;
  Random draw_;
  std::map<std::string, std::string> addresses_;                               // n1, c1 -> host
  std::map<std::string, std::map<std::string, std::string>> settings_before_;  // by step: what its topic overrode
  std::map<TopicPartition, std::vector<NodeId>> replicas_before_;              // of moves that hold
  int pauses_ = 0;                                                             // of the clients, that hold
};

}  // namespace ordeal::sim

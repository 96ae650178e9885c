// Applies the faults of faults/plan/catalog.h to a simulation, for both plans and scripts.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/balance/balance.h"
#include "broker/simulated/sim_world.h"
#include "faults/plan/plan.h"

namespace ordeal::meta {
class ControllerRequest;
}

namespace ordeal::sim {

// Gives faults access to the cluster's controller and clients. In a simulation without brokers the hooks are empty, and
// steps that need them are missed.
struct ClusterHooks {
  std::function<bool(const std::string& topic)> is_hidden;  // from the roles of a plan
  // Sends a request through node `via`, or through any serving node if it is kNoNode. The response is not awaited.
  std::function<Status(const meta::ControllerRequest& request, NodeId via)> send_request;
  // Asks the leader to delete the older half of a partition, and returns the new log start offset without waiting.
  std::function<Result<Offset>(const TopicPartition& at)> delete_records;
  std::function<void(bool off)> pause_clients;
  std::function<std::vector<NodeId>()> voters;
  // Returns the settings that a topic overrides.
  std::function<std::map<std::string, std::string>(const std::string& topic)> topic_settings;
  // Returns a partition's replicas and its min.insync.replicas. The list is empty if the partition does not exist or is
  // being reassigned.
  std::function<std::pair<std::vector<NodeId>, std::int32_t>(const TopicPartition& at)> replicas;
  // Returns the live brokers and all replicas, or nothing while a partition is being reassigned.
  std::function<std::optional<balance::Layout>()> layout;
  // Returns the number of partitions of each topic of the workload that lacks some.
  std::function<std::map<std::string, std::int32_t>()> growing_topics;
};

meta::ControllerRequest election_request(const TopicPartition& at, bool unclean);
meta::ControllerRequest reassignment_request(const TopicPartition& at,
                                             const std::vector<NodeId>& replicas);  // {} cancels
meta::ControllerRequest voters_request(NodeId node, const std::string& host, bool remove);
// A setting without a value is reset to its default.
meta::ControllerRequest settings_request(const std::string& topic,
                                         const std::map<std::string, std::optional<std::string>>& set);

class Effects {
 public:
  // Client hosts are named c1, c2, ... in the order given. `stop` requests a clean shutdown of a node.
  Effects(World& world, const std::vector<std::string>& client_hosts, std::function<void(NodeId)> stop,
          ClusterHooks hooks);

  // These methods apply a resolved step immediately, and return a description of the effect or the reason why there was
  // none. They neither wait for nodes nor restart them.
  Result<std::string> begin(const plan::Step& step) { return apply(step, true); }
  Result<std::string> heal(const plan::Step& step) { return apply(step, false); }

  [[nodiscard]] bool unregistered() const { return unregistered_; }  // the targets of the latest broker.remove
  void stop() { stopped_ = true; }  // the plan has ended, so a removal must not go on to stop its broker

  [[nodiscard]] std::vector<NodeId> nodes_of(const plan::Step& step) const;
  [[nodiscard]] const ClusterHooks& hooks() const { return hooks_; }

 private:
  using OnLink = std::function<void(const std::string& from, const std::string& to, std::uint16_t port)>;
  Result<std::string> apply(const plan::Step& step, bool begins);
  void each_link(const plan::Step& step, const OnLink& act) const;
  Result<std::string> end_connections(const plan::Step& step);
  std::string apply_disk_fault(const plan::Step& step, bool begins, DiskFault::Kind kind, FileOp op,
                               std::uint64_t count);
  Result<std::string> damage_files(const plan::Step& step);
  void roll_back_later(const plan::Step& step, NodeId id);
  void begin_strobe(const plan::Step& step, NodeId id);
  void strobe(const std::string& name, NodeId id, Duration offset, Duration period);
  void end_strobe(const plan::Step& step, NodeId id);
  Random random_for(const plan::Step& step, NodeId id) { return random_.fork(step.id).fork(world_.host(id)); }
  // effects_requests.cpp
  Result<std::string> pause_clients(bool begins);
  [[nodiscard]] Status send_request(const plan::Step& step, const meta::ControllerRequest& request) const;
  Result<std::string> request_deletion(const plan::Step& step);
  Result<std::string> request_election(const plan::Step& step);
  Result<std::string> request_voter_change(const plan::Step& step);
  Result<std::string> request_settings(const plan::Step& step);
  std::string restore_settings(const plan::Step& step);
  Result<std::string> request_reassignment(const plan::Step& step);
  std::string revert_reassignment(const plan::Step& step);

  // effects_cluster.cpp
  Result<std::string> request_partitions(const plan::Step& step);
  Result<std::string> begin_removal(const plan::Step& step);
  std::string end_removal(const plan::Step& step);
  Result<bool> drain(const std::vector<NodeId>& nodes);  // returns whether they have no replicas
  bool unregister(const std::vector<NodeId>& nodes);
  [[nodiscard]] Status reassign(const balance::Replicas& wanted) const;
  void repeat_until(std::function<bool()> done, Instant deadline);

  World& world_;
  std::function<void(NodeId)> stop_;
  ClusterHooks hooks_;
  Random random_;
  std::map<std::string, std::string> addresses_;                               // n1, c1 -> host
  std::map<std::string, std::map<std::string, std::string>> settings_before_;  // by topic: its overrides
  std::map<TopicPartition, std::vector<NodeId>> replicas_before_;              // of active reassignments
  std::map<std::string, std::map<NodeId, bool>> timed_;  // active steps that have timers; true: the clock is shifted
  std::string removal_;                                  // the active step of broker.remove
  balance::Replicas before_removal_;
  bool unregistered_ = false;
  bool stopped_ = false;
  int pauses_ = 0;  // active client pauses
};

}  // namespace ordeal::sim

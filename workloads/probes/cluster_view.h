// What a probe knows of the brokers and their metadata. A model's predictions hold only for responses of the current
// leaders. A simulation can look these up at any time, but with real brokers the view is a copy that has to be
// verified.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/env/env.h"

namespace ordeal::probes {

// Thrown when the outcome of a request is unknown, or when it took so long that a broker's timer may have fired.
struct Inconclusive {};

struct Leader {
  NodeId node = kNoNode;
  LeaderEpoch epoch = kNoEpoch;
  int incarnation = 0;  // counted only for brokers that may restart or move a coordinator without a new epoch
  bool operator==(const Leader&) const = default;
};
using Leaders = std::map<TopicPartition, Leader>;

struct PartitionView {
  Leader leader;
  std::vector<NodeId> replicas;
  std::size_t in_sync = 0;
  bool is_moving = false;
};

struct TopicView {
  Uuid id;
  std::vector<PartitionView> partitions;
};

// Every method but endpoint() and nodes() may throw Inconclusive.
class ClusterView {
 public:
  ClusterView() = default;
  virtual ~ClusterView() = default;
  ClusterView(const ClusterView&) = delete;
  ClusterView& operator=(const ClusterView&) = delete;

  [[nodiscard]] virtual Endpoint endpoint(NodeId node) const = 0;
  [[nodiscard]] virtual std::vector<NodeId> nodes() const = 0;
  [[nodiscard]] virtual std::vector<NodeId> registered() const { return nodes(); }

  // According to that broker. With kNoNode, according to the newest metadata.
  [[nodiscard]] virtual std::optional<TopicView> topic(NodeId broker, const std::string& name) = 0;
  [[nodiscard]] virtual std::optional<std::string> topic_name(NodeId broker, Uuid id) const = 0;
  [[nodiscard]] virtual Leader leader_of(const TopicPartition& at) const = 0;  // it has begun to lead in that epoch

  // Unless the brokers have Kafka's internal topics, this returns a partition that stands for the key's coordinator.
  // Its leader is unknown until the next refresh.
  [[nodiscard]] virtual std::optional<TopicPartition> stand_in(const std::string& /*topic*/,
                                                               const std::string& /*key*/) {
    return std::nullopt;
  }

  [[nodiscard]] virtual bool is_always_current() const { return true; }
  // Makes the view current. Returns false if a topic or partition has appeared.
  virtual env::Task<bool> refresh() { co_return true; }
  // Whether these brokers still act as the leaders. That is cheaper, but a deposed one may do so too.
  virtual env::Task<bool> still_lead(Leaders /*leaders*/) { co_return true; }

  // Of the requests that locate leaders and observe their state.
  [[nodiscard]] Duration timeout() const { return timeout_; }
  void set_timeout(Duration timeout) { timeout_ = timeout; }

 private:
  Duration timeout_ = 1s;  // short, so that a new leader is found soon
};

}  // namespace ordeal::probes

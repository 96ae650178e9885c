// Invariants over what the active controller has committed: who is in which ISR, and who may be.
#pragma once

#include <map>
#include <set>

#include "simulator/invariants/breach.h"

namespace ordeal::sim {

struct CommittedPartition {
  NodeId leader = kNoNode;
  LeaderEpoch leader_epoch = kNoEpoch;
  PartitionEpoch partition_epoch = -1;
  std::set<NodeId> isr;
  std::set<NodeId> elr;
  std::set<NodeId> replicas;
  std::set<NodeId> adding;
  NodeId told_by = kNoNode;  // none after that node's restart
};

class ControllerInvariants {
 public:
  ControllerInvariants(World& world, const WorldPromises& promises, Breaches& breaches)
      : world_(world), promises_(promises), breaches_(breaches) {}
  void observe(const TraceEvent& event);

 private:
  struct BrokerView {
    bool fenced = true;
    bool stopping = false;
    Instant since{};          // of fenced or stopping
    std::int64_t index = -1;  // of the record that said so
    NodeId told_by = kNoNode;
  };

  void committed_partition(const TraceEvent& event, const TopicPartition& at);
  void epochs_rise(const TopicPartition& at, const CommittedPartition& before, const CommittedPartition& now);
  void isr_and_elr_disjoint(const TopicPartition& at, const CommittedPartition& now);
  void leader_in_isr(const TopicPartition& at, const CommittedPartition& now);
  void no_fenced_in_isr(const TopicPartition& at, const CommittedPartition& before, const CommittedPartition& now);
  void replicas_cover(const TopicPartition& at, const CommittedPartition& now);
  void legal_change(const TopicPartition& at, const CommittedPartition& before, const CommittedPartition& now);

  World& world_;
  const WorldPromises& promises_;
  Breaches& breaches_;
  std::map<TopicPartition, CommittedPartition> partitions_;
  std::map<NodeId, BrokerView> brokers_;
};

}  // namespace ordeal::sim

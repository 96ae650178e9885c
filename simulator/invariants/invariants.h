// What must hold in a simulated cluster whatever happens to it, checked from outside after every event: over the
// nodes' trace events as they are emitted, and over the bytes of the replicas as their disks change.
//
// Each invariant is a named function of one family: partitions.h, transactions.h, raft.h, controller.h, storage.h.
// Numbers in brackets are those of the corpus' list. What needs a client's eyes (acknowledgements, reads) is the
// checker's. Nothing here uses broker code: an invariant that shared the broker's arithmetic would share its mistakes.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "simulator/invariants/breach.h"
#include "simulator/invariants/controller.h"
#include "simulator/invariants/partitions.h"
#include "simulator/invariants/raft.h"
#include "simulator/invariants/replica_model.h"
#include "simulator/invariants/storage.h"
#include "simulator/invariants/transactions.h"

namespace ordeal::sim {

class Invariants {
 public:
  // Watches `world`'s trace and disks from now on; outlives the world's run. `log_dir` is the same path on every node.
  Invariants(World& world, std::string log_dir, WorldPromises promises = {});
  Invariants(const Invariants&) = delete;
  Invariants& operator=(const Invariants&) = delete;

  void promise(WorldPromises promises) { promises_ = promises; }
  // How a node's last stable offset is looked at when it has announced a HW; nullopt: it does not serve.
  using StableOf = std::function<std::optional<Offset>(NodeId, const TopicPartition&)>;
  void look_at_stable(StableOf stable_of) { stable_of_ = std::move(stable_of); }

  // Over whole files, as often as one likes: what the models' reading by increments could have missed.
  void check_replicas();
  // After heal and convergence: every replica of a partition holds the same batches up to the shortest end, and the
  // leader reaches the highest HW anyone announced.
  void check_leaders_complete();

  const std::vector<Violation>& violations() const { return breaches_.all(); }
  const ReplicaModels& models() const { return models_; }
  Breaches& breaches() { return breaches_; }
  Offset high_watermark(const TopicPartition& at) const { return partitions_.high_watermark(at); }
  std::vector<TopicPartition> partitions() const { return partitions_.all(); }
  std::optional<NodeId> leader(const TopicPartition& at) const { return partitions_.leader(at); }

 private:
  void observe(const TraceEvent& event);
  void observe_stable(const TraceEvent& event);

  WorldPromises promises_;
  Breaches breaches_;
  ReplicaModels models_;
  ControllerInvariants controller_;
  TransactionInvariants transactions_;
  PartitionInvariants partitions_;
  RaftInvariants raft_;
  StorageInvariants storage_;
  StableOf stable_of_;
};

}  // namespace ordeal::sim

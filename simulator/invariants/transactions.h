// Invariants over transactions as the partitions' logs tell them: what is committed, batch by batch, once.
//
// A partition's committed batches are followed in order, with a state for each producer: its epoch, the transaction it
// has open there, the coordinator epoch of its last marker. Where a world's truth begins anew (an unclean election), so
// does what was learnt from it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "simulator/invariants/breach.h"
#include "simulator/invariants/replica_files.h"

namespace ordeal::sim {

class TransactionInvariants {
 public:
  TransactionInvariants(const World& world, const WorldPromises& promises, Breaches& breaches)
      : world_(world), promises_(promises), breaches_(breaches) {}

  // The next batch below the HW. A leader may know nothing of the batches below `known_from`, or of a producer that has
  // expired, as in Apache Kafka.
  void committed(const TopicPartition& at, const BatchId& batch, Offset known_from = 0);
  // Committed batches were lost, the last of which had the leader epoch `lost_in`.
  void restarted(const TopicPartition& at, const std::vector<BatchId>& left, LeaderEpoch lost_in = kNoEpoch);
  // A replica had this uncommitted batch at such a loss. If it is committed later, its marker may never follow.
  void survived_loss(const TopicPartition& at, const BatchId& batch) {
    survivors_.emplace(at, batch.leader_epoch, batch.base_offset);
  }
  // An unclean election chose its leader, which then aborts what it finds open: no coordinator has decided that.
  void recovering(const TopicPartition& at, LeaderEpoch epoch) { recovering_.emplace(at, epoch); }

  // The last stable offset that a leader has together with this HW. It may pass an open transaction that began below the
  // log start.
  void stable(const TopicPartition& at, NodeId node, LeaderEpoch epoch, Offset last_stable, Offset high_watermark,
              Offset log_start = 0);
  // Some transaction has written there: else the two are always the same.
  bool has(const TopicPartition& at) const { return partitions_.contains(at); }

 private:
  struct Producer {
    ProducerEpoch epoch = -1;
    std::optional<Offset> open;     // where its transaction began here
    ProducerEpoch open_epoch = -1;  // under which
    bool end_lost = false;          // perhaps: with committed records that this world may lose
    std::int32_t coordinator_epoch = -1;
    Offset last_batch = 0, last_marker = 0;
    WallMs last_timestamp = 0;
  };
  struct Partition {
    std::map<ProducerId, Producer> producers;
    std::map<std::pair<NodeId, LeaderEpoch>, Offset> stable;
  };

  void follow(const TopicPartition& at, const BatchId& batch, bool silent);
  void marker(const TopicPartition& at, const BatchId& batch, Producer& producer, bool silent);
  void one_outcome(const TopicPartition& at, const BatchId& marker);

  const World& world_;
  const WorldPromises& promises_;
  Breaches& breaches_;
  std::map<TopicPartition, Partition> partitions_;
  struct Outcome {
    bool commit = false;
    TopicPartition at;
    std::int32_t coordinator_epoch = -1;
  };
  std::set<LeaderEpoch> decisions_lost_in_;
  std::map<std::pair<ProducerId, ProducerEpoch>, Outcome> outcomes_;
  std::set<std::pair<TopicPartition, LeaderEpoch>> recovering_;
  std::set<std::tuple<TopicPartition, LeaderEpoch, Offset>> survivors_;
};

}  // namespace ordeal::sim

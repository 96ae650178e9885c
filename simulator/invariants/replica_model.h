// Every replica's log as its disk has it, followed write by write and without the broker's code.
//
// A model holds the batches of one replica in file order, where each ends in its file, and how far the bytes are
// synced. It is what the invariants over content look at, so that none of them reads a file again after each event.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/types.h"
#include "broker/simulated/sim_world.h"
#include "simulator/invariants/replica_files.h"

namespace ordeal::sim {

class ReplicaModel {
 public:
  bool empty() const { return batches_.empty(); }
  Offset start() const { return batches_.empty() ? empty_at_ : batches_.front().id.base_offset; }
  Offset end() const { return batches_.empty() ? empty_at_ : batches_.back().id.last_offset + 1; }
  // Everything below is synced; start() if nothing is.
  Offset synced_end() const;
  // Batches were cut away, and a power cut may undo that: nothing was synced since.
  bool cut_unsynced() const { return cut_unsynced_ || removal_unsynced_; }
  // A fault changed a segment, and the replica has not removed that segment since.
  bool corrupt() const { return !corrupt_segments_.empty(); }
  std::size_t size() const { return batches_.size(); }
  const BatchId& batch(std::size_t index) const { return batches_[index].id; }
  // The first batch that holds or follows `offset`; size() if none does.
  std::size_t find(Offset offset) const;
  // Below it nothing needs to be there: retention took it, or the replica began later than that.
  Offset deleted_to() const { return deleted_to_; }
  // Raised by every change that took batches away or replaced them: positions learned before are void from
  // `valid_below()` on. Reset by forget_damage().
  Offset valid_below() const { return valid_below_; }
  void forget_damage() { valid_below_ = kUntouched; }
  // Whether the replica ever appended a batch of the producer above this offset, even if it has lost it since.
  bool appended_above(ProducerId producer, Offset offset) const {
    return highest_.contains(producer) && highest_.at(producer) > offset;
  }

 private:
  friend class ReplicaModels;
  static constexpr Offset kUntouched = INT64_MAX;
  struct Placed {
    BatchId id;
    std::string file;  // the segment's path
    std::uint64_t end_in_file = 0;
    bool synced = false;
  };
  void cut(std::size_t index);  // batches from there on are gone

  std::vector<Placed> batches_;
  Offset empty_at_ = 0;  // where the last segment begins by its name: the end of a log without batches
  Offset valid_below_ = kUntouched;
  Offset deleted_to_ = 0;
  bool cut_unsynced_ = false;      // until the segment is synced
  bool removal_unsynced_ = false;  // until the directory is synced
  mutable std::size_t known_synced_ = 0;  // at least this many leading batches are synced
  std::set<std::string> corrupt_segments_;
  std::map<ProducerId, Offset> highest_;
};

class ReplicaModels {
 public:
  using Disturbed = std::function<void(NodeId, DiskChange)>;  // power_cut and wipe, before the models follow

  // Follows the disks of all nodes that `world` has when attach() is called, and of those added later once they start.
  ReplicaModels(World& world, std::string log_dir) : world_(world), log_dir_(std::move(log_dir)) {}
  void attach(NodeId node);
  void on_disturbed(Disturbed fn) { disturbed_ = std::move(fn); }

  const ReplicaModel* find(NodeId node, const TopicPartition& at) const;
  ReplicaModel* find(NodeId node, const TopicPartition& at);
  std::map<NodeId, const ReplicaModel*> of(const TopicPartition& at) const;
  bool corrupt(NodeId node, const TopicPartition& at) const {
    const ReplicaModel* model = find(node, at);
    return model != nullptr && model->corrupt();
  }
  // The node's disk was last replaced by an older copy of itself, and not by an empty one.
  bool rolled_back(NodeId node) const { return rolled_back_.contains(node); }
  std::vector<TopicPartition> on(NodeId node) const;
  // The number of leading batches of the model that recovery will replace with the result of an interrupted compaction.
  std::size_t awaiting_swap(NodeId node, const TopicPartition& at) const;
  std::map<NodeId, std::vector<BatchId>> read(const TopicPartition& at) const;  // the files themselves

 private:
  using OfNode = std::map<TopicPartition, ReplicaModel>;
  std::optional<TopicPartition> partition_of(const std::string& path) const;
  void observe(NodeId node, DiskChange change, const std::string& path, std::uint64_t offset);
  void read_on(NodeId node, ReplicaModel& model, const std::string& path, std::uint64_t from);
  void mark_synced(ReplicaModel& model, const std::string& path);
  static void mark_renamed(const SimDisk& disk, ReplicaModel& model);
  void rescan(NodeId node, const TopicPartition& at, ReplicaModel& model, bool synced);
  void rescan_all(NodeId node);

  World& world_;
  std::string log_dir_;
  Disturbed disturbed_;
  std::map<NodeId, OfNode> nodes_;
  std::set<NodeId> rolled_back_;
};

}  // namespace ordeal::sim

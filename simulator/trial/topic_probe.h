// Deletes and re-creates one topic throughout a simulation, and checks that nothing of a deleted topic survives.
//
//   - DeletedTopicGone: a new topic serves a record or an offset of a deleted one, or a node retains a replica.
//   - UniqueTopicId: a new topic has the id of an earlier one.
//   - AssignmentFollowsTopic: after the faults, a group's only member lacks the topic's current partitions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/wire/messages/consumer_groups.h"
#include "simulator/trial/sim_cluster.h"
#include "workloads/client/native/coordinator.h"

namespace ordeal::sim {

class TopicProbe {
 public:
  explicit TopicProbe(SimCluster& cluster);
  Status start();  // the cluster must be healthy
  void stop_recreating() { recreating_ = false; }
  // The cluster must be healthy again. `offsets_durable` means that no fault may have cost the coordinators any record.
  void finish(bool offsets_durable);
  [[nodiscard]] bool has_recreated() const { return ids_.size() > 1; }
  [[nodiscard]] const std::vector<Violation>& violations() const { return violations_; }

 private:
  struct Member {
    client::NativeCoordinator coordinator;
    std::int32_t epoch = wire::kJoinEpoch;
    std::vector<wire::PartitionsOfTopic> assigned;
  };

  env::Task<> recreate();
  env::Task<bool> create();
  env::Task<> produce();
  env::Task<> fetch();
  env::Task<> commit();
  env::Task<> remove(bool by_id);
  env::Task<std::optional<std::int64_t>> committed();
  template <class Request>
  env::Task<> heartbeat(Member* member, Request request);
  std::optional<Violation> unsettled();
  void require_current(std::int64_t value, std::string_view what);
  [[nodiscard]] Instant deadline() const;

  SimCluster* cluster_;
  env::Env* env_;
  client::NativeCluster client_;
  client::NativeCoordinator offsets_;
  Member consumer_;
  Member sharer_;
  // Records and committed offsets are numbered. One that was acknowledged before a topic was created is not of that
  // topic.
  std::int64_t next_value_ = 0;
  std::int64_t first_value_ = 0;  // of the topic that was created last
  std::set<std::int64_t> acknowledged_;
  std::vector<Uuid> ids_;
  std::vector<Violation> violations_;
  bool recreating_ = true;
  bool heartbeating_ = true;
};

}  // namespace ordeal::sim

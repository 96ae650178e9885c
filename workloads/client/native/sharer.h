// The native client as a member of a share group (KIP-932).
//
// It has no background work and does not prefetch. A poll sends a heartbeat if one is due, and one ShareFetch to the
// next leader. Its history therefore shows exactly when and from which broker a record was acquired.
#pragma once

#include "broker/wire/messages/share_offsets.h"
#include "broker/wire/messages/share_records.h"
#include "workloads/client/client.h"
#include "workloads/client/fibers.h"
#include "workloads/client/native/coordinator.h"

namespace ordeal::client {

// Fetches a group's start offsets and lags for those partitions, in order, in one attempt.
env::Task<Result<std::vector<wire::DescribeShareGroupOffsetsResponse::Partition>>> share_offsets(
    NativeCoordinator* coordinator, std::string group, std::vector<TopicPartition> partitions, Instant deadline);

using GroupConfigs = std::vector<std::pair<std::string, std::string>>;
// Sets a group's settings in one attempt. Fails with Errc::invalid_argument if they are rejected.
env::Task<Status> alter_group(NativeCluster* cluster, std::string group, GroupConfigs configs, Instant deadline);

class NativeSharer final : public ShareClient {
 public:
  NativeSharer(env::Env& env, Fibers& fibers, ClusterOptions cluster, ShareSettings settings,
               std::vector<TopicPartition> table);
  ~NativeSharer() override { cluster_.close(); }
  NativeSharer(const NativeSharer&) = delete;
  NativeSharer& operator=(const NativeSharer&) = delete;

  SharedBatch poll(int timeout_ms) override;
  [[nodiscard]] Duration ahead() const override { return {}; }
  std::map<std::size_t, CallResult> acknowledge(const std::vector<Acknowledgement>& all) override;
  void leave() override;
  CallResult configure(const std::string& name, const std::string& value) override;
  [[nodiscard]] bool renews() const override { return true; }
  void take_more(std::size_t records) override { settings_.poll_max = std::max(settings_.poll_max, records); }
  std::optional<std::int64_t> lag() override;

 private:
  using Types = std::map<std::size_t, std::map<Offset, wire::AcknowledgeType>>;  // by object
  struct Session {
    std::shared_ptr<channel::KafkaChannel> channel;  // the session ends with this connection
    std::int32_t epoch = wire::kOpensShareSession;
    std::set<std::size_t> objects;
  };

  void heartbeat(SharedBatch& batch);
  std::map<NodeId, std::set<std::size_t>> by_leader();
  void fetch(NodeId node, const std::set<std::size_t>& objects, int wait_ms, SharedBatch& batch);
  void take(std::size_t object, const wire::ShareFetchResponse::Partition& response, SharedBatch& batch);
  std::map<std::size_t, CallResult> send(NodeId node, const Types& types, bool closing);
  Result<wire::ShareAcknowledgeResponse> piggyback(NodeId node, wire::ShareAcknowledgeRequest acknowledgements);
  void lose_session(NodeId node);
  [[nodiscard]] std::optional<std::size_t> object_of(const Uuid& topic, PartitionId partition) const;
  [[nodiscard]] Uuid topic_of(std::size_t object) const;
  [[nodiscard]] Instant in_time() const { return fibers_->now() + cluster_.options().request_timeout; }

  Fibers* fibers_;
  ShareSettings settings_;
  std::vector<TopicPartition> table_;
  NativeCluster cluster_;
  NativeCoordinator coordinator_;
  std::string member_id_;
  std::int32_t member_epoch_ = wire::kJoinEpoch;
  bool heartbeat_applied_ = false;  // the last heartbeat's response was fully applied
  Instant beat_at_{};
  std::set<std::size_t> assigned_;
  std::map<NodeId, Session> sessions_;
  NodeId last_fetched_from_ = kNoNode;  // the source of the last poll's records
  Types gaps_;                          // offsets acquired in that poll that have no records
  std::set<NodeId> stuck_;              // only with a mutation
};

}  // namespace ordeal::client

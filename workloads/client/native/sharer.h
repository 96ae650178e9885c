// The native client as a member of a share group (KIP-932).
//
// It does nothing in the background, and nothing ahead: a poll is a heartbeat if one is due, and one ShareFetch to the
// next of its leaders. So its history says exactly between which moments a record was acquired, and from whom.
#pragma once

#include "broker/wire/messages/share_offsets.h"
#include "broker/wire/messages/share_records.h"
#include "workloads/client/client.h"
#include "workloads/client/fibers.h"
#include "workloads/client/native/coordinator.h"

namespace ordeal::client {

// The start offsets and lags of a group in those partitions, in their order. One attempt.
env::Task<Result<std::vector<wire::DescribeShareGroupOffsetsResponse::Partition>>> share_offsets(
    NativeCoordinator* coordinator, std::string group, std::vector<TopicPartition> partitions, Instant deadline);

using GroupConfigs = std::vector<std::pair<std::string, std::string>>;
// Sets them, in one attempt. Errc::invalid_argument: they are refused.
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
    std::shared_ptr<channel::KafkaChannel> channel;  // it ends with this connection
    std::int32_t epoch = wire::kOpensShareSession;
    std::set<std::size_t> objects;
  };

  void heartbeat(SharedBatch& batch);
  std::map<NodeId, std::set<std::size_t>> by_leader();
  void fetch(NodeId node, const std::set<std::size_t>& objects, int wait_ms, SharedBatch& batch);
  void take(std::size_t object, const wire::ShareFetchResponse::Partition& answer, SharedBatch& batch);
  std::map<std::size_t, CallResult> send(NodeId node, const Types& types, bool closing);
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
  bool heard_ = false;  // the last heartbeat was answered, and understood
  Instant beat_at_{};
  std::set<std::size_t> assigned_;
  std::map<NodeId, Session> sessions_;
  NodeId last_asked_ = kNoNode;  // it has what was handed over last
  Types gaps_;                   // acquired with that, and no records
  std::set<NodeId> stuck_;       // only by a known bug
};

}  // namespace ordeal::client

// Everything a broker does with partitions it hosts: the interface of the request handlers to the replicated logs.
//
// The manager owns one PartitionLog and one Partition decider for each replica on this node, follows the cluster image
// (create, lead, follow, delete), appends and reads for the handlers, keeps the ISR through the controller, and runs
// the fetchers that copy from other leaders. All calls are made on the node's run queue.
//
// Durability (Options::fsync): in fsync mode a replica's position is its flushed end. Flushes are grouped: one in
// flight a partition, partitions side by side. A flush that fails ends the process through Options::fatal.
//
// A partition is addressed by name (old requests) or by topic id (Produce v13, Fetch v13 and later): PartitionRef.
// Errors come back per partition as Kafka error codes; nothing here throws or returns an error for the whole request.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/types.h"
#include "broker/env/env.h"
#include "broker/log/partition_log.h"
#include "broker/meta/image.h"
#include "broker/meta/node.h"
#include "broker/mutation/mutation.h"
#include "broker/replica/idle_watch.h"
#include "broker/replica/local_log.h"
#include "broker/replica/purges.h"
#include "broker/wire/error_codes.h"

namespace ordeal::replica {

// Either the name or the id may be missing (empty, zero); if both are given they must belong together, else
// INCONSISTENT_TOPIC_ID. A missing or deleted topic is UNKNOWN_TOPIC_OR_PARTITION (by name) or UNKNOWN_TOPIC_ID.
struct PartitionRef {
  std::string topic;
  Uuid topic_id;
  PartitionId partition = 0;
};

// Who leads now, as Produce v10 and Fetch v12 report it with NOT_LEADER_OR_FOLLOWER or FENCED_LEADER_EPOCH (KIP-951).
struct CurrentLeader {
  NodeId leader = kNoNode;
  LeaderEpoch epoch = kNoEpoch;
};

enum class Isolation : std::int8_t { read_uncommitted = 0, read_committed = 1 };

// ---- Produce

using AppendOrigin = log::AppendOrigin;  // client, coordinator

struct RecordError {
  std::int32_t batch_index = 0;
  std::string message;
};

struct AppendRequest {
  PartitionRef at;
  Slice records;           // exactly one RecordBatch v2 as the client sent it; never modified
  log::AppendProof proof;  // of a transactional batch that was verified, or of a marker
};

struct AppendResult {
  wire::ErrorCode error = wire::ErrorCode::none;
  std::string error_message;               // empty: none
  std::vector<RecordError> record_errors;  // Produce v8+
  Offset base_offset = kNoOffset;          // a duplicate gets the offset of the first copy
  WallMs log_append_time = kNoTimestamp;   // set when the topic stamps records at the broker
  Offset log_start_offset = kNoOffset;
  CurrentLeader current_leader;  // set with NOT_LEADER_OR_FOLLOWER
};

struct AppendParams {
  std::vector<AppendRequest> requests;
  std::int16_t acks = -1;         // 0, 1 or -1; anything else: INVALID_REQUIRED_ACKS for all
  Instant deadline = kForever;    // acks=-1 and 1: REQUEST_TIMED_OUT when it passes; the records stay
  std::int16_t api_version = 13;  // of Produce: below 7 zstd is refused
  AppendOrigin origin = AppendOrigin::client;
};

// ---- Fetch (consumers and followers)

struct FetchPartition {
  PartitionRef at;
  LeaderEpoch current_leader_epoch = kNoEpoch;  // none: not checked
  Offset fetch_offset = 0;
  LeaderEpoch last_fetched_epoch = kNoEpoch;  // v12+: lets the leader find divergence
  Offset log_start_offset = kNoOffset;        // of the follower
  std::int32_t max_bytes = 1 << 20;
};

struct FetchParams {
  NodeId replica_id = -1;          // -1: a consumer
  BrokerEpoch replica_epoch = -1;  // v15+: of the follower's incarnation
  Duration max_wait{};
  std::int32_t min_bytes = 1;
  std::int32_t max_bytes =
      50 << 20;  // the first non-empty partition may exceed it by one batch, so progress is possible
  Isolation isolation = Isolation::read_uncommitted;
  bool in_session = false;  // an incremental fetch: epochs and offsets are what the session holds
  bool from_any_replica = false;  // of a consumer that knows of followers (v11+)
  std::string rack;               // of the consumer; empty: none
  std::vector<FetchPartition> partitions;
  std::shared_ptr<IdleWatch> idle_watch = {};  // of the session; null without one
  // Takes the idle partitions that have changed during the request. Their results follow those of `partitions`.
  std::function<std::vector<FetchPartition>()> resume = {};
};

struct AbortedTransaction {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
};

struct FetchResult {
  wire::ErrorCode error = wire::ErrorCode::none;
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start_offset = kNoOffset;                     // set with OFFSET_OUT_OF_RANGE too
  std::optional<EpochEnd> diverging;                 // then there are no records
  CurrentLeader current_leader;                            // set with NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH
  std::optional<std::vector<AbortedTransaction>> aborted;  // read_committed only; null otherwise
  NodeId preferred_read_replica = kNoNode;                 // then there are no records
  Slice records;                                           // whole batches; the first may begin before fetch_offset
  bool idle = false;                                       // the session may skip it until its watch reports a change
  Purges purges;                                           // only for a follower that fetches below their end
};

// ---- ListOffsets, OffsetForLeaderEpoch

struct ListOffsetsQuery {
  PartitionRef at;
  LeaderEpoch current_leader_epoch = kNoEpoch;
  std::int64_t timestamp = -1;  // milliseconds, or a place below zero (wire/messages/offsets.h)
  Isolation isolation = Isolation::read_uncommitted;
  NodeId replica_id = -1;  // a follower sees up to the log end
};

struct ListOffsetsResult {
  // OFFSET_NOT_AVAILABLE (KIP-207; callers below v5 send LEADER_NOT_AVAILABLE instead) until a new leader knows its
  // end: for the latest offset, and for a timestamp that nothing below the high watermark answers.
  wire::ErrorCode error = wire::ErrorCode::none;
  std::int64_t timestamp = kNoTimestamp;
  Offset offset = kNoOffset;
  LeaderEpoch leader_epoch = kNoEpoch;
};

struct EpochQuery {
  PartitionRef at;
  LeaderEpoch current_leader_epoch = kNoEpoch;
  LeaderEpoch leader_epoch = kNoEpoch;  // asked for
};

struct EpochAnswer {
  wire::ErrorCode error = wire::ErrorCode::none;
  LeaderEpoch leader_epoch = kNoEpoch;  // the largest epoch not above the one asked for
  Offset end_offset = kNoOffset;
};

// ---- DeleteRecords

struct DeleteRecordsQuery {
  PartitionRef at;
  Offset offset = kNoOffset;  // the new log start; kNoOffset: the high watermark
};
struct DeleteRecordsResult {
  // POLICY_VIOLATION: the topic's cleanup.policy deletes nothing. REQUEST_TIMED_OUT: deleted here, but not yet by every
  // live replica.
  wire::ErrorCode error = wire::ErrorCode::none;
  Offset low_watermark = kNoOffset;  // the lowest log start of the live replicas
};

// ---- Transactions

// Before a transactional batch of a client is appended (log/verification.h). With a guard: ask the coordinator whether
// the partition is in the transaction, and hand the guard in with the append (AppendRequest::proof). Without one and
// without an error there is nothing to ask. The error is NOT_LEADER_OR_FOLLOWER or one of addressing.
struct VerificationStart {
  wire::ErrorCode error = wire::ErrorCode::none;
  std::optional<log::VerificationGuard> guard;
};
struct VerificationQuery {
  PartitionRef at;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = -1;
  std::int32_t first_sequence = -1;  // of the batch that waits
  bool epoch_bump = false;           // the producer takes a new epoch with every transaction (Produce v12+)
};

// One producer that a partition remembers, as DescribeProducers shows it.
struct ProducerStatus {
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = -1;
  std::int32_t last_sequence = -1;
  WallMs last_timestamp = kNoTimestamp;
  std::int32_t coordinator_epoch = -1;
  Offset txn_start_offset = kNoOffset;  // of its open transaction
};
struct ProducersAnswer {
  wire::ErrorCode error = wire::ErrorCode::none;
  std::vector<ProducerStatus> producers;  // by producer id
};

// ---- State for tools, invariants and tests

struct PartitionStatus {
  TopicPartition at;
  Uuid topic_id;
  bool leading = false;
  NodeId leader = kNoNode;
  LeaderEpoch leader_epoch = kNoEpoch;
  PartitionEpoch partition_epoch = -1;
  std::vector<NodeId> isr;  // committed; filled on the leader
  std::vector<NodeId> maximal_isr;
  Offset log_start = 0;
  Offset high_watermark = 0;
  Offset last_stable = 0;
  Offset flushed_end = 0;
  Offset log_end = 0;
  std::int64_t log_bytes = 0;
};

struct Options {
  NodeId node_id = kNoNode;
  std::string cluster_id;
  std::string log_dir;                   // the node's data directory; partitions live in <log_dir>/<topic>-<partition>
  bool fsync = true;                     // log.flush.interval.messages=1; false: page-cache durability
  log::LogConfig log;                    // defaults of every topic; topic configs from the image override
  std::int32_t min_insync_replicas = 1;  // default of every topic
  Duration replica_lag_time_max{};  // replica.lag.time.max.ms
  bool rack_aware_reads = false;    // replica.selector.class
  Duration eligible_replica_wait{};  // ordeal.eligible.replica.wait.ms
  Duration replica_fetch_wait_max = 500ms;
  Duration replica_fetch_backoff = 100ms;
  Duration replica_request_timeout = 30s;
  std::int32_t replica_fetch_min_bytes = 1;
  std::int32_t replica_fetch_max_bytes = 1 << 20;
  std::int32_t replica_fetch_response_max_bytes = 10 << 20;
  Duration high_watermark_checkpoint_interval = 5s;
  Duration retention_check_interval = 5min;
  Duration cleaner_interval = 15s;           // log.cleaner.backoff.ms: rest of the cleaner when no log needs it
  Duration flush_checkpoint_interval = 60s;  // recovery points
  Duration hw_trace_interval = 100ms;        // partition.hw events a partition; zero: every change
  std::function<void(const Error&)> fatal;   // must end the process (or the simulated node); called at most once
};

// The way to the active controller. Separate from meta::Node so that replication can be tested without Raft.
struct ControllerLink {
  std::function<env::Task<Result<meta::ControllerResponse>>(meta::ControllerRequest, Instant deadline)> call;
  std::function<BrokerEpoch()> broker_epoch;  // of the present registration
};
ControllerLink controller_link(meta::Node& node);  // the node must outlive the link

// The replicated logs; the calls mean what they mean in ReplicaManager. Appends take effect in the order of
// the calls: append() reaches the log before it first suspends.
class Partitions {
 public:
  virtual ~Partitions() = default;
  virtual env::Task<std::vector<AppendResult>> append(AppendParams params) = 0;
  virtual env::Task<std::vector<FetchResult>> fetch(FetchParams params) = 0;
  virtual env::Task<std::vector<ListOffsetsResult>> list_offsets(std::vector<ListOffsetsQuery> queries) = 0;
  virtual env::Task<std::vector<EpochAnswer>> offset_for_leader_epoch(std::vector<EpochQuery> queries) = 0;
  virtual env::Task<std::vector<DeleteRecordsResult>> delete_records(std::vector<DeleteRecordsQuery> queries, Instant deadline) = 0;
  virtual VerificationStart begin_verification(const VerificationQuery& query) = 0;
  virtual std::vector<ProducersAnswer> describe_producers(const std::vector<PartitionRef>& partitions) const = 0;
  virtual std::vector<PartitionStatus> status() const = 0;  // by topic and partition
  virtual bool leads(const Uuid& topic_id, PartitionId partition, LeaderEpoch epoch) const = 0;
  // Returns when the partitions have the roles of the image at that offset, or at the deadline.
  virtual env::Task<> await_roles(Offset image_offset, Instant deadline) = 0;
};

class ReplicaManager final : public Partitions {
 public:
  // All references must outlive the manager. Typically: ReplicaManager(env, switches, controller_link(node), options).
  ReplicaManager(env::Env& env, const mutation::Switches& switches, ControllerLink controller, Options options);
  ~ReplicaManager() override;
  ReplicaManager(const ReplicaManager&) = delete;
  ReplicaManager& operator=(const ReplicaManager&) = delete;

  // Opens and recovers what the log directory holds. Before anything else. Errc::invalid_argument when the directory is
  // another node's or another cluster's.
  env::Task<Status> open();
  // An image that has this broker's new registration, before the broker is unfenced (meta::Node::set_ready): from here
  // on partitions are led and followed. Leadership that this image gives to this broker belongs to an earlier
  // incarnation and is not taken up (a new incarnation leads only in a new leader epoch).
  env::Task<> start(meta::ImagePtr image);
  // Every later image, in order. Returns once the partitions have taken their new roles.
  env::Task<> on_image(meta::ImagePtr image);
  // Stops fetchers and waiting requests, flushes, checkpoints and closes cleanly (marker written).
  env::Task<> stop();

  // Results in the order of the requests. acks=0 resolves at once after the append.
  env::Task<std::vector<AppendResult>> append(AppendParams params) override;
  env::Task<std::vector<FetchResult>> fetch(FetchParams params) override;
  env::Task<std::vector<ListOffsetsResult>> list_offsets(std::vector<ListOffsetsQuery> queries) override;
  env::Task<std::vector<EpochAnswer>> offset_for_leader_epoch(std::vector<EpochQuery> queries) override;

  // For what this node writes itself, as the leader (local_log.h). Good as long as the manager.
  LocalLog& local_log();

  // Returns when every live replica has deleted what was asked for, or at the deadline.
  env::Task<std::vector<DeleteRecordsResult>> delete_records(std::vector<DeleteRecordsQuery> queries, Instant deadline) override;

  VerificationStart begin_verification(const VerificationQuery& query) override;
  std::vector<ProducersAnswer> describe_producers(const std::vector<PartitionRef>& partitions) const override;

  std::vector<PartitionStatus> status() const override;  // by topic and partition
  std::optional<PartitionStatus> status(const TopicPartition& at) const;
  const log::PartitionLog* idle_log(const TopicPartition& at) const;  // null if it is missing, busy or unusable
  bool leads(const Uuid& topic_id, PartitionId partition, LeaderEpoch epoch) const override;
  env::Task<> await_roles(Offset image_offset, Instant deadline) override;

 private:
  class Local;
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ordeal::replica

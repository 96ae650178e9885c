// ShareFetch (key 78) and ShareAcknowledge (79), which acquire and acknowledge the records of a share group (KIP-932).
#pragma once

#include "broker/base/bytes.h"
#include "broker/wire/messages/common.h"
#include "broker/wire/messages/consumer_groups.h"

namespace ordeal::wire {

// Special epochs of a share session.
inline constexpr std::int32_t kOpensShareSession = 0;
inline constexpr std::int32_t kClosesShareSession = -1;

// `gap` means that there is no record at that offset. `renew` (KIP-1222) restarts the lock.
enum class AcknowledgeType : std::int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };
// `record_limit` (KIP-1206) acquires at most max_records, even if that splits a batch.
enum class ShareAcquireMode : std::int8_t { batch_optimized = 0, record_limit = 1 };

struct AcknowledgementBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::vector<AcknowledgeType> acknowledge_types;  // one for the batch, or one per offset
  template <class V>
  void visit(V& v) {
    v("first_offset", first_offset);
    v("last_offset", last_offset);
    v("acknowledge_types", acknowledge_types);
  }
};

struct ShareRequestPartition {
  std::int32_t partition_index = 0;
  std::vector<AcknowledgementBatch> acknowledgement_batches;
  template <class V>
  void visit(V& v) {
    v("partition_index", partition_index);
    v("acknowledgement_batches", acknowledgement_batches);
  }
};

struct ShareRequestTopic {
  Uuid topic_id;
  std::vector<ShareRequestPartition> partitions;
  template <class V>
  void visit(V& v) {
    v("topic_id", topic_id);
    v("partitions", partitions);
  }
};

struct AcquiredRecords {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;
  bool operator==(const AcquiredRecords&) const = default;
  template <class V>
  void visit(V& v) {
    v("first_offset", first_offset);
    v("last_offset", last_offset);
    v("delivery_count", delivery_count);
  }
};

struct ShareFetchResponse;

struct ShareFetchRequest {
  static constexpr ApiKey kKey = ApiKey::share_fetch;
  static constexpr const char* kName = "ShareFetchRequest";
  using Response = ShareFetchResponse;

  std::optional<std::string> group_id;
  std::optional<std::string> member_id;
  std::int32_t share_session_epoch = kOpensShareSession;
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = std::numeric_limits<std::int32_t>::max();
  std::int32_t max_records = 0;
  std::int32_t batch_size = 0;
  ShareAcquireMode share_acquire_mode = ShareAcquireMode::batch_optimized;
  bool is_renew_ack = false;
  std::vector<ShareRequestTopic> topics;  // those that join the session, or have acknowledgements
  std::vector<PartitionsOfTopic> forgotten_topics_data;
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("member_id", member_id);
    v("share_session_epoch", share_session_epoch);
    v("max_wait_ms", max_wait_ms);
    v("min_bytes", min_bytes);
    v("max_bytes", max_bytes);
    v("max_records", max_records);
    v("batch_size", batch_size);
    v("share_acquire_mode", share_acquire_mode, since(2));
    v("is_renew_ack", is_renew_ack, since(2));
    v("topics", topics);
    v("forgotten_topics_data", forgotten_topics_data);
  }
};

struct ShareFetchResponse {
  static constexpr ApiKey kKey = ApiKey::share_fetch;
  static constexpr const char* kName = "ShareFetchResponse";

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    ErrorCode acknowledge_error_code = ErrorCode::none;
    std::optional<std::string> acknowledge_error_message;
    LeaderIdAndEpoch current_leader = {0, 0};
    Slice records;  // entire batches, which may hold more than was acquired
    std::vector<AcquiredRecords> acquired_records;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
      v("error_message", error_message);
      v("acknowledge_error_code", acknowledge_error_code);
      v("acknowledge_error_message", acknowledge_error_message);
      v("current_leader", current_leader);
      v("records", records);
      v("acquired_records", acquired_records);
    }
  };
  struct Topic {
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::int32_t acquisition_lock_timeout_ms = 0;
  std::vector<Topic> responses;
  std::vector<NodeEndpoint> node_endpoints;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("acquisition_lock_timeout_ms", acquisition_lock_timeout_ms);
    v("responses", responses);
    v("node_endpoints", node_endpoints);
  }
};

struct ShareAcknowledgeResponse;

struct ShareAcknowledgeRequest {
  static constexpr ApiKey kKey = ApiKey::share_acknowledge;
  static constexpr const char* kName = "ShareAcknowledgeRequest";
  using Response = ShareAcknowledgeResponse;

  std::optional<std::string> group_id;
  std::optional<std::string> member_id;
  std::int32_t share_session_epoch = 0;
  bool is_renew_ack = false;
  std::vector<ShareRequestTopic> topics;
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("member_id", member_id);
    v("share_session_epoch", share_session_epoch);
    v("is_renew_ack", is_renew_ack, since(2));
    v("topics", topics);
  }
};

struct ShareAcknowledgeResponse {
  static constexpr ApiKey kKey = ApiKey::share_acknowledge;
  static constexpr const char* kName = "ShareAcknowledgeResponse";

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    LeaderIdAndEpoch current_leader = {0, 0};
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
      v("error_message", error_message);
      v("current_leader", current_leader);
    }
  };
  struct Topic {
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::int32_t acquisition_lock_timeout_ms = 0;
  std::vector<Topic> responses;
  std::vector<NodeEndpoint> node_endpoints;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("acquisition_lock_timeout_ms", acquisition_lock_timeout_ms, since(2));
    v("responses", responses);
    v("node_endpoints", node_endpoints);
  }
};

}  // namespace ordeal::wire

// ConsumerGroupHeartbeat (key 68) and ConsumerGroupDescribe (69): groups whose coordinator assigns (KIP-848).
#pragma once

#include <limits>
#include <optional>

#include "broker/base/types.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

// Member epochs that are none.
inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
inline constexpr std::int32_t kStaticLeaveEpoch = -2;  // its instance will be back: what it has is kept for that one

struct PartitionsOfTopic {
  Uuid topic_id;
  std::vector<std::int32_t> partitions;
  template <class V>
  void visit(V& v) {
    v("topic_id", topic_id);
    v("partitions", partitions);
  }
};

struct ConsumerGroupHeartbeatResponse;

// A null, and -1 for the timeout, stands for "as in my last heartbeat".
struct ConsumerGroupHeartbeatRequest {
  static constexpr ApiKey kKey = ApiKey::consumer_group_heartbeat;
  static constexpr const char* kName = "ConsumerGroupHeartbeatRequest";
  using Response = ConsumerGroupHeartbeatResponse;

  std::string group_id;
  std::string member_id;  // from version 1 on the member makes it up (KIP-1082)
  std::int32_t member_epoch = kJoinEpoch;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::vector<std::string>> subscribed_topic_names;
  std::optional<std::string> subscribed_topic_regex;
  std::optional<std::string> server_assignor;
  std::optional<std::vector<PartitionsOfTopic>> topic_partitions;  // what it owns
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("member_id", member_id);
    v("member_epoch", member_epoch);
    v("instance_id", instance_id);
    v("rack_id", rack_id);
    v("rebalance_timeout_ms", rebalance_timeout_ms);
    v("subscribed_topic_names", subscribed_topic_names);
    v("subscribed_topic_regex", subscribed_topic_regex, since(1));
    v("server_assignor", server_assignor);
    v("topic_partitions", topic_partitions);
  }
};

struct ConsumerGroupHeartbeatResponse {
  static constexpr ApiKey kKey = ApiKey::consumer_group_heartbeat;
  static constexpr const char* kName = "ConsumerGroupHeartbeatResponse";

  struct Assignment {
    std::vector<PartitionsOfTopic> topic_partitions;
    template <class V>
    void visit(V& v) {
      v("topic_partitions", topic_partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::optional<std::string> member_id;
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<Assignment> assignment;  // null: as it was
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("member_id", member_id);
    v("member_epoch", member_epoch);
    v("heartbeat_interval_ms", heartbeat_interval_ms);
    v("assignment", assignment);
  }
};

struct ConsumerGroupDescribeResponse;

struct ConsumerGroupDescribeRequest {
  static constexpr ApiKey kKey = ApiKey::consumer_group_describe;
  static constexpr const char* kName = "ConsumerGroupDescribeRequest";
  using Response = ConsumerGroupDescribeResponse;

  std::vector<std::string> group_ids;
  bool include_authorized_operations = false;
  template <class V>
  void visit(V& v) {
    v("group_ids", group_ids);
    v("include_authorized_operations", include_authorized_operations);
  }
};

struct ConsumerGroupDescribeResponse {
  static constexpr ApiKey kKey = ApiKey::consumer_group_describe;
  static constexpr const char* kName = "ConsumerGroupDescribeResponse";

  struct TopicPartitions {
    Uuid topic_id;
    std::string topic_name;
    std::vector<std::int32_t> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("topic_name", topic_name);
      v("partitions", partitions);
    }
  };
  struct Assignment {
    std::vector<TopicPartitions> topic_partitions;
    template <class V>
    void visit(V& v) {
      v("topic_partitions", topic_partitions);
    }
  };
  struct Member {
    std::string member_id;
    std::optional<std::string> instance_id;
    std::optional<std::string> rack_id;
    std::int32_t member_epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> subscribed_topic_names;
    std::optional<std::string> subscribed_topic_regex;
    Assignment assignment;
    Assignment target_assignment;
    std::int8_t member_type = -1;  // 0: classic, 1: consumer
    template <class V>
    void visit(V& v) {
      v("member_id", member_id);
      v("instance_id", instance_id);
      v("rack_id", rack_id);
      v("member_epoch", member_epoch);
      v("client_id", client_id);
      v("client_host", client_host);
      v("subscribed_topic_names", subscribed_topic_names);
      v("subscribed_topic_regex", subscribed_topic_regex);
      v("assignment", assignment);
      v("target_assignment", target_assignment);
      v("member_type", member_type, since(1));
    }
  };
  struct DescribedGroup {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::string group_id;
    std::string group_state;
    std::int32_t group_epoch = 0;
    std::int32_t assignment_epoch = 0;
    std::string assignor_name;
    std::vector<Member> members;
    std::int32_t authorized_operations = std::numeric_limits<std::int32_t>::min();
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("group_id", group_id);
      v("group_state", group_state);
      v("group_epoch", group_epoch);
      v("assignment_epoch", assignment_epoch);
      v("assignor_name", assignor_name);
      v("members", members);
      v("authorized_operations", authorized_operations);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<DescribedGroup> groups;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("groups", groups);
  }
};

}  // namespace ordeal::wire

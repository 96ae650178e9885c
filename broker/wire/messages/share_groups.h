// ShareGroupHeartbeat (key 76) and ShareGroupDescribe (77): the members of share groups (KIP-932).
#pragma once

#include "broker/wire/messages/consumer_groups.h"

namespace ordeal::wire {

// The member generates its id, which is a UUID in any notation.
inline bool is_share_member_id(std::string_view id) { return !id.empty() && id.size() <= 36; }

struct ShareGroupHeartbeatResponse;

struct ShareGroupHeartbeatRequest {
  static constexpr ApiKey kKey = ApiKey::share_group_heartbeat;
  static constexpr const char* kName = "ShareGroupHeartbeatRequest";
  using Response = ShareGroupHeartbeatResponse;

  std::string group_id;
  std::string member_id;
  std::int32_t member_epoch = kJoinEpoch;
  std::optional<std::string> rack_id;                              // null: unchanged since the last heartbeat
  std::optional<std::vector<std::string>> subscribed_topic_names;  // null: unchanged
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("member_id", member_id);
    v("member_epoch", member_epoch);
    v("rack_id", rack_id);
    v("subscribed_topic_names", subscribed_topic_names);
  }
};

struct ShareGroupHeartbeatResponse {
  static constexpr ApiKey kKey = ApiKey::share_group_heartbeat;
  static constexpr const char* kName = "ShareGroupHeartbeatResponse";

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::optional<std::string> member_id;
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<ConsumerGroupHeartbeatResponse::Assignment> assignment;  // null: unchanged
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

struct ShareGroupDescribeResponse;

struct ShareGroupDescribeRequest {
  static constexpr ApiKey kKey = ApiKey::share_group_describe;
  static constexpr const char* kName = "ShareGroupDescribeRequest";
  using Response = ShareGroupDescribeResponse;

  std::vector<std::string> group_ids;
  bool include_authorized_operations = false;
  template <class V>
  void visit(V& v) {
    v("group_ids", group_ids);
    v("include_authorized_operations", include_authorized_operations);
  }
};

struct ShareGroupDescribeResponse {
  static constexpr ApiKey kKey = ApiKey::share_group_describe;
  static constexpr const char* kName = "ShareGroupDescribeResponse";

  struct Member {
    std::string member_id;
    std::optional<std::string> rack_id;
    std::int32_t member_epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> subscribed_topic_names;
    ConsumerGroupDescribeResponse::Assignment assignment;
    template <class V>
    void visit(V& v) {
      v("member_id", member_id);
      v("rack_id", rack_id);
      v("member_epoch", member_epoch);
      v("client_id", client_id);
      v("client_host", client_host);
      v("subscribed_topic_names", subscribed_topic_names);
      v("assignment", assignment);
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

// DescribeGroups (key 15), ListGroups (16) and DeleteGroups (42): what tools ask about groups.
#pragma once

#include <limits>
#include <optional>

#include "broker/base/bytes.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct DescribeGroupsResponse;

struct DescribeGroupsRequest {
  static constexpr ApiKey kKey = ApiKey::describe_groups;
  static constexpr const char* kName = "DescribeGroupsRequest";
  using Response = DescribeGroupsResponse;

  std::vector<std::string> groups;
  bool include_authorized_operations = false;
  template <class V>
  void visit(V& v) {
    v("groups", groups);
    v("include_authorized_operations", include_authorized_operations, since(3));
  }
};

struct DescribeGroupsResponse {
  static constexpr ApiKey kKey = ApiKey::describe_groups;
  static constexpr const char* kName = "DescribeGroupsResponse";

  struct DescribedGroupMember {
    std::string member_id;
    std::optional<std::string> group_instance_id;
    std::string client_id;
    std::string client_host;
    Slice member_metadata;
    Slice member_assignment;
    template <class V>
    void visit(V& v) {
      v("member_id", member_id);
      v("group_instance_id", group_instance_id, since(4), since(4));
      v("client_id", client_id);
      v("client_host", client_host);
      v("member_metadata", member_metadata);
      v("member_assignment", member_assignment);
    }
  };
  struct DescribedGroup {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::string group_id;
    std::string group_state;
    std::string protocol_type;
    std::string protocol_data;
    std::vector<DescribedGroupMember> members;
    std::int32_t authorized_operations = std::numeric_limits<std::int32_t>::min();
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message, since(6), since(6));
      v("group_id", group_id);
      v("group_state", group_state);
      v("protocol_type", protocol_type);
      v("protocol_data", protocol_data);
      v("members", members);
      v("authorized_operations", authorized_operations, since(3));
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<DescribedGroup> groups;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms, since(1));
    v("groups", groups);
  }
};

struct ListGroupsResponse;

struct ListGroupsRequest {
  static constexpr ApiKey kKey = ApiKey::list_groups;
  static constexpr const char* kName = "ListGroupsRequest";
  using Response = ListGroupsResponse;

  std::vector<std::string> states_filter;  // empty: any
  std::vector<std::string> types_filter;   // empty: any
  template <class V>
  void visit(V& v) {
    v("states_filter", states_filter, since(4));
    v("types_filter", types_filter, since(5));
  }
};

struct ListGroupsResponse {
  static constexpr ApiKey kKey = ApiKey::list_groups;
  static constexpr const char* kName = "ListGroupsResponse";

  struct ListedGroup {
    std::string group_id;
    std::string protocol_type;
    std::string group_state;
    std::string group_type;
    template <class V>
    void visit(V& v) {
      v("group_id", group_id);
      v("protocol_type", protocol_type);
      v("group_state", group_state, since(4));
      v("group_type", group_type, since(5));
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::vector<ListedGroup> groups;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms, since(1));
    v("error_code", error_code);
    v("groups", groups);
  }
};

struct DeleteGroupsResponse;

struct DeleteGroupsRequest {
  static constexpr ApiKey kKey = ApiKey::delete_groups;
  static constexpr const char* kName = "DeleteGroupsRequest";
  using Response = DeleteGroupsResponse;

  std::vector<std::string> groups_names;
  template <class V>
  void visit(V& v) {
    v("groups_names", groups_names);
  }
};

struct DeleteGroupsResponse {
  static constexpr ApiKey kKey = ApiKey::delete_groups;
  static constexpr const char* kName = "DeleteGroupsResponse";

  struct DeletableGroupResult {
    std::string group_id;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("group_id", group_id);
      v("error_code", error_code);
      v("error_message", error_message, since(3));
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<DeletableGroupResult> results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("results", results);
  }
};

}  // namespace ordeal::wire

// DescribeAcls (29), CreateAcls (30) and DeleteAcls (31).
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

enum class AclResourceType : std::int8_t {
  unknown,
  any,
  topic,
  group,
  cluster,
  transactional_id,
  delegation_token,
  user
};
enum class AclPatternType : std::int8_t { unknown, any, match, literal, prefixed };
enum class AclPermission : std::int8_t { unknown, any, deny, allow };
enum class AclOperation : std::int8_t {
  unknown,
  any,
  all,
  read,
  write,
  create,
  remove,
  alter,
  describe,
  cluster_action,
  describe_configs,
  alter_configs,
  idempotent_write,
  create_tokens,
  describe_tokens,
  two_phase_commit,
};

struct AclBinding {
  AclResourceType resource_type = AclResourceType::unknown;
  std::string resource_name;
  AclPatternType pattern_type = AclPatternType::unknown;
  std::string principal;
  std::string host;
  AclOperation operation = AclOperation::unknown;
  AclPermission permission_type = AclPermission::unknown;
  auto operator<=>(const AclBinding&) const = default;
  template <class V>
  void visit(V& v) {
    v("resource_type", resource_type);
    v("resource_name", resource_name);
    v("pattern_type", pattern_type);
    v("principal", principal);
    v("host", host);
    v("operation", operation);
    v("permission_type", permission_type);
  }
};

// A null name, principal or host matches any.
struct AclFilter {
  AclResourceType resource_type = AclResourceType::unknown;
  std::optional<std::string> resource_name;
  AclPatternType pattern_type = AclPatternType::unknown;
  std::optional<std::string> principal;
  std::optional<std::string> host;
  AclOperation operation = AclOperation::unknown;
  AclPermission permission_type = AclPermission::unknown;
  template <class V>
  void visit(V& v) {
    v("resource_type", resource_type);
    v("resource_name", resource_name);
    v("pattern_type", pattern_type);
    v("principal", principal);
    v("host", host);
    v("operation", operation);
    v("permission_type", permission_type);
  }
};

// Kafka treats a request with such an element as malformed.
inline constexpr auto kHasUnknownElement = [](const auto& acl) {
  return acl.resource_type == AclResourceType::unknown || acl.pattern_type == AclPatternType::unknown ||
         acl.operation == AclOperation::unknown || acl.permission_type == AclPermission::unknown;
};

struct DescribeAclsResponse {
  static constexpr ApiKey kKey = ApiKey::describe_acls;
  static constexpr const char* kName = "DescribeAclsResponse";

  struct Entry {
    std::string principal;
    std::string host;
    AclOperation operation = AclOperation::unknown;
    AclPermission permission_type = AclPermission::unknown;
    template <class V>
    void visit(V& v) {
      v("principal", principal);
      v("host", host);
      v("operation", operation);
      v("permission_type", permission_type);
    }
  };

  struct Resource {
    AclResourceType resource_type = AclResourceType::unknown;
    std::string resource_name;
    AclPatternType pattern_type = AclPatternType::unknown;
    std::vector<Entry> acls;
    template <class V>
    void visit(V& v) {
      v("resource_type", resource_type);
      v("resource_name", resource_name);
      v("pattern_type", pattern_type);
      v("acls", acls);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<Resource> resources;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("resources", resources);
  }
};

struct DescribeAclsRequest {
  static constexpr ApiKey kKey = ApiKey::describe_acls;
  static constexpr const char* kName = "DescribeAclsRequest";
  using Response = DescribeAclsResponse;

  AclFilter filter;
  [[nodiscard]] bool malformed() const { return kHasUnknownElement(filter); }
  template <class V>
  void visit(V& v) {
    filter.visit(v);
  }
};

struct CreateAclsResponse {
  static constexpr ApiKey kKey = ApiKey::create_acls;
  static constexpr const char* kName = "CreateAclsResponse";

  struct Outcome {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Outcome> results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("results", results);
  }
};

struct CreateAclsRequest {
  static constexpr ApiKey kKey = ApiKey::create_acls;
  static constexpr const char* kName = "CreateAclsRequest";
  using Response = CreateAclsResponse;

  std::vector<AclBinding> creations;
  [[nodiscard]] bool malformed() const { return std::ranges::any_of(creations, kHasUnknownElement); }
  template <class V>
  void visit(V& v) {
    v("creations", creations);
  }
};

struct DeleteAclsResponse {
  static constexpr ApiKey kKey = ApiKey::delete_acls;
  static constexpr const char* kName = "DeleteAclsResponse";

  struct Match {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    AclBinding acl;
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      acl.visit(v);
    }
  };

  struct FilterResult {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::vector<Match> matching_acls;
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("matching_acls", matching_acls);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<FilterResult> filter_results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("filter_results", filter_results);
  }
};

struct DeleteAclsRequest {
  static constexpr ApiKey kKey = ApiKey::delete_acls;
  static constexpr const char* kName = "DeleteAclsRequest";
  using Response = DeleteAclsResponse;

  std::vector<AclFilter> filters;
  [[nodiscard]] bool malformed() const { return std::ranges::any_of(filters, kHasUnknownElement); }
  template <class V>
  void visit(V& v) {
    v("filters", filters);
  }
};

}  // namespace ordeal::wire

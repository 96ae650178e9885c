// AlterConfigs (33), which replaces all settings of a resource, and ListConfigResources (74).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct AlterConfigsResponse;

struct AlterConfigsRequest {
  static constexpr ApiKey kKey = ApiKey::alter_configs;
  static constexpr const char* kName = "AlterConfigsRequest";
  using Response = AlterConfigsResponse;

  struct AlterableConfig {
    std::string name;
    std::optional<std::string> value;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("value", value);
    }
  };
  struct AlterConfigsResource {
    std::int8_t resource_type = 0;
    std::string resource_name;
    std::vector<AlterableConfig> configs;
    template <class V>
    void visit(V& v) {
      v("resource_type", resource_type);
      v("resource_name", resource_name);
      v("configs", configs);
    }
  };

  std::vector<AlterConfigsResource> resources;
  bool validate_only = false;
  template <class V>
  void visit(V& v) {
    v("resources", resources);
    v("validate_only", validate_only);
  }
};

struct AlterConfigsResponse {
  static constexpr ApiKey kKey = ApiKey::alter_configs;
  static constexpr const char* kName = "AlterConfigsResponse";

  struct AlterConfigsResourceResponse {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::int8_t resource_type = 0;
    std::string resource_name;
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("resource_type", resource_type);
      v("resource_name", resource_name);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<AlterConfigsResourceResponse> responses;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("responses", responses);
  }
};

struct ListConfigResourcesResponse;

// Version 0 lists only client metrics subscriptions.
struct ListConfigResourcesRequest {
  static constexpr ApiKey kKey = ApiKey::list_config_resources;
  static constexpr const char* kName = "ListConfigResourcesRequest";
  using Response = ListConfigResourcesResponse;

  std::vector<std::int8_t> resource_types;  // none: all
  template <class V>
  void visit(V& v) {
    v("resource_types", resource_types, since(1));
  }
};

struct ListConfigResourcesResponse {
  static constexpr ApiKey kKey = ApiKey::list_config_resources;
  static constexpr const char* kName = "ListConfigResourcesResponse";

  struct ConfigResource {
    std::string resource_name;
    std::int8_t resource_type = 16;
    template <class V>
    void visit(V& v) {
      v("resource_name", resource_name);
      v("resource_type", resource_type, since(1));
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::vector<ConfigResource> config_resources;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("config_resources", config_resources);
  }
};

}  // namespace ordeal::wire

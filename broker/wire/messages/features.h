// UpdateFeatures (57), and UnregisterBroker (64).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

enum class FeatureUpgrade : std::int8_t { unknown = 0, upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };

struct UpdateFeaturesResponse;

struct UpdateFeaturesRequest {
  static constexpr ApiKey kKey = ApiKey::update_features;
  static constexpr const char* kName = "UpdateFeaturesRequest";
  using Response = UpdateFeaturesResponse;

  struct FeatureUpdateKey {
    std::string feature;
    std::int16_t max_version_level = 0;  // 0: disable the feature
    bool allow_downgrade = false;
    std::int8_t upgrade_type = 1;
    template <class V>
    void visit(V& v) {
      v("feature", feature);
      v("max_version_level", max_version_level);
      v("allow_downgrade", allow_downgrade, versions(0, 0));
      v("upgrade_type", upgrade_type, since(1));
    }
  };

  std::int32_t timeout_ms = 60000;
  std::vector<FeatureUpdateKey> feature_updates;
  bool validate_only = false;
  template <class V>
  void visit(V& v) {
    v("timeout_ms", timeout_ms);
    v("feature_updates", feature_updates);
    v("validate_only", validate_only, since(1));
  }
};

struct UpdateFeaturesResponse {
  static constexpr ApiKey kKey = ApiKey::update_features;
  static constexpr const char* kName = "UpdateFeaturesResponse";

  struct UpdatableFeatureResult {
    std::string feature;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("feature", feature);
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<UpdatableFeatureResult> results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("results", results, versions(0, 1));
  }
};

struct UnregisterBrokerResponse;

struct UnregisterBrokerRequest {
  static constexpr ApiKey kKey = ApiKey::unregister_broker;
  static constexpr const char* kName = "UnregisterBrokerRequest";
  using Response = UnregisterBrokerResponse;

  std::int32_t broker_id = 0;
  template <class V>
  void visit(V& v) {
    v("broker_id", broker_id);
  }
};

struct UnregisterBrokerResponse {
  static constexpr ApiKey kKey = ApiKey::unregister_broker;
  static constexpr const char* kName = "UnregisterBrokerResponse";

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
  }
};

}  // namespace ordeal::wire

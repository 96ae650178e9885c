// DescribeClientQuotas (48) and AlterClientQuotas (49).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

enum class QuotaMatch : std::int8_t { exact, default_entity, any };

struct QuotaEntityPart {
  std::string entity_type;
  std::optional<std::string> entity_name;  // null selects the default entity
  template <class V>
  void visit(V& v) {
    v("entity_type", entity_type);
    v("entity_name", entity_name);
  }
};

struct DescribeClientQuotasResponse {
  static constexpr ApiKey kKey = ApiKey::describe_client_quotas;
  static constexpr const char* kName = "DescribeClientQuotasResponse";

  struct Value {
    std::string key;
    double value = 0;
    template <class V>
    void visit(V& v) {
      v("key", key);
      v("value", value);
    }
  };

  struct Entry {
    std::vector<QuotaEntityPart> entity;
    std::vector<Value> values;
    template <class V>
    void visit(V& v) {
      v("entity", entity);
      v("values", values);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::optional<std::vector<Entry>> entries;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("entries", entries);
  }
};

struct DescribeClientQuotasRequest {
  static constexpr ApiKey kKey = ApiKey::describe_client_quotas;
  static constexpr const char* kName = "DescribeClientQuotasRequest";
  using Response = DescribeClientQuotasResponse;

  struct Component {
    std::string entity_type;
    QuotaMatch match_type = QuotaMatch::exact;
    std::optional<std::string> match;
    template <class V>
    void visit(V& v) {
      v("entity_type", entity_type);
      v("match_type", match_type);
      v("match", match);
    }
  };

  std::vector<Component> components;
  bool strict = false;
  template <class V>
  void visit(V& v) {
    v("components", components);
    v("strict", strict);
  }
};

struct AlterClientQuotasResponse {
  static constexpr ApiKey kKey = ApiKey::alter_client_quotas;
  static constexpr const char* kName = "AlterClientQuotasResponse";

  struct Entry {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::vector<QuotaEntityPart> entity;
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("entity", entity);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Entry> entries;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("entries", entries);
  }
};

struct AlterClientQuotasRequest {
  static constexpr ApiKey kKey = ApiKey::alter_client_quotas;
  static constexpr const char* kName = "AlterClientQuotasRequest";
  using Response = AlterClientQuotasResponse;

  struct Op {
    std::string key;
    double value = 0;
    bool remove = false;
    template <class V>
    void visit(V& v) {
      v("key", key);
      v("value", value);
      v("remove", remove);
    }
  };

  struct Entry {
    std::vector<QuotaEntityPart> entity;
    std::vector<Op> ops;
    template <class V>
    void visit(V& v) {
      v("entity", entity);
      v("ops", ops);
    }
  };

  std::vector<Entry> entries;
  bool validate_only = false;
  template <class V>
  void visit(V& v) {
    v("entries", entries);
    v("validate_only", validate_only);
  }
};

}  // namespace ordeal::wire

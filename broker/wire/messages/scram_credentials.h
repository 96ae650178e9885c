// DescribeUserScramCredentials (50) and AlterUserScramCredentials (51). Mechanism 1 is SCRAM-SHA-256, and 2 is
// SCRAM-SHA-512.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct DescribeUserScramCredentialsResponse {
  static constexpr ApiKey kKey = ApiKey::describe_user_scram_credentials;
  static constexpr const char* kName = "DescribeUserScramCredentialsResponse";

  struct Credential {
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
    template <class V>
    void visit(V& v) {
      v("mechanism", mechanism);
      v("iterations", iterations);
    }
  };

  struct User {
    std::string user;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::vector<Credential> credential_infos;
    template <class V>
    void visit(V& v) {
      v("user", user);
      v("error_code", error_code);
      v("error_message", error_message);
      v("credential_infos", credential_infos);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<User> results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("results", results);
  }
};

struct DescribeUserScramCredentialsRequest {
  static constexpr ApiKey kKey = ApiKey::describe_user_scram_credentials;
  static constexpr const char* kName = "DescribeUserScramCredentialsRequest";
  using Response = DescribeUserScramCredentialsResponse;

  struct User {
    std::string name;
    template <class V>
    void visit(V& v) {
      v("name", name);
    }
  };

  std::optional<std::vector<User>> users;  // null or empty selects all
  template <class V>
  void visit(V& v) {
    v("users", users);
  }
};

struct AlterUserScramCredentialsResponse {
  static constexpr ApiKey kKey = ApiKey::alter_user_scram_credentials;
  static constexpr const char* kName = "AlterUserScramCredentialsResponse";

  struct User {
    std::string user;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("user", user);
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<User> results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("results", results);
  }
};

struct AlterUserScramCredentialsRequest {
  static constexpr ApiKey kKey = ApiKey::alter_user_scram_credentials;
  static constexpr const char* kName = "AlterUserScramCredentialsRequest";
  using Response = AlterUserScramCredentialsResponse;

  struct Deletion {
    std::string name;
    std::int8_t mechanism = 0;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("mechanism", mechanism);
    }
  };

  struct Upsertion {
    std::string name;
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
    Slice salt;
    Slice salted_password;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("mechanism", mechanism);
      v("iterations", iterations);
      v("salt", salt);
      v("salted_password", salted_password);
    }
  };

  std::vector<Deletion> deletions;
  std::vector<Upsertion> upsertions;
  template <class V>
  void visit(V& v) {
    v("deletions", deletions);
    v("upsertions", upsertions);
  }
};

}  // namespace ordeal::wire

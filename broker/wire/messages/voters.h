// AddRaftVoter (key 80) and RemoveRaftVoter (key 81): changes of the metadata quorum (KIP-853).
#pragma once

#include <optional>

#include "broker/base/types.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct RaftVoterResult {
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

struct AddRaftVoterResponse : RaftVoterResult {
  static constexpr ApiKey kKey = ApiKey::add_raft_voter;
  static constexpr const char* kName = "AddRaftVoterResponse";
};

struct AddRaftVoterRequest {
  static constexpr ApiKey kKey = ApiKey::add_raft_voter;
  static constexpr const char* kName = "AddRaftVoterRequest";
  using Response = AddRaftVoterResponse;

  struct Listener {
    std::string name;
    std::string host;
    std::uint16_t port = 0;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("host", host);
      v("port", port);
    }
  };

  std::optional<std::string> cluster_id;
  std::int32_t timeout_ms = 0;
  std::int32_t voter_id = 0;
  Uuid voter_directory_id;
  std::vector<Listener> listeners;
  bool ack_when_committed = true;
  template <class V>
  void visit(V& v) {
    v("cluster_id", cluster_id);
    v("timeout_ms", timeout_ms);
    v("voter_id", voter_id);
    v("voter_directory_id", voter_directory_id);
    v("listeners", listeners);
    v("ack_when_committed", ack_when_committed, since(1));
  }
};

struct RemoveRaftVoterResponse : RaftVoterResult {
  static constexpr ApiKey kKey = ApiKey::remove_raft_voter;
  static constexpr const char* kName = "RemoveRaftVoterResponse";
};

struct RemoveRaftVoterRequest {
  static constexpr ApiKey kKey = ApiKey::remove_raft_voter;
  static constexpr const char* kName = "RemoveRaftVoterRequest";
  using Response = RemoveRaftVoterResponse;

  std::optional<std::string> cluster_id;
  std::int32_t voter_id = 0;
  Uuid voter_directory_id;
  template <class V>
  void visit(V& v) {
    v("cluster_id", cluster_id);
    v("voter_id", voter_id);
    v("voter_directory_id", voter_directory_id);
  }
};

}  // namespace ordeal::wire

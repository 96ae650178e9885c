// Collects one broker's responses about its replicas, using the function names of scripts.
//
// Followers also respond, both to Kafka's "debugging replica" and to a consumer (KIP-392).
#pragma once

#include <map>
#include <nlohmann/json.hpp>

#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/offsets.h"

namespace ordeal::watch {

inline constexpr std::int32_t kDebuggingReplica = -2;

class NodeState {
 public:
  explicit NodeState(NodeId node) : node_(node) {}

  // Each response determines the next request.
  wire::ListOffsetsRequest take(const wire::MetadataResponse& cluster);
  wire::FetchRequest take(const wire::ListOffsetsResponse& ends);
  void take(const wire::FetchResponse& marks);
  [[nodiscard]] const nlohmann::json& state() const { return state_; }

 private:
  nlohmann::json& row(const std::string& topic, PartitionId partition);

  NodeId node_;
  std::map<std::string, Uuid> ids_;
  nlohmann::json state_ = nlohmann::json::object();
};

}  // namespace ordeal::watch

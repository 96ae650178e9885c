// Records the Fetch requests and responses with which brokers replicate one topic (docs/internals/nemesis.md).
#pragma once

#include <array>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "broker/wire/messages/fetch.h"
#include "faults/real/messages/conversation.h"

namespace ordeal::nemesis {

struct TappedTopic {
  std::string name;  // if it is empty, nothing is recorded
  Uuid id;
  std::function<void(const nlohmann::json&)> record;
};

// Observes one connection. The caller passes it all bytes before it forwards them, so that a message is recorded
// before it has any effect.
class FetchTap {
 public:
  // Each row begins as a copy of `route`.
  FetchTap(const TappedTopic& topic, nlohmann::json route) : topic_(&topic), route_(std::move(route)) {}

  void received(Side from, ByteView bytes, Instant now);

 private:
  using Positions = std::map<PartitionId, wire::FetchRequest::FetchPartition>;
  struct Pending {
    std::int16_t version = 0;
    Positions positions;
  };

  Status on_request(const Slice& frame);
  Status on_response(const Slice& frame);
  [[nodiscard]] bool is_tapped(const std::string& name, const Uuid& id) const;
  void record(nlohmann::json row) const;

  const TappedTopic* topic_;
  nlohmann::json route_;
  std::array<Bytes, 2> incomplete_;        // by side
  std::array<std::size_t, 2> unwanted_{};  // the remaining bytes of a frame that began before the topic was chosen
  bool has_frames_ = true;
  std::string positions_of_;                 // the topic, which may be replaced
  Positions session_;                        // an incremental request omits the unchanged partitions
  std::map<std::int32_t, Pending> pending_;  // by correlation id
};

}  // namespace ordeal::nemesis

// The records of consumer groups (KIP-848) in __consumer_offsets, in Kafka's schemas.
//
// The topics that a pattern matches (Kafka's key 16) are not written, because they can be derived from the metadata.
// A streams group (KIP-1071) has the same records, with tagged fields of our own, and Kafka's record of its topology.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/wire/messages/streams_groups.h"

namespace ordeal::coord::group {

struct TopicIdPartition {
  Uuid topic;
  PartitionId partition = 0;
  auto operator<=>(const TopicIdPartition&) const = default;
};
using Partitions = std::set<TopicIdPartition>;
using HeldPartitions = std::map<TopicIdPartition, std::int32_t>;  // with the member epoch of each assignment

Partitions partitions_of(const HeldPartitions& held);
Partitions partitions_of(const std::vector<wire::PartitionsOfTopic>& topics);
std::vector<wire::PartitionsOfTopic> by_topic(const Partitions& partitions);

struct ConsumerKey {
  enum class Kind : std::uint8_t {
    group_epoch = 3,
    member = 5,
    target_epoch = 6,
    target = 7,
    assignment = 8,
    application = 23
  };
  Kind kind = Kind::group_epoch;
  std::string group;
  std::string member;  // empty for group-level keys

  // Returns the kind for a key's version prefix, or nullopt for any other key.
  static std::optional<Kind> kind_of(std::int16_t version);
  [[nodiscard]] bool names_member() const {
    return kind == Kind::member || kind == Kind::target || kind == Kind::assignment;
  }
  [[nodiscard]] Bytes bytes() const;
  auto operator<=>(const ConsumerKey&) const = default;
};

// Increases whenever the membership or a subscription changes.
struct GroupEpoch {
  std::int32_t epoch = 1;
  std::int64_t topics_hash = 0;  // of the subscribed topics and their sizes
  bool is_ready = true;          // false while a streams group lacks the topics that it needs
};

// The group epoch that the targets were computed for.
struct TargetEpoch {
  std::int32_t epoch = 1;
  WallMs made_at = 0;  // 0: never
};

// The metadata of a member that uses the classic protocol.
struct ClassicMetadata {
  struct Offer {
    std::string name;
    Slice metadata;
    bool operator==(const Offer& other) const {
      return name == other.name && std::ranges::equal(metadata.view, other.metadata.view);
    }
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("metadata", metadata);
    }
  };
  std::int32_t session_timeout_ms = 0;
  std::vector<Offer> protocols;  // not empty
  bool operator==(const ClassicMetadata&) const = default;
  template <class V>
  void visit(V& v) {
    v("session_timeout_ms", session_timeout_ms);
    v("protocols", protocols);
  }
};

// What makes a group a streams group.
struct Application {
  wire::StreamsTopology topology;  // valid and sorted
  std::string shut_down_by;        // the member that has requested it; cleared when the group is empty
  template <class V>
  void visit(V& v) {
    topology.visit(v);
    v.tagged(10000, "shut_down_by", shut_down_by, wire::kAllVersions);  // Kafka does not persist it
  }
};

// The metadata of a member of a streams group.
struct StreamsMetadata {
  std::int32_t topology_epoch = -1;
  std::string process_id;
  std::optional<wire::UserEndpoint> user_endpoint;
  std::vector<wire::KeyValue> client_tags;  // sorted
  bool operator==(const StreamsMetadata&) const = default;
  template <class V>
  void visit(V& v) {
    v("topology_epoch", topology_epoch);
    v("process_id", process_id);
    v("user_endpoint", user_endpoint);
    v("client_tags", client_tags);
  }
};

struct ConsumerMember {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> topics;          // sorted and unique
  std::optional<std::string> pattern = "";  // null or empty: none
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<ClassicMetadata> classic;
  std::vector<Uuid> denied;  // the topics that match the pattern, but that the member may not read
  std::optional<StreamsMetadata> streams;

  void subscribe(std::vector<std::string> names);
  // Takes over the fields that the heartbeats of both protocols have.
  template <class Heartbeat>
  void note(const Heartbeat& request, const std::string& id_of_client, const std::string& host) {
    if (request.instance_id) instance_id = request.instance_id;
    if (request.rack_id) rack_id = request.rack_id;
    if (request.rebalance_timeout_ms != -1) rebalance_timeout_ms = request.rebalance_timeout_ms;
    client_id = id_of_client;
    client_host = host;
  }
  bool operator==(const ConsumerMember&) const = default;
  template <class V>
  void visit(V& v) {
    v("instance_id", instance_id);
    v("rack_id", rack_id);
    v("client_id", client_id);
    v("client_host", client_host);
    v("topics", topics);
    v("pattern", pattern);
    v("rebalance_timeout_ms", rebalance_timeout_ms);
    v("assignor", assignor);
    v.tagged(0, "classic", classic, wire::kAllVersions);
    v.tagged(10000, "denied", denied, wire::kAllVersions);  // Kafka has neither this field nor the next
    v.tagged(10001, "streams", streams, wire::kAllVersions);
  }
};

// A member's progress towards its target.
struct CurrentAssignment {
  enum class Progress : std::uint8_t {
    stable = 0,
    unrevoked = 1,  // it stays in its epoch until it has revoked `revoking`
    unreleased = 2  // other members hold part of its target
  };
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = -1;  // the epoch that it sends if the last response was lost
  Progress progress = Progress::stable;
  HeldPartitions assigned;
  HeldPartitions revoking;

  [[nodiscard]] std::optional<std::int32_t> given_in(const TopicIdPartition& partition) const;  // nullopt: not held
  bool operator==(const CurrentAssignment&) const = default;
};

Bytes value_bytes(const GroupEpoch& value);
Bytes value_bytes(const TargetEpoch& value);
Bytes value_bytes(const ConsumerMember& value);
Bytes value_bytes(const Partitions& value);
Bytes value_bytes(const CurrentAssignment& value);
Bytes value_bytes(const Application& value);

// Fails with Errc::corrupt for invalid bytes, and with Errc::unsupported for a version newer than this broker.
Status read_value(ByteView bytes, GroupEpoch& value);
Status read_value(ByteView bytes, TargetEpoch& value);
Status read_value(ByteView bytes, ConsumerMember& value);
Status read_value(ByteView bytes, Partitions& value);
Status read_value(ByteView bytes, CurrentAssignment& value);
Status read_value(ByteView bytes, Application& value);

}  // namespace ordeal::coord::group

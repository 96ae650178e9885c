// The records of consumer groups (KIP-848) in __consumer_offsets, in Kafka's schemas.
//
// The topics that a pattern matches (Kafka's key 16) are not written, because they can be derived from the metadata.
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
#include "broker/wire/messages/consumer_groups.h"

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
  enum class Kind : std::uint8_t { group_epoch = 3, member = 5, target_epoch = 6, target = 7, assignment = 8 };
  Kind kind = Kind::group_epoch;
  std::string group;
  std::string member;  // empty for group-level keys

  // Returns the kind for a key's version prefix, or nullopt for any other key.
  static std::optional<Kind> kind_of(std::int16_t version);
  [[nodiscard]] bool names_member() const { return kind != Kind::group_epoch && kind != Kind::target_epoch; }
  [[nodiscard]] Bytes bytes() const;
  auto operator<=>(const ConsumerKey&) const = default;
};

// Increases whenever the membership or a subscription changes.
struct GroupEpoch {
  std::int32_t epoch = 1;
  std::int64_t topics_hash = 0;  // of the subscribed topics and their sizes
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

  void subscribe(std::vector<std::string> names);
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
    v.tagged(10000, "denied", denied, wire::kAllVersions);  // Kafka has no such field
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

// Fails with Errc::corrupt for invalid bytes, and with Errc::unsupported for a version newer than this broker.
Status read_value(ByteView bytes, GroupEpoch& value);
Status read_value(ByteView bytes, TargetEpoch& value);
Status read_value(ByteView bytes, ConsumerMember& value);
Status read_value(ByteView bytes, Partitions& value);
Status read_value(ByteView bytes, CurrentAssignment& value);

}  // namespace ordeal::coord::group

// What members of a classic consumer group tell each other through their coordinator: Kafka's ConsumerProtocol.
//
// A member's subscription (its JoinGroup metadata) and its assignment (its SyncGroup answer), versions 0 to 3, in
// Kafka's bytes, so that our members share a group with those of any other client. Versions above 3 are read as 3: what
// they added lies behind what is read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::wire {

inline constexpr std::int16_t kConsumerProtocolVersion = 3;
inline constexpr std::int32_t kNoGeneration = -1;

struct Subscription {
  std::vector<std::string> topics;
  std::optional<Bytes> user_data;
  std::vector<TopicPartition> owned;        // from version 1: what the member still holds
  std::int32_t generation = kNoGeneration;  // from version 2: in which generation it was given them
  std::optional<std::string> rack;          // from version 3
  bool operator==(const Subscription&) const = default;
};

struct Assignment {
  std::vector<TopicPartition> partitions;
  std::optional<Bytes> user_data;
  bool operator==(const Assignment&) const = default;
};

Bytes encode_subscription(const Subscription& subscription, std::int16_t version = kConsumerProtocolVersion);
Result<Subscription> decode_subscription(ByteView bytes);
Bytes encode_assignment(const Assignment& assignment, std::int16_t version = kConsumerProtocolVersion);
// No bytes at all are an assignment of nothing: what a coordinator answers to members that the leader forgot.
Result<Assignment> decode_assignment(ByteView bytes);

// The user data of Kafka's cooperative sticky assignor: the generation, for subscriptions too old to carry it.
Bytes encode_generation(std::int32_t generation);
// The generation in which a subscription's partitions were owned, wherever its version keeps it.
std::int32_t claimed_generation(const Subscription& subscription);

}  // namespace ordeal::wire

// Keys and values of __consumer_offsets, in Kafka's own schemas, so that Kafka's tools read our logs and we could read
// Kafka's.
//
// A key begins with its version, which also says what it is: 0 and 1 a committed offset, 2 a classic group; those
// of the newer groups are in consumer/ and share/. Whoever replays passes over the others. Values begin with their
// version; every version Kafka has ever written is read (a field a version lacks means "none"), the newest is written.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/coord/group/consumer/consumer_records.h"
#include "broker/coord/group/share/share_records.h"
#include "broker/coord/shard.h"

namespace ordeal::coord::group {

struct OffsetKey {
  std::string group;
  std::string topic;
  PartitionId partition = 0;
  auto operator<=>(const OffsetKey&) const = default;
};

struct OffsetValue {
  Offset offset = kNoOffset;
  LeaderEpoch leader_epoch = kNoEpoch;
  std::string metadata;
  WallMs commit_timestamp = kNoTimestamp;
  std::optional<WallMs> expire_timestamp;  // only of commits with a retention time of their own (versions 2 to 4)
  Uuid topic_id;                           // zero: not known
  bool operator==(const OffsetValue&) const = default;
};

struct MemberValue {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  std::int32_t rebalance_timeout_ms = 0;
  std::int32_t session_timeout_ms = 0;
  Bytes subscription;
  Bytes assignment;
  bool operator==(const MemberValue&) const = default;
};

struct GroupValue {
  std::string protocol_type;
  std::int32_t generation = 0;
  std::optional<std::string> protocol;
  std::optional<std::string> leader;  // none although there are members: a round is due
  WallMs state_timestamp = kNoTimestamp;
  std::vector<MemberValue> members;  // by member id
  bool operator==(const GroupValue&) const = default;
};

Record offset_record(const OffsetKey& key, const OffsetValue& value);
Record offset_tombstone(const OffsetKey& key);
Record group_record(const std::string& group, const GroupValue& value);
Record group_tombstone(const std::string& group);

struct GroupKey {
  std::string group;
};
struct UnknownKey {
  std::int16_t version = 0;
};
using Key = std::variant<OffsetKey, GroupKey, ConsumerKey, ShareKey, UnknownKey>;

// Errc::corrupt: damaged; Errc::unsupported: a version of a value that came after this broker.
Result<Key> read_key(ByteView bytes);
Result<OffsetValue> read_offset_value(ByteView bytes);
Result<GroupValue> read_group_value(ByteView bytes);

// The topics of a consumer's subscription (the metadata of protocol type "consumer"), sorted; nullopt: not readable.
std::optional<std::vector<std::string>> subscribed_topics(ByteView metadata);

}  // namespace ordeal::coord::group

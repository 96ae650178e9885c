// The records of share groups (KIP-932) in __consumer_offsets.
//
// Members, epochs and assignments use Kafka's schemas. Targets are not written, because a coordinator recomputes them.
// Share-partition state, which Kafka stores in a separate topic, uses a key that Kafka's tools ignore.
#pragma once

#include "broker/coord/group/consumer/consumer_records.h"
#include "broker/wire/messages/share_state.h"

namespace ordeal::coord::group {

struct ShareKey {
  enum class Kind : std::int16_t { member = 10, group_epoch = 11, assignment = 14, state = 1000 };
  Kind kind = Kind::group_epoch;
  std::string group;
  std::string member;   // of a member or an assignment
  TopicIdPartition at;  // of a state

  // Returns nullopt for a key of another kind, and Errc::corrupt for invalid bytes.
  static Result<std::optional<ShareKey>> read(ByteView bytes);
  [[nodiscard]] Bytes bytes() const;
};

struct ShareEpoch {
  std::int32_t epoch = 1;
  std::int64_t topics_hash = 0;  // of the subscribed topics, as far as they have a state
  template <class V>
  void visit(V& v) {
    v("epoch", epoch);
    v("topics_hash", topics_hash);
  }
};

struct ShareMember {
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> topics;  // sorted and unique
  bool operator==(const ShareMember&) const = default;
  template <class V>
  void visit(V& v) {
    v("rack_id", rack_id);
    v("client_id", client_id);
    v("client_host", client_host);
    v("topics", topics);
  }
};

struct ShareAssignment {
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = -1;  // the epoch that it sends if the last response was lost
  Partitions assigned;
};

// The persisted state of one share-partition. Locks are not persisted.
struct ShareState {
  std::string topic;
  std::int32_t state_epoch = 0;  // changes whenever the start offset is set
  LeaderEpoch leader_epoch = 0;  // of the last leader that read it; earlier leaders may not write
  Offset start = kNoOffset;      // earlier records are settled; kNoOffset until a leader chooses it
  // Ascending from `start`. A record outside these batches has never been released or settled.
  std::vector<wire::ShareStateBatch> batches;

  // Merges in a leader's state. The merge is monotonic, so writes may be duplicated or reordered: the start offset and
  // delivery counts only increase, and settled records stay settled.
  void join(Offset other_start, const std::vector<wire::ShareStateBatch>& other_batches);
  [[nodiscard]] std::int64_t settled() const;  // records from `start` on
  bool operator==(const ShareState&) const = default;
};

// Whether the batches ascend from `start` and have only states that may be persisted.
bool well_formed(Offset start, const std::vector<wire::ShareStateBatch>& batches);

Bytes value_bytes(const ShareEpoch& value);
Bytes value_bytes(const ShareMember& value);
Bytes value_bytes(const ShareAssignment& value);
Bytes value_bytes(const ShareState& value);

// Fails with Errc::corrupt for invalid bytes, and with Errc::unsupported for a version newer than this broker.
Status read_value(ByteView bytes, ShareEpoch& value);
Status read_value(ByteView bytes, ShareMember& value);
Status read_value(ByteView bytes, ShareAssignment& value);
Status read_value(ByteView bytes, ShareState& value);

}  // namespace ordeal::coord::group

// The records of share groups (KIP-932) in __consumer_offsets.
//
// Members, epochs and assignments have Kafka's schemas. Targets are not written: a coordinator makes them anew. The
// state of a queue, which Kafka keeps in a topic of its own, has a key that Kafka's tools pass over.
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

  // Nullopt: a key of something else. Errc::corrupt: damaged.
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
  std::vector<std::string> topics;  // sorted, each once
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
  std::int32_t previous_epoch = -1;  // what it still says if the last answer to it was lost
  Partitions assigned;
};

// What is kept of one partition as the queue of one group. Locks are not.
struct ShareState {
  std::string topic;
  std::int32_t state_epoch = 0;  // another one whenever the offset is set
  LeaderEpoch leader_epoch = 0;  // of the last leader that read it: those before it may not write
  Offset start = kNoOffset;      // all before it is settled; none: no leader has chosen yet
  // From `start` on, ascending. What is in none of them was never given back, nor settled.
  std::vector<wire::ShareStateBatch> batches;

  // Adds what a leader knows. Nothing is taken back, so writes may come twice and in any order: the start and delivery
  // counts only rise, and what is settled stays so.
  void join(Offset other_start, const std::vector<wire::ShareStateBatch>& other_batches);
  [[nodiscard]] std::int64_t settled() const;  // records from `start` on
  bool operator==(const ShareState&) const = default;
};

// Ascending from `start` on, with states that are kept.
bool well_formed(Offset start, const std::vector<wire::ShareStateBatch>& batches);

Bytes value_bytes(const ShareEpoch& value);
Bytes value_bytes(const ShareMember& value);
Bytes value_bytes(const ShareAssignment& value);
Bytes value_bytes(const ShareState& value);

// Errc::corrupt: damaged; Errc::unsupported: of a version that came after this broker.
Status read_value(ByteView bytes, ShareEpoch& value);
Status read_value(ByteView bytes, ShareMember& value);
Status read_value(ByteView bytes, ShareAssignment& value);
Status read_value(ByteView bytes, ShareState& value);

}  // namespace ordeal::coord::group

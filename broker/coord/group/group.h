// One group: its classic members and where the rebalance protocol stands with them; and, beside it, what the log says.
// Or it is a consumer group (KIP-848), and has no classic members but those in `consumer`.
//
// `durable`, `consumer`, `offsets` and `staged` are what replaying records makes of them, and change in no other way.
// The rest is the protocol's own: it begins anew, from those, when a coordinator takes the group over.
//
// States (as Kafka names them): Empty (no members) -> PreparingRebalance (members are joining) -> CompletingRebalance
// (everybody has the new generation, the leader's assignment is awaited) -> Stable. A group that does not exist is
// Dead.
//
// Invariants
//   - CompletingRebalance and Stable have members, a leader among them and a protocol that all of them support.
//   - Stable: `durable` has this generation, these members and these assignments.
//   - The generation never falls.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/types.h"
#include "broker/coord/group/consumer/change.h"
#include "broker/coord/group/records.h"
#include "broker/coord/shard.h"

namespace ordeal::coord::group {

inline constexpr std::string_view kConsumerProtocol = "consumer";

enum class State { empty, preparing_rebalance, completing_rebalance, stable, dead };
std::string_view state_name(State state);  // "PreparingRebalance"

struct Protocol {
  std::string name;
  Bytes metadata;
  bool operator==(const Protocol&) const = default;
};

struct Member {
  std::string id;
  std::optional<std::string> instance_id;  // set: a static member
  std::string client_id;
  std::string client_host;
  Duration session_timeout{};
  Duration rebalance_timeout{};
  std::vector<Protocol> protocols;  // its favourite comes first
  Bytes assignment;

  Token join = 0;            // its JoinGroup that waits for the round to end
  Token sync = 0;            // its SyncGroup that waits for the leader's
  Instant deadline{};        // without a sign of life until then it is out; rests while it waits
  bool never_synced = true;  // new in this group: whether somebody is there at all is not known
  bool sync_due = false;     // has not asked for its assignment of this generation

  const Bytes* metadata_for(std::string_view protocol) const;  // nullptr: does not support it
};

// An offset committed inside a transaction that is still open.
struct Staged {
  OffsetValue value;
  ProducerEpoch producer_epoch = -1;
  std::uint64_t order = 0;  // among the records of this key
  bool overtaken = false;   // a later record of the same key counts already: this one never will
};

struct Group {
  std::string id;

  // ---- What the log says.
  std::optional<GroupValue> durable;
  ConsumerGroup consumer;
  std::map<TopicPartition, OffsetValue> offsets;
  std::map<TopicPartition, std::map<ProducerId, Staged>> staged;

  // ---- The protocol.
  State state = State::empty;
  std::int32_t generation = 0;
  std::string protocol_type;  // empty: nobody ever joined; only offsets are kept here
  std::optional<std::string> protocol;
  std::optional<std::string> leader;
  std::map<std::string, Member> members;              // by id
  std::map<std::string, std::string> static_members;  // instance id -> member id
  std::map<std::string, Instant> invited;             // ids given out (MEMBER_ID_REQUIRED) and until when
  WallMs state_timestamp = kNoTimestamp;
  std::optional<std::set<std::string>> subscription;  // of all members of this generation; nullopt: not known
  std::optional<Instant> round_ends;                  // PreparingRebalance: not waiting for members any longer
  std::optional<Duration> initial_delay_left;         // a first round: it may be put off by so much more
  bool joined_in_delay = false;                       // somebody new came while a first round was put off
  std::optional<Instant> sync_ends;                   // CompletingRebalance: not waiting for SyncGroups any longer
  std::optional<Instant> scheduled;                   // its place among the shard's timers
  ConsumerWatch watch;

  bool is(State wanted) const { return state == wanted; }
  // With both, a release that passes over consumer groups has made a classic one of it since.
  bool is_consumer() const { return consumer.exists() && !durable; }
  bool is_streams() const { return is_consumer() && consumer.is_streams(); }
  bool has_consumers() const { return is_consumer() && !consumer.members().empty(); }
  bool is_leader(const std::string& member) const { return leader && *leader == member; }
  Member* member(const std::string& member_id);
  const Member* member(const std::string& member_id) const;
  const std::string* static_member(const std::string& instance_id) const;  // its member id; nullptr: none

  // Neither in the log nor with anybody in it: need not exist.
  bool blank() const;
  bool has_staged(const TopicPartition& key) const { return staged.contains(key); }
  // The ids of the topics of that name for which each partition has a committed or staged offset.
  std::map<PartitionId, std::set<Uuid>> topic_ids_of_offsets(const std::string& topic) const;
  // An offset committed by the record of that order counts: those staged before it never will.
  void overtake(const TopicPartition& key, std::uint64_t order);

  void add(Member member);  // the first one brings the protocol type and leads
  void remove(const std::string& member_id);
  bool accepts(const std::string& type, const std::vector<Protocol>& protocols) const;
  std::string select_protocol() const;  // by votes; needs members
  // False: there is nobody who has joined this round and could lead.
  bool elect_joined_leader();
  bool all_joined() const;
  std::size_t waiting_to_join() const;
  Duration longest_rebalance_timeout() const;
  void enter(State next, WallMs wall);
  void subscribe();  // works `subscription` out anew, from the members and the protocol
  bool subscribed_to(const std::string& topic) const;  // true when in doubt

  GroupValue value() const;   // what is to be written about it
  void restore(Instant now);  // from `durable`, when a coordinator takes over
  void forget_classic();      // it is a consumer group now
  std::optional<Instant> next_deadline() const;
};

}  // namespace ordeal::coord::group

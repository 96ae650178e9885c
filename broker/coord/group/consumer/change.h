// Applies the KIP-848 steps for one event to a consumer group tentatively, then rolls them back.
//
// Each step sees the effects of the earlier ones. When the change ends, the group is restored. write() has put the
// difference into a batch, and only replaying that batch changes the group permanently.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/coord/group/consumer/catalog.h"
#include "broker/coord/group/consumer/consumer_group.h"
#include "broker/coord/group/consumer/subscriptions.h"
#include "broker/coord/group/streams/streams_watch.h"
#include "broker/coord/shard.h"
#include "broker/mutation/mutation.h"

namespace ordeal::coord::group {

// The coordinator's in-memory state for a consumer group. It is rebuilt after a failover.
struct ConsumerWatch {
  // A member is removed at its earliest deadline.
  struct Deadlines {
    Instant session{};
    Instant rebalance = kForever;  // to revoke partitions; for a classic member, to rejoin
    Instant sync = kForever;       // for a classic member to send SyncGroup
    // The member lost these partitions before it had acknowledged its assignment, so it may yet start to consume them.
    Partitions withdrawn;
    [[nodiscard]] Instant next() const { return std::min({session, rebalance, sync}); }
  };
  std::map<std::string, Deadlines> deadlines;  // by member id
  Subscriptions subscriptions;
  std::uint64_t topics_seen = 0;  // the catalog version that the group epoch reflects
  Partitions overlooked;          // held but treated as free; only with a mutation
  StreamsWatch streams;
};

enum class Assigns : std::uint8_t { partitions, tasks };  // a streams group assigns tasks

class ConsumerChange {
 public:
  // All arguments must outlive this object.
  ConsumerChange(std::string group_id, ConsumerGroup& group, ConsumerWatch& watch, const Catalog& catalog,
                 const mutation::Switches& switches, const Now& now, Assigns assigns);
  ~ConsumerChange();
  ConsumerChange(const ConsumerChange&) = delete;
  ConsumerChange& operator=(const ConsumerChange&) = delete;

  [[nodiscard]] const ConsumerGroupConfig& config() const { return config_; }

  // Creates the group in that epoch with the members added so far. Their targets count as computed for that epoch.
  void begin(std::int32_t epoch);
  void put(const std::string& member_id, const ConsumerMember& member);
  void put(const std::string& member_id, const Partitions& target);
  void put(const std::string& member_id, const CurrentAssignment& assignment);
  void put(const Application& application);
  // Adds a member or updates its metadata. Returns true if its subscription changed.
  bool update(const std::string& member_id, const ConsumerMember& member);
  // A static member takes over the state of its predecessor.
  void replace(const std::string& old_id, const std::string& new_id);
  void remove(const std::string& member_id);
  void remove_all();

  void outdate() { new_epoch_due_ = true; }
  // Bumps the group epoch if the members or their topics changed.
  void refresh();
  // Calls refresh(), then computes new targets if they are behind the epoch and the assignment interval has passed.
  void assign();
  // Advances the member towards its target. `owned` is what it reports owning, or nullopt if it reports nothing.
  void reconcile(const std::string& member_id, const std::optional<Partitions>& owned, bool resubscribed);

  void write(Effects& out);

 private:
  void set(ConsumerKey::Kind kind, const std::string& member_id, const std::optional<Bytes>& value);
  [[nodiscard]] GroupEpoch with_current_topics(std::int32_t epoch) const;
  [[nodiscard]] std::vector<Partitions> targets() const;  // in the order of the members
  [[nodiscard]] bool must_wait_for(const TopicIdPartition& partition, const std::string& member_id) const;
  void demote(const std::string& member_id, CurrentAssignment& next) const;
  [[nodiscard]] CurrentAssignment advanced(const std::string& member_id, const std::set<Uuid>& topics,
                                           const std::optional<Partitions>& owned) const;

  std::string group_id_;
  ConsumerGroup* group_;
  ConsumerWatch* watch_;
  const Catalog* catalog_;
  const mutation::Switches* switches_;
  ConsumerGroupConfig config_;
  Now now_;
  std::map<ConsumerKey, std::optional<Bytes>> before_;
  std::vector<ConsumerKey> touched_;  // in order
  bool new_epoch_due_ = false;
  std::uint64_t topics_seen_;
};

}  // namespace ordeal::coord::group

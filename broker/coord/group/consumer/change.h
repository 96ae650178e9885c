// What one event does to a consumer group: the steps of KIP-848, tried out on the group and then taken back.
//
// Each step sees what those before it did. When the change ends, the group is as it was before; write() has put the
// difference into a batch, and replaying that is what changes the group for good.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/coord/group/consumer/catalog.h"
#include "broker/coord/group/consumer/consumer_group.h"
#include "broker/coord/group/consumer/subscriptions.h"
#include "broker/coord/shard.h"
#include "broker/mutation/mutation.h"

namespace ordeal::coord::group {

// What a coordinator keeps of a consumer group beside the log; the next one begins anew.
struct ConsumerWatch {
  // A member is removed at the earliest of them.
  struct Deadlines {
    Instant session{};
    Instant rebalance = kForever;  // to give partitions up; a classic member: to join again
    Instant sync = kForever;       // of a classic member: to ask for its assignment
    [[nodiscard]] Instant next() const { return std::min({session, rebalance, sync}); }
  };
  std::map<std::string, Deadlines> deadlines;  // by member id
  Subscriptions subscriptions;
  std::uint64_t topics_seen = 0;  // the version of the catalog that the group's epoch is known to be right for
  Partitions overlooked;          // held, and taken for free: only by a known bug
};

class ConsumerChange {
 public:
  // All of them outlive it.
  ConsumerChange(std::string group_id, ConsumerGroup& group, ConsumerWatch& watch, const Catalog& catalog,
                 const mutation::Switches& switches, WallMs wall);
  ~ConsumerChange();
  ConsumerChange(const ConsumerChange&) = delete;
  ConsumerChange& operator=(const ConsumerChange&) = delete;

  [[nodiscard]] const ConsumerGroupConfig& config() const { return config_; }

  // The group comes to be in that epoch, with the members put so far; their targets count as made for it.
  void begin(std::int32_t epoch);
  void put(const std::string& member_id, const ConsumerMember& member);
  void put(const std::string& member_id, const Partitions& target);
  void put(const std::string& member_id, const CurrentAssignment& assignment);
  // A member that joins, or says something new of itself. True: it subscribes otherwise than before.
  bool update(const std::string& member_id, const ConsumerMember& member);
  // A static member takes over all that its predecessor had.
  void replace(const std::string& old_id, const std::string& new_id);
  void remove(const std::string& member_id);
  void remove_all();

  void outdate() { new_epoch_due_ = true; }
  // A new epoch if members, or their topics, are not as they were.
  void refresh();
  // The same, and then new targets if they are behind the epoch and the last ones are old enough.
  void assign();
  // The member takes a step towards its target. `owned` is what it says it has; nullopt: it does not say.
  void reconcile(const std::string& member_id, const std::optional<Partitions>& owned, bool resubscribed);

  void write(Effects& out);

 private:
  void set(ConsumerKey::Kind kind, const std::string& member_id, const std::optional<Bytes>& value);
  [[nodiscard]] CurrentAssignment advanced(const std::string& member_id, const std::set<Uuid>& topics,
                                           const std::optional<Partitions>& owned) const;

  std::string group_id_;
  ConsumerGroup* group_;
  ConsumerWatch* watch_;
  const Catalog* catalog_;
  const mutation::Switches* switches_;
  ConsumerGroupConfig config_;
  WallMs wall_;
  std::map<ConsumerKey, std::optional<Bytes>> before_;
  std::vector<ConsumerKey> touched_;  // in order
  bool new_epoch_due_ = false;
  std::uint64_t topics_seen_;
};

}  // namespace ordeal::coord::group

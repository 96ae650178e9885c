// A consumer that lives in a group: it reads what it owns, from where the group has committed.
//
// Poll drives everything, as in Kafka's consumers: rebalances, the search for positions, fetched chunks. A chunk is
// handed out only for a partition that was owned when poll() looked, and says in which generation. A partition that is
// assigned starts at the group's committed offset, or where the policy says; a seek made meanwhile wins over that.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "workloads/client/native/consumer.h"
#include "workloads/client/native/group.h"

namespace ordeal::client {

enum class OffsetReset : std::uint8_t { earliest, latest, none };

struct SubscriberOptions {
  GroupOptions group;
  ConsumerOptions consumer;
  OffsetReset reset = OffsetReset::earliest;  // where nothing is committed
  bool require_stable = true;                 // wait for transactions that are moving the committed offset (KIP-447)
};

struct GroupPolled {
  std::vector<Fetched> chunks;
  std::vector<ConsumerEvent> events;
  GroupIdentity who;  // the member and generation the chunks were read as
};

class NativeSubscriber {
 public:
  // The hook sees owned partitions and positions as they are: at `revoked` they may be committed, at `assigned` they
  // may be sought.
  NativeSubscriber(NativeCluster& cluster, SubscriberOptions options, RebalanceHook hook = nullptr,
                   GroupObserver observer = nullptr);
  ~NativeSubscriber();

  env::Task<GroupPolled> poll(Instant deadline);
  // Where each owned partition goes on after what poll() has handed out; a partition without a position is left out.
  Offsets positions() const;
  void seek(const TopicPartition& tp, CommittedOffset to);
  std::optional<Offset> cut_at(const TopicPartition& tp) const { return consumer_.cut_at(tp); }
  // Back to what the group has committed: after an aborted transaction.
  void rewind();
  env::Task<CommitReport> commit_positions(Instant deadline);
  NativeGroup& group() { return group_; }

  // Leaves the group, so that the others take over at once. Without `leave` it just stops, like a crash.
  env::Task<> close(Instant deadline, bool leave = true);

 private:
  env::Task<> on_rebalance(GroupEvent event);
  void search_if_due();
  env::Task<> find_positions();
  env::Task<> reset_position(TopicPartition tp, std::uint64_t ticket, Instant deadline);
  bool stays() const;  // where it is, although it has to go back: a known bug
  void start_at(const TopicPartition& tp, CommittedOffset at);
  void look_for(const TopicPartition& tp);
  bool still_wanted(const TopicPartition& tp, std::uint64_t ticket) const;
  Instant now() const { return cluster_.env().scheduler.now(); }

  NativeCluster& cluster_;
  SubscriberOptions options_;
  RebalanceHook hook_;
  NativeConsumer consumer_;
  NativeGroup group_;
  std::map<TopicPartition, std::uint64_t> unplaced_;  // owned, position not known yet; by the ticket of the search
  std::uint64_t next_ticket_ = 1;
  Instant search_at_{};
  bool searching_ = false;
  Offsets positions_;
  std::vector<ConsumerEvent> events_;  // of our own, for the next poll
  env::Gate gate_;
};

}  // namespace ordeal::client

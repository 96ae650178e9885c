#include "workloads/client/native/subscriber.h"

#include <algorithm>

#include "broker/base/mark.h"

namespace ordeal::client {

using env::Task;

NativeSubscriber::NativeSubscriber(NativeCluster& cluster, SubscriberOptions options, RebalanceHook hook,
                                   GroupObserver observer)
    : cluster_(cluster),
      options_(std::move(options)),
      hook_(std::move(hook)),
      consumer_(cluster, options_.consumer),
      group_(
          cluster, options_.group, [this](GroupEvent event) { return on_rebalance(std::move(event)); },
          std::move(observer)),
      gate_(cluster.env().scheduler) {
  group_.on_change([this] { consumer_.wake(); });
}

NativeSubscriber::~NativeSubscriber() = default;

Task<> NativeSubscriber::on_rebalance(GroupEvent event) {
  const bool gives = event.kind == GroupEvent::Kind::assigned;
  const std::vector<TopicPartition> partitions = event.partitions;
  if (gives) {
    for (const TopicPartition& tp : partitions) look_for(tp);
  }
  if (hook_) {
    Task<> running = hook_(std::move(event));
    co_await std::move(running);
  }
  if (gives) co_return;
  for (const TopicPartition& tp : partitions) {
    consumer_.unassign(tp);
    unplaced_.erase(tp);
    if (!positions_.contains(tp) || !cluster_.switches().active(mutation::Bug::cli_store_after_revoke)) positions_.erase(tp);
  }
}

void NativeSubscriber::look_for(const TopicPartition& tp) {
  consumer_.unassign(tp);
  positions_.erase(tp);
  unplaced_[tp] = next_ticket_++;
  search_at_ = now();
}

bool NativeSubscriber::still_wanted(const TopicPartition& tp, std::uint64_t ticket) const {
  const auto found = unplaced_.find(tp);
  return found != unplaced_.end() && found->second == ticket;
}

void NativeSubscriber::start_at(const TopicPartition& tp, CommittedOffset at) {
  unplaced_.erase(tp);
  positions_[tp] = at;
  consumer_.assign(tp, at.offset, at.leader_epoch);
}

bool NativeSubscriber::stays() const { return cluster_.switches().active(mutation::Bug::cli_no_rewind_on_abort); }

void NativeSubscriber::seek(const TopicPartition& tp, CommittedOffset to) {
  if (!group_.owned().contains(tp)) return;  // whoever owns it now has a position of its own
  const auto at = positions_.find(tp);
  const bool back = at != positions_.end() && to.offset < at->second.offset;
  if (back && stays()) return;
  start_at(tp, to);
}

void NativeSubscriber::rewind() {
  if (stays()) return;
  for (const TopicPartition& tp : group_.owned()) look_for(tp);
}

Offsets NativeSubscriber::positions() const { return positions_; }

Task<GroupPolled> NativeSubscriber::poll(Instant deadline) {
  GroupPolled polled;
  while (!gate_.closing()) {
    co_await group_.settle(now());
    search_if_due();
    polled.who = group_.identity();
    // A search that is over, and a change in the group, wake the consumer.
    const Instant pause = unplaced_.empty() || searching_ ? deadline : std::min(deadline, search_at_);
    Polled fetched = co_await consumer_.poll(pause);
    polled.chunks = std::move(fetched.chunks);
    polled.events = std::move(fetched.events);
    polled.events.insert(polled.events.end(), events_.begin(), events_.end());
    events_.clear();
    const bool something = !polled.chunks.empty() || !polled.events.empty();
    if (something || now() >= deadline || group_.failure()) break;
  }
  for (const Fetched& chunk : polled.chunks) positions_[chunk.tp] = {chunk.next, chunk.last_epoch};
  for (const ConsumerEvent& event : polled.events) {
    if (event.kind == ConsumerEvent::Kind::error || !positions_.contains(event.tp)) continue;
    positions_[event.tp] = {event.offset, kNoEpoch};  // the chunks beside it were read before
  }
  co_return polled;
}

void NativeSubscriber::search_if_due() {
  if (unplaced_.empty() || searching_ || now() < search_at_) return;
  searching_ = true;
  gate_.spawn(find_positions(), "subscriber-positions");
}

// Beside poll(), whose deadline may be much shorter than an answer takes.
Task<> NativeSubscriber::find_positions() {
  const std::map<TopicPartition, std::uint64_t> wanted = unplaced_;
  const Instant deadline = now() + cluster_.options().request_timeout;
  std::vector<TopicPartition> partitions;
  for (const auto& [tp, ticket] : wanted) partitions.push_back(tp);
  auto found = co_await group_.committed(std::move(partitions), deadline, options_.require_stable);
  for (const auto& [tp, ticket] : wanted) {
    if (!found) break;
    if (!still_wanted(tp, ticket)) continue;  // revoked, or sought: that wins
    const auto committed = found->find(tp);
    if (committed != found->end() && committed->second.offset >= 0) {
      start_at(tp, committed->second);
    } else {
      co_await reset_position(tp, ticket, now() + cluster_.options().request_timeout);
    }
  }
  searching_ = false;
  // What was asked for meanwhile is due at once, what failed after a while.
  const bool fresh = std::ranges::any_of(unplaced_, [&](const auto& entry) { return !wanted.contains(entry.first); });
  search_at_ = fresh ? now() : now() + options_.group.retry_backoff;
  consumer_.wake();
}

Task<> NativeSubscriber::reset_position(TopicPartition tp, std::uint64_t ticket, Instant deadline) {
  ORDEAL_MARK("client.position_reset");
  if (options_.reset == OffsetReset::none) {
    events_.push_back({ConsumerEvent::Kind::error, tp, kNoOffset, kNoOffset, "_NO_OFFSET"});
    co_return;
  }
  const std::int64_t where =
      options_.reset == OffsetReset::earliest ? wire::kEarliestTimestamp : wire::kLatestTimestamp;
  const std::int8_t isolation = options_.consumer.read_committed ? 1 : 0;
  auto listed = co_await cluster_.list_offset(tp, where, deadline, isolation);
  if (listed && still_wanted(tp, ticket)) start_at(tp, {listed->offset, kNoEpoch});
}

Task<CommitReport> NativeSubscriber::commit_positions(Instant deadline) {
  CommitReport report = co_await group_.commit(positions_, deadline);
  co_return report;
}

Task<> NativeSubscriber::close(Instant deadline, bool leave) {
  if (leave) co_await group_.leave(deadline);
  gate_.begin_close();
  co_await group_.close();
  co_await gate_.close();
  co_await consumer_.close();
}

}  // namespace ordeal::client

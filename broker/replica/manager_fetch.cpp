// Fetch, for consumers and followers, with its purgatory: a request that finds too little parks until one of its
// partitions moves (the log end for followers, the high watermark for consumers, a role for both) or its wait is over.
//
// A follower's positions are taken once, when the request arrives. When it is looked at again after a wait only
// leadership and epochs are checked: time spent parked must not make a follower look more caught up than it was.
//
// Consumers may read from followers (KIP-392). What is not plainly there, a follower leaves to the leader: only that
// one tells a consumer that its position is out of range, or was cut away.
#include <algorithm>
#include <utility>

#include "broker/base/mark.h"
#include "broker/replica/manager_impl.h"
#include "broker/replica/node_sets.h"
#include "broker/wire/record_batch.h"

namespace ordeal::replica {
namespace {

struct Slot {
  ReplicaPtr replica;  // null: refused for good
  FetchResult result;
  bool settled = false;    // error or divergence: nothing will be read
  bool waited = false;     // looked at again after a wait
  ColdReadPtr cold;        // what has to come from the disk
  ColdReadPtr came;        // what has; kept while others go there, or two could send each other back for ever
  std::int64_t there = 0;  // bytes that count towards what the client waits for
  bool goes_on = false;    // the answer ends with a segment, and the log does not
  bool throttled = false;  // for a follower that is not in sync
  Offset skipped_to = kNoOffset;  // a consumer's read found only empty batches below this offset

  void forget_read() {
    result.records = {};
    there = 0;
    goes_on = false;
  }
};

bool is_follower(const FetchParams& params) { return params.replica_id >= 0; }

void refuse(Slot& slot, ErrorCode error, const CurrentLeader& leader) {
  slot.settled = true;
  slot.result.error = error;
  slot.result.records = {};
  slot.result.aborted.reset();
  if (error == ErrorCode::not_leader_or_follower || error == ErrorCode::fenced_leader_epoch) {
    slot.result.current_leader = leader;
  }
}

void out_of_range(Slot& slot) {
  slot.settled = true;
  slot.result.error = ErrorCode::offset_out_of_range;
  slot.result.records = {};
  slot.result.log_start_offset = slot.replica->ends().start;
  slot.result.high_watermark = slot.replica->partition().high_watermark();
}

void describe(Slot& slot, const FetchParams& params) {
  Replica& replica = *slot.replica;
  const Offset high_watermark = replica.partition().high_watermark();
  slot.result.high_watermark = high_watermark;
  slot.result.last_stable_offset = replica.last_stable(high_watermark);
  slot.result.log_start_offset = replica.ends().start;
  if (!is_follower(params) && params.isolation == Isolation::read_committed) slot.result.aborted.emplace();
}

bool has_active_elr_member(const meta::ClusterImage& image, const Replica& replica) {
  const meta::PartitionImage* partition = image.partition(replica.topic_id(), replica.at().partition);
  return partition != nullptr && std::ranges::any_of(partition->elr, [&](NodeId id) {
           const meta::BrokerImage* broker = image.broker(id);
           return broker != nullptr && broker->active();
         });
}

// First look at a follower's partition: counts its position.
void admit_follower(Slot& slot, const FetchPartition& asked, const FetchParams& params, bool may_join,
                    const CurrentLeader& leader, const meta::ClusterImage& image) {
  FollowerFetch fetch;
  fetch.replica = params.replica_id;
  fetch.fetch_offset = asked.fetch_offset;
  fetch.current_leader_epoch = asked.current_leader_epoch;
  fetch.last_fetched_epoch = asked.last_fetched_epoch;
  fetch.broker_epoch = params.replica_epoch;
  fetch.log_start = asked.log_start_offset;
  fetch.in_session = params.in_session;
  fetch.may_join = may_join && slot.replica->may_propose_now();
  if (slot.replica->partition().provisional()) {
    for (const NodeId id : slot.replica->partition().replicas())
      if (const meta::BrokerImage* broker = image.broker(id); broker && broker->active()) fetch.active_replicas.push_back(id);
  }
  fetch.elr_active = slot.replica->partition().provisional() && has_active_elr_member(image, *slot.replica);
  const FetchVerdict verdict = slot.replica->on_follower_fetch(fetch);
  if (verdict.error == ErrorCode::offset_out_of_range) return out_of_range(slot);
  if (verdict.error != ErrorCode::none) return refuse(slot, verdict.error, leader);
  describe(slot, params);
  if (verdict.diverging) {
    slot.settled = true;
    slot.result.diverging = verdict.diverging;
  }
}

ErrorCode check_role(const Replica& replica, const FetchPartition& asked, const FetchParams& params, Instant now) {
  const Partition& partition = replica.partition();
  return params.from_any_replica ? partition.check_reader(asked.current_leader_epoch, params.in_session, now)
                                 : partition.check_leader(asked.current_leader_epoch, params.in_session);
}

bool follower_in_doubt(const Slot& slot) {
  const bool doubt = slot.result.diverging || slot.result.error == ErrorCode::offset_out_of_range;
  return doubt && slot.replica && !slot.replica->partition().leading();
}

// The error alone makes some clients (franz-go) ask who leads, hear of no change, and stay with the follower.
void point_back_to_leader(Slot& slot, NodeId self) {
  FetchResult& result = slot.result;
  if (slot.replica && result.error == ErrorCode::not_leader_or_follower && result.current_leader.leader != self)
    result.preferred_read_replica = result.current_leader.leader;
}

void admit_consumer(Slot& slot, const FetchPartition& asked, const FetchParams& params, const CurrentLeader& leader,
                    Instant now) {
  Replica& replica = *slot.replica;
  const ErrorCode error = check_role(replica, asked, params, now);
  if (error != ErrorCode::none) return refuse(slot, error, leader);
  if (asked.last_fetched_epoch != kNoEpoch) {
    const EpochEnd end = replica.log().end_offset_for_epoch(asked.last_fetched_epoch);
    if (end.epoch == kNoEpoch) return out_of_range(slot);
    if (end.epoch < asked.last_fetched_epoch || end.end < asked.fetch_offset) {
      if (replica.partition().log_may_continue(end.end)) return refuse(slot, ErrorCode::not_leader_or_follower, {});
      describe(slot, params);
      slot.settled = true;
      slot.result.diverging = end;
      return;
    }
  }
  // The consumer must not reset a position that a follower's log may still contain.
  if (asked.fetch_offset > replica.ends().end && replica.partition().provisional())
    return refuse(slot, ErrorCode::not_leader_or_follower, {});
  if (asked.fetch_offset < replica.ends().start || asked.fetch_offset > replica.ends().end) return out_of_range(slot);
  if (asked.max_bytes < 0 || params.max_bytes < 0) return refuse(slot, ErrorCode::unknown_server_error, leader);
  describe(slot, params);
}

// Of the records that this answer carries, so it is made when they are read: a list made when the request came would
// miss what was aborted while it waited (KAFKA-5376). Clients walk it by first offset.
void list_aborted(Slot& slot, Offset from, Offset to, const mutation::Switches& switches) {
  slot.result.aborted.emplace();
  if (to == from) return;
  const std::vector<log::AbortedTxn> aborted = slot.replica->log().aborted_between(from, to);
  if (slot.waited && !aborted.empty() && switches.active(mutation::Bug::fetch_delayed_drops_aborted_list)) return;
  for (const log::AbortedTxn& txn : aborted) {
    slot.result.aborted->push_back({txn.producer, txn.first});
  }
}

Offset visible_end(const Slot& slot, const FetchParams& params, const mutation::Switches& switches) {
  if (is_follower(params)) return slot.replica->ends().end;
  const Offset high_watermark = slot.result.high_watermark;
  const Offset stable = slot.result.last_stable_offset;
  const Offset end = slot.replica->ends().end;
  if (slot.replica->partition().following() && end > high_watermark &&
      switches.active(mutation::Bug::fetch_follower_above_hw))
    return end;
  if (params.isolation != Isolation::read_committed || stable >= high_watermark) return high_watermark;
  return switches.active(mutation::Bug::fetch_lso_inclusive) ? stable + 1 : stable;
}

// After a wait. Both ends are taken anew, together: where nothing was open before, something may be now (KAFKA-9807).
void describe_again(Slot& slot, const FetchParams& params, const mutation::Switches& switches) {
  const bool nothing_open = slot.result.last_stable_offset == slot.result.high_watermark;
  slot.waited = true;
  describe(slot, params);
  const bool open = slot.result.last_stable_offset < slot.result.high_watermark;
  if (nothing_open && open && !is_follower(params) && switches.active(mutation::Bug::fetch_lso_double_read)) {
    slot.result.last_stable_offset = slot.result.high_watermark;
  }
}

// Reads what there is. `left` is what the response may still take; the very first batch may exceed it. The error is the
// device's: what it refuses to read is as lost as what it refuses to write, and the log directory has failed (KIP-112).
// Bytes that do not make sense are the partition's trouble only.
Status read(Slot& slot, const FetchPartition& asked, const FetchParams& params, const mutation::Switches& switches,
            std::int64_t& left, bool first) {
  slot.forget_read();
  const Offset limit = visible_end(slot, params, switches);
  if (asked.fetch_offset >= limit || (left <= 0 && !first)) return {};
  const auto size_max =
      static_cast<std::size_t>(std::max<std::int64_t>(0, std::min<std::int64_t>(asked.max_bytes, left)));
  const log::PartitionLog& log = slot.replica->log();
  const bool read_already = slot.came && log.still_valid(slot.came->plan);
  const Offset from = std::max(asked.fetch_offset, slot.skipped_to);
  Result<log::ReadPlan> plan = read_already ? slot.came->plan : log.plan_read(from, size_max, limit, first);
  if (plan && !is_follower(params)) plan->omit_empty_batches();
  Result<Slice> records;
  if (!plan) {
    records = ordeal::fail(plan.error());
  } else if (read_already) {
    records = log.told(*plan, slot.came->records);
  } else {
    auto cached = log.lend_cached(*plan);
    if (cached && !*cached) {
      slot.cold = std::make_shared<ColdRead>(std::move(*plan));
      return {};
    }
    records = cached ? Result<Slice>(std::move(**cached)) : ordeal::fail(cached.error());
  }
  if (!records) {
    if (records.error().code == Errc::out_of_range) {
      out_of_range(slot);
      return {};
    }
    refuse(slot, ErrorCode::kafka_storage_error, {});
    return records.error().code == Errc::io ? fail(records.error().at(slot.replica->at().to_string())) : Status{};
  }
  if (records->empty() && plan->goes_on()) {
    ORDEAL_MARK("fetch.skipped_empty_segment");
    slot.skipped_to = plan->reached();
    slot.came = nullptr;
    return read(slot, asked, params, switches, left, first);
  }
  const auto size = static_cast<std::int64_t>(records->size());
  left -= size;
  slot.there = std::max(size, std::min<std::int64_t>(asked.max_bytes, static_cast<std::int64_t>(plan->available())));
  slot.goes_on = plan->goes_on();
  slot.result.records = std::move(*records);
  if (slot.result.aborted) list_aborted(slot, asked.fetch_offset, plan->reached(), switches);
  return {};
}

// The same within a throttle: a batch at least, if anything is left of `allowed`.
Status read_throttled(Slot& slot, FetchPartition asked, const FetchParams& params, const mutation::Switches& switches,
                      std::int64_t& left, std::int64_t& allowed) {
  if (allowed <= 0 || left <= 0) {
    ORDEAL_MARK("fetch.throttled");
    slot.forget_read();
    return {};
  }
  asked.max_bytes = static_cast<std::int32_t>(std::min<std::int64_t>(asked.max_bytes, allowed));
  const Status done = read(slot, asked, params, switches, left, true);
  allowed = slot.cold ? 0 : allowed - static_cast<std::int64_t>(slot.result.records.size());
  return done;
}

}  // namespace

NodeId ReplicaManager::Impl::replica_near(const std::string& rack, const Replica& replica, Offset offset) const {
  if (!options.rack_aware_reads || rack.empty() || !replica.partition().leading()) return kNoNode;
  std::vector<NodeId> nearby;
  for (const NodeId id : replica.partition().replicas()) {
    const meta::BrokerImage* broker = image->broker(id);
    if (broker == nullptr || broker->rack != rack) continue;
    if (id == options.node_id) return kNoNode;
    if (broker->active()) nearby.push_back(id);
  }
  const NodeId near = replica.partition().replica_to_read(nearby, offset, env.scheduler.now());
  if (near != kNoNode) {
    env.trace.debug("partition.reader_sent",
                    {{"topic", replica.at().topic}, {"partition", replica.at().partition}, {"to", near}});
  }
  return near;
}

env::Task<std::vector<FetchResult>> ReplicaManager::fetch(FetchParams params) {
  Impl& impl = *impl_;
  const Instant came = impl.env.scheduler.now();
  const Instant deadline = came + params.max_wait;
  Throttle& throttle = impl.context.leader_throttle;
  const bool tells_at_once = impl.options.rack_aware_reads && is_follower(params);  // of the high watermark
  const bool reads_nearby = impl.options.rack_aware_reads && params.from_any_replica && !params.rack.empty();
  bool may_join = false;
  if (is_follower(params)) {
    const meta::BrokerImage* broker = impl.image->broker(params.replica_id);
    may_join =
        broker != nullptr && broker->active() && (params.replica_epoch == -1 || params.replica_epoch == broker->epoch);
  }
  std::vector<Slot> slots(params.partitions.size());
  for (std::size_t i = 0; i < slots.size(); ++i) {
    const FetchPartition& asked = params.partitions[i];
    Resolved found = impl.resolve(asked.at);
    if (found.error == ErrorCode::none && found.replica->busy()) found.error = ErrorCode::not_leader_or_follower;
    if (found.error != ErrorCode::none) {
      refuse(slots[i], found.error, found.leader);
      continue;
    }
    slots[i].replica = std::move(found.replica);
    if (is_follower(params)) {
      admit_follower(slots[i], asked, params, may_join, found.leader, *impl.image);
      const Replica& replica = *slots[i].replica;
      slots[i].throttled = throttle.limits() && replica.standing().throttled_as_leader &&
                           !contains(replica.partition().isr(), params.replica_id);
      continue;
    }
    admit_consumer(slots[i], asked, params, found.leader, came);
    if (slots[i].settled) continue;
    if (reads_nearby) slots[i].replica->count_idle_fetches();
    slots[i].result.preferred_read_replica = impl.replica_near(params.rack, *slots[i].replica, asked.fetch_offset);
    slots[i].settled = slots[i].result.preferred_read_replica != kNoNode;
  }

  const auto look_again = [&](std::size_t first = 0) {
    for (std::size_t i = first; i < slots.size(); ++i) {
      Slot& slot = slots[i];
      if (slot.settled) continue;
      const FetchPartition& asked = params.partitions[i];
      const ErrorCode error =
          slot.replica->retired() || slot.replica->busy()
              ? ErrorCode::not_leader_or_follower
              : check_role(*slot.replica, asked, params, impl.env.scheduler.now());
      if (error != ErrorCode::none) {
        refuse(slot, error, impl.current_leader(asked.at));
      } else {
        describe_again(slot, params, impl.switches);
      }
    }
  };

  // What the limits keep out of the answer counts too: waiting would not let it in.
  const std::int64_t bytes_wanted = std::min(params.min_bytes, params.max_bytes);
  FetchWaitPtr wait;
  const std::uint64_t id = impl.next_fetch_id++;
  const std::shared_ptr<IdleWatch>& watch = params.idle_watch;
  if (watch) {
    watch->follower = is_follower(params) ? params.replica_id : kNoNode;
    watch->last_request = came;
  }
  // An idle partition that changes joins the request as if it had been waiting in it.
  const auto resume_changed = [&] {
    const std::size_t first = slots.size();
    for (FetchPartition& asked : params.resume()) {
      Slot& slot = slots.emplace_back();
      Resolved found = impl.resolve(asked.at);
      if (found.error != ErrorCode::none) refuse(slot, found.error, found.leader);
      slot.replica = std::move(found.replica);
      if (wait && slot.replica) slot.replica->add_fetch_wait(id, wait, is_follower(params));
      params.partitions.push_back(std::move(asked));
    }
    look_again(first);
  };
  while (true) {
    if (params.resume) resume_changed();
    std::int64_t left = params.max_bytes;
    std::int64_t bytes = 0;
    std::int64_t there = 0;
    bool settled = slots.empty() && !params.resume;
    const bool shut = throttle.limits() && throttle.open_at() > impl.env.scheduler.now();
    std::int64_t allowed = shut ? 0 : throttle.portion();
    Instant wake = deadline;
    for (std::size_t i = 0; i < slots.size(); ++i) {
      if (!slots[i].settled) {
        const FetchPartition& asked = params.partitions[i];
        const Status done = slots[i].throttled ? read_throttled(slots[i], asked, params, impl.switches, left, allowed)
                                               : read(slots[i], asked, params, impl.switches, left, bytes == 0);
        if (!done) impl.fatal(done.error());
        if (slots[i].throttled && shut) wake = std::min(wake, throttle.open_at());
        settled = settled || (tells_at_once && slots[i].replica->partition().owes_high_watermark(params.replica_id));
      }
      if (params.from_any_replica && follower_in_doubt(slots[i])) {
        slots[i].result = {};
        refuse(slots[i], ErrorCode::not_leader_or_follower, impl.current_leader(params.partitions[i].at));
      }
      bytes += static_cast<std::int64_t>(slots[i].result.records.size());
      there += slots[i].there;
      settled = settled || slots[i].settled || slots[i].goes_on;
    }
    std::vector<ColdReadPtr> cold;
    for (Slot& slot : slots) {
      if (!slot.cold) continue;
      slot.came = std::exchange(slot.cold, nullptr);
      cold.push_back(slot.came);
    }
    if (!cold.empty()) {
      ORDEAL_MARK("fetch.from_disk");
      co_await run_cold(impl.env.scheduler, std::move(cold));
      look_again();
      continue;
    }
    const bool late = impl.env.scheduler.now() >= deadline;
    if (settled || there >= bytes_wanted || late || impl.context.stopping) break;
    if (!wait) {
      wait = watch && watch->moved ? watch->moved : std::make_shared<env::Signal>(impl.env.scheduler);
      if (watch) watch->moved = wait;
      for (const Slot& slot : slots) slot.replica->add_fetch_wait(id, wait, is_follower(params));
    }
    for (Slot& slot : slots) slot.came = nullptr;  // afterwards there may be more
    const bool moved = co_await wait->wait(wake);
    (void)moved;
    look_again();
  }
  if (wait) {
    for (const Slot& slot : slots) {
      if (slot.replica) slot.replica->remove_fetch_wait(id);
    }
  }
  std::vector<FetchResult> results;
  results.reserve(slots.size());
  for (std::size_t i = 0; i < slots.size(); ++i) {
    Slot& slot = slots[i];
    if (const Offset from = params.partitions[i].fetch_offset; is_follower(params) && !slot.settled &&
        from < slot.replica->purges().end && slot.replica->partition().is_dispensable(params.replica_id, from))
      slot.result.purges = slot.replica->purges();
    if (watch && !slot.settled && !reads_nearby)
      slot.result.idle = slot.replica->watch_if_idle(watch, params.partitions[i].fetch_offset);
    if (slot.throttled) throttle.spend(static_cast<std::int64_t>(slot.result.records.size()), impl.env.scheduler.now());
    if (tells_at_once && !slot.settled)
      slot.replica->partition().told_high_watermark(params.replica_id, slot.result.high_watermark);
    if (reads_nearby) point_back_to_leader(slot, impl.options.node_id);
    results.push_back(std::move(slot.result));
  }
  co_return results;
}

}  // namespace ordeal::replica

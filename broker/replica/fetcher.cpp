#include "broker/replica/fetcher.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/env/buggify.h"

namespace ordeal::replica {
namespace {

constexpr Duration kFirstPause = 10ms;
constexpr Duration kConnectTimeout = 1s;
constexpr Duration kThrottleLook = 500ms;  // the rate may be raised meanwhile

std::int32_t to_ms(Duration duration) {
  return static_cast<std::int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

// The leader's log start may lie inside a batch (KAFKA-6975). An empty log then takes the whole batch, and moves its
// start up again before the next fetch, so that a replica never joins the ISR with deleted records.
env::Task<Status> start_with_batch(ReplicaPtr replica, wire::FetchResponse::PartitionData data, Offset base,
                                   LeaderEpoch epoch, Offset offset) {
  ORDEAL_CO_TRY(co_await replica->start_over_at(base, epoch, offset));
  ORDEAL_CO_TRY(replica->append_fetched(*data.records, epoch, base));
  replica->on_leader_state(data.high_watermark);
  co_return co_await replica->raise_log_start(data.log_start_offset);
}

// Whether the records below `end` may differ from those that the leader has deleted. It cannot compare them, but they
// would determine this replica's producer state and open transactions.
bool may_diverge_unseen(Replica& replica, Offset end, Offset leader_log_start, LeaderEpoch leader_epoch) {
  const Offset verified = std::max(replica.ends().start, replica.partition().high_watermark());
  return end == leader_log_start && verified < end && replica.last_record_epoch() != leader_epoch;
}

}  // namespace

ReplicaFetcher::ReplicaFetcher(ReplicaContext& context, Wiring wiring)
    : context_(context), wiring_(std::move(wiring)), changed_(context.env.scheduler) {}

void ReplicaFetcher::follow(const ReplicaPtr& replica) {
  const LeaderEpoch epoch = replica->partition().leader_epoch();
  due_.insert(key_of(*replica));
  Followed& entry = followed_[key_of(*replica)];
  if (entry.replica == replica && entry.epoch == epoch) return;
  entry = {.replica = replica, .epoch = epoch};
  news_ = true;
}

// What is no longer followed is simply not acted on, so the request in progress may go on.
void ReplicaFetcher::forget(const Replica& replica) {
  if (followed_.erase(key_of(replica)) > 0) due_.insert(key_of(replica));
}

void ReplicaFetcher::apply_changes() {
  if (!news_) return;
  interrupt();
  changed_.notify_all();
}

// Whatever changes roles ends the call in progress, so that no answer of an older role can arrive. The bug needs that
// answer; the decider counts what is done with it.
bool ReplicaFetcher::acts_on_late_replies() const {
  return !context_.stopping && context_.switches.is_on(mutation::Bug::repl_truncate_on_stale_reply);
}

void ReplicaFetcher::interrupt() {
  if (acts_on_late_replies()) return;
  if (channel_ && channel_->in_flight() > 0) channel_->close();
}

env::Task<Status> ReplicaFetcher::connect() {
  const std::optional<Endpoint> to = wiring_.leader_endpoint();
  if (!to) co_return fail(Errc::not_found, "the leader has no replication listener");
  if (channel_ && !channel_->broken() && channel_to_ == *to) co_return Status{};
  channel_.reset();
  channel::ChannelOptions options;
  options.client_id = "broker-" + std::to_string(context_.options.node_id) + "-fetcher";
  const Instant give_up = context_.env.scheduler.now() + kConnectTimeout;
  auto opened = co_await channel::KafkaChannel::open(context_.env, *to, std::move(options), give_up);
  if (!opened) co_return fail(opened.error());
  channel_ = std::move(*opened);
  channel_to_ = *to;
  co_return Status{};
}

template <class Request>
env::Task<Result<typename Request::Response>> ReplicaFetcher::ask(Request request, Instant deadline) {
  Status connected = co_await connect();
  if (!connected) co_return fail(connected.error());
  if (news_ || stopped_) co_return fail(Errc::closed, "overtaken while connecting");
  std::shared_ptr<channel::KafkaChannel> channel = channel_;
  Result<typename Request::Response> response =
      co_await channel->call<Request>(std::move(request), wire::api_of(Request::kKey).supported.to, deadline);
  co_return response;
}

void ReplicaFetcher::start() { context_.gate.spawn(run(shared_from_this()), "replica.fetcher"); }

void ReplicaFetcher::stop() {
  stopped_ = true;
  interrupt();
  changed_.notify_all();
}

void ReplicaFetcher::postpone(const Replica& replica) {
  const auto found = followed_.find(key_of(replica));
  if (found == followed_.end()) return;
  Followed& entry = found->second;
  entry.pause = std::clamp(entry.pause * 2, kFirstPause, std::max(kFirstPause, context_.options.replica_fetch_backoff));
  entry.not_before = context_.env.scheduler.now() + entry.pause;
}

env::Task<> ReplicaFetcher::pause_after_failure() {
  failures_ = std::min<std::uint32_t>(failures_ + 1, 16);
  const Duration pause =
      std::min(kFirstPause * (1 << failures_), std::max(kFirstPause, context_.options.replica_fetch_backoff));
  if (news_ || stopped_) co_return;
  const bool woken = co_await changed_.wait(context_.env.scheduler.now() + pause);
  (void)woken;
}

// Returns true if the partition cannot be fetched yet, and notes in `round` what it waits for.
bool ReplicaFetcher::holds_back(const Followed& entry, Round& round) {
  const Replica& replica = *entry.replica;
  const Instant now = context_.env.scheduler.now();
  if (replica.busy() || entry.not_before > now) {
    round.next_ready = std::min(round.next_ready, replica.busy() ? now + kFirstPause : entry.not_before);
  } else if (const Instant open = context_.follower_throttle.open_at(); replica.copies_throttled() && open > now) {
    ORDEAL_MARK("fetcher.throttled");
    round.next_ready = std::min({round.next_ready, open, now + kThrottleLook});
  } else if (replica.kept() < replica.ends().end) {
    round.keep_first.push_back(entry.replica);
  } else if (replica.has_unwritten_epoch()) {
    round.trim_first.push_back(entry.replica);
  } else {
    return false;
  }
  return true;
}

// Updates the partition in the session. Returns true if it must be examined again for the next request.
bool ReplicaFetcher::examine(const PartitionKey& key, Round& round) {
  const auto found = followed_.find(key);
  const auto fetchable = [](const Followed& entry) {
    const Replica& replica = *entry.replica;
    // A fetch could bring a corrupt replica back into the ISR (manager_repair.cpp).
    return !replica.retired() && !replica.failed() && !replica.corrupt() && replica.partition().following() &&
           replica.partition().leader_epoch() == entry.epoch;
  };
  const bool wanted = found != followed_.end() && fetchable(found->second);
  if (!wanted || holds_back(found->second, round)) {
    session_.drop(key);
    asked_.erase(key);
    return wanted;
  }
  const Followed& entry = found->second;
  const Replica& replica = *entry.replica;
  wire::FetchRequest::FetchPartition part;
  part.partition = key.second;
  part.current_leader_epoch = entry.epoch;
  part.fetch_offset = replica.ends().end;
  part.last_fetched_epoch = replica.partition().epoch_to_check(replica.last_record_epoch());
  if (entry.common_epoch != kNoEpoch) part.last_fetched_epoch = entry.common_epoch;
  part.log_start_offset = replica.ends().start;
  part.partition_max_bytes = context_.options.replica_fetch_max_bytes;
  asked_[key] = {entry.replica, entry.epoch, part.fetch_offset};
  session_.want({replica.at().topic, key.first, std::move(part)});
  unconfirmed_.insert(key);
  return replica.copies_throttled();
}

ReplicaFetcher::Round ReplicaFetcher::prepare() {
  const Options& options = context_.options;
  const Instant now = context_.env.scheduler.now();
  if (now >= next_review_) {
    next_review_ = now + options.replica_lag_time_max / 4;
    for (const auto& [key, entry] : followed_) due_.insert(due_.end(), key);
  }
  Round round;
  std::erase_if(due_, [&](const PartitionKey& key) { return !examine(key, round); });
  round.request.cluster_id = options.cluster_id;
  round.request.replica_id = options.node_id;
  round.request.replica_state = {options.node_id, wiring_.broker_epoch()};
  round.request.min_bytes = options.replica_fetch_min_bytes;
  round.request.max_bytes = options.replica_fetch_response_max_bytes;
  if (response_limit_ > 0) round.request.max_bytes = std::min(round.request.max_bytes, response_limit_);
  // Whoever was left out this time must not wait for the others' long poll.
  const Duration wait = round.next_ready == kForever ? options.replica_fetch_wait_max
                                                     : std::min(options.replica_fetch_wait_max, round.next_ready - now);
  round.request.max_wait_ms = std::max(0, to_ms(wait));
  if (!round.keep_first.empty() || !round.trim_first.empty() || asked_.empty()) return round;
  if (env::buggify(context_.env, "fetcher.new_session")) session_.restart();
  session_.fill(round.request);
  return round;
}

// On a slow link, a response of the configured size may never arrive within the timeout.
void ReplicaFetcher::adapt_response_limit(Duration time_left) {
  constexpr std::int32_t kLeast = 16 << 10;
  constexpr std::int32_t kMost = 1 << 20;
  if (time_left <= 0s) {
    response_limit_ = std::max(kLeast, (response_limit_ > 0 ? response_limit_ : kMost) / 4);
  } else if (time_left > context_.options.replica_request_timeout) {
    response_limit_ = response_limit_ < kMost ? 2 * response_limit_ : 0;
  }
}

env::Task<> ReplicaFetcher::run(std::shared_ptr<ReplicaFetcher> self) {
  ReplicaContext& context = self->context_;
  while (!self->stopped_ && !context.gate.closing()) {
    self->news_ = false;
    Round round = self->prepare();
    if (!round.keep_first.empty() || !round.trim_first.empty()) {
      co_await self->make_ready(std::move(round));
      continue;
    }
    if (self->asked_.empty()) {
      const bool woken = co_await self->changed_.wait(round.next_ready);
      (void)woken;
      continue;
    }
    const Instant deadline = context.env.scheduler.now() + std::chrono::milliseconds(round.request.max_wait_ms) +
                             context.options.replica_request_timeout;
    wire::FetchRequest request = std::move(round.request);
    Result<wire::FetchResponse> response = co_await self->ask<wire::FetchRequest>(std::move(request), deadline);
    if (self->stopped_ && !self->acts_on_late_replies()) break;
    const Duration time_left = deadline - context.env.scheduler.now();
    if (response || time_left <= 0s) self->adapt_response_limit(time_left);
    if (!response) {
      self->session_.on_failure();
      co_await self->pause_after_failure();
      continue;
    }
    if (!self->session_.on_answer(*response)) continue;
    if (response->error_code != wire::ErrorCode::none) {
      co_await self->pause_after_failure();
      continue;
    }
    self->failures_ = 0;
    co_await self->settle(std::move(*response));
  }
  self->channel_.reset();
}

env::Task<> ReplicaFetcher::make_ready(Round round) {
  auto repairs = std::make_shared<Repairs>(context_.env.scheduler);
  for (const ReplicaPtr& replica : round.trim_first) repair(repairs, replica, replica->drop_unwritten_epoch());
  for (const ReplicaPtr& replica : round.keep_first) replica->keep();
  for (const ReplicaPtr& replica : round.keep_first) co_await replica->wait_kept();
  co_await finish(std::move(repairs));
}

env::Task<> ReplicaFetcher::finish(RepairsPtr repairs) {
  while (repairs->running > 0) {
    const bool woken = co_await repairs->done.wait();
    (void)woken;
  }
}

env::Task<> ReplicaFetcher::settle(wire::FetchResponse response) {
  auto repairs = std::make_shared<Repairs>(context_.env.scheduler);
  const Instant now = context_.env.scheduler.now();
  std::vector<ReplicaPtr> grown;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const auto found = asked_.find({topic.topic_id, data.partition_index});
      if (found == asked_.end()) continue;  // nothing we asked for
      const Asked& asked = found->second;
      due_.insert(found->first);
      if (data.error_code != wire::ErrorCode::none || data.diverging_epoch.epoch != kNoEpoch)
        unconfirmed_.erase(found->first);
      if (data.records && asked.replica->copies_throttled())
        context_.follower_throttle.spend(static_cast<std::int64_t>(data.records->size()), now);
      if (take(asked, data, repairs)) grown.push_back(asked.replica);
    }
  }
  for (const PartitionKey& key : std::exchange(unconfirmed_, {})) {  // a session leaves out what has no news
    const auto found = asked_.find(key);
    if (found != asked_.end()) found->second.replica->partition().on_log_fits(found->second.epoch, now);
  }
  for (const ReplicaPtr& replica : grown) replica->keep();
  for (const ReplicaPtr& replica : grown) co_await replica->wait_kept();
  std::vector<Asked> lookups = std::exchange(lookups_, {});
  if (!lookups.empty()) co_await look_up_epochs(std::move(lookups));
  co_await finish(std::move(repairs));
}

bool ReplicaFetcher::take(const Asked& asked, const wire::FetchResponse::PartitionData& data,
                          const RepairsPtr& repairs) {
  Replica& replica = *asked.replica;
  if (replica.retired() || replica.busy()) return false;
  const Partition& partition = replica.partition();
  const bool diverging = data.error_code == wire::ErrorCode::none && data.diverging_epoch.epoch != kNoEpoch;
  const bool fresh = diverging ? partition.may_cut(asked.epoch, asked.offset, replica.ends().end)
                               : partition.accepts_reply(asked.epoch, asked.offset, replica.ends().end);
  if (!fresh) return false;
  if (diverging || data.error_code != wire::ErrorCode::none) {
    mend(asked, data, repairs);
    return false;
  }
  const auto entry = followed_.find(key_of(replica));
  if (entry != followed_.end()) entry->second.common_epoch = kNoEpoch;
  if (may_diverge_unseen(replica, asked.offset, data.log_start_offset, asked.epoch)) {
    repair(repairs, asked.replica, replica.start_over_at(data.log_start_offset, asked.epoch, asked.offset));
    return false;
  }
  if (const Purges purges{data.snapshot_id.end_offset, data.snapshot_id.epoch};
      entry != followed_.end() && purges.overtook(asked.offset, entry->second.purges) &&
      !context_.switches.active(mutation::Bug::compact_follower_misses_purge)) {
    ORDEAL_MARK("fetcher.overtaken_by_purge");
    entry->second.purges = purges;
    repair(repairs, asked.replica, replica.start_over_at(data.log_start_offset, asked.epoch, asked.offset, purges.end));
    return false;
  }
  Status appended;
  bool grown = false;
  if (data.records && !data.records->empty()) {
    const Offset before = replica.ends().end;
    if (replica.ends().start == before) {
      const auto first = wire::BatchView::parse(data.records->view);
      if (first && first->base_offset() >= 0 && first->base_offset() < before && before <= first->last_offset()) {
        repair(repairs, asked.replica,
               start_with_batch(asked.replica, data, first->base_offset(), asked.epoch, asked.offset));
        return false;
      }
    }
    appended = replica.append_fetched(*data.records, asked.epoch, asked.offset);
    grown = replica.ends().end > before;
    if (!appended) {
      // Damaged on the way or on the leader's disk: what was whole is kept, the rest is asked for again.
      context_.env.trace.warn("partition.fetch_refused", {{"topic", replica.at().topic},
                                                          {"partition", replica.at().partition},
                                                          {"leader_epoch", asked.epoch},
                                                          {"offset", replica.ends().end},
                                                          {"error", std::string_view(appended.error().text)}});
      postpone(replica);
    }
  }
  if (appended && entry != followed_.end()) entry->second.pause = {};
  replica.on_leader_state(data.high_watermark);
  if (data.log_start_offset > replica.ends().start)
    repair(repairs, asked.replica, replica.raise_log_start(data.log_start_offset));
  return grown;
}

// The part of an answer that brought an error, or says that the logs part.
void ReplicaFetcher::mend(const Asked& asked, const wire::FetchResponse::PartitionData& data,
                          const RepairsPtr& repairs) {
  Replica& replica = *asked.replica;
  if (data.error_code != wire::ErrorCode::none && data.error_code != wire::ErrorCode::offset_out_of_range) {
    return postpone(replica);
  }
  Misfit misfit;
  misfit.asked = asked.offset;
  misfit.leader_log_start = data.log_start_offset;
  const EpochEnd leader{data.diverging_epoch.epoch, data.diverging_epoch.end_offset};
  if (data.error_code == wire::ErrorCode::none) misfit.diverging = leader;
  if (reports_common_epoch_first(asked, misfit.diverging.value_or(EpochEnd{}))) return;
  switch (replica.partition().repair_for(misfit)) {
    case Repair::cut:
      if (const auto entry = followed_.find(key_of(replica)); entry != followed_.end()) entry->second.pause = {};
      // After a loss of committed records, the logs can diverge below this one's start.
      if (leader.end < replica.ends().start ||
          may_diverge_unseen(replica, leader.end, data.log_start_offset, asked.epoch))
        return repair(repairs, asked.replica, replica.start_over_at(leader.end, asked.epoch, asked.offset));
      return repair(repairs, asked.replica, replica.truncate_diverging(leader, asked.epoch, asked.offset));
    case Repair::start_over:
      return repair(repairs, asked.replica, replica.start_over_at(data.log_start_offset, asked.epoch, asked.offset));
    case Repair::look_up:
      // An empty log has no epoch to look up, and nothing to lose.
      if (replica.ends().start == replica.ends().end && data.log_start_offset >= 0)
        return repair(repairs, asked.replica, replica.start_over_at(data.log_start_offset, asked.epoch, asked.offset));
      lookups_.push_back(asked);
      return postpone(replica);
  }
}

// A fetch names only the last record's epoch, so a leader that lacks that epoch cannot see whether this log contains
// its own. Before it truncates, such a follower fetches once more with the epoch that both have. The leader reports
// the same divergence again, unless it is provisional and transfers leadership instead.
bool ReplicaFetcher::reports_common_epoch_first(const Asked& asked, const EpochEnd& leader) {
  const auto entry = followed_.find(key_of(*asked.replica));
  if (entry == followed_.end() || entry->second.epoch != asked.epoch) return false;
  if (!asked.replica->partition().accepts_reply(asked.epoch, asked.offset, asked.replica->ends().end)) return false;
  const bool reported = std::exchange(entry->second.common_epoch, kNoEpoch) != kNoEpoch;
  if (reported || leader.epoch == kNoEpoch || !asked.replica->continues_after(leader)) return false;
  entry->second.common_epoch = leader.epoch;
  return true;
}

// ---- Repairs

void ReplicaFetcher::repair(const RepairsPtr& repairs, const ReplicaPtr& replica, env::Task<Status> work) {
  if (context_.gate.closing()) return;
  ++repairs->running;
  context_.gate.spawn(count_down(repairs, replica, std::move(work)), "replica.repair");
}

// Keeps the replica alive for its work. A failure of the disk has been reported as fatal by then; there is nothing to
// add.
env::Task<> ReplicaFetcher::count_down(RepairsPtr repairs, [[maybe_unused]] ReplicaPtr replica,
                                       env::Task<Status> work) {
  const Status done = co_await std::move(work);
  (void)done;
  if (--repairs->running == 0) repairs->done.notify_all();
}

// The leader could not place our last epoch: ask it where that epoch ends, and cut there. Without an answer the
// partition stays as it is and is asked for again later: losing nothing is worth more than following soon.
env::Task<> ReplicaFetcher::look_up_epochs(std::vector<Asked> asked) {
  wire::OffsetForLeaderEpochRequest request;
  request.replica_id = context_.options.node_id;
  std::map<TopicPartition, Asked> by_name;
  for (Asked& one : asked) {
    if (one.replica->retired() || one.replica->busy()) continue;
    wire::OffsetForLeaderEpochRequest::OffsetForLeaderTopic topic;
    topic.topic = one.replica->at().topic;
    topic.partitions.push_back({one.replica->at().partition, one.epoch, one.replica->last_record_epoch()});
    request.topics.push_back(std::move(topic));
    by_name.emplace(one.replica->at(), std::move(one));
  }
  const Instant deadline = context_.env.scheduler.now() + context_.options.replica_request_timeout;
  Result<wire::OffsetForLeaderEpochResponse> response =
      co_await ask<wire::OffsetForLeaderEpochRequest>(std::move(request), deadline);
  if (!response) co_return;
  for (const auto& topic : response->topics) {
    for (const auto& answer : topic.partitions) {
      const auto found = by_name.find({topic.topic, answer.partition});
      if (found == by_name.end()) continue;
      const Asked one = found->second;
      EpochEnd leader{answer.leader_epoch, answer.end_offset};
      if (answer.error_code != wire::ErrorCode::none) continue;
      if (leader.epoch == kNoEpoch) {
        context_.env.trace.warn("partition.no_common_epoch", {{"topic", topic.topic},
                                                              {"partition", answer.partition},
                                                              {"leader_epoch", one.epoch},
                                                              {"offset", one.offset}});
        const std::optional<Offset> to = one.replica->partition().cut_without_answer();
        if (!to) continue;
        leader.end = *to;
      }
      const Status done = co_await one.replica->truncate_diverging(leader, one.epoch, one.offset);
      if (!done) co_return;
    }
  }
}

}  // namespace ordeal::replica

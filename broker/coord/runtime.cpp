// Deciding, writing, and handing out what is committed. Taking partitions over and dropping them is in roles.cpp.
#include "broker/coord/runtime.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/coord/placement.h"
#include "broker/coord/runtime_impl.h"
#include "broker/coord/standby.h"
#include "broker/env/buggify.h"
#include "broker/wire/record_batch.h"

namespace ordeal::coord {
namespace {

// A shard whose timer is due at once, again and again, must not keep everybody else from running.
constexpr Duration kTimerPause = 1ms;
// How long a dropped shard's wait for its last commit may keep stop() waiting.
constexpr Duration kCommitWait = 500ms;

Bytes encode(const Batch& batch, WallMs wall) {
  wire::BatchOptions options;
  options.producer_id = batch.producer_id;
  options.producer_epoch = batch.producer_epoch;
  options.transactional = batch.producer_id != kNoProducerId;
  wire::BatchBuilder builder(options);
  for (const Record& record : batch.records) {
    std::optional<ByteView> value;
    if (record.value) value = ByteView(*record.value);
    builder.append(wall, ByteView(record.key), value);
  }
  return builder.build();
}

// What is wrong is the producer of a transactional batch, not the state of things here.
bool of_the_producer(ErrorCode error) {
  return error == ErrorCode::invalid_producer_epoch || error == ErrorCode::invalid_txn_state ||
         error == ErrorCode::transaction_coordinator_fenced;
}

bool too_large(ErrorCode error) {
  return error == ErrorCode::message_too_large || error == ErrorCode::record_list_too_large;
}

// What clients of coordinators are told of a refused append, as Kafka tells them.
ErrorCode told_of(ErrorCode refused) {
  if (of_the_producer(refused)) return refused;
  if (too_large(refused)) return ErrorCode::message_too_large;
  return refused == ErrorCode::kafka_storage_error ? ErrorCode::not_coordinator : ErrorCode::coordinator_not_available;
}

}  // namespace

Runtime::Impl::Impl(env::Env& env_in, replica::LocalLog& log_in, Options options_in)
    : env(env_in), log(log_in), options(std::move(options_in)), view(env, options.view), gate(env.scheduler) {
  ORDEAL_CHECK(options.make_shard != nullptr);
  standbys = std::make_unique<Standbys>(env, log, view, options);
}
Runtime::Impl::~Impl() = default;

HostPtr Runtime::Impl::find(PartitionId partition) const {
  const auto found = hosts.find(partition);
  return found == hosts.end() ? nullptr : found->second;
}

ErrorCode Runtime::Impl::availability(PartitionId partition) const {
  const HostPtr host = find(partition);
  if (!host || log.leading(host->at) != host->epoch) return ErrorCode::not_coordinator;
  switch (host->state) {
    case ShardHost::State::active:
      return ErrorCode::none;
    case ShardHost::State::loading:
      return ErrorCode::coordinator_load_in_progress;
    case ShardHost::State::damaged:
      break;
  }
  return ErrorCode::not_coordinator;
}

void Runtime::Impl::enqueue(const HostPtr& host, ShardHost::Event event) {
  host->events.push_back(std::move(event));
  pump(host);
}

void Runtime::Impl::pump(const HostPtr& given) {
  const HostPtr host = given;  // may be dropped, and the caller's last reference with it
  if (host->pumping || host->dropped) return;
  host->pumping = true;
  while (!host->dropped && host->state == ShardHost::State::active && !host->events.empty()) {
    if (log.leading(host->at) != host->epoch) {
      ORDEAL_MARK("coord.deposed_before_deciding");
      drop(host, "deposed");
      break;
    }
    if (log.busy(host->at)) {
      ORDEAL_MARK("coord.log_held");
      if (!std::exchange(host->held, true)) gate.spawn(wait_until_free(this, host), "coord.held");
      break;
    }
    const ShardHost::Event event = std::move(host->events.front());
    host->events.pop_front();
    event(host);
  }
  host->pumping = false;
  if (!host->dropped) arm_timer(host);
}

env::Task<> Runtime::Impl::wait_until_free(Impl* self, HostPtr host) {
  co_await self->log.when_free(host->at);
  host->held = false;
  self->pump(host);
}

// The shard has decided; from here on nothing suspends until the records stand in the log and in the shard.
void Runtime::Impl::perform(const HostPtr& host, Effects effects, const Now& when) {
  if (!effects.batch.empty()) {
    const ErrorCode error = write(host, effects.batch, when);
    if (error == ErrorCode::not_leader_or_follower) return drop(host, "deposed");
    if (error != ErrorCode::none && options.drop_refused && options.drop_refused()) return drop_and_load_again(host);
    if (error != ErrorCode::none) return refuse(host, effects, error, when);
  }
  if (effects.replies.empty() && effects.actions.empty() && effects.batch.empty()) return;
  if (options.show_early && !effects.replies.empty()) {
    const auto ends = log.ends(host->at, host->epoch);
    const bool uncommitted = ends && ends->high_watermark < host->end;
    if (uncommitted && options.show_early()) finish(host, {host->end, std::exchange(effects.replies, {}), {}});
  }
  host->pending.push_back({host->end, std::move(effects.replies), std::move(effects.actions)});
  settle(host);
}

// The offsets are known only once the log has the batch, so it is appended before it is replayed: in one step all the
// same, since neither suspends.
ErrorCode Runtime::Impl::write(const HostPtr& host, const Batch& batch, const Now& when) {
  ordeal::log::AppendProof proof;
  proof.guard.id = batch.guard;
  const auto appended = env::buggify(env, "coord.refuse_append")
                            ? std::unexpected(ErrorCode::not_enough_replicas)
                            : log.append(host->at, host->epoch, encode(batch, when.wall), proof);
  if (!appended) return appended.error();
  At at{appended->base, when.wall, batch.producer_id, batch.producer_epoch};
  for (const Record& record : batch.records) {
    const Status replayed = host->shard->replay(record, at);
    ORDEAL_CHECK(replayed.has_value(), "{}: a shard does not understand what it wrote: {}", host->at.to_string(),
                 replayed.error().text);
    ++at.offset;
  }
  host->end = appended->end;
  return ErrorCode::none;
}

// Nothing of it is in the log: its actions are not due, and nobody else is concerned.
void Runtime::Impl::refuse(const HostPtr& host, const Effects& effects, ErrorCode error, const Now& when) {
  ORDEAL_MARK("coord.append_refused");
  if (too_large(error)) ORDEAL_MARK("coord.batch_too_large");
  for (const Reply& reply : effects.replies) answer(host, reply.to, std::unexpected(told_of(error)));
  Effects after = host->shard->refused(effects.batch, too_large(error), when);
  ORDEAL_CHECK(after.batch.empty(), "{}: a shard writes in answer to a refusal", host->at.to_string());
  perform(host, std::move(after), when);
}

// Hands out what is committed by now, and sees to the rest.
void Runtime::Impl::settle(const HostPtr& host) {
  const auto ends = log.ends(host->at, host->epoch);
  if (!ends) return drop(host, "deposed");
  while (!host->dropped && !host->pending.empty() && host->pending.front().end <= ends->high_watermark) {
    ShardHost::Pending done = std::move(host->pending.front());
    host->pending.pop_front();
    finish(host, std::move(done));
  }
  if (host->dropped || host->pending.empty() || std::exchange(host->committing, true)) return;
  gate.spawn(commit_loop(this, host), "coord.commit");
}

env::Task<ErrorCode> Runtime::Impl::until_committed(HostPtr host, Offset end) {
  ErrorCode error = ErrorCode::request_timed_out;
  while (!host->dropped && error == ErrorCode::request_timed_out) {
    const Instant look_again = env.scheduler.now() + kCommitWait;
    error = co_await log.committed(host->at, host->epoch, end, look_again);
  }
  co_return host->dropped ? ErrorCode::not_coordinator : error;
}

env::Task<> Runtime::Impl::commit_loop(Impl* self, HostPtr host) {
  while (!host->dropped && !host->pending.empty()) {
    const ErrorCode error = co_await self->until_committed(host, host->pending.front().end);
    if (host->dropped) co_return;
    if (error != ErrorCode::none) {
      ORDEAL_MARK("coord.deposed_before_commit");
      self->drop(host, "deposed");
      co_return;
    }
    self->settle(host);
  }
  host->committing = false;
}

void Runtime::Impl::finish(const HostPtr& host, ShardHost::Pending done) {
  for (Reply& reply : done.replies) answer(host, reply.to, Answer(std::move(reply.body)));
  for (std::any& action : done.actions) {
    if (host->dropped) return;
    options.perform(host->at.partition, host->epoch, std::move(action));
  }
}

void Runtime::Impl::answer(const HostPtr& host, Token token, Answer with) {
  const auto found = host->open.find(token);
  if (found == host->open.end()) {
    ORDEAL_MARK("coord.answer_to_nobody");
    return;
  }
  const auto waiter = std::move(found->second);
  host->open.erase(found);
  waiter->set(std::move(with));
}

void Runtime::Impl::arm_timer(const HostPtr& host) {
  std::optional<Instant> at;
  if (host->state == ShardHost::State::active && !host->timer_due) at = host->shard->next_timer();
  if (at) at = std::max(*at, env.scheduler.now() + kTimerPause);
  if (at == host->timer_at) return;
  if (at && host->timer_at && *host->timer_at < *at && *at == env.scheduler.now() + kTimerPause) return;  // overdue
  if (host->timer_at) env.scheduler.cancel(host->timer);
  host->timer_at = at;
  if (!at) return;
  host->timer = env.scheduler.call_at(*at, [this, weak = std::weak_ptr(host)] {
    const HostPtr due = weak.lock();
    if (!due || due->dropped) return;
    due->timer_at.reset();
    due->timer_due = true;
    enqueue(due, [this](const HostPtr& self) {
      self->timer_due = false;
      const Now when = now();
      perform(self, self->shard->on_timer(when), when);
    });
  });
}

// ---- The public face

Runtime::Runtime(env::Env& env, replica::LocalLog& log, Options options)
    : impl_(std::make_shared<Impl>(env, log, std::move(options))) {}

Runtime::~Runtime() {
  for (const auto& [partition, host] : impl_->hosts) {
    if (host->timer_at) impl_->env.scheduler.cancel(host->timer);
  }
}

void Runtime::on_image(meta::ImagePtr image) { impl_->on_image(image); }

env::Task<> Runtime::stop() {
  Impl& impl = *impl_;
  impl.stopped = true;
  const auto hosts = impl.hosts;
  for (const auto& [partition, host] : hosts) impl.drop(host, "stopping");
  co_await impl.gate.close();
}

PartitionId Runtime::partition_of(std::string_view key) const {
  return impl_->partitions == 0 ? -1 : coordinating_partition(key, impl_->partitions);
}

Instant Runtime::after(Duration duration) const { return impl_->env.scheduler.now() + duration; }

ErrorCode Runtime::availability(PartitionId partition) const { return impl_->availability(partition); }

std::vector<PartitionId> Runtime::active() const {
  std::vector<PartitionId> all;
  for (const auto& [partition, host] : impl_->hosts) {
    if (impl_->availability(partition) == ErrorCode::none) all.push_back(partition);
  }
  return all;
}

bool Runtime::loading() const {
  return std::any_of(impl_->hosts.begin(), impl_->hosts.end(), [this](const auto& entry) {
    const ErrorCode error = impl_->availability(entry.first);
    return error != ErrorCode::none && error != ErrorCode::not_coordinator;
  });
}

std::optional<LeaderEpoch> Runtime::epoch_of(PartitionId partition) const {
  if (impl_->availability(partition) != ErrorCode::none) return std::nullopt;
  return impl_->find(partition)->epoch;
}

env::Task<Runtime::Answer> Runtime::submit(PartitionId partition, Decide decide, Instant deadline) {
  const std::shared_ptr<Impl> impl = impl_;
  const ErrorCode refused = impl->availability(partition);
  if (refused != ErrorCode::none) co_return std::unexpected(refused);
  const HostPtr host = impl->find(partition);
  const Token token = impl->next_token++;
  auto waiter = std::make_shared<env::OneShot<Answer>>(impl->env.scheduler);
  host->open.emplace(token, waiter);
  impl->enqueue(host, [self = impl.get(), token, decide = std::move(decide)](const HostPtr& at) {
    if (!at->open.contains(token)) return;  // too late: it was answered already
    const Now when = self->now();
    self->perform(at, decide(*at->shard, token, when), when);
  });
  std::optional<Answer> answer = co_await waiter->wait(deadline);
  if (answer) co_return std::move(*answer);
  ORDEAL_MARK("coord.answer_too_late");
  host->open.erase(token);
  co_return std::unexpected(ErrorCode::coordinator_not_available);
}

env::Task<Runtime::Answer> Runtime::read(PartitionId partition, Look look, Instant deadline) {
  // Replies wait for everything appended before them, also those that wrote nothing.
  Decide decide = [look = std::move(look)](Shard& shard, Token token, const Now& when) {
    Effects effects;
    effects.replies.push_back({token, look(shard, when)});
    return effects;
  };
  Answer answer = co_await submit(partition, std::move(decide), deadline);
  const bool too_late = answer.error() == ErrorCode::coordinator_not_available;
  if (too_late) co_return std::unexpected(ErrorCode::coordinator_load_in_progress);
  co_return answer;
}

void Runtime::inject(PartitionId partition, LeaderEpoch epoch, Event event) {
  const HostPtr host = impl_->find(partition);
  if (!host || host->epoch != epoch || host->state != ShardHost::State::active) return;
  impl_->enqueue(host, [self = impl_.get(), event = std::move(event)](const HostPtr& at) {
    const Now when = self->now();
    self->perform(at, event(*at->shard, when), when);
  });
}

env::Task<ErrorCode> Runtime::append_marker(PartitionId partition, Marker marker, MarkerOrigin origin,
                                            Instant deadline) {
  const std::shared_ptr<Impl> impl = impl_;
  const TopicPartition at{impl->options.topic, partition};
  while (impl->log.busy(at)) co_await impl->log.when_free(at);
  const std::optional<LeaderEpoch> epoch = impl->log.leading(at);
  if (!epoch) co_return ErrorCode::not_leader_or_follower;
  const Bytes batch = wire::build_control_batch(marker.commit ? wire::ControlType::commit : wire::ControlType::abort,
                                                marker.producer_id, marker.producer_epoch, origin.coordinator_epoch,
                                                impl->env.scheduler.wall_ms());
  const auto appended =
      impl->log.append(at, *epoch, batch, {.guard = {}, .transaction_version = origin.transaction_version});
  if (!appended) co_return appended.error();
  const HostPtr host = impl->find(partition);
  if (host && host->epoch == *epoch && host->state == ShardHost::State::active) {
    host->shard->replay_marker(marker, appended->base);
    host->end = appended->end;
    impl->pump(host);  // its timers may have moved
  } else {
    ORDEAL_MARK("coord.marker_while_not_loaded");
  }
  const ErrorCode done = co_await impl->log.committed(at, *epoch, appended->end, deadline);
  co_return done;
}

}  // namespace ordeal::coord

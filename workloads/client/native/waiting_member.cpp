#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "workloads/client/native/waiting_clients.h"

namespace ordeal::client {

namespace {

constexpr Duration kFarewell = 3s;  // for the answer to a member that leaves

ConsumerOptions consumer_options(const GroupSettings& settings) {
  ConsumerOptions options;
  options.read_committed = settings.isolation == "read_committed";
  options.max_wait = std::chrono::milliseconds(settings.poll_interval_ms);
  options.check_crcs = !settings.shows_damage;
  options.rack = settings.rack;
  return options;
}

SubscriberOptions subscriber_options(const GroupSettings& settings, const std::vector<std::string>& topics) {
  SubscriberOptions options;
  options.consumer = consumer_options(settings);
  options.require_stable = options.consumer.read_committed;
  options.group.group_id = settings.group;
  if (!settings.instance.empty()) options.group.instance_id = settings.instance;
  options.group.topics = topics;
  options.group.assignors = {*find_assignor(settings.assignor)};
  options.group.consumer_protocol = settings.consumer_protocol;
  options.group.session_timeout = std::chrono::milliseconds(settings.session_timeout_ms);
  options.group.heartbeat_interval = std::chrono::milliseconds(std::max(300, settings.session_timeout_ms / 10));
  options.group.max_poll_interval =
      std::chrono::milliseconds(std::max(settings.max_poll_interval_ms, settings.session_timeout_ms));
  return options;
}

}  // namespace

WaitingMember::WaitingMember(env::Env& env, Fibers& fibers, ClusterOptions cluster, GroupSettings settings,
                             std::vector<TopicPartition> table, OnRebalance on_rebalance)
    : env_(env),
      fibers_(fibers),
      settings_(std::move(settings)),
      table_(std::move(table)),
      on_rebalance_(std::move(on_rebalance)),
      cluster_(env, std::move(cluster)) {
  for (std::size_t i = 0; i < table_.size(); ++i) index_[table_[i]] = i;
}

WaitingMember::~WaitingMember() {
  if (left_) return;
  on_rebalance_ = nullptr;
  cluster_.close();
  (void)fibers_.wait_if_possible(stop());  // else the world ends, and nobody asks
}

env::Task<> WaitingMember::stop() {
  if (subscriber_) co_await subscriber_->close(env_.scheduler.now(), false);
  if (consumer_) co_await consumer_->close();
}

Status WaitingMember::assign(const std::vector<Position>& positions) {
  ORDEAL_CHECK(subscriber_ == nullptr, "a member of a group does not choose its partitions");
  if (!consumer_) consumer_ = std::make_unique<NativeConsumer>(cluster_, consumer_options(settings_));
  for (const std::size_t object : std::exchange(assigned_, {})) consumer_->unassign(table_[object]);
  held_.clear();
  news_.clear();
  for (const Position& position : positions) {
    consumer_->assign(table_[position.object], std::max<Offset>(0, position.offset));
    assigned_.insert(position.object);
  }
  return {};
}

Status WaitingMember::subscribe(const std::vector<std::string>& topics) {
  if (!joins_) subscribe(subscriber_options(settings_, topics), nullptr);
  return {};
}

void WaitingMember::subscribe(SubscriberOptions options, RebalanceHook first) {
  ORDEAL_CHECK(consumer_ == nullptr && subscriber_ == nullptr, "subscribed or assigned already");
  joins_ = !options.group.topics.empty();
  subscriber_ = std::make_unique<NativeSubscriber>(cluster_, std::move(options),
                                                   [this, first](GroupEvent event) { return hear(std::move(event), first); });
}

env::Task<> WaitingMember::hear(GroupEvent event, RebalanceHook first) {
  if (first) co_await first(event);
  told(event);
}

void WaitingMember::told(const GroupEvent& event) {
  Rebalance rebalance;
  rebalance.kind = event.kind == GroupEvent::Kind::assigned  ? Rebalance::Kind::assigned
                   : event.kind == GroupEvent::Kind::revoked ? Rebalance::Kind::revoked
                                                             : Rebalance::Kind::lost;
  for (const TopicPartition& tp : event.partitions) {
    const auto object = index_.find(tp);
    if (object == index_.end()) continue;
    rebalance.objects.push_back(object->second);
    if (rebalance.kind == Rebalance::Kind::assigned) {
      assigned_.insert(object->second);
    } else {
      assigned_.erase(object->second);
      forget(object->second);
    }
  }
  rebalance.membership = membership();
  if (on_rebalance_) on_rebalance_(rebalance);
}

void WaitingMember::forget(std::size_t object) {
  std::erase_if(held_, [object](const Held& held) { return held.object == object; });
  std::erase_if(news_, [&](const ConsumerEvent& event) { return event.tp == table_[object]; });
}

void WaitingMember::drop_what_was_cut() {
  std::map<std::size_t, std::optional<Offset>> cuts;
  for (const Held& held : held_) cuts.try_emplace(held.object);
  for (auto& [object, at] : cuts)
    at = subscriber_ ? subscriber_->cut_at(table_[object]) : consumer_->cut_at(table_[object]);
  std::erase_if(held_, [&cuts](const Held& held) { return held.offset >= cuts[held.object].value_or(held.offset + 1); });
}

Status WaitingMember::seek(const Position& to) {
  const TopicPartition& tp = table_[to.object];
  if (!assigned_.contains(to.object)) return fail(Errc::not_found, "seek " + tp.to_string() + ": not assigned");
  forget(to.object);
  const Offset offset = std::max<Offset>(0, to.offset);
  if (subscriber_)
    subscriber_->seek(tp, {offset, kNoEpoch});
  else
    consumer_->assign(tp, offset);
  return {};
}

void WaitingMember::take(const Fetched& chunk, ConsumedBatch& batch) {
  const auto object = index_.find(chunk.tp);
  if (object == index_.end()) return;
  const auto trouble = [&](const Error& error) {
    batch.errors.push_back({object->second, "_BAD_MSG", error.text});
  };
  auto batches = unpack(chunk, cluster_.switches());
  if (!batches) return trouble(batches.error());
  for (const UnpackedBatch& one : *batches) {
    if (one.view.is_control() || one.aborted) continue;
    if (!one.crc_ok && cluster_.switches().is_on(mutation::Bug::cli_skip_corrupt)) continue;
    auto reader = wire::RecordReader::open(one.view);
    if (!reader) trouble(reader.error());
    wire::Record record;
    while (reader) {
      const auto more = reader->next(record);
      if (!more) trouble(more.error());
      if (!more || !*more) break;
      if (record.offset < chunk.from) continue;
      Held held;
      held.object = object->second;
      held.offset = record.offset;
      held.epoch = one.view.partition_leader_epoch();
      if (record.key) held.key.assign(record.key->begin(), record.key->end());
      if (record.value) held.value.assign(record.value->begin(), record.value->end());
      held_.push_back(std::move(held));
    }
  }
}

void WaitingMember::fetch(Instant deadline, ConsumedBatch& batch) {
  std::vector<Fetched> chunks;
  if (subscriber_) {
    GroupPolled polled = fibers_.wait(subscriber_->poll(deadline));
    chunks = std::move(polled.chunks);
    news_ = std::move(polled.events);
  } else {
    Polled polled = fibers_.wait(consumer_->poll(deadline));
    chunks = std::move(polled.chunks);
    news_ = std::move(polled.events);
  }
  for (const Fetched& chunk : chunks) take(chunk, batch);
}

void WaitingMember::tell_news(ConsumedBatch& batch) {
  for (const ConsumerEvent& event : std::exchange(news_, {})) {
    const auto object = index_.find(event.tp);
    if (object == index_.end()) continue;
    const char* name = event.kind == ConsumerEvent::Kind::truncated      ? "_TRUNCATED"
                       : event.kind == ConsumerEvent::Kind::out_of_range ? "OFFSET_OUT_OF_RANGE"
                                                                         : "_FETCH";
    batch.errors.push_back({object->second, name, event.text});
    if (event.kind != ConsumerEvent::Kind::error) batch.moved.push_back({object->second, event.offset});
  }
}

ConsumedBatch WaitingMember::poll(int timeout_ms, std::size_t max) {
  ORDEAL_CHECK(subscriber_ != nullptr || consumer_ != nullptr, "neither subscribed nor assigned");
  ConsumedBatch batch;
  // What is left of the last fetch comes first, but a rebalance may take it away.
  if (!held_.empty() && subscriber_) (void)fibers_.wait(subscriber_->group().settle(fibers_.now()));
  drop_what_was_cut();
  if (held_.empty() && news_.empty()) fetch(fibers_.now() + std::chrono::milliseconds(timeout_ms), batch);
  auto kept = std::make_shared<std::vector<Held>>();
  const std::size_t count = std::min(max, held_.size());
  kept->reserve(count);  // the values are pointed to
  for (std::size_t i = 0; i < count; ++i) {
    const Held& held = kept->emplace_back(std::move(held_.front()));
    held_.pop_front();
    batch.records.push_back({held.object, held.offset, held.value, held.epoch, held.key});
  }
  batch.memory = kept;
  if (held_.empty()) tell_news(batch);
  return batch;
}

Membership WaitingMember::membership() const {
  Membership now;
  now.known = true;
  if (!subscriber_) return now;
  const GroupIdentity& identity = subscriber_->group().identity();
  now.generation = identity.generation;
  now.member = identity.member_id;
  now.proof = std::make_shared<const GroupIdentity>(identity);
  return now;
}

Offsets WaitingMember::offsets_of(const std::vector<Position>& next) const {
  Offsets offsets;
  for (const Position& position : next) offsets[table_[position.object]] = {position.offset, kNoEpoch};
  return offsets;
}

CallResult WaitingMember::commit(const std::vector<Position>& next) {
  const Instant deadline = fibers_.now() + std::chrono::milliseconds(settings_.request_timeout_ms);
  const bool member = subscriber_ != nullptr && joins_;
  if (!subscriber_) ORDEAL_CHECK(subscribe({}).has_value());
  NativeGroup& group = subscriber_->group();
  const CommitReport report = fibers_.wait(member ? group.commit(offsets_of(next), deadline)
                                                  : group.commit_as(group.identity(), offsets_of(next), deadline));
  if (report.outcome == CommitReport::Outcome::ok) return {};
  return {report.error.empty() ? "_TIMED_OUT" : report.error, report.text};
}

CallResult WaitingMember::commit_as(const GroupIdentity& who, Offsets next, Duration within) {
  NativeGroup& group = subscriber_->group();
  const Instant deadline = fibers_.now() + within;
  const CommitReport report = fibers_.wait(who == group.identity() ? group.commit(std::move(next), deadline)
                                                                   : group.commit_as(who, std::move(next), deadline));
  if (report.outcome == CommitReport::Outcome::ok) return {};
  const auto refused = [](const auto& one) { return one.second == CommitReport::Outcome::fail; };
  return {report.error.empty() ? "_TIMED_OUT" : report.error, report.text,
          report.outcome == CommitReport::Outcome::fail && std::ranges::all_of(report.partitions, refused)};
}

Result<std::vector<Position>> WaitingMember::committed(const std::vector<std::size_t>& objects, int timeout_ms) {
  if (!subscriber_) ORDEAL_TRY(subscribe({}));  // it only asks: nobody polls, so it joins nothing
  std::vector<TopicPartition> asked;
  for (const std::size_t object : objects) asked.push_back(table_[object]);
  const Instant deadline = fibers_.now() + std::chrono::milliseconds(timeout_ms);
  auto held = fibers_.wait(
      subscriber_->group().committed(std::move(asked), deadline, settings_.isolation == "read_committed"));
  if (!held) return fail(held.error());
  std::vector<Position> positions;
  for (const std::size_t object : objects) {
    const auto found = held->find(table_[object]);
    positions.push_back({object, found == held->end() ? kNoOffset : found->second.offset});
  }
  return positions;
}

CallResult WaitingMember::leave() {
  if (std::exchange(left_, true)) return {};
  if (subscriber_) fibers_.wait(subscriber_->close(fibers_.now() + kFarewell, true));
  if (consumer_) fibers_.wait(consumer_->close());
  cluster_.close();
  return {};
}

std::optional<Error> WaitingMember::fatal_error() const {
  return subscriber_ ? subscriber_->group().failure() : std::nullopt;
}

}  // namespace ordeal::client

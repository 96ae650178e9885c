// Tracks the partitions that this broker serves for a share group, and persists their states.
#include "broker/coord/share/queue.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/placement.h"
#include "broker/coord/share/dead_letters.h"
#include "broker/wire/messages/offsets.h"

namespace ordeal::coord::share {

using wire::ErrorCode;

namespace {

constexpr Duration kCoordinatorWithin = 2s;
constexpr Duration kRetryBackoff = 50ms;
constexpr std::size_t kBatchesAtOnce = 10'000;  // per write, so that it fits into a log batch
constexpr std::size_t kBatchesOfAState = 20;    // the overhead of a state, in batches

template <class Topics>
auto& partitions_in(Topics& topics, const Uuid& id) {
  if (topics.empty() || topics.back().topic_id != id) topics.emplace_back(id);
  return topics.back().partitions;
}

}  // namespace

Queue::Queue(const Wiring& wiring, std::string group_id)
    : wiring_(&wiring),
      group_id_(std::move(group_id)),
      offers_(std::make_shared<env::Signal>(wiring.env->scheduler)),
      dead_letters_(std::make_shared<DeadLetterWriter>(wiring, group_id_)),
      work_(wiring.env->scheduler),
      written_(wiring.env->scheduler) {
  follow(*wiring.image());
}

std::expected<LedPtr, ErrorCode> Queue::lead(const PartitionKey& key) {
  const auto known = led_.find(key);
  LedPtr before = known == led_.end() ? nullptr : known->second;
  if (before && wiring_->log->leading(before->at) == before->epoch) return before;
  const meta::TopicPtr topic = wiring_->image()->topic(key.first);
  if (!topic) return std::unexpected(ErrorCode::unknown_topic_id);
  if (topic->partition(key.second) == nullptr) return std::unexpected(ErrorCode::unknown_topic_or_partition);
  const TopicPartition at{topic->name, key.second};
  const std::optional<LeaderEpoch> epoch = wiring_->log->leading(at);
  if (!epoch || stopped_) return std::unexpected(ErrorCode::not_leader_or_follower);
  if (before && wiring_->switches->active(mutation::Bug::share_state_survives_epoch)) {
    before->epoch = *epoch;
    return before;
  }
  if (before) drop(before, ErrorCode::not_leader_or_follower);
  LedPtr led = std::make_shared<LedPartition>(key, at, *epoch, wiring_->log->watch(at, offers_));
  led_[key] = led;
  changed(false);
  return led;
}

LedPtr Queue::find(const PartitionKey& key) const {
  const auto found = led_.find(key);
  return found != led_.end() && found->second->queue ? found->second : nullptr;
}

void Queue::changed(bool offers) {
  if (offers) offers_->notify_all();
  work_due_ = true;
  work_.notify_all();
}

void Queue::release_all(Holder holder) {
  for (const auto& [key, led] : led_)
    if (std::optional<SharePartition>& queue = led->queue) queue->release_all(holder);
  changed(true);
}

void Queue::follow(const meta::ClusterImage& image) {
  config_ = share_group_config(*wiring_->config, image.configs_of({meta::kGroupResource, group_id_}));
  for (const auto& [key, led] : std::map(led_)) {
    if (!image.topic(key.first)) {
      drop(led, ErrorCode::unknown_topic_id);
    } else if (wiring_->log->leading(led->at) != led->epoch &&
               !wiring_->switches->active(mutation::Bug::share_state_survives_epoch)) {
      drop(led, ErrorCode::not_leader_or_follower);
    }
  }
}

void Queue::drop(const LedPtr& led, ErrorCode why) {
  if (led->dropped != ErrorCode::none) return;
  led->dropped = why;
  wiring_->log->unwatch(led->at, led->watch);
  led_.erase(led->key);
  offers_->notify_all();
  written_.notify_all();
}

// Returns true if the error is permanent.
bool Queue::refused(const LedPtr& led, ErrorCode error) {
  if (error == ErrorCode::fenced_leader_epoch || error == ErrorCode::fenced_state_epoch) {
    ORDEAL_MARK("share.fenced");
    drop(led, ErrorCode::not_leader_or_follower);
  } else if (error != ErrorCode::none && !wire::is_retriable(error)) {
    drop(led, ErrorCode::unknown_server_error);  // the group has no such share-partition
  }
  return led->dropped != ErrorCode::none;
}

env::Task<ErrorCode> Queue::wait_persisted(LedPtr led, std::uint64_t version, Instant deadline) {
  const std::optional<SharePartition>& queue = led->queue;
  while (!queue || queue->persisted_version() < version) {
    if (led->dropped != ErrorCode::none) co_return led->dropped;
    if (!co_await written_.wait(deadline)) co_return ErrorCode::coordinator_not_available;
  }
  co_return ErrorCode::none;
}

void Queue::count_sessions(int more) {
  sessions_ += more;
  changed(false);
}

void Queue::stop() {
  stopped_ = true;
  for (const auto& [key, led] : std::map(led_)) drop(led, ErrorCode::not_leader_or_follower);
  if (link_) link_->close();
  dead_letters_->close();
  changed(true);
}

// Returns the time of the next call.
Instant Queue::expire() {
  Instant next = kForever;
  for (const auto& [key, led] : led_) {
    std::optional<SharePartition>& queue = led->queue;
    if (!queue) continue;
    const std::uint64_t before = queue->version();
    queue->expire(wiring_->now());
    if (queue->version() != before) offers_->notify_all();
    next = std::min(next, queue->next_expiry());
  }
  return next;
}

env::Task<> Queue::run() {
  while (!stopped_) {
    work_due_ = false;
    const Instant expiry = expire();
    const bool read = sessions_ == 0 || co_await read_states();
    const bool written = co_await write_states();
    if (!read || !written) {
      ORDEAL_MARK("share.coordinator_away");
      if (!stopped_) co_await wiring_->env->scheduler.sleep_for(kRetryBackoff);
    } else if (!work_due_) {
      // Offsets are altered while a group is empty, so the next members must get the state from the coordinator.
      if (sessions_ == 0)
        stop();
      else
        co_await work_.wait(expiry);
    }
  }
}

// The response has no results if the coordinator was unreachable.
template <class Request>
env::Task<typename Request::Response> Queue::call_coordinator(Request request) {
  using Response = Request::Response;
  const meta::ImagePtr image = wiring_->image();
  const meta::TopicPtr topic = image->topic(kOffsetsTopic);
  if (!topic || stopped_) co_return Response{};
  const NodeId node =
      topic->partition(coordinating_partition(group_id_, static_cast<std::int32_t>(topic->partitions.size())))->leader;
  if (node == wiring_->config->node_id) {
    if constexpr (std::is_same_v<Request, wire::ReadShareGroupStateRequest>)
      co_return co_await wiring_->read(std::move(request));
    else
      co_return co_await wiring_->write(std::move(request));
  }
  const bool moved = std::exchange(linked_, node) != node;
  txn::BrokerLink& link =
      link_ && !moved ? *link_
                      : link_.emplace(*wiring_->env, node, fmt::format("broker-{}-shares", wiring_->config->node_id));
  Result<Response> response = co_await link.call(image, std::move(request), 0, kCoordinatorWithin);
  co_return std::move(response).value_or(Response{});
}

env::Task<bool> Queue::read_states() {
  wire::ReadShareGroupStateRequest request{group_id_};
  std::map<PartitionKey, LedPtr> open;
  for (const auto& [key, led] : led_) {
    if (led->queue) continue;
    if (open.size() * kBatchesOfAState >= kBatchesAtOnce) {
      work_due_ = true;
      break;
    }
    partitions_in(request.topics, key.first).push_back({key.second, led->epoch});
    open[key] = led;
  }
  if (open.empty()) co_return true;
  wire::ReadShareGroupStateResponse response = co_await call_coordinator(std::move(request));
  for (auto& topic : response.results) {
    for (auto& result : topic.partitions) {
      const auto pending = open.find({topic.topic_id, result.partition});
      if (pending == open.end()) continue;
      if (refused(pending->second, result.error_code) ||
          (result.error_code == ErrorCode::none && co_await begin(pending->second, std::move(result))))
        open.erase(pending);
    }
  }
  const bool all_completed = open.empty();
  co_return all_completed;
}

env::Task<bool> Queue::begin(LedPtr led, wire::ReadShareGroupStateResponse::Partition read) {
  const bool chosen = read.start_offset < 0;
  std::vector<std::int64_t> places{config_.from_start ? wire::kEarliestTimestamp : wire::kLatestTimestamp};
  if (const auto ago = config_.from_ago)
    places.insert(places.begin(), std::max<WallMs>(0, wiring_->env->scheduler.wall_ms() - ago->count()));
  for (const std::int64_t place : places) {
    if (read.start_offset >= 0) break;
    std::vector<replica::ListOffsetsQuery> query{
        {{led->at.topic, led->key.first, led->at.partition}, led->epoch, place}};
    const std::vector<replica::ListOffsetsResult> listed = co_await wiring_->partitions->list_offsets(std::move(query));
    if (listed.front().error != ErrorCode::none) co_return false;
    read.start_offset = listed.front().offset;
  }
  led->state_epoch = read.state_epoch;
  led->queue.emplace(SharePartition::State{read.start_offset, std::move(read.state_batches)}, chosen, config_,
                     *wiring_->switches);
  offers_->notify_all();
  co_return true;
}

// Writes the letters that exist at the time of the call.
env::Task<bool> Queue::write_dead_letters(LedPtr led, SharePartition* queue) {
  const std::vector letters = queue->dead_letters();
  for (std::span rest(letters); !rest.empty();) {
    if (led->dropped != ErrorCode::none) co_return false;
    const std::size_t count = co_await dead_letters_->write(led, rest, config_);
    if (count == 0) co_return false;
    queue->on_dead_letters_written(count);
    rest = rest.subspan(count);
  }
  co_return true;
}

env::Task<bool> Queue::write_states() {
  struct Write {
    LedPtr led;
    SharePartition* queue;
    std::uint64_t version = 0;
    Offset start = 0;
  };
  std::vector<Write> due;
  for (const auto& [key, led] : led_) {
    std::optional<SharePartition>& queue = led->queue;
    if (queue && queue->version() > queue->persisted_version()) due.push_back({led, &*queue});
  }
  if (due.empty()) co_return true;
  std::ranges::stable_sort(due, {}, [](const Write& write) { return write.led->written_in; });
  ++writes_;
  wire::WriteShareGroupStateRequest request{group_id_};
  std::map<PartitionKey, Write> open;
  std::size_t batches = 0;
  bool postponed = false;
  for (Write& write : due) {
    if (batches >= kBatchesAtOnce) {
      work_due_ = true;
      break;
    }
    LedPartition& led = *write.led;
    SharePartition::State state = write.queue->state();
    write.version = write.queue->version();
    if (!co_await write_dead_letters(write.led, write.queue)) {
      postponed = true;
      continue;
    }
    batches += kBatchesOfAState + state.batches.size();
    write.start = state.start;
    led.written_in = writes_;
    partitions_in(request.topics, led.key.first)
        .push_back({led.key.second, led.state_epoch, led.epoch, state.start, -1, std::move(state.batches)});
    open.emplace(led.key, write);
  }
  if (open.empty()) co_return false;
  const wire::WriteShareGroupStateResponse response = co_await call_coordinator(std::move(request));
  for (const auto& topic : response.results) {
    for (const auto& result : topic.partitions) {
      const auto pending = open.find({topic.topic_id, result.partition});
      if (pending == open.end()) continue;
      const Write& write = pending->second;
      if (result.error_code == ErrorCode::none) write.queue->on_persisted(write.version, write.start);
      if (result.error_code == ErrorCode::none || refused(write.led, result.error_code)) open.erase(pending);
    }
  }
  written_.notify_all();
  offers_->notify_all();
  const bool all_completed = open.empty() && !postponed;
  co_return all_completed;
}

}  // namespace ordeal::coord::share

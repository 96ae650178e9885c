// A consumer group (KIP-848) member: its heartbeats and the reconciliation of its assignments.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/base/sample.h"
#include "broker/wire/error_codes.h"
#include "workloads/client/native/group.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

Task<> NativeGroup::run_consumer_heartbeats() {
  while (!gate_.closing()) {
    beat_due_ = false;
    Duration pause = options_.heartbeat_interval;
    if (stage_ != Stage::outside && !being_called_ && now() - called_at_ > options_.max_poll_interval) {
      co_await expel();
    } else if (stage_ != Stage::outside && !mute_) {
      pause = co_await consumer_beat();
    }
    for (const Instant due = now() + pause; !beat_due_ && !gate_.closing() && now() < due;) co_await changed_.wait(due);
  }
}

void NativeGroup::beat_now() {
  beat_due_ = true;
  changed_.notify_all();
}

void NativeGroup::begin_consumer_join() {
  if (identity_.member_id.empty()) identity_.member_id = draw_uuid(cluster_.env().random).to_string();
  stage_ = Stage::joining;
  target_.clear();
  reported_.reset();
  ++joins_;
  beat_now();
}

// The partitions that it owns or may take at any moment, which the coordinator must not assign to another member.
std::set<TopicPartition> NativeGroup::claimed() const {
  if (stage_ == Stage::joining) return {};
  std::set<TopicPartition> all = owned_;
  all.insert(target_.begin(), target_.end());
  return all;
}

// Includes only the changed fields, unless the last heartbeat failed.
wire::ConsumerGroupHeartbeatRequest NativeGroup::make_consumer_beat(const std::set<TopicPartition>& claims) const {
  wire::ConsumerGroupHeartbeatRequest request;
  request.group_id = options_.group_id;
  request.member_id = identity_.member_id;
  request.member_epoch = stage_ == Stage::joining ? wire::kJoinEpoch : identity_.generation;
  request.instance_id = options_.instance_id;
  const bool rejoins = stage_ == Stage::joining && owned_generation_ != kNoGeneration;
  if (!reported_ && !(rejoins && cluster_.switches().active(mutation::Bug::cli_partial_rejoin))) {
    request.rebalance_timeout_ms = static_cast<std::int32_t>(options_.max_poll_interval / 1ms);
    request.subscribed_topic_names = options_.topics;
    request.server_assignor = options_.assignors.front() == Assignor::range ? "range" : "uniform";
  }
  if (reported_ == claims) return request;
  auto& topics = request.topic_partitions.emplace();
  for (const TopicPartition& tp : claims) {
    const Uuid id = cluster_.topic_id(tp.topic).value_or(Uuid{});
    if (topics.empty() || topics.back().topic_id != id) topics.emplace_back().topic_id = id;
    topics.back().partitions.push_back(tp.partition);
  }
  return request;
}

// Returns the delay until the next heartbeat.
Task<Duration> NativeGroup::consumer_beat() {
  const std::uint64_t join = joins_;
  const auto outdated = [&] { return gate_.closing() || stage_ == Stage::outside || joins_ != join; };
  std::set<TopicPartition> claims = claimed();
  wire::ConsumerGroupHeartbeatRequest request = make_consumer_beat(claims);
  reported_.reset();
  auto reply = co_await coordinator_.call(std::move(request), until(now() + options_.session_timeout));
  if (outdated() || !reply.body) co_return options_.retry_backoff;
  const wire::ConsumerGroupHeartbeatResponse response = std::move(*reply.body);
  if (response.error_code != ErrorCode::none) {
    on_consumer_error(response.error_code, reply.node);
    co_return options_.retry_backoff;
  }
  const auto all_named = [&] {
    return !response.assignment || std::ranges::all_of(response.assignment->topic_partitions, [&](const auto& topic) {
      return cluster_.topic_name(topic.topic_id).has_value();
    });
  };
  // A topic that stays unknown is looked up again at the next heartbeat.
  if (!all_named()) (void)co_await cluster_.refresh(until(now() + options_.heartbeat_interval));
  if (outdated()) co_return options_.retry_backoff;
  if (all_named()) reported_ = std::move(claims);
  take_consumer_answer(response);
  co_return std::chrono::milliseconds(std::max(1, response.heartbeat_interval_ms));
}

void NativeGroup::take_consumer_answer(const wire::ConsumerGroupHeartbeatResponse& response) {
  const bool joined = stage_ == Stage::joining;
  identity_.generation = response.member_epoch;
  if (joined) tell(event(GroupEvent::Kind::joined, {}, {}, "consumer"));
  std::set<TopicPartition> target = response.assignment ? std::exchange(leftover_, {}) : target_;
  if (response.assignment) {
    for (const wire::PartitionsOfTopic& topic : response.assignment->topic_partitions) {
      const std::optional<std::string> name = cluster_.topic_name(topic.topic_id);
      if (!name) continue;
      for (const PartitionId partition : topic.partitions) target.insert({*name, partition});
    }
  }
  if (!joined && target == target_) return;
  target_ = std::move(target);
  stage_ = Stage::synced;
  note_change();
}

void NativeGroup::on_consumer_error(ErrorCode error, NodeId used) {
  coordinator_.forget_if_moved(error, used);
  if (cluster_.switches().active(mutation::Bug::cli_mute_after_error)) mute_ = true;
  const bool out = error == ErrorCode::unknown_member_id || error == ErrorCode::fenced_member_epoch ||
                   error == ErrorCode::group_id_not_found;
  if (stage_ != Stage::joining && out) {
    if (stage_ == Stage::synced && !std::ranges::includes(owned_, target_) &&
        cluster_.switches().active(mutation::Bug::cli_target_survives_fencing))
      leftover_ = target_;
    put_out(error, false);
    if (lost_ && cluster_.switches().active(mutation::Bug::cli_rejoin_before_loss)) {
      lost_ = false;
      begin_consumer_join();
    }
    return;
  }
  // Retry: the predecessor's session will expire, and a classic group that cannot be upgraded may become empty. A join
  // is never rejected for an old epoch.
  if ((!out || error == ErrorCode::fenced_member_epoch) && error != ErrorCode::unreleased_instance_id &&
      !wire::is_retriable(error))
    fail_for_ever(error);
}

// Revokes partitions first and reports that to the coordinator immediately, then takes the newly assigned ones.
Task<> NativeGroup::reconcile() {
  stage_ = Stage::stable;
  std::set<TopicPartition> gone;
  std::ranges::set_difference(owned_, target_, std::inserter(gone, gone.end()));
  if (!gone.empty()) {
    co_await give_up(GroupEvent::Kind::revoked, std::move(gone));
    beat_now();
  }
  if (stage_ != Stage::stable) co_return;  // removed during the callback, or a newer assignment arrived
  co_await take_up(target_);
}

Task<> NativeGroup::send_consumer_leave(GroupIdentity who, bool for_good, Instant deadline) {
  wire::ConsumerGroupHeartbeatRequest request;
  request.group_id = options_.group_id;
  request.member_id = who.member_id;
  request.member_epoch = options_.instance_id && !for_good ? wire::kStaticLeaveEpoch : wire::kLeaveEpoch;
  request.instance_id = options_.instance_id;
  const auto reply = co_await coordinator_.call(std::move(request), until(deadline));
  tell_left(std::move(who), reply.body ? std::optional(reply.body->error_code) : std::nullopt, reply.error);
}

}  // namespace ordeal::client

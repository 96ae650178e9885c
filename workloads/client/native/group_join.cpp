// How a member gets into a generation and stays in it: JoinGroup, SyncGroup, Heartbeat.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/wire/error_codes.h"
#include "workloads/client/native/group.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

namespace {

std::int32_t milliseconds(Duration duration) { return static_cast<std::int32_t>(duration / 1ms); }

}  // namespace

Task<> NativeGroup::run_join() {
  const Instant began = now();
  while (!gate_.closing() && stage_ == Stage::joining && !failure_) {
    const std::string member = identity_.member_id;
    bool done = co_await join_once();
    if (done || stage_ != Stage::joining) break;
    // The session may have expired unnoticed: a group of the consumer protocol lets a removed member rejoin with its id.
    if (!owned_.empty() && now() - began > options_.session_timeout) {
      put_out(ErrorCode::request_timed_out, false);
      break;
    }
    if (identity_.member_id != member) continue;  // named: the coordinator waits for the second step
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  note_change();
}

wire::JoinGroupRequest NativeGroup::make_join() const {
  wire::JoinGroupRequest request;
  request.group_id = options_.group_id;
  request.session_timeout_ms = milliseconds(options_.session_timeout);
  request.rebalance_timeout_ms = milliseconds(options_.max_poll_interval);
  request.member_id = identity_.member_id;
  request.group_instance_id = options_.instance_id;
  request.protocol_type = "consumer";
  for (const Assignor assignor : options_.assignors) {
    Subscription subscription;
    subscription.topics = options_.topics;
    if (is_cooperative(assignor)) {
      subscription.owned.assign(owned_.begin(), owned_.end());
      subscription.generation = owned_generation_;
      subscription.user_data = wire::encode_generation(owned_generation_);
    }
    auto& protocol = request.protocols.emplace_back();
    protocol.name = assignor_name(assignor);
    protocol.metadata = Slice::own(encode_subscription(subscription));
  }
  return request;
}

Task<bool> NativeGroup::join_once() {
  wire::JoinGroupRequest request = make_join();
  // The answer comes when every member has joined or the rebalance timeout has passed.
  const Instant deadline = now() + options_.max_poll_interval + cluster_.options().request_timeout;
  auto answer = co_await coordinator_.call(std::move(request), deadline, 9, Lane::joining);
  if (gate_.closing() || stage_ != Stage::joining) co_return true;
  if (!answer.body) co_return false;
  const wire::JoinGroupResponse& joined = *answer.body;
  if (joined.error_code == ErrorCode::member_id_required) {
    identity_.member_id = joined.member_id;
    co_return false;
  }
  if (joined.error_code != ErrorCode::none) {
    on_join_error(joined.error_code, answer.node);
    co_return false;
  }
  std::string protocol = joined.protocol_name.value_or("");
  identity_.member_id = joined.member_id;
  identity_.generation = joined.generation_id;
  leads_ = joined.leader == joined.member_id;
  tell(event(GroupEvent::Kind::joined, {}, {}, fmt::format("{}{}", protocol, leads_ ? ", leads" : "")));
  syncing_ = true;
  while (!options_.syncs && !gate_.closing()) co_await gate_.sleep_for(options_.heartbeat_interval);
  if (gate_.closing()) co_return true;
  bool synced = co_await sync_once(std::move(*answer.body), std::move(protocol));
  syncing_ = false;
  co_return synced;
}

// Errors of JoinGroup and SyncGroup alike.
void NativeGroup::on_join_error(ErrorCode error, NodeId used) {
  coordinator_.forget_if_moved(error, used);
  if (error == ErrorCode::unknown_member_id || error == ErrorCode::illegal_generation) {
    // What was kept over this round, cooperatively, is not ours to keep any more.
    put_out(error, error == ErrorCode::unknown_member_id);
    return;
  }
  const bool again = wire::is_retriable(error) || error == ErrorCode::rebalance_in_progress;
  if (!again) fail_for_ever(error);
}

Task<Result<wire::SyncGroupRequest>> NativeGroup::make_sync(const wire::JoinGroupResponse* joined,
                                                            std::string protocol) {
  wire::SyncGroupRequest request;
  request.group_id = options_.group_id;
  request.generation_id = identity_.generation;
  request.member_id = identity_.member_id;
  request.group_instance_id = options_.instance_id;
  request.protocol_type = "consumer";
  request.protocol_name = protocol;
  if (!leads_ || joined->skip_assignment) co_return request;
  const std::optional<Assignor> assignor = find_assignor(protocol);
  if (!assignor) co_return fail(Errc::unsupported, "INCONSISTENT_GROUP_PROTOCOL: " + protocol);
  std::vector<JoinedMember> members;
  std::set<std::string> topics;
  for (const auto& row : joined->members) {
    Result<Subscription> subscription = wire::decode_subscription(row.metadata.view);
    if (!subscription) co_return fail(subscription.error().at(row.member_id));
    topics.insert(subscription->topics.begin(), subscription->topics.end());
    members.push_back({row.member_id, row.group_instance_id, std::move(*subscription)});
  }
  for (const std::string& topic : topics) cluster_.want_topic(topic);
  Status fresh = co_await cluster_.refresh(now() + cluster_.options().request_timeout);
  if (!fresh) co_return fail(fresh.error());
  seen_counts_.clear();
  PartitionCounts existing;
  for (const std::string& topic : topics) {
    const std::int32_t count = cluster_.partition_count(topic).value_or(0);
    seen_counts_[topic] = count;
    if (count > 0) existing[topic] = count;
  }
  looked_at_ = now();
  const Assignments all = make_assignments(*assignor, std::move(members), existing, cluster_.switches());
  for (const auto& [member, partitions] : all) {
    Assignment assignment;
    assignment.partitions = partitions;
    request.assignments.push_back({member, Slice::own(encode_assignment(assignment))});
  }
  co_return request;
}

Task<bool> NativeGroup::sync_once(wire::JoinGroupResponse joined, std::string protocol) {
  const std::int32_t generation = identity_.generation;
  auto request = co_await make_sync(&joined, std::move(protocol));
  if (gate_.closing() || stage_ != Stage::joining) co_return true;
  if (!request) {
    if (request.error().code == Errc::unsupported) fail_for_ever(ErrorCode::inconsistent_group_protocol);
    co_return false;
  }
  wire::SyncGroupRequest sync = std::move(*request);
  const Instant deadline = now() + options_.max_poll_interval + cluster_.options().request_timeout;
  auto answer = co_await coordinator_.call(std::move(sync), deadline, 5, Lane::joining);
  if (gate_.closing() || stage_ != Stage::joining || identity_.generation != generation) co_return true;
  if (!answer.body) co_return false;
  if (answer.body->error_code != ErrorCode::none) {
    on_join_error(answer.body->error_code, answer.node);
    co_return false;
  }
  Result<Assignment> assignment = wire::decode_assignment(answer.body->assignment.view);
  if (!assignment) {
    fail_for_ever(ErrorCode::inconsistent_group_protocol);
    co_return true;
  }
  target_ = {assignment->partitions.begin(), assignment->partitions.end()};
  stage_ = Stage::synced;
  co_return true;
}

Task<> NativeGroup::run_heartbeats() {
  while (!gate_.closing()) {
    co_await gate_.sleep_for(options_.heartbeat_interval);
    const bool in_generation = stage_ == Stage::stable || stage_ == Stage::synced || syncing_;
    if (gate_.closing() || !in_generation) continue;
    if (!being_called_ && now() - called_at_ > options_.max_poll_interval) {
      co_await expel();
      continue;
    }
    co_await beat();
    co_await look_at_topics();
  }
}

// The member was not called for too long: it leaves by itself, and its owner learns of it when it calls again.
Task<> NativeGroup::expel() {
  ORDEAL_MARK("client.group_not_polled");
  tell(event(GroupEvent::Kind::expelled, {owned_.begin(), owned_.end()}));
  GroupIdentity who = identity_;
  stage_ = Stage::outside;
  lost_ = !owned_.empty();
  identity_.generation = kNoGeneration;
  leads_ = false;
  rejoin_ = false;
  if (options_.consumer_protocol) {
    note_change();
    co_return co_await send_consumer_leave(std::move(who), false, now() + 1s);
  }
  if (!options_.instance_id) identity_.member_id.clear();
  note_change();
  if (!options_.instance_id) co_await send_leave(std::move(who), std::string("not polled for too long"), now() + 1s);
}

Task<> NativeGroup::beat() {
  wire::HeartbeatRequest request;
  request.group_id = options_.group_id;
  request.generation_id = identity_.generation;
  request.member_id = identity_.member_id;
  request.group_instance_id = options_.instance_id;
  const GroupIdentity sent = identity_;
  auto answer = co_await coordinator_.call(std::move(request), until(now() + options_.session_timeout));
  // An answer about an earlier generation says nothing about this one (KAFKA-9823).
  const bool current = identity_ == sent && (stage_ == Stage::stable || stage_ == Stage::synced);
  if (gate_.closing() || !answer.body || !current) co_return;
  const ErrorCode error = answer.body->error_code;
  if (error == ErrorCode::none) co_return;
  if (error == ErrorCode::rebalance_in_progress) {
    if (!std::exchange(rejoin_, true)) note_change();
  } else if (error == ErrorCode::unknown_member_id || error == ErrorCode::illegal_generation) {
    put_out(error, error == ErrorCode::unknown_member_id);
  } else if (wire::is_retriable(error)) {
    coordinator_.forget_if_moved(error, answer.node);
  } else {
    fail_for_ever(error);
  }
}

// The leader asks for another round when a subscribed topic has come, gone or grown.
Task<> NativeGroup::look_at_topics() {
  if (!leads_ || stage_ != Stage::stable || now() - looked_at_ < options_.metadata_interval) co_return;
  looked_at_ = now();
  Status fresh = co_await cluster_.refresh(now() + cluster_.options().request_timeout);
  if (!fresh || !leads_ || stage_ != Stage::stable) co_return;
  for (const auto& [topic, count] : seen_counts_) {
    if (cluster_.partition_count(topic).value_or(0) == count) continue;
    ORDEAL_MARK("client.group_topic_changed");
    rejoin_ = true;
  }
  if (rejoin_) note_change();
}

}  // namespace ordeal::client

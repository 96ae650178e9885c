#include "workloads/client/native/group.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/wire/error_codes.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

NativeGroup::NativeGroup(NativeCluster& cluster, GroupOptions options, RebalanceHook hook, GroupObserver observer)
    : cluster_(cluster),
      options_(std::move(options)),
      hook_(std::move(hook)),
      observer_(std::move(observer)),
      coordinator_(cluster, NativeCoordinator::Kind::group, options_.group_id),
      gate_(cluster.env().scheduler),
      changed_(cluster.env().scheduler) {
  ORDEAL_CHECK(!options_.assignors.empty(), "group {}: no assignor", options_.group_id);
  cooperative_ = std::ranges::all_of(options_.assignors, is_cooperative);
  identity_.group_id = options_.group_id;
  identity_.instance_id = options_.instance_id;
  for (const std::string& topic : options_.topics) cluster_.want_topic(topic);
  called_at_ = now();
  gate_.spawn(options_.consumer_protocol ? run_consumer_heartbeats() : run_heartbeats(), "group-heartbeats");
}

NativeGroup::~NativeGroup() = default;

GroupEvent NativeGroup::event(GroupEvent::Kind kind, std::vector<TopicPartition> partitions, std::string error,
                              std::string text) const {
  return {kind, now(), identity_, std::move(partitions), std::move(error), std::move(text)};
}

void NativeGroup::tell(const GroupEvent& event) const {
  if (observer_) observer_(event);
}

void NativeGroup::note_change() {
  changed_.notify_all();
  if (poke_) poke_();
}

Task<> NativeGroup::call_hook(GroupEvent event) {
  if (!hook_) co_return;
  Task<> running = hook_(std::move(event));
  co_await std::move(running);
}

// The coordinator does not know the member (in this generation) any more.
void NativeGroup::put_out(ErrorCode error, bool forget_member) {
  ORDEAL_MARK("client.group_put_out");
  tell(event(GroupEvent::Kind::fenced, {owned_.begin(), owned_.end()}, std::string(wire::error_name(error))));
  stage_ = Stage::outside;
  identity_.generation = kNoGeneration;
  if (forget_member) identity_.member_id.clear();
  leads_ = false;
  rejoin_ = false;
  lost_ = !owned_.empty();
  note_change();
}

void NativeGroup::fail_for_ever(ErrorCode error) {
  const std::string name(wire::error_name(error));
  failure_ = Error{Errc::fenced, name};
  lost_ = !owned_.empty();
  tell(event(GroupEvent::Kind::failed, {owned_.begin(), owned_.end()}, name));
  stage_ = Stage::outside;
  identity_.generation = kNoGeneration;
  note_change();
}

Task<bool> NativeGroup::settle(Instant deadline) {
  called_at_ = now();
  being_called_ = true;
  bool settled = false;
  while (!gate_.closing()) {
    if (lost_) {
      std::set<TopicPartition> all = owned_;
      co_await give_up(GroupEvent::Kind::lost, std::move(all));
      continue;
    }
    if (failure_) break;
    if (stage_ == Stage::synced) {
      co_await (options_.consumer_protocol ? reconcile() : take_assignment());
      continue;
    }
    if (stage_ == Stage::stable && !rejoin_) {
      settled = true;
      break;
    }
    if (stage_ != Stage::joining && options_.consumer_protocol) {
      begin_consumer_join();
      tell(event(GroupEvent::Kind::joining));
    } else if (stage_ != Stage::joining) {
      if (!cooperative_ && !owned_.empty()) {
        std::set<TopicPartition> all = owned_;
        co_await give_up(GroupEvent::Kind::revoked, std::move(all));
        continue;
      }
      stage_ = Stage::joining;
      rejoin_ = false;
      tell(event(GroupEvent::Kind::joining));
      gate_.spawn(run_join(), "group-join");
    }
    if (now() >= deadline) break;
    co_await changed_.wait(deadline);
  }
  called_at_ = now();
  being_called_ = false;
  co_return settled;
}

Task<> NativeGroup::give_up(GroupEvent::Kind kind, std::set<TopicPartition> what) {
  if (kind == GroupEvent::Kind::lost) lost_ = false;
  std::vector<TopicPartition> list(what.begin(), what.end());
  const GroupIdentity in_the_name_of = identity_;
  GroupEvent asked = event(kind, list);
  co_await call_hook(std::move(asked));
  for (const TopicPartition& tp : what) owned_.erase(tp);
  if (owned_.empty()) lost_ = false;  // put out meanwhile, with nothing left to lose
  GroupEvent done = event(kind, std::move(list));
  done.who = in_the_name_of;
  tell(done);
}

// The new generation begins here: first goes what it takes away, then comes what it gives.
Task<> NativeGroup::take_assignment() {
  const std::set<TopicPartition> target = std::exchange(target_, {});
  stage_ = Stage::stable;
  const std::int32_t generation = identity_.generation;
  std::set<TopicPartition> gone;
  std::ranges::set_difference(owned_, target, std::inserter(gone, gone.end()));
  if (!gone.empty()) {
    co_await give_up(GroupEvent::Kind::revoked, std::move(gone));
    // Others wait for what was given up: they get it in the round that this member asks for now.
    rejoin_ = true;
  }
  if (stage_ != Stage::stable || identity_.generation != generation) co_return;  // put out during the hook
  co_await take_up(target);
}

Task<> NativeGroup::take_up(std::set<TopicPartition> target) {
  std::vector<TopicPartition> fresh;
  std::ranges::set_difference(target, owned_, std::back_inserter(fresh));
  owned_.insert(fresh.begin(), fresh.end());
  owned_generation_ = identity_.generation;
  GroupEvent given = event(GroupEvent::Kind::assigned, std::move(fresh));
  tell(given);
  co_await call_hook(std::move(given));
}

Task<> NativeGroup::send_leave(GroupIdentity who, std::string reason, Instant deadline) {
  wire::LeaveGroupRequest request;
  request.group_id = options_.group_id;
  request.member_id = who.member_id;
  auto& member = request.members.emplace_back();
  member.member_id = who.member_id;
  member.group_instance_id = options_.instance_id;
  member.reason = std::move(reason);
  auto answer = co_await coordinator_.call(std::move(request), until(deadline));
  tell_left(std::move(who), answer.body ? std::optional(answer.body->error_code) : std::nullopt, answer.error);
}

void NativeGroup::tell_left(GroupIdentity who, std::optional<ErrorCode> answered, const Error& unanswered) const {
  std::string error;
  if (!answered) {
    error = errc_name(unanswered.code);
  } else if (*answered != ErrorCode::none) {
    error = wire::error_name(*answered);
  }
  GroupEvent gone = event(GroupEvent::Kind::left, {}, std::move(error));
  gone.who = std::move(who);
  tell(gone);
}

Task<> NativeGroup::leave(Instant deadline, bool even_static) {
  const bool had_nothing = owned_.empty();
  if (lost_ || (may_commit() && !owned_.empty())) {
    std::set<TopicPartition> all = owned_;
    const auto kind = lost_ ? GroupEvent::Kind::lost : GroupEvent::Kind::revoked;
    co_await give_up(kind, std::move(all));
  }
  const bool silent = identity_.member_id.empty() || (options_.instance_id && !even_static);
  if (options_.consumer_protocol) {
    stage_ = Stage::outside;
    if (!identity_.member_id.empty() && !(had_nothing && cluster_.switches().active(mutation::Bug::cli_no_leave_without_partitions)))
      co_await send_consumer_leave(identity_, even_static, deadline);
  } else if (!silent) {
    stage_ = Stage::outside;  // a join under way is given up: its answer finds nobody
    cluster_.disconnect(coordinator_.known(), Lane::joining);
    GroupIdentity who = identity_;
    co_await send_leave(std::move(who), std::string("the consumer is being closed"), deadline);
  }
  stage_ = Stage::outside;
  identity_.generation = kNoGeneration;
  identity_.member_id.clear();
  std::set<TopicPartition> rest = owned_;
  if (!rest.empty()) co_await give_up(GroupEvent::Kind::lost, std::move(rest));
}

Task<> NativeGroup::close() {
  gate_.begin_close();
  changed_.notify_all();
  cluster_.disconnect(coordinator_.known(), Lane::joining);  // a JoinGroup may wait there for long
  co_await gate_.close();
}

}  // namespace ordeal::client

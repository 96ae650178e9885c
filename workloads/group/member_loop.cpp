#include "workloads/group/member_loop.h"

#include <utility>

#include "workloads/config/client_settings.h"

namespace ordeal::workload {

MemberLoop::MemberLoop(ClientContext context, const GroupConfig& group)
    : context_(std::move(context)),
      group_(group),
      random_(context_.random("member")),
      lives_(context_, group.workers, {group.crash_every_s, group.back_after_s, group.slow_every_s, group.slow_s}),
      departures_({group.leave_every_s, group.back_after_s, 0, 0}, context_.random("departures"), context_.time()),
      static_(chance(group.static_share)) {}

bool MemberLoop::chance(double share) { return happens(random_, share); }

Status MemberLoop::come_up() {
  ORDEAL_TRY(lives_.begin());
  const std::string name = context_.name(group_.group);
  client::GroupSettings settings = member_settings(context_.config, group_, name, group_.poll_max);
  if (group_.max_poll_ms > 0) settings.max_poll_interval_ms = group_.max_poll_ms;
  if (static_) settings.instance = name;
  settings.consumer_protocol = draws_consumer_protocol(group_.protocol, random_);
  member_ =
      std::make_unique<GroupMember>(*context_.recorder, context_.progress, lives_.process(), context_.config.objects());
  ORDEAL_TRY(member_->open(context_.family, settings));
  return member_->subscribe(topic_names(context_.config));
}

void MemberLoop::end(const std::string& why, bool leaving) {
  lives_.end(why);
  if (leaving) member_->leave();
  member_.reset();
  restarted_ = true;
  lives_.stay_away();
}

Status MemberLoop::round() {
  if (member_ == nullptr) return lives_.is_back() ? come_up() : Status{};
  const std::vector<Taken> taken =
      member_->poll(context_.config.poll_interval_ms, static_cast<std::size_t>(group_.poll_max));
  ORDEAL_TRY(context_.recorder->status());
  const auto broken = member_->broken();
  if (broken) return fail(*broken);
  if (member_->finished()) {
    end("the group fenced it", false);
    return {};
  }
  lives_.stand_still();  // between the reading and the commit, where it hurts
  if (lives_.crash_due()) {
    end("crashed", false);
    return {};
  }
  if (!taken.empty() && chance(group_.commit_share))
    (void)member_->commit(positions_after(taken));  // recorded, however it ends
  if (!member_->owned().empty() && chance(group_.fetch_share)) {
    const std::vector<std::size_t> mine(member_->owned().begin(), member_->owned().end());
    (void)member_->fetch_committed(mine, context_.config.request_timeout_ms);
  }
  if (departures_.crash_due()) end("left", true);
  return {};
}

// Publishes this member's assignment. Returns how many partitions the members own, once all of them have joined.
std::optional<std::size_t> MemberLoop::owned_by_group() {
  auto& by_member = context_.progress.demands->owned;
  by_member.erase(context_.index);
  if (member_ && member_->joined()) by_member[context_.index] = member_->owned().size();
  if (std::cmp_not_equal(by_member.size(), group_.workers)) return std::nullopt;
  std::size_t owned = 0;
  for (const auto& [member, count] : by_member) owned += count;
  return owned;
}

// Where it can be demanded: every member is in the group, and every partition has an owner.
bool MemberLoop::served() {
  auto& demands = context_.progress.demands;
  if (!demands) return true;
  demands->all_owned |= owned_by_group() == context_.config.objects().size();
  return demands->all_owned;
}

// A cooperative rebalance leaves a revoked partition without an owner until the member that lost it joins again. If a static
// member restarts in between, it gets its stored assignment, and the classic protocol starts no rebalance. Such a member
// returns as a dynamic member, after which the group has to assign every partition.
void MemberLoop::complete_skipped_rebalance() {
  const bool may_have_skipped = static_ && restarted_ && member_ && member_->rebalances() <= 1 &&
                                !member_->settings().consumer_protocol && member_->settings().assignor == "cooperative-sticky";
  if (!may_have_skipped || served()) return;
  if (const auto owned = owned_by_group(); !owned || *owned > context_.config.objects().size()) return;
  static_ = false;
  context_.progress.demands->owned.erase(context_.index);
  end("left to start a rebalance", true);
}

Status MemberLoop::run(const Stage& stage) {
  while (!stage.draining || (!(served() && group_was_heard(context_.progress)) && !stage.ended)) {
    if (stage.draining) {
      complete_skipped_rebalance();
      lives_.calm();
      departures_.calm();
    }
    ORDEAL_TRY(round());
  }
  if (!served())
    context_.progress.was_not_served("long after the faults were healed, a member has not joined " + group_.group +
                                     ", or a partition has no owner");
  if (member_) member_->leave();
  member_.reset();
  return context_.recorder->close();
}

}  // namespace ordeal::workload

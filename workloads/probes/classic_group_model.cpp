// A group of the classic protocol: rebalances, generations, static members, and who may commit offsets.
#include <algorithm>
#include <list>

#include "broker/wire/consumer_protocol.h"
#include "broker/wire/messages/group_admin.h"
#include "broker/wire/messages/groups.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/group.h"
#include "workloads/probes/model.h"

namespace ordeal::probes {
namespace {

constexpr const char* kClassicRebalance = "ClassicRebalance";
constexpr const char* kClassicFencing = "MemberFencing";
constexpr Duration kLongSession = 10s;
constexpr Duration kShortTimeout = 1200ms;
constexpr std::size_t kClassicMembersMax = 4;

class ClassicGroupModel final : public Model {
 public:
  explicit ClassicGroupModel(const ModelOptions& options)
      : client_(options.client),
        group_(options.name),
        offsets_(*client_, group_),
        // By default, the first rebalance waits for 3 s. With the short timeout, the model would always end there.
        rebalance_timeout_(client_->one_in(3) && client_->has_short_timers() ? kShortTimeout : kLongSession) {}

  env::Task<> begin() override {
    co_await ensure_topic(client_, topic_, 2, 1);
    co_await offsets_.find_coordinator();
    co_await add_member(kLongSession);
  }

  env::Task<> observe() override {
    if (client_->locate(offsets_.coordinator())) knows_all_protocols_ = false;
    const wire::DescribeGroupsRequest request{{group_}};
    const auto described = (co_await call(request, client_->version(4, 5))).groups.at(0);
    client_->expect_success(described.error_code, kClassicRebalance, "DescribeGroups");
    const auto is_described = [&](const Member& member) {
      return std::ranges::any_of(described.members, [&](const auto& one) {
        return one.member_id == member.id && std::ranges::equal(one.member_assignment.view, member.assignment);
      });
    };
    require(
        described.group_state == "Stable" && described.members.size() == members_.size() &&
            std::ranges::all_of(members_, is_described),
        kClassicRebalance,
        fmt::format("generation {} was stable with {} members, but the group is {} with {} or has other assignments",
                    generation_, members_.size(), described.group_state, described.members.size()));
    co_await offsets_.compare();
  }

  env::Task<> step() override {
    for (Member& member : members_)
      if (client_->now() > member.heard + kLongSession / 10) co_await expect_heartbeat(&member, ErrorCode::none);
    Member* member = &client_->pick(members_);
    const std::uint64_t choice = client_->random().below(40);
    if (choice < 5 && members_.size() < kClassicMembersMax) co_return co_await add_member(kLongSession);
    if (choice >= 5 && choice < 8 && (members_.size() > 1 || client_->one_in(6))) co_return co_await leave(member);
    if (choice >= 8 && choice < 14) co_return co_await join_again(member);
    if (choice >= 14 && choice < 19 && member->instance_id) co_return co_await restart(member);
    if (choice == 19 && client_->one_in(2)) co_return co_await expire_session();
    if (choice >= 20 && choice < 30) co_return co_await act_as_zombie(member);
    if (choice == 30) co_return co_await offsets_.delete_group(true);
    if (choice == 32) co_return co_await offsets_.expect_listed("classic");
    if (choice == 31) co_return co_await offsets_.delete_offset(any_partition(), true);
    co_await expect_commit(member, ErrorCode::none);
  }

  [[nodiscard]] Instant valid_until() const override {
    Instant until = round_ends_;
    for (const Member& member : members_) until = std::min(until, member.heard + earliest(member.session));
    return until;
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {offsets_.coordinator()}; }

 private:
  struct Member {
    int lane = 0;
    std::string id;
    std::optional<std::string> instance_id;
    Duration session{};
    Instant heard{};
    bool prefers_sticky = false;  // every member supports range
    Bytes metadata;
    Bytes assignment;
    bool is_leader = false;
    ProbeClient::Pending<wire::JoinGroupRequest> join;  // without a ticket unless it awaits a response
  };

  template <class Request>
  env::Task<typename Request::Response> call(Request request, std::int16_t version) {
    return client_->call(offsets_.coordinator(), std::move(request), version);
  }

  [[nodiscard]] Committer identity_of(const Member& member) const {
    return {member.id, member.instance_id, generation_};
  }
  [[nodiscard]] TopicPartition any_partition() const { return {topic_, client_->one_in(2) ? 0 : 1}; }
  [[nodiscard]] std::string describe(const char* request, const Member& member) const {
    return fmt::format("{} of {} in generation {}", request, member.id, generation_);
  }

  void resubscribe(Member* member) {
    const std::string unique = std::to_string(++subscriptions_);
    member->metadata = wire::encode_subscription({{topic_}, Bytes(unique.begin(), unique.end())});
    member->prefers_sticky = !knows_all_protocols_ || !client_->one_in(4);
  }

  void forget(const Member* member) {
    former_.push_back(identity_of(*member));
    members_.remove_if([&](const Member& one) { return &one == member; });
  }

  // Call it before the request or the timeout that begins a rebalance.
  void expect_round() { round_ends_ = client_->now() + earliest(rebalance_timeout_); }

  env::Task<ErrorCode> heartbeat(Committer as) {
    const wire::HeartbeatRequest request{group_, as.generation, as.member_id, as.instance_id};
    co_return (co_await call(request, client_->version(3, 4))).error_code;
  }

  env::Task<> expect_heartbeat(Member* member, ErrorCode expected) {
    const Instant sent = client_->now();
    const ErrorCode error = co_await heartbeat(identity_of(*member));
    client_->expect(error, {expected}, kClassicRebalance, describe("a heartbeat", *member));
    member->heard = sent;
  }

  env::Task<> expect_commit(const Member* member, ErrorCode expected) {
    const ErrorCode error = co_await offsets_.commit(identity_of(*member), any_partition());
    client_->expect(error, {expected}, kClassicFencing, describe("a commit", *member));
  }

  // Returns false if the member's heartbeats report no rebalance until then.
  env::Task<bool> await_rebalance(Member* member, Instant until) {
    for (bool is_last = false; !is_last;) {
      const Instant sent = client_->now();
      const ErrorCode error = co_await heartbeat(identity_of(*member));
      client_->expect(error, {ErrorCode::none, ErrorCode::rebalance_in_progress}, kClassicRebalance,
                      describe("a heartbeat", *member));
      member->heard = sent;
      if (error != ErrorCode::none) co_return true;
      is_last = sent > until && client_->now() < sent + 100ms;  // a broker that was paused may have timers to run
      co_await client_->sleep(std::max<Duration>(5ms, (until - sent) / 8));
    }
    co_return false;
  }

  env::Task<> send_join(Member* member) {
    wire::JoinGroupRequest request{group_,
                                   static_cast<std::int32_t>(member->session / 1ms),
                                   static_cast<std::int32_t>(rebalance_timeout_ / 1ms),
                                   member->id,
                                   member->instance_id,
                                   "consumer"};
    if (member->prefers_sticky) request.protocols.push_back({"sticky", Slice::own(member->metadata)});
    request.protocols.push_back({"range", Slice::own(member->metadata)});
    member->join =
        co_await client_->send(offsets_.coordinator(), std::move(request), client_->version(5, 9), member->lane);
  }

  env::Task<wire::JoinGroupResponse> receive_join(Member* member, ErrorCode expected = ErrorCode::none) {
    auto response = co_await client_->receive(std::exchange(member->join, {}));
    // Kafka may expire a new group between its first member's two requests, because it is still empty.
    const bool may_expire = !client_->is_ordeal() && generation_ == 0 && !member->id.empty();
    if (may_expire && response.error_code == ErrorCode::unknown_member_id) throw Inconclusive{};
    client_->expect(response.error_code, {expected}, kClassicRebalance, describe("JoinGroup", *member));
    member->id = response.member_id;
    co_return response;
  }

  env::Task<ProbeClient::Pending<wire::SyncGroupRequest>> send_sync(const Member* member) {
    wire::SyncGroupRequest request{
        group_, generation_, member->id, member->instance_id, "consumer", leader_response_.protocol_name};
    if (member->is_leader)
      for (const Member& one : members_) request.assignments.push_back({one.id, Slice::own(one.assignment)});
    return client_->send(offsets_.coordinator(), std::move(request), client_->version(3, 5), member->lane);
  }

  env::Task<> receive_sync(const Member* member, ProbeClient::Pending<wire::SyncGroupRequest> pending,
                           ErrorCode expected = ErrorCode::none) {
    const auto response = co_await client_->receive(std::move(pending));
    client_->expect_unless_faulty(response.error_code != ErrorCode::unknown_member_id || expected == ErrorCode::none ||
                                      rebalance_timeout_ != kShortTimeout,
                                  "a SyncGroup arrived only after the rebalance timeout");
    client_->expect(response.error_code, {expected}, kClassicRebalance, describe("SyncGroup", *member));
    require(expected != ErrorCode::none || std::ranges::equal(response.assignment.view, member->assignment),
            kClassicRebalance, describe("SyncGroup", *member) + " returned another assignment than the leader's");
  }

  // The members that have not joined yet learn of the rebalance and join. All must get the same new generation.
  env::Task<> join_all() {
    for (bool is_known = false; Member& member : members_) {
      if (member.join.ticket) continue;
      if (!std::exchange(is_known, true)) {
        const bool has_begun = co_await await_rebalance(&member, client_->now() + 200ms);
        if (!has_begun) {  // a JoinGroup is delayed, or has had its response already
          for (Member& other : members_)
            if (other.join.ticket && other.join.ticket->ready())
              co_await receive_join(&other, ErrorCode::rebalance_in_progress);
          throw Inconclusive{};
        }
        if (client_->one_in(3)) co_await expect_commit(&member, ErrorCode::none);
      }
      co_await send_join(&member);
    }
    const std::int32_t previous = generation_;
    for (Member& member : members_) {
      const auto response = co_await receive_join(&member);
      require(
          response.generation_id > previous && (&member == &members_.front() || response.generation_id == generation_),
          kClassicRebalance,
          fmt::format("{} joined generation {} in the rebalance after {}", member.id, response.generation_id,
                      previous));
      generation_ = response.generation_id;
      member.is_leader = response.leader == member.id;
      if (member.is_leader) leader_response_ = response;
      const std::string assignment = fmt::format("{} {}", member.id, generation_);
      member.assignment.assign(assignment.begin(), assignment.end());
    }
    knows_all_protocols_ = true;
    check_leader();
  }

  void check_leader() const {
    const auto is_listed = [&](const Member& member) {
      return std::ranges::any_of(leader_response_.members, [&](const auto& one) {
        return one.member_id == member.id && std::ranges::equal(one.metadata.view, member.metadata);
      });
    };
    require(std::ranges::count_if(members_, &Member::is_leader) == 1 &&
                leader_response_.members.size() == members_.size() && std::ranges::all_of(members_, is_listed),
            kClassicRebalance,
            fmt::format("generation {} lacks one leader that knows exactly its members and their subscriptions",
                        generation_));
    require(
        leader_response_.protocol_name == (std::ranges::all_of(members_, &Member::prefers_sticky) ? "sticky" : "range"),
        kClassicRebalance,
        fmt::format("generation {} has the wrong protocol {}", generation_,
                    leader_response_.protocol_name.value_or("")));
  }

  // Returns false if another rebalance has begun: a member may leave, restart or stay silent instead of syncing.
  env::Task<bool> sync_all() {
    Member* odd = members_.size() > 1 && client_->one_in(4) ? &client_->pick(members_) : nullptr;
    if (client_->one_in(3)) co_await expect_commit(&client_->pick(members_), ErrorCode::rebalance_in_progress);
    std::vector<std::pair<Member*, ProbeClient::Pending<wire::SyncGroupRequest>>> syncs;
    for (Member& member : members_) {
      if (&member == odd || (odd != nullptr && member.is_leader)) continue;
      auto pending = co_await send_sync(&member);
      syncs.emplace_back(&member, std::move(pending));
    }
    if (odd != nullptr && odd->is_leader && rebalance_timeout_ == kShortTimeout) {
      forget(odd);
      round_ends_ += rebalance_timeout_;
    } else if (odd != nullptr && odd->instance_id) {
      former_.push_back(identity_of(*odd));
      odd->id.clear();
      co_await send_join(odd);
    } else if (odd != nullptr) {
      co_await send_leave(odd);
    }
    // If the log refuses the assignment, only the leader's response shows that.
    std::ranges::stable_partition(syncs, [](const auto& sync) { return sync.first->is_leader; });
    for (auto& [member, pending] : syncs)
      co_await receive_sync(member, std::move(pending),
                            odd == nullptr ? ErrorCode::none : ErrorCode::rebalance_in_progress);
    co_return odd == nullptr;
  }

  env::Task<> rebalance() {
    for (bool is_stable = false; !is_stable;) {
      co_await join_all();
      is_stable = co_await sync_all();
    }
    round_ends_ = kForever;
  }

  env::Task<> add_member(Duration session) {
    Member& member = members_.emplace_back(Member{.lane = ++lanes_, .session = session, .heard = client_->now()});
    resubscribe(&member);
    if (client_->one_in(2)) {
      member.instance_id = fmt::format("instance-{}", member.lane);
    } else {
      co_await send_join(&member);
      co_await receive_join(&member, ErrorCode::member_id_required);
    }
    expect_round();
    co_await send_join(&member);
    co_await rebalance();
  }

  env::Task<> send_leave(const Member* member) {
    const wire::LeaveGroupRequest request{group_, "", {{member->id, member->instance_id}}};
    const auto response = co_await call(request, client_->version(3, 5));
    client_->expect_success(response.error_code, kClassicRebalance, "LeaveGroup");
    client_->expect_success(response.members.at(0).error_code, kClassicRebalance, describe("LeaveGroup", *member));
    forget(member);
  }

  env::Task<> leave(const Member* member) {
    expect_round();
    co_await send_leave(member);
    if (members_.empty()) {
      const ErrorCode error = co_await offsets_.commit(Committer(), any_partition());
      client_->expect_success(error, kClassicFencing, "a commit to the empty group");
      co_await offsets_.delete_offset(any_partition(), false);
      co_await offsets_.compare();
      co_await offsets_.delete_group(false);
    }
    co_await expect_heartbeat(&members_.front(), ErrorCode::rebalance_in_progress);
    co_await rebalance();
  }

  env::Task<> rejoin_without_rebalance(Member* member) {
    co_await send_join(member);
    const auto response = co_await receive_join(member);
    require(response.generation_id == generation_, kClassicRebalance,
            describe("an unchanged JoinGroup", *member) + " caused a rebalance");
    auto pending = co_await send_sync(member);
    co_await receive_sync(member, std::move(pending));
  }

  // A follower that repeats its JoinGroup causes no rebalance. The leader does, and so does a new subscription.
  env::Task<> join_again(Member* member) {
    if (!member->is_leader && knows_all_protocols_ && client_->one_in(2))
      co_return co_await rejoin_without_rebalance(member);
    if (!member->is_leader || client_->one_in(2)) resubscribe(member);
    expect_round();
    Member& other = client_->pick(members_);
    if (rebalance_timeout_ == kShortTimeout && &other != member && !other.instance_id && client_->one_in(2)) {
      forget(&other);  // it does not join in time
      co_await send_join(member);
      co_return co_await miss_round();
    }
    co_await send_join(member);
    co_await rebalance();
  }

  env::Task<> miss_round() {
    for (Member& member : members_) {
      if (member.join.ticket) continue;
      const bool has_begun = co_await await_rebalance(&member, client_->now() + 200ms);
      if (!has_begun) throw Inconclusive{};
      co_await send_join(&member);
    }
    const Instant not_before = std::exchange(round_ends_, kForever);
    const auto response = co_await client_->receive(members_.front().join);
    require(client_->now() >= not_before, kClassicRebalance,
            "a rebalance ended before its timeout, although a member had not joined");
    if (response.error_code != ErrorCode::none) throw Inconclusive{};
    const Committer missing{former_.back().member_id, std::nullopt, response.generation_id};
    const ErrorCode error = co_await heartbeat(missing);
    client_->expect(error, {ErrorCode::unknown_member_id}, kClassicFencing,
                    "a heartbeat of a member that missed the rebalance");
    throw Inconclusive{};
  }

  env::Task<> restart(Member* member) {
    former_.push_back(identity_of(*member));
    member->id.clear();
    co_await rejoin_without_rebalance(member);
  }

  env::Task<> expire_session() {
    if (!client_->has_short_timers()) co_return;
    co_await add_member(kShortTimeout);
    if (members_.size() == 1 || members_.back().session != kShortTimeout) throw Inconclusive{};
    co_await expect_heartbeat(&members_.back(), ErrorCode::none);
    const Instant heard = members_.back().heard;
    forget(&members_.back());
    round_ends_ = heard + earliest(kShortTimeout + rebalance_timeout_);
    const bool has_begun = co_await await_rebalance(&members_.front(), client_->now() + latest(kShortTimeout));
    require(has_begun, kClassicRebalance, "a member was not removed after its session timeout");
    require(client_->now() >= heard + earliest(kShortTimeout), kClassicRebalance,
            "a member was removed before its session timeout");
    co_await rebalance();
  }

  // A former member, a member in another generation, or a client that is no member.
  env::Task<> act_as_zombie(const Member* member) {
    Committer zombie = identity_of(*member);
    if (!former_.empty() && client_->one_in(2)) {
      zombie = client_->pick(former_);
      if (client_->one_in(2)) zombie.generation = generation_;
    } else if (client_->one_in(6)) {
      zombie = {};
    } else {
      zombie.generation += client_->one_in(2) ? 1 : -1;
    }
    ErrorCode error = ErrorCode::none;
    const auto* const name = one_of(client_->random(), {"Heartbeat", "SyncGroup", "OffsetCommit"});
    if (name == std::string_view("Heartbeat")) {
      error = co_await heartbeat(zombie);
    } else if (name == std::string_view("SyncGroup")) {
      const wire::SyncGroupRequest request{group_, zombie.generation, zombie.member_id, zombie.instance_id};
      error = (co_await call(request, 4)).error_code;
    } else {
      error = co_await offsets_.commit(zombie, any_partition());
    }
    client_->expect_refusal(error, kClassicFencing,
                            fmt::format("in generation {}, {} of '{}' with generation {}", generation_, name,
                                        zombie.member_id, zombie.generation));
  }

  ProbeClient* client_;
  std::string topic_ = client_->own_name("probe-classic");
  std::string group_;
  ProbeGroup offsets_;
  Duration rebalance_timeout_;
  std::list<Member> members_;
  std::vector<Committer> former_;
  std::int32_t generation_ = 0;
  wire::JoinGroupResponse leader_response_;
  Instant round_ends_ = kForever;    // at the earliest, by its timeout
  bool knows_all_protocols_ = true;  // a new coordinator loads only the chosen one
  int lanes_ = 0;
  int subscriptions_ = 0;
};

}  // namespace

std::unique_ptr<Model> make_classic_group_model(const ModelOptions& options) {
  return std::make_unique<ClassicGroupModel>(options);
}

}  // namespace ordeal::probes

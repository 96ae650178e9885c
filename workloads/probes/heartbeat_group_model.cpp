// The members of a consumer group (KIP-848) or a share group (KIP-932): epochs, sessions and assignments. In a consumer
// group, a partition also has one owner at a time, members may be static or classic, and they commit offsets.
#include <algorithm>
#include <list>
#include <ranges>

#include "broker/base/config_groups.h"
#include "broker/wire/messages/share_groups.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/classic_member.h"
#include "workloads/probes/group.h"
#include "workloads/probes/model.h"

namespace ordeal::probes {
namespace {

constexpr const char* kMembership = "Membership";
constexpr const char* kAssignment = "Assignment";
constexpr const char* kMemberFencing = "MemberFencing";
constexpr std::size_t kHeartbeatMembersMax = 5;
constexpr std::size_t kGroupPartitionsMax = 5;

template <bool kShared>
class HeartbeatGroupModel final : public Model {
 public:
  explicit HeartbeatGroupModel(const ModelOptions& options)
      : client_(options.client),
        group_(options.name),
        offsets_(*client_, group_),
        assignor_(client_->one_in(2) ? "uniform" : "range") {
    if constexpr (kShared)
      config_ = share_group_config(client_->config(), {});
    else
      config_ = consumer_group_config(client_->config(), {});
  }

  env::Task<> begin() override {
    std::ignore = client_->view().topic(kNoNode, topics_[2]);  // so that the view follows it
    co_await ensure_topic(client_, topics_[0], 2, 1);
    co_await ensure_topic(client_, topics_[1], 2, 1);
    co_await offsets_.find_coordinator();
    if constexpr (!kShared) {  // a group without offsets would be deleted whenever it is empty
      const TopicPartition kept{topics_[1], 0};
      const ErrorCode error = co_await offsets_.commit(Committer(), kept);
      client_->expect_success(error, kMemberFencing, "a commit to a new group");
    }
    co_await add_member();
  }

  env::Task<> observe() override {
    const bool has_moved = client_->locate(offsets_.coordinator());
    if (has_moved)
      for (Member& member : members_) member.silence = {};
    const Duration gap = client_->now() - observed_at_;
    co_await describe();
    observed_at_ = client_->now();
    // A refused write delays a removal by a second, and a coordinator without followers cannot write.
    for (Member& member : members_) {
      if (member.state != State::active && gap < 700ms && !client_->is_foreign() &&
          client_->existing_partition(offsets_.coordinator()).in_sync > 1)
        member.silence += gap;
      require(member.silence < latest(config_.session_timeout) + 4s, kMembership,
              member.id + " was not removed after its session timeout");
    }
    if constexpr (!kShared) co_await offsets_.compare();
  }

  env::Task<> step() override {
    co_await keep_alive();
    const std::uint64_t choice = client_->random().below(60);
    if (choice < 5 || active().empty()) co_return co_await (client_->one_in(8) ? administer() : add_member());
    Member* member = &client_->pick(active());
    if (choice < 9) co_return co_await leave(member);
    if (choice < 11 && may_repeat_join(*member)) co_return co_await join(member);
    if (choice < 15) co_return co_await resubscribe(member);
    if (choice < 19) co_return co_await heartbeat(member, {.loses_response = true, .revokes = true});
    if (choice < 25) co_return co_await act_as_zombie(member);
    if (choice < 28) co_return co_await converge();
    if (choice < 30) co_return co_await administer();
    if (choice == 30) co_return co_await offsets_.expect_listed(kShared ? "share" : "consumer");
    if (choice == 31) co_return co_await subscribe_to_invalid_pattern(member);
    if (choice < 40 && !kShared) co_return co_await commit(member);
    const Habit habit{.is_full = client_->one_in(6), .revokes = !client_->one_in(3)};
    co_await heartbeat(member, habit);
  }

  [[nodiscard]] Instant valid_until() const override {
    Instant until = kForever;
    for (const Member& member : members_)
      if (member.state == State::active) until = std::min(until, member.heard + earliest(config_.session_timeout));
    return until;
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {offsets_.coordinator()}; }

 private:
  using Request = std::conditional_t<kShared, wire::ShareGroupHeartbeatRequest, wire::ConsumerGroupHeartbeatRequest>;
  using Partitions = std::set<TopicPartition>;
  enum class State : std::uint8_t { active, silent, away };  // a static member is away after it left with epoch -2
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::vector<std::string> topics;
    bool uses_pattern = false;
    bool is_classic = false;
    State state = State::active;
    Instant heard{};
    Duration silence{};  // under one healthy coordinator
    std::int32_t epoch = wire::kJoinEpoch;
    std::vector<std::int32_t> past_epochs;
    Partitions assigned;
    std::map<TopicPartition, std::int32_t> owned;  // assigned or not yet revoked, with the epoch in which it got each
  };
  struct Habit {
    bool is_full = false;
    bool loses_response = false;
    bool revokes = false;
  };

  [[nodiscard]] auto active() {
    return members_ | std::views::filter([](const Member& member) { return member.state == State::active; });
  }
  // The group would become a classic one without them.
  [[nodiscard]] auto modern() {
    return active() | std::views::filter([](const Member& member) { return !member.is_classic; });
  }
  [[nodiscard]] bool may_have_expired(const Member& member) const {
    return client_->now() > member.heard + earliest(config_.session_timeout);
  }
  [[nodiscard]] bool is_all_known() const {
    return std::ranges::all_of(members_, [](const Member& member) { return member.state == State::active; });
  }
  static std::string names_of(const Partitions& partitions) {
    std::string names;
    for (const TopicPartition& at : partitions) names += (names.empty() ? "" : ", ") + at.to_string();
    return names;
  }
  static bool subscribes(const Member& member, const std::string& topic) {
    return std::ranges::count(member.topics, topic) > 0;
  }
  [[nodiscard]] TopicPartition any_partition() const {
    return {topics_.at(client_->random().below(2)), client_->one_in(2) ? 0 : 1};
  }

  void subscribe(Member* member) {
    member->topics.clear();
    for (const std::string& topic : topics_)
      if (!client_->one_in(4)) member->topics.emplace_back(topic);
    if (member->topics.empty()) member->topics.emplace_back(topics_[0]);
    // Kafka resolves patterns in the background, up to ten seconds later.
    member->uses_pattern = !kShared && !member->is_classic && client_->one_in(3) && client_->is_ordeal();
  }

  void forget(const Member* member) {
    former_.push_back(*member);
    members_.remove_if([&](const Member& one) { return &one == member; });
  }

  [[nodiscard]] Partitions by_name(const auto& topics) const {
    Partitions partitions;
    for (const auto& topic : topics) {
      const std::string name = client_->assigned_topic_at(offsets_.coordinator(), topic.topic_id);
      for (const PartitionId partition : topic.partitions) partitions.insert({name, partition});
    }
    return partitions;
  }

  [[nodiscard]] Request request_of(const Member& member, bool is_full, bool reports_owned) const {
    Request request{.group_id = group_, .member_id = member.id, .member_epoch = member.epoch};
    if (is_full) request.subscribed_topic_names = member.uses_pattern ? std::vector<std::string>{} : member.topics;
    if constexpr (!kShared) {
      request.instance_id = member.instance_id;
      if (is_full) {
        request.rebalance_timeout_ms = 60'000;
        request.subscribed_topic_regex = member.uses_pattern ? fmt::format("{}", fmt::join(member.topics, "|")) : "";
        request.server_assignor = assignor_;
      }
      if (!is_full && !reports_owned) return request;
      auto& topics = request.topic_partitions.emplace();
      for (const auto& [at, epoch] : member.owned) {
        const Uuid id = client_->topic_id_at(offsets_.coordinator(), at.topic);
        if (topics.empty() || topics.back().topic_id != id) topics.emplace_back(id);
        topics.back().partitions.push_back(at.partition);
      }
    }
    return request;
  }

  env::Task<typename Request::Response> send(const Member& member, Request request) {
    if constexpr (!kShared)
      if (member.is_classic)
        return send_as_classic(client_, offsets_.coordinator(), std::move(request), config_.session_timeout);
    return client_->call(offsets_.coordinator(), std::move(request), 1);
  }

  // After a lost response, a member repeats its previous epoch in a full heartbeat.
  env::Task<> heartbeat(Member* member, Habit habit) {
    const std::string what = fmt::format("a heartbeat of {} in epoch {}", member->id, member->epoch);
    const Instant sent = client_->now();
    if (habit.revokes || kShared)
      std::erase_if(member->owned, [&](const auto& entry) { return !member->assigned.contains(entry.first); });
    auto response = co_await send(*member, request_of(*member, habit.is_full || member->is_classic, habit.revokes));
    client_->expect_success(response.error_code, kMembership, what);
    if (habit.loses_response) {
      const std::int32_t lost_epoch = response.member_epoch;
      const Partitions granted = response.assignment ? by_name(response.assignment->topic_partitions) : Partitions();
      response = co_await send(*member, request_of(*member, true, true));
      client_->expect_success(response.error_code, kMembership, "after a lost response, " + what);
      // If the retry begins a revocation, that includes what only the lost response had granted.
      if (response.member_epoch == lost_epoch)
        for (const TopicPartition& at : granted) member->owned.try_emplace(at, lost_epoch);
      member->epoch = lost_epoch;
      member->past_epochs.clear();
    }
    require(response.assignment || !(habit.is_full || habit.loses_response), kAssignment,
            what + " was full, but got no assignment");
    member->heard = sent;
    if (response.assignment)
      note_assignment(member, by_name(response.assignment->topic_partitions), response.member_epoch);
    const bool is_revoking = !kShared && member->owned.size() > member->assigned.size();
    require(
        response.member_epoch >= std::max(member->epoch, 1) && (!is_revoking || response.member_epoch == member->epoch),
        kMembership,
        fmt::format("{} returned epoch {}{}", what, response.member_epoch,
                    is_revoking ? " before it had revoked its partitions" : ""));
    if (member->epoch > 0 && member->epoch != response.member_epoch && !habit.loses_response)
      member->past_epochs.push_back(member->epoch);
    member->epoch = response.member_epoch;
  }

  void note_assignment(Member* member, Partitions assigned, std::int32_t epoch) {
    for (const TopicPartition& at : assigned) {
      require(subscribes(*member, at.topic), kAssignment,
              fmt::format("{} got {} without subscribing to it", member->id, at.to_string()));
      for (const Member& other : members_)
        require(kShared || &other == member || !other.owned.contains(at) || may_have_expired(other), kAssignment,
                fmt::format("{} got {}, which {} still owns", member->id, at.to_string(), other.id));
      member->owned.try_emplace(at, epoch);
    }
    member->assigned = std::move(assigned);
  }

  env::Task<> keep_alive() {
    for (Member& member : active()) {
      const Habit habit{.revokes = client_->one_in(2)};
      if (client_->now() > member.heard + config_.session_timeout / 8) co_await heartbeat(&member, habit);
    }
  }

  // Kafka returns UNRELEASED_INSTANCE_ID even to the member that has the instance id.
  [[nodiscard]] bool may_repeat_join(const Member& member) const { return !member.instance_id || client_->is_ordeal(); }

  // Also for a member that was fenced, which gives up its partitions first.
  env::Task<> join(Member* member) {
    member->epoch = wire::kJoinEpoch;
    member->past_epochs.clear();
    member->owned.clear();
    const Habit habit{.is_full = true, .loses_response = client_->one_in(4) && may_repeat_join(*member)};
    co_await heartbeat(member, habit);
  }

  // A static member that is away is replaced by its successor, even in a full group.
  env::Task<> add_member() {
    Member member{.id = fmt::format("member-{}", ++joins_), .heard = client_->now()};
    subscribe(&member);
    const auto away = std::ranges::find(members_, State::away, &Member::state);
    if (away != members_.end() && !may_have_expired(*away)) {
      member.instance_id = away->instance_id;
      forget(&*away);
    } else if (std::cmp_greater_equal(members_.size(), config_.max_size) && is_all_known()) {
      const auto response = co_await send(member, request_of(member, true, true));
      co_return client_->expect(response.error_code, {ErrorCode::group_max_size_reached}, kMembership,
                                "a join to the full group");
    } else if (members_.size() >=
               std::min<std::size_t>(kHeartbeatMembersMax, static_cast<std::size_t>(config_.max_size))) {
      co_return;
    } else {
      member.is_classic = !kShared && !member.uses_pattern && !modern().empty() && client_->one_in(4) &&
                          !client_->is_foreign();  // it need not convert groups
      if (!kShared && !member.is_classic && client_->one_in(2)) member.instance_id = fmt::format("instance-{}", joins_);
      is_new_epoch_due_ = true;
    }
    co_await join(&members_.emplace_back(std::move(member)));
  }

  env::Task<> resubscribe(Member* member) {
    subscribe(member);
    const Habit habit{.is_full = true, .revokes = client_->one_in(2)};
    co_await heartbeat(member, habit);
  }

  env::Task<> subscribe_to_invalid_pattern(const Member* member) {
    if constexpr (!kShared) {
      if (member->is_classic) co_return;
      Request request = request_of(*member, false, false);
      request.subscribed_topic_regex = "probe-(";
      const auto response = co_await send(*member, std::move(request));
      client_->expect(response.error_code, {ErrorCode::invalid_regular_expression}, kMembership,
                      "a subscription to an invalid pattern");
    }
    co_return;
  }

  env::Task<> leave(Member* member) {
    if (!member->is_classic && std::ranges::distance(modern()) == 1 &&
        std::ranges::any_of(members_, &Member::is_classic))
      co_return co_await downgrade(member);
    if (is_all_known() && client_->one_in(10)) {
      member->state = State::silent;
      co_return;
    }
    const bool stays_away = member->instance_id && !client_->one_in(3);
    Request request = request_of(*member, false, false);
    request.member_epoch = stays_away ? wire::kStaticLeaveEpoch : wire::kLeaveEpoch;
    const auto response = co_await send(*member, request);
    client_->expect_success(response.error_code, kMembership, "the departure of " + member->id);
    is_new_epoch_due_ |= !stays_away;
    if (!stays_away) co_return forget(member);
    member->state = State::away;
    member->epoch = wire::kStaticLeaveEpoch;
    std::erase_if(member->owned, [&](const auto& entry) { return !member->assigned.contains(entry.first); });
  }

  // When the last member of the consumer protocol leaves, the others must rebalance as a classic group.
  env::Task<> downgrade(const Member* last) {
    if (!is_all_known() || !client_->one_in(4)) co_return;
    Request request = request_of(*last, false, false);
    request.member_epoch = wire::kLeaveEpoch;
    const auto response = co_await send(*last, request);
    client_->expect_success(response.error_code, kMembership, "the departure of " + last->id);
    forget(last);
    const Member& member = members_.front();
    const ErrorCode error =
        co_await classic_heartbeat(client_, offsets_.coordinator(), group_, member.id, member.epoch);
    client_->expect(error, {ErrorCode::rebalance_in_progress, ErrorCode::illegal_generation}, kMembership,
                    "a heartbeat after a downgrade");
    co_await offsets_.expect_listed("classic");
    co_await offsets_.compare();
    throw Inconclusive{};
  }

  // A former member, a second member with the same instance id, or a member in an epoch that it may not use.
  env::Task<> act_as_zombie(const Member* member) {
    Member zombie = *member;
    const std::vector<std::int32_t>& past = member->past_epochs;
    if (!former_.empty() && client_->one_in(3)) {
      zombie = client_->pick(former_);
      zombie.epoch = std::max(zombie.epoch, 1);
      if (!kShared && client_->one_in(2)) {
        const Committer committer{zombie.id, zombie.instance_id, zombie.epoch};
        const ErrorCode error = co_await offsets_.commit(committer, any_partition());
        co_return client_->expect_refusal(error, kMemberFencing, "a commit of the former member " + zombie.id);
      }
    } else if (member->instance_id && client_->one_in(3)) {
      zombie = {.id = "duplicate", .instance_id = member->instance_id, .topics = member->topics};
    } else if (const TopicPartition at = any_partition(); !kShared && !past.empty() && !member->assigned.contains(at)) {
      zombie.epoch = past.back();  // allowed only if it owns nothing outside its assignment
      zombie.owned[at] = 0;
    } else {
      zombie.epoch = past.size() > 1 && client_->one_in(2) ? past[past.size() - 2] : zombie.epoch + 1;
    }
    if (zombie.is_classic) {  // its JoinGroup is always accepted
      const ErrorCode error =
          co_await classic_heartbeat(client_, offsets_.coordinator(), group_, zombie.id, zombie.epoch);
      co_return client_->expect(error, {ErrorCode::illegal_generation, ErrorCode::unknown_member_id}, kMemberFencing,
                                fmt::format("a heartbeat of the classic {} in generation {}", zombie.id, zombie.epoch));
    }
    const auto response = co_await send(zombie, request_of(zombie, true, true));
    client_->expect_refusal(response.error_code, kMemberFencing,
                            fmt::format("a heartbeat of {} in epoch {}, while {} is in epoch {},", zombie.id,
                                        zombie.epoch, member->id, member->epoch));
  }

  // In an earlier epoch, a member may commit only for a partition that it has owned since then (KIP-1251).
  env::Task<> commit(const Member* member) {
    const TopicPartition at =
        member->owned.empty() || client_->one_in(3) ? any_partition() : client_->pick(member->owned).first;
    Committer committer{member->id, member->instance_id, member->epoch};
    bool is_allowed = true;
    if (member->is_classic && !member->owned.contains(at)) co_return;  // that depends on what it claimed last
    if (!member->past_epochs.empty() && client_->one_in(2)) {
      committer.generation = client_->pick(member->past_epochs);
      is_allowed = member->owned.contains(at) && member->owned.at(at) <= committer.generation;
      if (is_allowed && !client_->is_ordeal()) co_return;  // no API version shows whether a broker has that KIP
    } else if (client_->one_in(5)) {
      committer = client_->one_in(2) ? Committer{} : Committer{member->id, member->instance_id, member->epoch + 1};
      is_allowed = false;
    }
    const ErrorCode error = co_await offsets_.commit(committer, at);
    const std::string what =
        fmt::format("a commit of '{}' for {} in epoch {}, while {} is in epoch {},", committer.member_id,
                    at.to_string(), committer.generation, member->id, member->epoch);
    is_allowed ? client_->expect_success(error, kMemberFencing, what)
               : client_->expect_refusal(error, kMemberFencing, what);
  }

  env::Task<> administer() {
    const std::uint64_t choice = client_->random().below(5);
    const TopicPartition at{topics_.at(client_->random().below(2)), 1};
    if (choice == 0) {
      co_await ensure_topic(client_, topics_[2], 1, 1);
    } else if (choice < 3) {
      const auto topic = client_->view().topic(kNoNode, at.topic);
      if (topic && topic->partitions.size() < kGroupPartitionsMax) co_await add_partition(client_, at.topic);
    } else if (choice == 3 && is_all_known() && !kShared) {
      co_await offsets_.delete_offset(
          at, std::ranges::any_of(members_, [&](const Member& one) { return subscribes(one, at.topic); }));
    } else if (is_all_known()) {
      co_await offsets_.delete_group(!members_.empty());
    }
  }

  // Returns true if the coordinator has computed the assignment of the group's current epoch.
  env::Task<bool> describe() {
    const std::conditional_t<kShared, wire::ShareGroupDescribeRequest, wire::ConsumerGroupDescribeRequest> request{
        {group_}};
    const auto described = (co_await client_->call(offsets_.coordinator(), request, 1)).groups.at(0);
    client_->expect_success(described.error_code, kMembership, "a request to describe the group");
    require(described.group_epoch >= group_epoch_ + (std::exchange(is_new_epoch_due_, false) ? 1 : 0), kMembership,
            fmt::format("the group epoch is {} after {} and the changes since", described.group_epoch, group_epoch_));
    group_epoch_ = described.group_epoch;
    for (auto next = members_.begin(); next != members_.end();) {
      const Member& member = *next++;
      const auto found =
          std::ranges::find_if(described.members, [&](const auto& one) { return one.member_id == member.id; });
      if (found == described.members.end()) {
        require(may_have_expired(member), kMembership, member.id + " was removed before its session timeout");
        forget(&member);
        continue;
      }
      const Partitions held = by_name(found->assignment.topic_partitions);
      const auto owned = std::views::keys(member.owned);
      const Partitions expected = kShared ? member.assigned : Partitions(owned.begin(), owned.end());
      const bool omits_revoking = !client_->is_ordeal() && held == member.assigned;  // as Kafka 4.2 does
      require(found->member_epoch == member.epoch && (held == expected || omits_revoking), kMembership,
              fmt::format("{} received epoch {} and partitions [{}], but the coordinator has epoch {} and [{}]",
                          member.id, member.epoch, names_of(expected), found->member_epoch, names_of(held)));
    }
    require(described.members.size() == members_.size(), kMembership,
            "the group has a member that has left or was refused");
    co_return described.assignment_epoch == described.group_epoch;
  }

  [[nodiscard]] std::map<std::string, std::size_t> topic_sizes() const {
    std::map<std::string, std::size_t> sizes;
    for (const std::string& name : topics_)
      if (const auto topic = client_->topic_at(offsets_.coordinator(), name)) sizes[name] = topic->partitions.size();
    return sizes;
  }

  // Members that follow the protocol reach the target assignment in three rounds: revoke, confirm, receive.
  // A heartbeat in the first round may compute that assignment. The members before it then need a fourth to receive.
  env::Task<> converge() {
    if (!is_all_known()) co_return;
    constexpr Duration kPause = 100ms;
    const auto sizes = topic_sizes();
    const Habit obedient{.revokes = true};
    for (std::int64_t rounds = 0, pauses = 0; rounds < 3 || (rounds == 3 && first_unassigned(sizes));) {
      const std::int32_t epoch = group_epoch_;
      for (Member& member : members_) co_await heartbeat(&member, obedient);
      const bool is_current = co_await describe();
      if (sizes != topic_sizes()) co_return;
      rounds = is_current && epoch == group_epoch_ ? rounds + 1 : 0;
      if (rounds == 0)
        require(++pauses < 10 + 5 * config_.assignment_interval / kPause, kAssignment,
                "the group does not settle on an assignment");
      if (!is_current) co_await client_->sleep(kPause);
    }
    if (kShared && !client_->is_ordeal()) co_return;  // Kafka first initializes the partitions, in the background
    if (const auto at = first_unassigned(sizes))
      require(false, kAssignment, at->to_string() + " has subscribers, but is not assigned");
    check_balance(sizes);
  }

  [[nodiscard]] std::optional<TopicPartition> first_unassigned(const std::map<std::string, std::size_t>& sizes) const {
    for (const auto& [topic, size] : sizes) {
      if (std::ranges::none_of(members_, [&](const Member& member) { return subscribes(member, topic); })) continue;
      for (TopicPartition at{topic, 0}; std::cmp_less(at.partition, size); ++at.partition)
        if (std::ranges::none_of(members_, [&](const Member& member) { return member.assigned.contains(at); }))
          return at;
    }
    return std::nullopt;
  }

  void check_balance(const std::map<std::string, std::size_t>& sizes) const {
    for (const Member& member : members_) {
      require(member.epoch == group_epoch_, kAssignment,
              fmt::format("{} stays in epoch {} of {}", member.id, member.epoch, group_epoch_));
      const bool has_topic =
          std::ranges::any_of(member.topics, [&](const std::string& topic) { return sizes.contains(topic); });
      require(!kShared || !has_topic || !member.assigned.empty(), kAssignment, member.id + " has no partition");
      const bool is_homogeneous =
          std::ranges::all_of(members_, [&](const Member& one) { return one.topics == member.topics; });
      const std::size_t tolerance = assignor_ == "range" ? member.topics.size() : 1;
      for (const Member& other : members_)
        require(kShared || !is_homogeneous || member.assigned.size() <= other.assigned.size() + tolerance, kAssignment,
                fmt::format("{} has {} partitions and {} has {}", member.id, member.assigned.size(), other.id,
                            other.assigned.size()));
    }
  }

  ProbeClient* client_;
  // The last one is created while members subscribe.
  std::array<std::string, 3> topics_{client_->own_name("probe-a"), client_->own_name("probe-b"),
                                     client_->own_name("probe-c")};
  std::string group_;
  std::conditional_t<kShared, ShareGroupConfig, ConsumerGroupConfig> config_;
  ProbeGroup offsets_;
  std::string assignor_;
  std::list<Member> members_;
  std::vector<Member> former_;
  std::int32_t group_epoch_ = 0;
  bool is_new_epoch_due_ = false;
  Instant observed_at_{};
  int joins_ = 0;
};

}  // namespace

std::unique_ptr<Model> make_consumer_group_model(const ModelOptions& options) {
  return std::make_unique<HeartbeatGroupModel<false>>(options);
}

std::unique_ptr<Model> make_share_group_model(const ModelOptions& options) {
  return std::make_unique<HeartbeatGroupModel<true>>(options);
}

}  // namespace ordeal::probes

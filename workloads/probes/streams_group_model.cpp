// The members of a streams group (KIP-1071): internal topics, active and standby tasks, endpoints, shutdown requests
// and the fencing of commits. Several members may belong to one process.
#include <algorithm>
#include <list>
#include <ranges>

#include "broker/base/config_groups.h"
#include "broker/wire/messages/streams_groups.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/group.h"
#include "workloads/probes/model.h"

namespace ordeal::probes {
namespace {

class StreamsGroupModel final : public Model {
 public:
  explicit StreamsGroupModel(const ModelOptions& options)
      : client_(options.client),
        group_(options.name),
        config_(streams_group_config(client_->config(), {})),
        offsets_(*client_, group_) {}

  env::Task<> begin() override {
    for (const std::string& name : {repartitioned_, changelog_})
      std::ignore = client_->view().topic(kNoNode, name);  // so that the view follows it
    co_await ensure_topic(client_, input_, kTasksPerSubtopology, 1);
    co_await offsets_.find_coordinator();
    const TopicPartition kept{input_, 0};  // a group without offsets would be deleted whenever it is empty
    const ErrorCode error = co_await offsets_.commit(Committer(), kept);
    client_->expect_success(error, kFencing, "a commit to a new group");
    co_await add_member();
  }

  env::Task<> observe() override {
    client_->locate(offsets_.coordinator());
    co_await describe();
    co_await offsets_.compare();
  }

  env::Task<> step() override {
    for (Member& member : members_) {
      if (client_->now() > member.heard + config_.session_timeout / 8)
        co_await heartbeat(&member, Habit::delays_revocation);
    }
    const std::uint64_t choice = client_->random().below(50);
    if (choice < 6 || members_.empty()) co_return co_await add_member();
    Member* member = &client_->pick(members_);
    if (choice < 10) co_return co_await leave(member);
    if (choice < 12 && member->instance_id) co_return co_await restart(member);
    if (choice < 15) co_return co_await heartbeat(member, Habit::loses_response);
    if (choice < 19) co_return co_await act_as_zombie(member);
    if (choice < 23) co_return co_await converge();
    if (choice == 23) co_return co_await offsets_.expect_listed("streams");
    if (choice == 24) co_return co_await offsets_.delete_offset({input_, 1}, true);
    if (choice == 25 && client_->one_in(3)) co_return co_await heartbeat(member, Habit::requests_shutdown);
    if (choice < 35) co_return co_await commit(member);
    co_await heartbeat(member, client_->one_in(3) ? Habit::delays_revocation : Habit::obeys);
  }

  [[nodiscard]] Instant valid_until() const override {
    Instant until = kForever;
    for (const Member& member : members_) until = std::min(until, member.heard + earliest(config_.session_timeout));
    return until;
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {offsets_.coordinator()}; }

 private:
  static constexpr const char* kMembers = "Membership";
  static constexpr const char* kTasks = "Assignment";
  static constexpr const char* kFencing = "MemberFencing";
  static constexpr PartitionId kTasksPerSubtopology = 3;
  static constexpr std::size_t kActiveTasks = std::size_t{2} * kTasksPerSubtopology;
  static constexpr std::size_t kMembersMax = 5;
  static constexpr std::uint16_t kProcesses = 3;
  static constexpr const char* kStateful = "1";  // the subtopology "0" has no state

  using Request = wire::StreamsGroupHeartbeatRequest;
  using Response = wire::StreamsGroupHeartbeatResponse;
  using Status = wire::StreamsStatus::Code;
  using StreamTask = std::pair<std::string, PartitionId>;
  using Tasks = std::set<StreamTask>;
  struct Roles {
    Tasks active;
    Tasks standby;
    bool operator==(const Roles&) const = default;
  };
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::uint16_t process = 0;  // also the port of its endpoint
    Instant heard{};
    std::int32_t epoch = wire::kJoinEpoch;
    std::vector<std::int32_t> past_epochs;
    Roles assigned;
    Roles owned;                                // assigned or not yet revoked
    std::map<StreamTask, std::int32_t> got_in;  // the epoch in which it got each active task that it owns
    std::int32_t endpoint_epoch = -1;
    std::vector<Response::EndpointPartitions> endpoints;
  };
  enum class Habit : std::uint8_t { obeys, delays_revocation, loses_response, requests_shutdown };

  static Tasks tasks_in(const std::optional<std::vector<wire::TaskIds>>& list) {
    Tasks tasks;
    for (const wire::TaskIds& some : list.value_or(std::vector<wire::TaskIds>{}))
      for (const PartitionId partition : some.partitions) tasks.emplace(some.subtopology_id, partition);
    return tasks;
  }
  static std::vector<wire::TaskIds> list_of(const Tasks& tasks) {
    std::vector<wire::TaskIds> list;
    for (const auto& [subtopology, partition] : tasks) {
      if (list.empty() || list.back().subtopology_id != subtopology) list.push_back({subtopology, {}});
      list.back().partitions.push_back(partition);
    }
    return list;
  }
  static std::string name_of(const StreamTask& task) { return fmt::format("task {}_{}", task.first, task.second); }
  static bool has_status(const Response& response, Status code) {
    return response.status && std::ranges::count(*response.status, code, &wire::StreamsStatus::status_code) > 0;
  }
  [[nodiscard]] TopicPartition input_of(const StreamTask& task) const {
    return {task.first == kStateful ? repartitioned_ : input_, task.second};
  }

  [[nodiscard]] Request request_of(const Member& member) const {
    Request request{group_, member.id, member.epoch, member.endpoint_epoch, member.instance_id};
    request.active_tasks = list_of(member.owned.active);
    request.standby_tasks = list_of(member.owned.standby);
    request.warmup_tasks.emplace();
    if (member.epoch != wire::kJoinEpoch) return request;
    request.rebalance_timeout_ms = 60'000;
    request.process_id = fmt::format("process-{}", member.process);
    request.user_endpoint = {"localhost", member.process};
    request.topology = {
        0,
        {{.subtopology_id = "0", .source_topics = {input_}, .repartition_sink_topics = {repartitioned_}},
         {.subtopology_id = kStateful,
          .state_changelog_topics = {{changelog_, 0, 1}},
          .repartition_source_topics = {{repartitioned_, 0, 1}}}}};
    return request;
  }

  env::Task<Response> send(Request request) {
    return client_->call(offsets_.coordinator(), std::move(request), client_->version(0, 1));
  }

  env::Task<> heartbeat(Member* member, Habit habit) {
    const std::string what = fmt::format("a heartbeat of {} in epoch {}", member->id, member->epoch);
    const Instant sent = client_->now();
    if (habit != Habit::delays_revocation) member->owned = member->assigned;
    std::erase_if(member->got_in, [&](const auto& entry) { return !member->owned.active.contains(entry.first); });
    Request request = request_of(*member);
    request.shutdown_application = habit == Habit::requests_shutdown;
    Response response = co_await send(request);
    client_->expect_success(response.error_code, kMembers, what);
    if (habit == Habit::loses_response) {
      note(member, response, false);
      response = co_await send(request);
      // A standby task that the lost response has promoted is no longer its own, so its previous epoch is refused.
      if (response.error_code == ErrorCode::fenced_member_epoch && !member->owned.standby.empty()) throw Inconclusive{};
      client_->expect_success(response.error_code, kMembers, "after a lost response, " + what);
      member->past_epochs.clear();
    } else if (member->epoch > 0 && member->epoch != response.member_epoch) {
      member->past_epochs.push_back(member->epoch);
    }
    member->heard = sent;
    note(member, response, true);
    is_shut_down_ = is_shut_down_ || request.shutdown_application;
    // Apache Kafka forgets the request in a failover.
    require(has_status(response, Status::shutdown_application) == is_shut_down_ || !client_->is_ordeal(), kMembers,
            fmt::format("{} does {}report a shutdown", what, is_shut_down_ ? "not " : ""));
    has_target_ = !has_status(response, Status::missing_internal_topics) &&
                  !has_status(response, Status::assignment_delayed) &&
                  !has_status(response, Status::missing_source_topics);
  }

  void note(Member* member, const Response& response, bool is_received) {
    require(response.member_epoch >= std::max(member->epoch, 1), kMembers,
            fmt::format("{} went from epoch {} to {}", member->id, member->epoch, response.member_epoch));
    require(response.active_tasks || member->epoch != wire::kJoinEpoch, kTasks,
            member->id + " joined without an assignment");
    if (response.active_tasks) {
      member->assigned = {tasks_in(response.active_tasks), tasks_in(response.standby_tasks)};
      for (const StreamTask& task : member->assigned.active) member->got_in.try_emplace(task, response.member_epoch);
      require_exclusive(*member);
    }
    if (!is_received) return;
    member->epoch = response.member_epoch;
    for (const StreamTask& task : member->assigned.active)
      member->owned.standby.erase(task);  // a promotion is immediate
    member->owned.active.insert(member->assigned.active.begin(), member->assigned.active.end());
    member->owned.standby.insert(member->assigned.standby.begin(), member->assigned.standby.end());
    member->endpoint_epoch = response.endpoint_information_epoch;
    if (response.partitions_by_user_endpoint) member->endpoints = *response.partitions_by_user_endpoint;
  }

  void require_exclusive(const Member& member) const {
    for (const StreamTask& task : member.assigned.standby) {
      require(task.first == kStateful && !member.assigned.active.contains(task), kTasks,
              fmt::format("{} got a needless standby {}", member.id, name_of(task)));
    }
    for (const Member& other : members_) {
      if (&other == &member) continue;
      for (const StreamTask& task : member.assigned.active)
        require(!other.owned.active.contains(task), kTasks,
                fmt::format("{} got the active {}, which {} still owns", member.id, name_of(task), other.id));
      if (other.process != member.process) continue;
      for (const Tasks* tasks : {&member.assigned.active, &member.assigned.standby}) {
        for (const StreamTask& task : *tasks)
          require(
              !other.owned.active.contains(task) && !other.owned.standby.contains(task), kTasks,
              fmt::format("{} got {}, which {} of the same process still owns", member.id, name_of(task), other.id));
      }
    }
  }

  env::Task<> add_member() {
    if (members_.size() >= std::min(kMembersMax, static_cast<std::size_t>(config_.max_size))) co_return;
    Member& member = members_.emplace_back(fmt::format("member-{}", ++joins_));
    member.heard = client_->now();
    member.process = static_cast<std::uint16_t>(1 + client_->random().below(kProcesses));
    if (client_->one_in(3)) member.instance_id = fmt::format("instance-{}", joins_);
    co_await heartbeat(&member, Habit::obeys);
  }

  env::Task<> depart(const Member* member, std::int32_t epoch) {
    const Request request{group_, member->id, epoch, member->endpoint_epoch, member->instance_id};
    const Response response = co_await send(request);
    client_->expect_success(response.error_code, kMembers, "the departure of " + member->id);
    former_.push_back(*member);
  }

  env::Task<> leave(const Member* member) {
    co_await depart(member, wire::kLeaveEpoch);
    members_.remove_if([&](const Member& one) { return &one == member; });
    is_shut_down_ = is_shut_down_ && !members_.empty();
  }

  env::Task<> restart(Member* member) {
    co_await depart(member, wire::kStaticLeaveEpoch);
    *member = {fmt::format("member-{}", ++joins_), member->instance_id, member->process, member->heard};
    co_await heartbeat(member, Habit::obeys);
  }

  env::Task<> act_as_zombie(const Member* member) {
    Member zombie = former_.empty() || client_->one_in(2) ? *member : client_->pick(former_);
    if (zombie.id == member->id)
      zombie.epoch = zombie.past_epochs.size() > 1 ? zombie.past_epochs.front() : zombie.epoch + 1;
    const Response response = co_await send(request_of(zombie));
    client_->expect_refusal(response.error_code, kFencing,
                            fmt::format("a heartbeat of {} in epoch {}", zombie.id, zombie.epoch));
  }

  // In an earlier epoch, a member may commit only for an active task that it has owned since then.
  env::Task<> commit(const Member* member) {
    const bool is_known = client_->topic_at(offsets_.coordinator(), repartitioned_).has_value();
    const StreamTask task{is_known && client_->one_in(2) ? kStateful : "0",
                          client_->version(0, kTasksPerSubtopology - 1)};
    Committer committer{member->id, member->instance_id, member->epoch};
    bool is_allowed = true;
    if (!member->past_epochs.empty() && !client_->one_in(3)) {
      committer.generation = client_->pick(member->past_epochs);
      is_allowed = member->got_in.contains(task) && member->got_in.at(task) <= committer.generation;
    } else if (client_->one_in(3)) {
      committer = client_->one_in(2) ? Committer{} : Committer{member->id, member->instance_id, member->epoch + 1};
      is_allowed = false;
    }
    const ErrorCode error = co_await offsets_.commit(committer, input_of(task));
    const std::string what =
        fmt::format("a commit of '{}' for {} in epoch {}, while {} is in epoch {},", committer.member_id, name_of(task),
                    committer.generation, member->id, member->epoch);
    is_allowed ? client_->expect_success(error, kFencing, what) : client_->expect_refusal(error, kFencing, what);
  }

  // Returns true if the group is stable.
  env::Task<bool> describe() {
    const wire::StreamsGroupDescribeRequest request{{group_}};
    const auto described = (co_await client_->call(offsets_.coordinator(), request, 1)).groups.at(0);
    client_->expect_success(described.error_code, kMembers, "a request to describe the group");
    require(described.group_epoch >= group_epoch_ && described.members.size() == members_.size(), kMembers,
            fmt::format("the group has epoch {} and {} members, after epoch {} and with {} members",
                        described.group_epoch, described.members.size(), group_epoch_, members_.size()));
    group_epoch_ = described.group_epoch;
    for (const auto& found : described.members) {
      const auto member = std::ranges::find(members_, found.member_id, &Member::id);
      const Roles held{tasks_in(found.assignment.active_tasks), tasks_in(found.assignment.standby_tasks)};
      require(
          member != members_.end() && found.member_epoch == member->epoch && held == member->assigned, kMembers,
          fmt::format("the coordinator has another epoch or other tasks for {} than it has received", found.member_id));
    }
    co_return described.group_state == "Stable";
  }

  // A member revokes, confirms and receives, and may wait for another that does the same. Five rounds are enough.
  env::Task<> converge() {
    constexpr int kRoundsMax = 5;
    for (int round = 0;; ++round) {
      const std::int32_t epoch = group_epoch_;
      bool is_assigned = true;
      for (Member& member : members_) {
        co_await heartbeat(&member, Habit::obeys);
        is_assigned = is_assigned && has_target_;
      }
      const bool is_stable = co_await describe();
      if (!is_assigned || epoch != group_epoch_) co_return;
      if (is_stable) break;
      require(round < kRoundsMax, kTasks, "the group does not become stable");
    }
    check_complete();
    Member* member = &client_->pick(members_);
    const std::int32_t epoch = member->epoch;
    co_await heartbeat(member, Habit::obeys);
    if (has_target_ && member->epoch == epoch) check_endpoints(*member);
  }

  void check_complete() const {
    std::set<std::uint16_t> processes;
    std::size_t active = 0;
    std::size_t standby = 0;
    for (const Member& member : members_) {
      processes.insert(member.process);
      active += member.assigned.active.size();
      standby += member.assigned.standby.size();
      require(member.assigned.active.size() <= (kActiveTasks + members_.size() - 1) / members_.size() ||
                  !client_->is_ordeal(),
              kTasks, fmt::format("{} has {} active tasks", member.id, member.assigned.active.size()));
    }
    const std::size_t replicas =
        std::min(processes.size() - 1, static_cast<std::size_t>(config_.streams.standby_replicas));
    require(active == kActiveTasks && standby == replicas * kTasksPerSubtopology, kTasks,
            fmt::format("the stable group has {} active and {} standby tasks in {} processes", active, standby,
                        processes.size()));
  }

  void check_endpoints(const Member& member) const {
    if (!client_->is_ordeal()) return;  // Apache Kafka reports no change when a member leaves, or after a failover
    std::set<std::pair<std::uint16_t, TopicPartition>> expected;
    for (const Member& one : members_)
      for (const StreamTask& task : one.assigned.active) expected.emplace(one.process, input_of(task));
    decltype(expected) found;
    for (const Response::EndpointPartitions& one : member.endpoints)
      for (const auto& [topic, numbers] : one.active_partitions)
        for (const PartitionId number : numbers) found.emplace(one.user_endpoint.port, TopicPartition{topic, number});
    require(found == expected, kTasks, member.id + " has outdated endpoints, although the group is stable");
  }

  ProbeClient* client_;
  std::string input_ = client_->own_name("probe-streams");
  std::string repartitioned_ = input_ + "-repartition";  // the coordinator creates this one and the next
  std::string changelog_ = input_ + "-changelog";
  std::string group_;
  ConsumerGroupConfig config_;
  ProbeGroup offsets_;
  std::list<Member> members_;
  std::vector<Member> former_;
  std::int32_t group_epoch_ = 0;
  bool has_target_ = false;  // according to the last response, the assignment is complete and current
  bool is_shut_down_ = false;
  int joins_ = 0;
};

}  // namespace

std::unique_ptr<Model> make_streams_group_model(const ModelOptions& options) {
  return std::make_unique<StreamsGroupModel>(options);
}

}  // namespace ordeal::probes

// Membership against a scripted coordinator: each step of the protocol, and each way it can be refused.
#include "workloads/client/native/group.h"

#include <algorithm>

#include "workloads/client/native/fake_group_test.h"

namespace ordeal::client {
namespace {

using testing::FakeBroker;
using testing::FakeGroup;
using wire::ErrorCode;
using Kind = GroupEvent::Kind;

GroupOptions group_options() {
  GroupOptions options;
  options.group_id = "g";
  options.topics = {"t"};
  options.heartbeat_interval = 500ms;
  options.max_poll_interval = 5s;
  return options;
}

// A member with what it was told, in order: "assigned 0 1 @1".
class Member {
 public:
  Member(FakeBroker& broker, GroupOptions options)
      : cluster(broker.client(), broker.options()),
        group(
            cluster, std::move(options), [this](GroupEvent event) { return on_rebalance(std::move(event)); },
            [this](const GroupEvent& event) { events.push_back(event); }) {}

  std::vector<Kind> kinds() const {
    std::vector<Kind> all;
    for (const GroupEvent& event : events) all.push_back(event.kind);
    return all;
  }
  std::int64_t count(Kind kind) const { return std::ranges::count(events, kind, &GroupEvent::kind); }
  static env::Task<> end(Member* self) {
    co_await self->group.close();
    self->cluster.close();
  }

  NativeCluster cluster;
  NativeGroup group;
  std::vector<GroupEvent> events;
  std::vector<CommitReport> hook_commits;
  bool commit_in_hook = false;

 private:
  env::Task<> on_rebalance(GroupEvent event) {
    if (!commit_in_hook || event.kind == Kind::assigned) co_return;
    Offsets offsets;
    for (const TopicPartition& tp : event.partitions) offsets[tp] = {5, 0};
    const Instant deadline = cluster.env().scheduler.now() + 1s;
    CommitReport report = co_await group.commit(std::move(offsets), deadline);
    hook_commits.push_back(std::move(report));
  }
};

env::Task<> settle(Member* member, bool* settled, Duration within = 5s) {
  const Instant deadline = member->cluster.env().scheduler.now() + within;
  *settled = co_await member->group.settle(deadline);
}

const std::set<TopicPartition> kBoth{{"t", 0}, {"t", 1}};

TEST_CASE("a member joins in two steps, leads, and owns what it assigned itself") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  Member member(broker, group_options());
  bool settled = false;
  broker.run(settle(&member, &settled));
  CHECK(settled);
  CHECK(member.group.owned() == kBoth);
  CHECK(member.group.identity().generation == 1);
  CHECK(member.group.identity().member_id == "m1");
  CHECK(broker.asked == std::vector<std::string>{"FindCoordinator g", "Join ", "Join m1"});
  CHECK(member.kinds() == std::vector<Kind>{Kind::joining, Kind::joined, Kind::assigned});
  broker.run(Member::end(&member));
}

TEST_CASE("errors that pass are retried: loading, moved, a round that began again") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  coordinator.join_errors = {ErrorCode::coordinator_load_in_progress, ErrorCode::not_coordinator};
  coordinator.sync_errors = {ErrorCode::rebalance_in_progress};
  Member member(broker, group_options());
  bool settled = false;
  broker.run(settle(&member, &settled));
  CHECK(settled);
  CHECK(coordinator.generation == 2);
  CHECK(std::ranges::count(broker.asked, "FindCoordinator g") == 2);
  CHECK(member.group.owned() == kBoth);
  broker.run(Member::end(&member));
}

TEST_CASE("an eager member commits and gives everything up before it joins another round") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  Member member(broker, group_options());
  member.commit_in_hook = true;
  bool settled = false;
  broker.run(settle(&member, &settled));
  coordinator.heartbeat_errors = {ErrorCode::rebalance_in_progress};
  broker.world().run_for(600ms);
  CHECK(member.group.owned() == kBoth);  // nothing happens unless the member is called
  broker.run(settle(&member, &settled));
  CHECK(settled);
  CHECK(member.kinds() == std::vector<Kind>{Kind::joining, Kind::joined, Kind::assigned, Kind::revoked, Kind::joining,
                                            Kind::joined, Kind::assigned});
  REQUIRE(member.hook_commits.size() == 1);
  CHECK(member.hook_commits[0].outcome == CommitReport::Outcome::ok);
  CHECK(member.hook_commits[0].who.generation == 1);
  CHECK(coordinator.committed.at({"t", 1}).offset == 5);
  broker.run(Member::end(&member));
}

TEST_CASE("a cooperative member keeps what stays, revokes the rest afterwards, and joins once more") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  GroupOptions options = group_options();
  options.assignors = {Assignor::cooperative_sticky};
  Member member(broker, options);
  bool settled = false;
  broker.run(settle(&member, &settled));
  CHECK(member.group.owned() == kBoth);
  coordinator.given = std::vector<TopicPartition>{{"t", 0}};
  coordinator.heartbeat_errors = {ErrorCode::rebalance_in_progress};
  broker.world().run_for(600ms);
  broker.run(settle(&member, &settled));
  CHECK(settled);
  CHECK(member.group.owned() == std::set<TopicPartition>{{"t", 0}});
  CHECK(coordinator.generation == 3);
  CHECK(coordinator.subscription.owned == std::vector<TopicPartition>{{"t", 0}});
  CHECK(claimed_generation(coordinator.subscription) == 2);
  std::vector<std::vector<TopicPartition>> revoked;
  for (const GroupEvent& event : member.events) {
    if (event.kind == Kind::revoked) revoked.push_back(event.partitions);
  }
  CHECK(revoked == std::vector<std::vector<TopicPartition>>{{{"t", 1}}});
  broker.run(Member::end(&member));
}

TEST_CASE("a cooperative member loses its partitions if its attempts to rejoin outlast its session") {
  for (const std::size_t failures : {2U, 15U}) {
    FakeBroker broker;
    FakeGroup coordinator(broker);
    GroupOptions options = group_options();
    options.assignors = {Assignor::cooperative_sticky};
    options.session_timeout = 10 * options.retry_backoff;
    Member member(broker, options);
    bool settled = false;
    broker.run(settle(&member, &settled));
    coordinator.heartbeat_errors = {ErrorCode::rebalance_in_progress};
    coordinator.sync_errors.assign(failures, ErrorCode::rebalance_in_progress);
    broker.world().run_for(600ms);
    broker.run(settle(&member, &settled));
    CHECK(settled);
    CHECK(member.count(Kind::lost) == (failures > 10 ? 1 : 0));
    broker.run(Member::end(&member));
  }
}

TEST_CASE("a member that was put out learns it from its heartbeat, loses everything and comes back as another") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  Member member(broker, group_options());
  member.commit_in_hook = true;
  bool settled = false;
  broker.run(settle(&member, &settled));
  coordinator.heartbeat_errors = {ErrorCode::unknown_member_id};
  broker.world().run_for(600ms);
  CHECK(member.count(Kind::fenced) == 1);
  CHECK(member.group.owned() == kBoth);  // it does not know yet that it must let go
  broker.run(settle(&member, &settled));
  CHECK(settled);
  CHECK(member.count(Kind::lost) == 1);
  CHECK(member.group.identity().member_id == "m2");
  REQUIRE(member.hook_commits.size() == 1);  // committing what is lost is refused without asking
  CHECK(member.hook_commits[0].outcome == CommitReport::Outcome::fail);
  CHECK(member.hook_commits[0].attempts == 0);
  broker.run(Member::end(&member));
}

TEST_CASE("a heartbeat's answer about an earlier generation puts nobody out") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  Member member(broker, group_options());
  bool settled = false;
  broker.run(settle(&member, &settled));
  GroupIdentity old = member.group.identity();
  coordinator.heartbeat_errors = {ErrorCode::rebalance_in_progress};
  broker.world().run_for(600ms);
  broker.run(settle(&member, &settled));
  auto commit = [](Member* self, GroupIdentity who) -> env::Task<> {
    Offsets offsets{{{"t", 0}, {9, 0}}};
    const Instant deadline = self->cluster.env().scheduler.now() + 1s;
    CommitReport report = co_await self->group.commit_as(std::move(who), std::move(offsets), deadline);
    CHECK(report.outcome == CommitReport::Outcome::fail);
    CHECK(report.error == "ILLEGAL_GENERATION");
    CHECK(report.who.generation == 1);
  };
  broker.run(commit(&member, old));
  CHECK(member.group.identity().generation == 2);
  CHECK(member.count(Kind::fenced) == 0);
  CHECK(coordinator.committed.empty());
  broker.run(Member::end(&member));
}

TEST_CASE("a member that is not called leaves by itself; a static one goes silent instead") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  SUBCASE("dynamic") {
    Member member(broker, group_options());
    bool settled = false;
    broker.run(settle(&member, &settled));
    broker.world().run_for(7s);
    CHECK(member.count(Kind::expelled) == 1);
    CHECK(broker.asked.back() == "Leave m1");
    const int heartbeats = coordinator.heartbeats;
    broker.world().run_for(2s);
    CHECK(coordinator.heartbeats == heartbeats);
    broker.run(settle(&member, &settled));
    CHECK(settled);
    CHECK(member.count(Kind::lost) == 1);
    CHECK(member.group.identity().member_id == "m2");
    broker.run(Member::end(&member));
  }
  SUBCASE("static") {
    GroupOptions options = group_options();
    options.instance_id = "i";
    Member member(broker, options);
    bool settled = false;
    broker.run(settle(&member, &settled));
    CHECK(member.group.identity().member_id == "static");
    broker.world().run_for(7s);
    CHECK(member.count(Kind::expelled) == 1);
    CHECK(member.count(Kind::left) == 0);
    auto leave = [](Member* self) -> env::Task<> {
      const Instant deadline = self->cluster.env().scheduler.now() + 1s;
      co_await self->group.leave(deadline);
    };
    broker.run(leave(&member));
    CHECK(member.count(Kind::left) == 0);
    broker.run(Member::end(&member));
  }
}

TEST_CASE("a fenced instance is fenced for ever") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  GroupOptions options = group_options();
  options.instance_id = "i";
  Member member(broker, options);
  bool settled = false;
  broker.run(settle(&member, &settled));
  coordinator.heartbeat_errors = {ErrorCode::fenced_instance_id};
  broker.world().run_for(600ms);
  broker.run(settle(&member, &settled));
  CHECK_FALSE(settled);
  REQUIRE(member.group.failure().has_value());
  CHECK(member.group.failure()->text == "FENCED_INSTANCE_ID");
  CHECK(member.group.owned().empty());
  broker.run(Member::end(&member));
}

TEST_CASE("the leader asks for another round when its topic grows") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  Member member(broker, group_options());
  bool settled = false;
  broker.run(settle(&member, &settled));
  broker.topics["t"] = 3;
  broker.world().run_for(3s);
  broker.run(settle(&member, &settled));
  CHECK(settled);
  CHECK(member.group.owned().size() == 3);
  broker.run(Member::end(&member));
}

env::Task<> commit_once(Member* member, CommitReport* out, Duration within) {
  Offsets offsets{{{"t", 0}, {7, 2}}};
  const Instant deadline = member->cluster.env().scheduler.now() + within;
  *out = co_await member->group.commit(std::move(offsets), deadline);
}

TEST_CASE("a commit is ok, surely refused, or unknown; nothing is guessed") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  Member member(broker, group_options());
  bool settled = false;
  broker.run(settle(&member, &settled));
  CommitReport report;
  SUBCASE("retried until it is answered") {
    coordinator.commit_errors = {ErrorCode::coordinator_load_in_progress, ErrorCode::not_coordinator};
    broker.fate(wire::ApiKey::offset_commit, FakeBroker::Fate::lose_reply);
    broker.run(commit_once(&member, &report, 5s));
    CHECK(report.outcome == CommitReport::Outcome::ok);
    CHECK(report.attempts == 3);  // the lost one took the first error with it
    CHECK(report.lost_attempts == 1);
    CHECK(coordinator.committed.at({"t", 0}) == CommittedOffset{7, 2});
  }
  SUBCASE("refused") {
    coordinator.commit_errors = {ErrorCode::rebalance_in_progress};
    broker.run(commit_once(&member, &report, 5s));
    CHECK(report.outcome == CommitReport::Outcome::fail);
    CHECK(report.error == "REBALANCE_IN_PROGRESS");
    broker.run(settle(&member, &settled));
    CHECK(coordinator.generation == 2);
  }
  SUBCASE("no answer in time") {
    broker.fate(wire::ApiKey::offset_commit, FakeBroker::Fate::lose_reply);
    broker.run(commit_once(&member, &report, 80ms));
    CHECK(report.outcome == CommitReport::Outcome::unknown);
  }
  SUBCASE("a refusal does not undo the doubt about an attempt before it") {
    broker.fate(wire::ApiKey::offset_commit, FakeBroker::Fate::lose_reply);
    coordinator.commit_errors = {ErrorCode::none, ErrorCode::illegal_generation};
    broker.run(commit_once(&member, &report, 5s));
    CHECK(report.outcome == CommitReport::Outcome::unknown);
    CHECK(report.error == "ILLEGAL_GENERATION");
    CHECK(member.count(Kind::fenced) == 1);
  }
  SUBCASE("a coordinator that stepped down may have written it") {
    coordinator.commit_errors = {ErrorCode::not_coordinator, ErrorCode::unknown_member_id};
    broker.run(commit_once(&member, &report, 5s));
    CHECK(report.outcome == CommitReport::Outcome::unknown);
  }
  broker.run(Member::end(&member));
}

TEST_CASE("committed offsets are waited for while a transaction moves them") {
  FakeBroker broker;
  FakeGroup coordinator(broker);
  coordinator.committed[{"t", 1}] = {12, 3};
  coordinator.fetch_errors = {ErrorCode::unstable_offset_commit, ErrorCode::coordinator_load_in_progress};
  Member member(broker, group_options());
  auto ask = [](Member* self) -> env::Task<> {
    std::vector<TopicPartition> both{{"t", 1}, {"t", 0}};
    const Instant deadline = self->cluster.env().scheduler.now() + 5s;
    auto found = co_await self->group.committed(std::move(both), deadline);
    REQUIRE(found.has_value());
    const Offsets expected{{{"t", 0}, {kNoOffset, kNoEpoch}}, {{"t", 1}, {12, 3}}};
    CHECK(*found == expected);
  };
  broker.run(ask(&member));
  CHECK(std::ranges::count(broker.asked, "OffsetFetch") == 3);
  broker.run(Member::end(&member));
}

}  // namespace
}  // namespace ordeal::client

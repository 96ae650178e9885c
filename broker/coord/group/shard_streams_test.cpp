// Tests of streams groups that the conformance suite cannot cover: time, failover, rejected writes and random
// histories.
#include <list>

#include "broker/base/random.h"
#include "broker/coord/group/consumer_world_test.h"
#include "broker/coord/group/streams/task_assignor.h"

namespace ordeal::coord::group {
namespace {

using StreamsCode = wire::StreamsStatus::Code;

// "t" is repartitioned into "r", which is counted with the changelog "c".
wire::StreamsTopology counting_topology() {
  return {0,
          {{.subtopology_id = "0", .source_topics = {"t"}, .repartition_sink_topics = {"r"}},
           {.subtopology_id = "1", .state_changelog_topics = {{"c"}}, .repartition_source_topics = {{"r"}}}}};
}

void create_internal_topics(const GroupWorld& world, std::int32_t standby_replicas = 0) {
  world.catalog->put("r", 4);
  world.catalog->put("c", 4);
  world.catalog->config.streams.standby_replicas = standby_replicas;
}

std::size_t count_of(const std::vector<wire::TaskIds>& tasks) {
  std::size_t count = 0;
  for (const wire::TaskIds& some : tasks) count += some.partitions.size();
  return count;
}

// Applies its assignment immediately.
struct StreamThread {
  std::string id;
  std::string process = id;
  std::int32_t epoch = 0;
  std::vector<wire::TaskIds> active;
  std::vector<wire::TaskIds> standby;
  bool shuts_down = false;
  StreamsResult last;

  wire::ErrorCode beat(GroupWorld& world) {
    wire::StreamsGroupHeartbeatRequest request{.group_id = "g", .member_id = id, .member_epoch = epoch};
    request.rebalance_timeout_ms = 10'000;
    if (epoch == 0) request.topology = counting_topology();
    request.active_tasks = active;
    request.standby_tasks = standby;
    request.warmup_tasks.emplace();
    request.process_id = process;
    request.shutdown_application = shuts_down;
    const Token token = world.next_token++;
    world.perform(world.shard.streams_heartbeat(request, {1, "client", "/10.0.0.9", {}}, token, world.now));
    if (world.refused.contains(token)) return wire::ErrorCode::coordinator_not_available;
    last = world.reply<StreamsResult>(token);
    if (last.response.error_code != wire::ErrorCode::none) return last.response.error_code;
    epoch = last.response.member_epoch;
    active = last.response.active_tasks.value_or(active);
    standby = last.response.standby_tasks.value_or(standby);
    return wire::ErrorCode::none;
  }

  void leave(GroupWorld& world) {
    epoch = wire::kLeaveEpoch;
    REQUIRE(beat(world) == wire::ErrorCode::none);
    *this = {id, process};
  }

  [[nodiscard]] bool has(StreamsCode code) const {
    const auto all = last.response.status.value_or(std::vector<wire::StreamsStatus>{});
    return std::ranges::count(all, code, &wire::StreamsStatus::status_code) > 0;
  }
};

void stabilize(GroupWorld& world, const std::vector<StreamThread*>& threads) {
  for (int round = 0; round < 5; ++round)
    for (StreamThread* thread : threads) REQUIRE(thread->beat(world) == wire::ErrorCode::none);
  REQUIRE(world.shard.describe_streams("g").group_state == "Stable");
}

TEST_CASE("a streams group gets its tasks after the initial delay, once its internal topics exist") {
  GroupWorld world;
  world.catalog->config.streams.initial_delay = 3s;
  StreamThread a{"a"};
  REQUIRE(a.beat(world) == wire::ErrorCode::none);
  CHECK(a.last.missing_topics == std::vector<wire::InternalTopic>{{"c", 4}, {"r", 4}});
  CHECK(world.shard.describe_streams("g").group_state == "NotReady");
  create_internal_topics(world);
  world.pass(2999ms);
  REQUIRE(a.beat(world) == wire::ErrorCode::none);
  CHECK((a.has(StreamsCode::assignment_delayed) && !a.has(StreamsCode::missing_internal_topics) && a.active.empty()));
  world.pass(1ms);
  stabilize(world, {&a});
  CHECK(count_of(a.active) == 8);

  world.catalog->put("t", 5);
  REQUIRE(a.beat(world) == wire::ErrorCode::none);
  CHECK((a.has(StreamsCode::incorrectly_partitioned_topics) && a.active.empty() && a.last.missing_topics.empty()));
}

TEST_CASE("the stateful tasks of a silent member go to the members that have their standby tasks") {
  GroupWorld first;
  create_internal_topics(first, 1);
  StreamThread a{"a"};
  StreamThread b{"b"};
  StreamThread c{"c"};
  stabilize(first, {&a, &b, &c});
  CHECK(count_of(a.standby) + count_of(b.standby) + count_of(c.standby) == 4);
  const auto stateful = [](const StreamThread& thread, bool with_standby) {
    std::set<PartitionId> partitions;
    for (const wire::TaskIds& some : thread.active)
      if (some.subtopology_id == "1") partitions.insert(some.partitions.begin(), some.partitions.end());
    if (with_standby && !thread.standby.empty())
      partitions.insert(thread.standby[0].partitions.begin(), thread.standby[0].partitions.end());
    return partitions;
  };
  const std::set<PartitionId> state_of_a = stateful(a, true);
  const std::set<PartitionId> state_of_b = stateful(b, true);
  REQUIRE_FALSE(stateful(c, false).empty());
  GroupWorld world = first.failed_over();
  world.pass(44s);
  stabilize(world, {&a, &b});
  world.pass(2s);
  stabilize(world, {&a, &b});
  CHECK(count_of(a.active) + count_of(b.active) == 8);
  CHECK(std::ranges::includes(state_of_a, stateful(a, false)));
  CHECK(std::ranges::includes(state_of_b, stateful(b, false)));
  CHECK(c.beat(world) == wire::ErrorCode::unknown_member_id);
}

TEST_CASE("a request to shut down survives a failover, and ends when the group is empty") {
  GroupWorld first;
  create_internal_topics(first);
  StreamThread a{"a"};
  StreamThread b{"b"};
  stabilize(first, {&a, &b});
  a.shuts_down = true;
  a.leave(first);
  GroupWorld world = first.failed_over();
  REQUIRE(b.beat(world) == wire::ErrorCode::none);
  CHECK(b.has(StreamsCode::shutdown_application));
  b.leave(world);
  REQUIRE(a.beat(world) == wire::ErrorCode::none);
  CHECK_FALSE(a.has(StreamsCode::shutdown_application));
}

TEST_CASE("the offsets of a streams group's inputs expire only when it is empty, and then the group does") {
  GroupWorld world;
  create_internal_topics(world);
  StreamThread a{"a"};
  stabilize(world, {&a});
  REQUIRE(world.commit(7, a.epoch, "a") == wire::ErrorCode::none);
  for (int beats = 0; beats < 160; ++beats) {
    world.pass(30s);
    REQUIRE(a.beat(world) == wire::ErrorCode::none);
  }
  CHECK(world.committed() == 7);
  a.leave(world);
  world.pass(11min);
  CHECK(world.shard.durable().empty());
}

TEST_CASE("a streams group equals its records after any joins, departures, failovers and rejected writes") {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    std::list<GroupWorld> worlds(1);
    create_internal_topics(worlds.back(), static_cast<std::int32_t>(random.below(3)));
    std::vector<StreamThread> threads{{"a", "p"}, {"b", "p"}, {"c", "q"}, {"d", "q"}, {"e", "r"}};
    for (int step = 0; step < 80; ++step) {
      GroupWorld& world = worlds.back();
      StreamThread& thread = threads[random.below(threads.size())];
      if (thread.epoch > 0 && random.chance(1, 8)) thread.leave(world);
      world.log_refuses = random.chance(1, 8);
      const wire::ErrorCode error = thread.beat(world);
      REQUIRE((error == wire::ErrorCode::none || std::exchange(world.log_refuses, false)));
      world.log_refuses = false;
      std::set<std::pair<std::string, PartitionId>> active;
      for (const StreamThread& one : threads)
        for (const wire::TaskIds& some : one.active)
          for (const PartitionId task : some.partitions) REQUIRE(active.emplace(some.subtopology_id, task).second);
      REQUIRE(world.rebuilt().durable() == world.shard.durable());
      if (random.chance(1, 10)) worlds.push_back(world.failed_over());
    }
    std::vector<StreamThread*> all;
    all.reserve(threads.size());
    for (StreamThread& thread : threads) all.push_back(&thread);
    stabilize(worlds.back(), all);
  }
}

TEST_CASE("the task assignor is balanced, keeps the copies of a task in different processes, and repeats itself") {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const std::vector<TasksOfSubtopology> subtopologies{{static_cast<std::int32_t>(random.between(1, 7)), true},
                                                        {static_cast<std::int32_t>(random.between(1, 7)), false}};
    const auto replicas = random.below(3);
    std::vector<TaskOwner> members;
    for (int change = 0; change < 8; ++change) {
      if (members.size() > 1 && random.chance(1, 3))
        members.erase(members.begin() + static_cast<std::ptrdiff_t>(random.below(members.size())));
      else
        members.push_back({random.below(4)});
      const std::vector<Partitions> targets = assign_tasks(members, subtopologies, static_cast<std::int32_t>(replicas));
      std::map<TopicIdPartition, std::set<ProcessKey>> copies;
      std::set<ProcessKey> processes;
      std::multiset<std::ptrdiff_t> loads;
      Partitions active;
      for (std::size_t at = 0; at < members.size(); ++at) {
        processes.insert(members[at].process);
        loads.insert(std::ssize(targets[at]) - std::ranges::count_if(targets[at], is_standby));
        for (const TopicIdPartition& task : targets[at]) {
          REQUIRE(copies[as_active(task)].insert(members[at].process).second);
          REQUIRE((is_standby(task) || active.insert(task).second));
        }
        members[at].had = targets[at];
      }
      REQUIRE(std::ssize(active) == subtopologies[0].count + subtopologies[1].count);
      REQUIRE(*loads.rbegin() - *loads.begin() <= 1);
      for (const auto& [task, in] : copies)
        REQUIRE(in.size() == (subtopology_of(task) == 0 ? std::min<std::size_t>(replicas + 1, processes.size()) : 1));
      REQUIRE(assign_tasks(members, subtopologies, static_cast<std::int32_t>(replicas)) == targets);
    }
  }
}

TEST_CASE("repartition topics follow their inputs and their joins, in any order of the subtopologies") {
  TestCatalog catalog;
  const wire::Subtopology merges{.subtopology_id = "0",
                                 .source_topics = {"u"},
                                 .repartition_sink_topics = {"merged"},
                                 .repartition_source_topics = {{"wide"}}};
  const wire::Subtopology writes{.subtopology_id = "1", .source_topics = {"t"}, .repartition_sink_topics = {"wide"}};
  wire::Subtopology joins{.subtopology_id = "2", .source_topics = {"u"}, .repartition_source_topics = {{"merged"}}};
  const auto layout = [&] { return layout_of({0, {merges, writes, joins}}, catalog); };
  CHECK(layout().missing == std::vector<wire::InternalTopic>{{"merged", 4}, {"wide", 4}});
  joins.copartition_groups = {{{0}, {}, {0}}};
  CHECK(layout().missing == std::vector<wire::InternalTopic>{{"merged", 2}, {"wide", 4}});
  joins.repartition_source_topics[0].partitions = 3;
  CHECK(layout().obstacle.value_or(wire::StreamsStatus{}).status_code == StreamsCode::incorrectly_partitioned_topics);

  CHECK_FALSE(why_invalid({0, {merges, writes, joins}}));
  CHECK(why_invalid({0, {merges}}) == "no source topic leads to the repartition topic wide");
  CHECK(why_invalid({0, {writes, writes}}) == "subtopology 1: its id is not unique");
  joins.copartition_groups = {{{1}, {}, {}}};
  CHECK(why_invalid({0, {joins}}) == "subtopology 2: a copartition group refers to a topic that it does not have");
}

}  // namespace
}  // namespace ordeal::coord::group

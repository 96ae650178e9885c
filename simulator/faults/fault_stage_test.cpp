#include <doctest/doctest.h>

#include "broker/env/sync.h"
#include "faults/plan/draw.h"
#include "simulator/faults/bare_stage_test.h"

namespace ordeal::sim {
namespace {

// Three nodes that only emit trace events, so that a plan has roles to target. Node 2 leads t/0, and node 1 is the
// controller.
struct PlanSpeaker {
  explicit PlanSpeaker(NodeContext& context) {
    env::Env& env = context.env;
    env.trace.info("broker.start", {{"incarnation", static_cast<std::int64_t>(context.incarnation)}});
    if (context.node == 1) env.trace.info("controller.active", {{"term", 1}});
    if (context.node == 2) {
      env.trace.info("partition.leader", {{"topic", "t"},
                                          {"partition", 0},
                                          {"leader_epoch", 5},
                                          {"partition_epoch", 7},
                                          {"isr", "1,2,3"},
                                          {"start_offset", 0}});
    }
    env.scheduler.spawn(be_ready(&context), "ready");
  }
  static env::Task<> be_ready(NodeContext* context) {
    co_await context->env.scheduler.sleep_for(200ms);
    context->env.trace.info("broker.ready", {});
  }
};

plan::Plan parsed(std::string_view text) {
  auto plan = plan::parse_plan(text, "test");
  REQUIRE_MESSAGE(plan.has_value(), (plan ? std::string() : plan.error().text));
  return *plan;
}

struct PlanFixture {
  explicit PlanFixture(std::string_view text, std::uint64_t seed = 1) : world(WorldOptions{.seed = seed}) {
    for (NodeId id = 1; id <= 3; ++id) {
      world.add_node(id, fmt::format("10.77.0.{}", 10 + id),
                     [](NodeContext& context) { return std::make_shared<PlanSpeaker>(context); });
    }
    world.add_client("10.77.0.101");
    const auto stop = [this](NodeId id) {
      ++stops;
      if (stoppable) world.kill(id);
    };
    stage = std::make_unique<BareStage>(world, std::vector<std::string>{"10.77.0.101"}, stop, ClusterHooks{});
    for (NodeId id = 1; id <= 3; ++id) world.start(id);
    world.run_for(1s);
    stage->player.start(plan::draw(parsed(text), seed, 30s));
  }
  [[nodiscard]] std::string timeline() const {
    std::string text;
    for (const FaultEvent& event : stage->events()) {
      text += event.event.substr(6) + "(" + event.step;
      for (const std::string& target : event.targets) text += " " + target;
      text += event.verified ? ") " : " unverified) ";
    }
    return text;
  }
  World world;
  std::unique_ptr<BareStage> stage;
  int stops = 0;
  bool stoppable = true;
};

}  // namespace

TEST_CASE("a kill targets the leader, and is healed when the node reports that it is ready") {
  PlanFixture test("name: k\nsteps: [{id: a, when: 1s, do: proc.kill, on: leader(t/0), hold: 2s}]");
  test.world.run_for(1500ms);
  CHECK(test.world.state(2) == NodeState::down);
  CHECK(test.stage->view().killed == std::set<std::string>{"n2"});
  test.world.run_for(1600ms);
  CHECK(test.world.state(2) == NodeState::running);
  CHECK(test.timeline() == "resolve(a n2) begin(a n2) ");
  test.world.run_for(1s);
  CHECK(test.timeline() == "resolve(a n2) begin(a n2) heal(a n2) ");
  CHECK(test.stage->player.done());
  CHECK(test.stage->verified_faults() == 1);
}

TEST_CASE("a link that is blocked for one listener stays blocked for the hold time") {
  PlanFixture test(
      "name: l\nsteps: [{id: a, when: 1s, do: net.partition, on: {from: n1, to: n2}, hold: 1s, "
      "params: {shape: link, listeners: [replication]}}]");
  test.world.run_for(1500ms);
  CHECK(test.world.network().is_cut("10.77.0.11", "10.77.0.12", 9093));
  CHECK(test.world.network().is_cut("10.77.0.12", "10.77.0.11", 9093));
  CHECK_FALSE(test.world.network().is_cut("10.77.0.11", "10.77.0.12", 9094));
  test.world.run_for(1s);
  CHECK_FALSE(test.world.network().is_cut("10.77.0.11", "10.77.0.12", 9093));
}

TEST_CASE("pause, clean restart, power cut and crash each take effect and end") {
  PlanFixture test(
      "name: p\nsteps: [{id: a, when: 1s, do: proc.pause, on: n1, hold: 1s},"
      "{id: b, when: {after: a}, do: proc.restart, on: n2}, {id: c, when: {after: b}, do: node.power_cut, on: n3, "
      "hold: "
      "1s}, {id: d, when: {after: c}, do: node.crash, on: n3, hold: 1s}]");
  test.world.run_for(1500ms);
  CHECK(test.world.state(1) == NodeState::paused);
  test.world.run_for(20s);
  CHECK(
      test.timeline() ==
      "resolve(a n1) begin(a n1) heal(a n1) resolve(b n2) begin(b n2) heal(b n2) resolve(c n3) begin(c n3) heal(c n3) "
      "resolve(d n3) begin(d n3) heal(d n3) ");
  CHECK(test.stops == 1);
  CHECK(test.world.incarnation(3) == 3);
}

TEST_CASE("a node that does not stop in time is ended by force") {
  PlanFixture test("name: f\nsteps: [{id: a, when: 1s, do: proc.restart, on: n1, params: {timeout: 3s}}]");
  test.stoppable = false;
  test.world.run_for(2s);
  CHECK(test.stage->events().size() == 1);
  test.world.run_for(5s);
  REQUIRE(test.stage->events().size() == 3);
  CHECK(test.stage->events()[1].evidence.find("killed after the timeout") != std::string::npos);
}

TEST_CASE("no node is ended by force after revive()") {
  PlanFixture test("name: f\nsteps: [{id: a, when: 1s, do: proc.restart, on: n1, params: {timeout: 3s}}]");
  test.stoppable = false;
  test.world.run_for(2s);
  test.stage->player.finish();
  test.stage->revive();
  test.world.run_for(5s);
  CHECK(test.world.state(1) == NodeState::running);
  CHECK(test.stage->verified_faults() == 0);
}

TEST_CASE("a crash that has not struck when the plan ends is missed, and does not strike later") {
  PlanFixture test("name: f\nsteps: [{id: a, when: 1s, do: node.crash, on: n1, params: {call: 1}}]");
  test.world.run_for(1200ms);
  test.stage->player.finish();
  CHECK(DiskHandle(test.world.disk(1)).open("/file", env::OpenMode::create).has_value());
  test.world.run_for(5s);
  CHECK(test.world.state(1) == NodeState::running);
  CHECK(test.timeline() == "resolve(a n1) missed(a n1 unverified) heal(a n1) ");
}

TEST_CASE("a crash at the very end of the plan counts only if it took the node down itself") {
  PlanFixture test("name: f\nsteps: [{id: a, when: 1s, do: node.crash, on: n1, params: {call: 1}}]");
  test.world.run_for(1200ms);
  std::string expected = "resolve(a n1) begin(a n1) ";
  SUBCASE("it struck") { CHECK(!DiskHandle(test.world.disk(1)).open("/file", env::OpenMode::create).has_value()); }
  SUBCASE("the process was killed") {
    test.world.kill(1);
    expected = "resolve(a n1) missed(a n1 unverified) ";
  }
  test.stage->player.finish();
  CHECK(test.timeline().starts_with(expected));
}

TEST_CASE("a vacant role is a miss, operation counts trigger steps, and finish heals active faults") {
  PlanFixture test(
      "name: m\nsteps: [{id: a, when: 1s, do: proc.kill, on: leader(x/0), hold: 1s},"
      "{id: b, when: {operations: 3}, do: net.partition, on: controller}]");
  test.world.run_for(2s);
  CHECK(test.timeline() == "missed(a unverified) ");
  for (int i = 1; i <= 3; ++i) test.stage->player.operations(i);
  test.world.run_for(1ms);
  CHECK(test.world.network().is_cut("10.77.0.11", "10.77.0.13", 0));
  CHECK(test.world.network().is_cut("10.77.0.101", "10.77.0.11", 0));
  test.stage->player.finish();
  test.world.run_for(1ms);
  CHECK_FALSE(test.world.network().is_cut("10.77.0.11", "10.77.0.13", 0));
  CHECK(test.stage->player.done());
}

TEST_CASE("a built-in plan runs, the same way for the same seed") {
  std::string stories[2];
  std::uint64_t digests[2];
  for (int i = 0; i < 2; ++i) {
    PlanFixture test(plan::builtin_plan_text("mixed").value_or(""), 7);
    test.world.run_for(30s);
    test.stage->player.finish();
    test.stage->revive();
    test.world.run_for(2s);
    stories[i] = test.timeline();
    digests[i] = test.world.digest();
    CHECK(test.stage->verified_faults() > 1);
    CHECK(test.stage->view().killed.empty());
  }
  CHECK(stories[0] == stories[1]);
  CHECK(digests[0] == digests[1]);
}

TEST_CASE("faults on links and messages last as long as their step") {
  PlanFixture test(
      "name: l\nsteps: [{when: 1s, id: a, do: net.delay, on: {from: n1, to: n2}, params: {by: 20ms}, hold: 2s},"
      "{when: 1s, id: b, do: net.clog, on: n3, hold: 2s},"
      "{when: 1s, id: c, do: net.message, on: {to: leader(t/0)}, params: {api: Fetch, action: drop}, hold: 2s},"
      "{when: 1s, id: d, do: net.refuse, on: n1, params: {listeners: [client]}, hold: 2s},"
      "{when: 1s, id: e, do: net.reset, on: n1, params: {one_in: 9}, hold: 2s},"
      "{when: 1s, id: f, do: net.half_open, on: {from: n1, to: n2}}]");
  SimNetwork& network = test.world.network();
  const auto standing = [&] {
    return std::vector<bool>{network.is_slow("10.77.0.11", "10.77.0.12"),
                             network.is_clogged("10.77.0.13", "10.77.0.12"),
                             network.is_clogged("10.77.0.101", "10.77.0.13"),
                             network.has_message_fault("c"),
                             network.refuses("10.77.0.11", 9092),
                             network.is_losing("10.77.0.11", "10.77.0.101")};
  };
  test.world.run_for(1500ms);
  CHECK(standing() == std::vector<bool>(6, true));
  CHECK_FALSE(network.is_slow("10.77.0.12", "10.77.0.11"));
  CHECK_FALSE(network.refuses("10.77.0.11", 9093));
  test.world.run_for(3s);
  CHECK(standing() == std::vector<bool>(6, false));
  CHECK(test.stage->verified_faults() == 5);
  CHECK(test.timeline().find("missed(f n1 n2 unverified)") != std::string::npos);  // there was no connection to forget
}

TEST_CASE("faults on disks and clocks last as long as their step, and a node that exited on a disk fault restarts") {
  PlanFixture test(
      "name: d\nsteps: [{when: 1s, id: a, do: disk.eio, on: n1, params: {op: any, count: 5}, hold: 2s},"
      "{when: 1s, id: b, do: disk.full, on: n2, hold: 2s},"
      "{when: 1s, id: c, do: clock.jump, on: n3, params: {offset: -5s}, hold: 2s},"
      "{when: 1s, id: d, do: clock.drift, on: n3, params: {ppm: 1000, timers: true}, hold: 2s}]");
  test.world.run_for(1500ms);
  CHECK(test.world.disk(1).faulty("a"));
  CHECK(test.world.wall_offset(3) == -5s);
  CHECK(test.world.clock_drift(3) == 1000);
  test.world.kill(1);
  DiskHandle probe(test.world.disk(2));
  const auto file = probe.open("/f", env::OpenMode::create);
  REQUIRE(file.has_value());
  CHECK((*file)->write_at(0, as_bytes("x")).error().code == Errc::no_space);
  test.world.run_for(2s);
  CHECK((*file)->write_at(0, as_bytes("x")).has_value());
  CHECK_FALSE(test.world.disk(1).faulty("a"));
  CHECK(test.world.state(1) == NodeState::running);
  CHECK(test.world.incarnation(1) == 2);
  CHECK(test.world.wall_offset(3) == 0s);
  CHECK(test.world.clock_drift(3) == 0);
  CHECK(test.stage->verified_faults() == 4);
  CHECK(test.stage->player.done());
}

TEST_CASE("corruption stays within what the plan declares") {
  for (const bool any : {false, true}) {
    PlanFixture test(
        fmt::format("name: w\nloss: {}\nsteps: [{{when: 1s, id: a, do: node.amnesia, on: n2, hold: 1s}},"
                    "{{when: 5s, id: b, do: disk.fsync_lie, on: n2, hold: 1s}},"
                    "{{when: 7s, id: c, do: node.amnesia, on: n3, hold: 1s}}]",
                    any ? "any" : "minority"));
    DiskHandle writer(test.world.disk(2));
    REQUIRE(writer.open("/kept", env::OpenMode::create).has_value());
    REQUIRE(writer.sync_directory("/").has_value());
    test.world.run_for(1500ms);
    CHECK(test.world.state(2) == NodeState::down);
    CHECK(test.world.disk(2).files().empty());
    test.world.run_for(20s);
    CHECK(test.world.state(2) == NodeState::running);
    CHECK(test.timeline() == fmt::format("resolve(a n2) begin(a n2) heal(a n2) resolve(b n2) begin(b n2) heal(b n2) "
                                         "resolve(c n3) {}",
                                         any ? "begin(c n3) heal(c n3) " : "missed(c n3 unverified) "));
  }
}

}  // namespace ordeal::sim

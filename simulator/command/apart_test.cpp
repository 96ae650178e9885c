// Tests how the death of a simulation's process is attributed, and which evidence remains.
#include "simulator/command/apart.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <csignal>
#include <cstdlib>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "broker/base/check.h"
#include "broker/base/types.h"
#include "broker/env/task.h"
#include "broker/simulated/sim_world.h"
#include "simulator/trial/sim_trial.h"

namespace ordeal::sim {
namespace {

using Mischief = env::Task<> (*)(env::Env*);

env::Task<> fail_own_check(env::Env*) {
  check_failed("/another/simulator/broker/log/segment.cpp", 12, "sorted", "3 after 5");
  co_return;
}
env::Task<> fail_check_of_harness(env::Env*) {
  check_failed("/my/broker/workloads/log/sends.cpp", 7, "open", "");
  co_return;
}
env::Task<> fail_check_while_looked_at(env::Env* env) {
  env->trace.info("seen", {});
  co_return;
}
env::Task<> abort_without_a_word(env::Env*) {
  std::abort();
  co_return;
}
env::Task<> throw_up(env::Env*) {
  throw std::length_error("too long");
  co_return;
}
env::Task<> never_return(env::Env*) {
  for (volatile int turn = 0;; turn = turn + 1) {
  }
  co_return;
}
env::Task<> eat(env::Env*) {
  std::vector<std::vector<char>> eaten;
  while (eaten.size() < 1000) eaten.emplace_back(std::size_t{1} << 20, 'x');
  for (volatile int turn = 0;; turn = turn + 1) {
  }
  co_return;
}
env::Task<> go_in_circles(env::Env* env) {
  while (true) co_await env->scheduler.sleep_for(Duration::zero());
}
env::Task<> behave(env::Env* env) { co_await env->scheduler.sleep_for(1ms); }

// Wraps work so that the test framework does not report its crash.
std::function<std::string(const Watched&)> quietly(const std::function<std::string(const Watched&)>& work) {
  return [work](const Watched& watched) {
    (void)std::signal(SIGABRT, SIG_DFL);
    return work(watched);
  };
}

// Returns the outcome of a small simulation in which a task misbehaves on a node, or on a client (node 0).
std::string world_with(Mischief task, NodeId where = 1) {
  const auto returned = apart(quietly([&](const Watched& watched) {
                                WorldOptions options;
                                options.loop.last_step = watched.last_step;
                                options.loop.ending = watched.ending;
                                options.loop.steps_max = 20'000;
                                World world(options);
                                world.trace().observe([](const TraceEvent& event) {
                                  if (event.kind == "seen") check_failed("broker/wire/message.cpp", 3, "known", "");
                                });
                                env::Env& client = world.add_client("10.77.0.101");
                                world.add_node(1, "10.77.0.11", [](NodeContext&) { return std::make_shared<int>(1); });
                                world.start(1);
                                world.run_for(10ms);
                                env::Env& env = where > 0 ? world.env(where) : client;
                                env.scheduler.spawn(task(&env), "mischief");
                                try {
                                  world.run_for(1s);
                                } catch (const NodeEnded& ended) {
                                  return fmt::format("{} of node {}: {}", ended.invariant, ended.node, ended.why);
                                }
                                return std::string("went on");
                              }),
                              {.step_cpu_s = 0.2, .step_bytes = std::uint64_t{64} << 20});
  return returned ? *returned : "harness: " + returned.error().text;
}

TEST_CASE("a crash in a broker's task is attributed to that broker, and recurs when the simulation is repeated") {
  CHECK(world_with(behave) == "went on");
  CHECK(world_with(fail_own_check) ==
        "Fatal of node 1: it aborted: CHECK failed at broker/log/segment.cpp:12: sorted: 3 after 5");
  CHECK(world_with(throw_up) == "Fatal of node 1: it threw an exception: mischief: too long");
  CHECK(world_with(abort_without_a_word) == "Fatal of node 1: it was killed by signal 6 (Aborted)");
  CHECK(world_with(never_return) == "BrokerStuck of node 1: it did not return from a step");
  CHECK(world_with(go_in_circles) == "BrokerStuck of node 1: livelock: 20000 steps within one second");
  CHECK(world_with(eat) == "OutOfMemory of node 1: its memory grew without bound within one step");
}

TEST_CASE("a failure of the harness is never attributed to a broker") {
  const std::string died = "harness: the simulator's process died: it was killed by signal 6 (Aborted)";
  CHECK(world_with(fail_check_of_harness) == died);
  CHECK(world_with(fail_check_while_looked_at) == died);
  CHECK(world_with(fail_own_check, 0) == died);
}

TEST_CASE("a broker that aborts violates an invariant, and the simulation keeps its evidence") {
  const auto returned = apart(quietly([](const Watched& watched) {
    TrialOptions options;
    options.cluster.loop.last_step = watched.last_step;
    options.cluster.loop.ending = watched.ending;
    Trial trial(std::move(options));
    const TrialResult result = trial.to_the_end([&] {
      const Status ready = trial.prepare();
      if (!ready) return trial.give_up(ready.error().text);
      trial.start_clients();
      trial.world().run_for(2s);
      env::Env& env = trial.world().env(2);
      env.scheduler.spawn(fail_own_check(&env), "mischief");
      trial.world().run_for(10s);
      return trial.finish();
    });
    const bool evidence =
        result.evidence && !result.evidence->traces.empty() && !result.evidence->history.files.empty();
    return fmt::format("{}{}", result.sentence(), evidence ? "" : " without evidence");
  }));
  REQUIRE_MESSAGE(returned.has_value(), returned.error().text);
  CHECK(*returned == "Fatal: node 2: it aborted: CHECK failed at broker/log/segment.cpp:12: sorted: 3 after 5");
}

}  // namespace
}  // namespace ordeal::sim

#include "workloads/client/fibers.h"

#include <doctest/doctest.h>

#include <string>

#include "broker/simulated/sim_world.h"

namespace ordeal::client {
namespace {

struct Scene {
  Scene() : world(sim::WorldOptions{}), env(world.add_client("10.77.0.101")), fibers(env) {}
  ~Scene() { world.drop_clients(); }

  sim::World world;
  env::Env& env;
  Fibers fibers;
};

env::Task<int> doubled(env::Env* env, int value) {
  co_await env->scheduler.sleep_for(10ms);
  co_return 2 * value;
}

struct Trail {  // tells that what lay on a stack is gone
  std::string& into;
  char mark;
  ~Trail() { into += mark; }
};

TEST_CASE("code waits in the middle of a function while others go on") {
  Scene scene;
  std::string order;
  const auto body = [&](char name, Duration pause) {
    return [&scene, &order, name, pause] {
      for (int i = 0; i < 3; ++i) {
        scene.fibers.sleep_for(pause);
        order += name;
      }
    };
  };
  scene.world.spawn(scene.env, scene.fibers.run(body('a', 10ms)), "a");
  scene.world.spawn(scene.env, scene.fibers.run(body('b', 15ms)), "b");
  scene.world.run_for(1s);
  CHECK(order == "abaabb");
}

TEST_CASE("what a task returns comes back to the body that waited for it") {
  Scene scene;
  int answer = 0;
  scene.world.spawn(scene.env, scene.fibers.run([&] {
    answer = scene.fibers.wait(doubled(&scene.env, scene.fibers.wait(doubled(&scene.env, 10))));
  }), "asks");
  scene.world.run_for(1s);
  CHECK(answer == 40);
}

TEST_CASE("a world that ends in the middle of a body unwinds it, destructors that would wait included") {
  std::string gone;
  {
    Scene scene;
    struct Waits {
      Scene& scene;
      std::string& gone;
      ~Waits() { gone += scene.fibers.wait_if_possible(scene.env.scheduler.sleep_for(1s)) ? "waited" : "w"; }
    };
    scene.world.spawn(scene.env, scene.fibers.run([&] {
      const Trail outer{gone, 'o'};
      const Waits waits{scene, gone};
      const Trail inner{gone, 'i'};
      scene.fibers.sleep_for(1h);
      gone += "never";
    }), "sleeps");
    scene.world.run_for(1s);
    CHECK(gone.empty());
    scene.world.drop_clients();
    scene.fibers.end_all();
    CHECK(gone == "iwo");
  }
  CHECK(gone == "iwo");
}

}  // namespace
}  // namespace ordeal::client

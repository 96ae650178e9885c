// A complete broker on a simulated node, and a client for it.
#pragma once

#include "broker/server/broker.h"
#include "broker/server/server_test.h"

namespace ordeal::server::testing {

// A node whose program is a Broker with its own store on the simulated disk.
class BrokerWorld {
 public:
  explicit BrokerWorld(const ConfigMap& extra = {}) : world(sim::WorldOptions{.seed = 3}) {
    ConfigMap given = test_config();
    for (const auto& [key, value] : extra) given[key] = value;
    config = *make_broker_config(given);
    world.add_node(1, "10.77.0.11", [this](sim::NodeContext& context) -> std::shared_ptr<void> {
      const auto fatal = [&context](const Error& error) { context.fatal(error.to_string()); };
      auto made = std::make_shared<Broker>(
          context.env, config, switches, fatal,
          kv::pinned_rocks_factory(context.env.disk, [&context](const std::string& what) { context.fatal(what); }));
      broker = made.get();
      context.env.scheduler.spawn(start(this, made.get()), "broker");
      return made;
    });
    client = &world.add_client("10.77.0.101");
  }
  bool start_and_serve() {
    started.reset();
    world.start(1);
    (void)world.run_until([this] { return started.has_value(); }, 30s);
    return started.value_or(Status(fail(Errc::timed_out, "it does not serve"))).has_value();
  }
  bool stop() {
    bool done = false;
    auto stopping = [](Broker* it, bool* out) -> env::Task<> {
      co_await it->stop();
      *out = true;
    };
    world.spawn(world.env(1), stopping(broker, &done), "stop");
    return world.run_until([&done] { return done; }, 60s);
  }
  void run(env::Task<> task) {
    bool done = false;
    auto watch = [](env::Task<> inner, bool* out) -> env::Task<> {
      co_await std::move(inner);
      *out = true;
    };
    world.spawn(*client, watch(std::move(task), &done), "client");
    REQUIRE(world.run_until([&done] { return done; }, 60s));
  }
  static env::Task<> start(BrokerWorld* self, Broker* it) {
    Status status = co_await it->start();
    self->started = std::move(status);
  }

  sim::World world;
  mutation::Switches switches;
  BrokerConfig config;
  Broker* broker = nullptr;
  std::optional<Status> started;
  env::Env* client = nullptr;
};

// Returns a request for partition 0 of a topic, with acks=all.
inline wire::ProduceRequest produce_request(const std::string& topic, Bytes records) {
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 5000;
  request.topic_data.resize(1);
  request.topic_data[0].name = topic;
  request.topic_data[0].partition_data.resize(1);
  request.topic_data[0].partition_data[0].records = Slice::own(std::move(records));
  return request;
}

}  // namespace ordeal::server::testing

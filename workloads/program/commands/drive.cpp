// The clients of a trial, from the first topic to the last outcome.
#include <fmt/format.h>

#include <thread>

#include "workloads/adapter/family.h"
#include "workloads/client/rdkafka.h"
#include "workloads/client/rdkafka_probe.h"
#include "workloads/config/client_settings.h"
#include "workloads/host/side_by_side.h"
#include "workloads/log/env_clients.h"
#include "workloads/log/growth.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"
#include "workloads/program/commands/native_drive.h"
#include "workloads/program/commands/orders.h"
#include "workloads/recording/native.h"

namespace ordeal::program {

using nlohmann::json;

namespace {

void print_status(const workload::Progress& progress, const char* phase) {
  say({{"event", "status"},
       {"phase", phase},
       {"ops", progress.invoked.load() + progress.reads.load()},
       {"sends", progress.invoked.load()},
       {"ok", progress.ok.load()},
       {"info", progress.info.load()},
       {"fail", progress.fail.load()},
       {"reads", progress.reads.load()},
       {"member_commits", progress.member_commits.load()},
       {"connected", progress.connected.load()}});
}

// Topics are no part of what is tried: librdkafka makes them for every client but the native one, if it can.
Status create_by_librdkafka(const workload::LogConfig& config, Duration timeout) {
  std::vector<client::NewTopicSpec> topics;
  for (const auto& topic : config.topics)
    topics.push_back({topic.name, config.initial_partitions(topic), topic.replication, topic.configs});
  const client::ClientSettings settings = workload::settings_for(config, "ordeal-admin");
  return client::create_topics(client::rdkafka_properties(settings), topics, timeout / 1ms);
}

bool librdkafka_reaches(const workload::LogConfig& config) {
  const client::ClientSettings settings = workload::settings_for(config, "ordeal-admin");
  const Status reached = client::probe(client::rdkafka_properties(settings), 10'000);
  if (!reached) fmt::print(stderr, "ordeal-workload: {}\n", reached.error().text);
  return reached.has_value();
}

// No client begins before each leader knows that it leads: Apache Kafka takes any sequence for a producer's first, so
// batches that are sent again meanwhile would change places (KAFKA-14359).
Status create_topics(const workload::LogConfig& config, workload::EnvDriver& driver, EnvThread& world) {
  if (!config.create_topics) return {};
  static constexpr Duration kTimeout = 60s;
  const bool native = config.client == "native" || !config.share_groups.empty() || !librdkafka_reaches(config);
  if (!native) ORDEAL_TRY(create_by_librdkafka(config, kTimeout));
  auto make = [&driver, native](env::Env& env) -> env::Task<Status> {
    const Instant deadline = env.scheduler.now() + kTimeout;
    Status ready;
    if (native) ready = co_await driver.create_topics(deadline);
    if (ready) ready = co_await driver.await_leaders(deadline);
    co_return ready;
  };
  return world.run<Status>(make, [] {});
}

// Clients that live outside Env; with `native` nobody asks it for any.
Result<std::unique_ptr<client::ClientFamily>> make_family(const workload::LogConfig& config) {
  if (config.adapter_argv.empty()) return std::make_unique<client::RdFamily>(config.librdkafka);
  auto family = adapter::AdapterFamily::start(config.adapter_argv, config.adapter);
  if (!family) return fail(family.error());
  return std::move(*family);
}

void say_client(const client::ClientFamily& family) {
  say({{"event", "client"}, {"kind", family.kind()}, {"version", family.version()}, {"facts", family.facts()}});
}

// What the clients' kind can speak. An adapter tells it in its hello.
client::Speaks speaks_of(const workload::LogConfig& config, const client::ClientFamily& family) {
  if (config.client == "native") return client::native_speaks();
  if (config.adapter_argv.empty()) return client::rdkafka_speaks(client::rdkafka_version());
  return static_cast<const adapter::AdapterFamily&>(family).speaks();
}

}  // namespace

int run_clients(const Arguments& arguments, workload::LogConfig config, int signals) {
  mutation::Switches switches;
  for (const mutation::Bug bug : config.mutations) switches.turn_on(bug);
  config.switches = &switches;
  workload::Progress progress;
  EnvThread world;
  const workload::MakeRecorder make_recorder = recorders_in(arguments.out);
  const bool scripted = !arguments.orders.empty() && !arguments.planned;
  const auto scripted_version = static_cast<std::int16_t>(scripted ? config.transaction_version : 0);
  const bool native = config.client == "native";
  const auto family = make_family(config);
  if (!family) return harness_failure(family.error());
  learn_versions(world, config, native ? "native" : (*family)->kind(), speaks_of(config, **family));
  const auto chosen = workload::choose_workload(arguments.command, config, arguments.config);
  if (!chosen) return harness_failure(chosen.error());
  config.share_groups = (*chosen)->config.share_groups;
  workload::LogConfig beside = config;  // the watcher of ends, and a script's sends: they take the last value of each round
  beside.producers = beside.consumers = 0;
  beside.value_offset = config.value_stride - 1;
  workload::EnvDriver env_driver(world.env(), beside, arguments.host, make_recorder, progress);
  if (native) {
    const history::Header header = workload::native_header(config, arguments.host);
    say({{"event", "client"},
         {"kind", header.client_kind},
         {"version", header.client_version},
         {"facts", json::object()}});
  } else {
    say_client(**family);
  }
  const Status created = create_topics(config, env_driver, world);
  if (!created) return harness_failure(created.error().at("no usable cluster"));
  say({{"event", "topics_ready"}});
  env_driver.watch_growth();

  std::vector<std::unique_ptr<workload::Drive>> drives;
  const auto add = [&](const workload::Chosen& one, const std::string& host) {
    if (native) return drives.push_back(std::make_unique<NativeDrive>(world, one, scripted_version, host, make_recorder, progress));
    drives.push_back(std::make_unique<workload::HostDrive>(one.config, workload::plan_of(one, **family, host, progress), **family,
                                                           arguments.out, host, progress));
  };
  for (const auto& part : (*chosen)->parts) add(*part, arguments.host + "-" + part->name);
  if (drives.empty()) add(**chosen, arguments.host);
  workload::SideBySide driver(std::move(drives));
  Orders orders(world.env(), arguments, config, progress, &driver, &env_driver);
  driver.pause(scripted);  // nothing is written before the first step
  if (const Status started = driver.start(); !started) return harness_failure(started.error());
  const Status opened = world.call([&]() -> Status {
    ORDEAL_TRY(env_driver.open(scripted));
    if (scripted || !arguments.state.empty()) ORDEAL_TRY(orders.start());
    env_driver.start();
    return {};
  });
  if (!opened) return harness_failure(opened.error());
  say({{"event", "started"}});

  const Instant until = client::kernel_time().in_seconds(config.duration_s);
  while (client::kernel_time().now() < until && !signalled(signals) && !driver.failed()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    print_status(progress, "drive");
  }
  say({{"event", "stopping"}});
  const Status obeyed = world.await([&] { return orders.stop(); });
  if (config.grow_topics) {  // after a failure, the final read reports the partitions that are missing
    const auto complete = [&] { return workload::complete_topics(&world.env(), &config, world.env().scheduler.now() + 10s); };
    if (const Status grown = world.await(complete); !grown) fmt::print(stderr, "ordeal-workload: {}\n", grown.error().text);
  }
  const Status ended = driver.finish();
  const Status env_ended = world.await([&] { return env_driver.stop(); }, [&] { print_status(progress, "stop"); });
  print_status(progress, "done");
  if (!obeyed) return harness_failure(obeyed.error());
  if (!ended) return harness_failure(ended.error());
  if (!env_ended) return harness_failure(env_ended.error());
  if (progress.connected.load() == 0 && !scripted) {
    return harness_failure({Errc::timed_out, "no client completed a single operation"});
  }
  say_done(config);
  return 0;
}

}  // namespace ordeal::program

// The two commands that stand beside a user's program: one writes its inputs, one writes down the logs.
#include <atomic>
#include <fstream>
#include <future>
#include <nlohmann/json.hpp>

#include "workloads/app/feed.h"
#include "workloads/app/transcript.h"
#include "workloads/log/env_clients.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"

namespace ordeal::program {

int run_feed(const Arguments& arguments, const workload::LogConfig& config, int signals) {
  {
    EnvThread world;
    workload::LogConfig topics = config;
    topics.producers = topics.consumers = 0;
    workload::Progress unused;
    workload::EnvDriver driver(world.env(), topics, arguments.host, nullptr, unused);
    Status ready = world.await([&] { return driver.create_topics(world.env().scheduler.now() + 60s); });
    if (ready) ready = world.await([&] { return driver.await_leaders(world.env().scheduler.now() + 60s); });
    if (!ready) return harness_failure(ready.error().at("the program's topics"));
  }
  say({{"event", "topics_ready"}});
  std::atomic<bool> stop{false};
  app::FeedProgress progress;
  auto feeding = std::async(std::launch::async, [&] { return app::feed(config, arguments.out, stop, progress); });
  for (bool over = false; !over;) {
    over = feeding.wait_for(200ms) == std::future_status::ready;
    if (signalled(signals)) stop = true;
    say({{"event", "status"},
         {"taken", progress.taken.load()},
         {"ok", progress.acknowledged.load()},
         {"fail", progress.failed.load()}});
  }
  const Status fed = feeding.get();
  return fed ? 0 : harness_failure(fed.error());
}

int run_transcript(const Arguments& arguments, const workload::LogConfig& config, int signals) {
  std::ofstream out(arguments.out);
  const auto write = [&out](const nlohmann::json& line) {  // names of headers may be any bytes
    out << line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) << std::endl;
  };
  EnvThread world;
  app::Transcript transcript(world.env(), config, write);
  std::atomic<bool> stop{false};
  const auto budget = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(config.audit_budget_s));
  const Status read = world.await(
      [&] {
        return arguments.command == "follow" ? transcript.follow(&stop)
                                             : transcript.read_to_end(world.env().scheduler.now() + budget);
      },
      [&] { stop = stop || signalled(signals); });
  if (!out) return harness_failure({Errc::io, arguments.out + ": could not be written"});
  if (!read) say({{"event", "error"}, {"text", read.error().text}});
  return read ? 0 : kExitUnproven;
}

}  // namespace ordeal::program

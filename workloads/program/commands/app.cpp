// The two commands that run alongside an application: one produces its inputs, the other records the logs.
#include <atomic>
#include <fstream>
#include <nlohmann/json.hpp>
#include <thread>

#include "workloads/app/feed.h"
#include "workloads/app/transcript.h"
#include "workloads/log/env_clients.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"

namespace ordeal::program {

namespace {

// NOLINTBEGIN(misc-const-correctness,performance-unnecessary-value-param): clang-tidy 19 sees none of the changes here
Status make_app_topics(workload::LogConfig config) {
  config.producers = config.consumers = 0;
  EnvThread world;
  workload::Progress unused;
  workload::EnvDriver driver(world.env(), std::move(config), "feed", nullptr, unused);
  const Instant deadline = world.env().scheduler.now() + 2min;
  ORDEAL_TRY(world.await([&] { return driver.create_topics(deadline); }));
  return world.await([&] { return driver.await_leaders(deadline); });
}
// NOLINTEND(misc-const-correctness,performance-unnecessary-value-param)

}  // namespace

int run_feed(const Arguments& arguments, const workload::LogConfig& config, int signals) {
  if (const Status made = make_app_topics(config); !made)
    return harness_failure(made.error().at("the program's topics"));
  say({{"event", "topics_ready"}});
  std::atomic<bool> stop{false};
  app::FeedProgress progress;
  std::atomic<bool> over{false};
  Status fed;
  std::thread feeding([&] {
    fed = app::feed(config, arguments.out, stop, progress);
    over = true;
  });
  while (!over) {
    std::this_thread::sleep_for(200ms);
    if (signalled(signals)) stop = true;
    say({{"event", "status"},
         {"taken", progress.taken.load()},
         {"ok", progress.acknowledged.load()},
         {"fail", progress.failed.load()}});
  }
  feeding.join();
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

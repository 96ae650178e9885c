#include "workloads/watch/watch.h"

#include <fmt/format.h>

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <nlohmann/json.hpp>

#include "broker/real/state_file.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"

namespace ordeal::program {

int run_watch(const Arguments& arguments, int signals) {
  auto config = watch::load_watch_config(arguments.config);
  if (!config) {
    fmt::print(stderr, "ordeal-workload: {}\n", config.error().text);
    return kExitUsage;
  }
  std::FILE* out = std::fopen(arguments.out.c_str(), "ae");
  if (out == nullptr) return harness_failure({Errc::io, arguments.out + ": " + std::strerror(errno)});
  std::atomic<bool> lost{false};
  real::StateFile states(arguments.state);
  EnvThread world;
  watch::Watch watch(world.env(), std::move(*config), [out, &lost](const std::string& line) {
    if (std::fputs(line.c_str(), out) < 0 || std::fflush(out) != 0) lost = true;
  });
  const auto record = [&](Instant asked, NodeId node, const nlohmann::json& state) {
    if (!states.record(asked, fmt::format("n{}", node), state)) lost = true;
  };
  auto start = [&](env::Env&) -> env::Task<Status> {
    watch.start();
    if (!arguments.state.empty()) watch.watch_states(record);
    co_return Status{};
  };
  auto stop = [&watch](env::Env&) -> env::Task<Status> {
    co_await watch.stop();
    co_return Status{};
  };
  (void)world.run<Status>(start, [] {});  // cannot fail
  say({{"event", "started"}});
  while (!signalled(signals) && !lost) std::this_thread::sleep_for(std::chrono::milliseconds(50));
  (void)world.run<Status>(stop, [] {});
  std::fclose(out);
  if (lost) return harness_failure({Errc::io, arguments.out + ": could not be written"});
  say({{"event", "done"}});
  return 0;
}

}  // namespace ordeal::program

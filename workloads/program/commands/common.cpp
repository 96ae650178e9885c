#include <fmt/format.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cstdio>
#include <nlohmann/json.hpp>

#include "workloads/audit/spoken.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"

namespace ordeal::program {

using nlohmann::json;

void say(const json& line) {
  fmt::print("{}\n", line.dump());
  std::fflush(stdout);
}

void say_done(const workload::LogConfig& config) {
  for (const mutation::Bug bug : config.mutations)
    say({{"event", "mutation.ran"}, {"name", mutation::info_of(bug).name}, {"count", config.switches->ran(bug)}});
  say({{"event", "done"}});
}

int harness_failure(const Error& error) {
  say({{"event", "error"}, {"text", error.text}});
  fmt::print(stderr, "ordeal-workload: {}\n", error.to_string());
  return kExitHarness;
}

int block_signals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  signal(SIGPIPE, SIG_IGN);
  return signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

bool signalled(int fd) {
  signalfd_siginfo info{};
  return read(fd, &info, sizeof info) == sizeof info;
}

void learn_versions(EnvThread& world, workload::LogConfig& config, const std::string& kind, client::Speaks speaks) {
  auto learn = [&config, &kind, &speaks](env::Env& env) -> env::Task<Status> {
    std::string of = kind;
    client::Speaks what = speaks;
    co_await workload::learn_versions(env, &config, std::move(of), std::move(what));
    co_return Status{};
  };
  (void)world.run<Status>(learn, [] {});  // what is not to be known is said in the headers
  for (const auto& [client, spoken] : config.spoken)
    say({{"event", "protocol"}, {"kind", client}, {"versions", spoken.versions}, {"unknown", spoken.unknown}});
}

}  // namespace ordeal::program

// `ordeal-check --watch FOLDER`: the histories of a running trial, until something is certain or standard input ends.
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <cstdio>
#include <nlohmann/json.hpp>
#include <sstream>

#include "broker/base/command_line.h"
#include "broker/base/printable.h"
#include "checker/command/command.h"
#include "checker/live/follow.h"

namespace ordeal::command {
namespace {

constexpr int kTurnMs = 200, kHarness = 3, kBadUsage = 64;

bool input_ended(int wait_ms) {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, wait_ms) <= 0) return false;
  char byte = 0;
  return ::read(STDIN_FILENO, &byte, 1) <= 0;
}

}  // namespace

int watch(int argc, char** argv) {
  checker::LiveOptions options;
  const auto promised = [&](const std::string& names) {
    options.promised.clear();
    std::istringstream list(names);
    for (std::string name; std::getline(list, name, ',');) options.promised.emplace(name);
    return "";
  };
  bool watching = false;
  const auto words = cli::parse(argc, argv, {cli::flag("--watch", watching), {"--promised", promised}}, 1);
  if (!words) return fmt::print(stderr, "ordeal-check: {}\n", words.error().text), kBadUsage;
  if (words->empty()) return fmt::print(stderr, "ordeal-check: --watch needs a directory of history files\n"), kBadUsage;
  checker::Follower follower(words->front(), std::move(options));
  for (bool last = false; !last;) {
    last = input_ended(kTurnMs);
    const auto found = follower.turn();
    if (!found) return fmt::print(stderr, "ordeal-check: {}\n", printable(found.error().text)), kHarness;
    if (!*found) continue;
    const checker::Alarm& alarm = *follower.check().alarm();
    fmt::print("{}\n", nlohmann::json{{"event", "alarm"},
                                      {"property", alarm.property},
                                      {"topic", alarm.where.topic},
                                      {"partition", alarm.where.partition},
                                      {"offset", alarm.offset},
                                      {"time_ns", alarm.time_ns},
                                      {"text", alarm.text}}
                           .dump());
    return 1;
  }
  return 0;
}

}  // namespace ordeal::command

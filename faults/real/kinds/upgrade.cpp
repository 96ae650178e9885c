// node.upgrade restarts brokers with their second build, one at a time, as an operator does. The heal restarts them
// with the first build again.
#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <fstream>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

std::vector<std::string> command_line_of(pid_t pid) {
  std::ifstream file(fmt::format("/proc/{}/cmdline", pid));
  std::vector<std::string> arguments;
  for (std::string argument; std::getline(file, argument, '\0');) arguments.push_back(argument);
  return arguments;
}

// A launcher script precedes the broker's own command line in `argv`, and an interpreter precedes it in `running`.
bool is_command_of(const std::vector<std::string>& running, const std::vector<std::string>& argv) {
  const auto [left, right] = std::mismatch(running.rbegin(), running.rend(), argv.rbegin(), argv.rend());
  return !running.empty() && (left == running.rend() || right == argv.rend());
}

class Upgrade final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    if (other_is_active_on_targets()) return missed("another fault is upgrading the same broker", true);
    for (const std::string& host : resolution.targets) {
      const Managed* broker = world().find(host);
      if (broker == nullptr || broker->other_argv.empty()) return missed(host + " has no second build");
    }
    invoke();
    remaining_ = resolution.targets;
    roll();
  }

  void heal() override {
    if (!remaining_.empty()) discount(fmt::format("the plan ended before {} was upgraded", remaining_.front()));
    if (!step.params.back) return healed(true, "the brokers keep the build, as planned");
    observed_.clear();
    remaining_ = std::exchange(restarted_, {});
    roll();
  }

 private:
  void roll() {
    if (remaining_.empty()) return state == State::healing ? healed(true, observed_) : begun(observed_, invoked);
    if (state == State::beginning && heal_wanted && !restarted_.empty()) return begun(observed_, invoked);
    // Other faults may keep the cluster from recovering, so this wait is bounded.
    when([this] { return world().why_not_whole().empty(); }, step.params.timeout,
         [this](bool recovered) {
           if (!recovered) {
             add(observed_, fmt::format("{} was restarted before the cluster had recovered ({})", remaining_.front(),
                                        world().why_not_whole()));
           }
           restart_next();
         });
  }

  void restart_next() {
    Managed& broker = *world().find(remaining_.front());
    std::swap(broker.spec.argv, broker.other_argv);
    if (broker.running()) {
      // Stopping fails only if the process is gone, which the waiter then reports.
      if (!broker.expecting_exit) std::ignore = world().stop(broker, SIGTERM, step.params.timeout);
      world().when_exited(broker,
                          [this, &broker](const ExitStatus&) { after(0ms, [this, &broker] { start(broker); }); });
    }
    const auto serves_or_crashed = [&broker, before = broker.incarnation] {
      return broker.incarnation > before && (broker.running() ? broker.serving : !broker.expecting_exit);
    };
    when(serves_or_crashed, (2 * step.params.timeout) + broker.ready_timeout,
         [this, &broker](bool in_time) { verify(broker, in_time && broker.running()); });
  }

  // If another fault has taken the broker down meanwhile, its heal starts the broker.
  void start(Managed& broker) {
    const bool held_down = std::ranges::any_of(injector().faults(), [&broker](const auto& entry) {
      const Fault& other = *entry.second;
      return other.state != State::over && other.victims.contains(broker.id) &&
             plan::subject_of(other.step.verb) == plan::Subject::process && other.step.verb != plan::Verb::proc_pause;
    });
    if (broker.running() || held_down) return;
    if (const Status started = world().start_serving(broker); !started) give_up(started.error().text);
  }

  void verify(const Managed& broker, bool serves) {
    if (!serves) return give_up(broker.id + " does not serve with its other build");
    const std::vector<pid_t> pids = broker.pids();
    const auto changed = std::ranges::find_if(pids, [&broker](pid_t pid) {
      const std::vector<std::string> running = command_line_of(pid);
      return is_command_of(running, broker.spec.argv) && !is_command_of(running, broker.other_argv);
    });
    if (changed == pids.end()) return give_up(broker.id + ": no process has the command line of its other build");
    add(observed_, fmt::format("{}: pid {} serves with its other build", broker.id, *changed));
    restarted_.push_back(broker.id);
    remaining_.erase(remaining_.begin());
    roll();
  }

  void give_up(const std::string& why) { state == State::healing ? healed(false, why) : failed(why); }

  std::vector<std::string> remaining_;
  std::vector<std::string> restarted_;
  std::string observed_;
};

}  // namespace

std::unique_ptr<Fault> make_upgrade(Injector& injector) { return std::make_unique<Upgrade>(injector); }

}  // namespace ordeal::nemesis

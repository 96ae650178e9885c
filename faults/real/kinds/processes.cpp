// proc.kill, proc.pause, proc.restart and proc.start.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/outage.h"

namespace ordeal::nemesis {
namespace {

class Kill final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (!choose_victims(true)) return;
    invoke();
    const Status killed = kill_victims();
    killed ? begun(observed) : failed(killed.error().text);
  }
};

class Pause final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (!choose_victims(false)) return;
    invoke();
    std::string wrong;
    for (Managed* managed : victim_processes()) {
      if (const Status stopped = managed->current().stop_and_verify(kProcessTimeout); !stopped) {
        add(wrong, managed->id + ": " + stopped.error().text);
        continue;
      }
      world().set_paused(*managed, true);
      const ProcessTree tree = managed->current().tree();
      add(observed, fmt::format("{}: all {} threads of pid {} in state T", managed->id, tree.live_threads(),
                                fmt::join(tree.live_pids(), ", ")));
    }
    if (wrong.empty()) return begun(observed);
    for (Managed* managed : victim_processes()) {
      if (managed->running() && !managed->current().resume_and_verify(kProcessTimeout)) {
        add(wrong, managed->id + " cannot be resumed");
      }
      world().set_paused(*managed, false);
    }
    failed(wrong);
  }

  void heal() override {
    observed.clear();
    await_victims([this](Managed& managed) { victim_done(resume(managed)); });
  }

 private:
  Result<std::string> resume(Managed& managed) {
    if (!managed.running() || managed.incarnation != victims.at(managed.id)) {
      return managed.id + ": exited during the pause, so there is nothing to resume";
    }
    const bool ran = managed.current().paused() && managed.current().tree().can_run();
    if (const Status resumed = managed.current().resume_and_verify(kProcessTimeout); !resumed) {
      return fail(resumed.error().at(managed.id));
    }
    world().set_paused(managed, false);
    if (ran) return fail(Errc::io, managed.id + ": a process was running before the end of the pause");
    return fmt::format("{}: no thread of pid {} is stopped any more", managed.id, fmt::join(managed.pids(), ", "));
  }
};

class Restart final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (!choose_victims(false)) return;
    std::erase_if(victims, [this](const auto& victim) { return world().find(victim.first)->expecting_exit; });
    if (victims.empty()) return missed("it is already shutting down", true);
    invoke();
    stop_victims([this](const Status& stopped) { stopped ? begun(observed) : give_up(stopped.error().text); });
  }

 private:
  // This is not the planned fault, so it does not count. The nodes still have to come back.
  void give_up(std::string why) {
    std::string killed;
    bool other_failure = false;
    for (Managed* victim : victim_processes()) {
      if (const Fault* other = killer_of(*victim)) {  // it starts the process again once its disk is ready
        add(killed, victim->id + ": fault " + other->step.id + " killed it during its shutdown");
        continue;
      }
      other_failure |= why.contains(victim->id + ": ");
      if (victim->running() || victim->incarnation != victims.at(victim->id)) continue;
      const Status started = world().start_serving(*victim);
      if (!started) add(why, started.error().text);
      other_failure |= !started;
    }
    killed.empty() || other_failure ? failed(why) : missed(killed + "; " + why, true);
  }
};

class SpareStart final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    std::vector<Managed*> idle;
    for (const std::string& host : resolution.targets) {
      if (!world().view.spare.contains(host)) return missed(host + " has no idle spare instance");
      std::ranges::copy_if(world().on_host(host), std::back_inserter(idle), &Managed::spare);
    }
    invoke();
    for (Managed* managed : idle) {
      if (const Status started = world().start(*managed); !started) return failed(started.error().text);
      world().set_supervised(*managed, true);
      victims[managed->id] = managed->incarnation;
      add(observed, fmt::format("{}: new pid {}", managed->id, managed->current().pid()));
    }
    begun(observed);
  }

  void heal() override {
    observed.clear();
    await_victims([this](Managed& managed) {
      world().set_supervised(managed, false);
      if (managed.running()) std::ignore = world().stop(managed, SIGTERM, step.params.timeout);  // it may be gone
      world().when_exited(managed, [this, &managed](const ExitStatus& status) {
        victim_done(fmt::format("{}: ended, {}", managed.id, status.to_string()));
      });
    });
  }
};

}  // namespace

std::unique_ptr<Fault> make_kill(Injector& injector) { return std::make_unique<Kill>(injector); }
std::unique_ptr<Fault> make_pause(Injector& injector) { return std::make_unique<Pause>(injector); }
std::unique_ptr<Fault> make_restart(Injector& injector) { return std::make_unique<Restart>(injector); }
std::unique_ptr<Fault> make_spare_start(Injector& injector) { return std::make_unique<SpareStart>(injector); }

}  // namespace ordeal::nemesis

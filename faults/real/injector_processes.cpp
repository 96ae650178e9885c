// The processes' half of the injector: kill, pause, clean restart, and how each comes back. Proven by what the kernel
// says of the process, never by a signal that was accepted.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {

namespace {

constexpr Duration kProcessPatience = 5s;    // a SIGKILL of a process with a gigabyte to free takes 0.1 s
constexpr Duration kLauncherPatience = 20s;  // a container's exit goes through two daemons until we hear of it

}  // namespace

// Fills fault.victims with the running processes on the targets; false (and missed) when there is none.
bool Injector::choose_victims(Fault& fault, bool may_be_paused) {
  std::string idle;
  for (const std::string& host : fault.resolution.targets) {
    bool any = false;
    for (Managed* managed : world_.on_host(host)) {
      if (!managed->running() || managed->process->acting().empty() || (managed->paused && !may_be_paused)) continue;
      fault.victims[managed->id] = managed->incarnation;
      any = true;
    }
    if (!any) add(idle, host + (world_.view.paused.contains(host) ? " is paused" : " is not running"));
  }
  if (fault.victims.empty()) {
    missed(fault, idle);
    return false;
  }
  fault.trouble = idle;
  return true;
}

void Injector::begin_kill(Fault& fault) {
  if (!choose_victims(fault, true)) return;
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  fault.invoked = now();
  std::string evidence = fault.trouble;
  std::string wrong;
  std::map<std::string, std::string> pids;
  for (const auto& [id, incarnation] : fault.victims) {
    Managed& managed = *world_.find(id);
    managed.expecting_exit = true;
    pids[id] = fmt::format("{}", fmt::join(managed.process->acting(), ", "));
    if (const Status sent = managed.process->signal(SIGKILL); !sent) add(wrong, id + ": " + sent.error().text);
  }
  for (const auto& [id, incarnation] : fault.victims) {
    Managed& managed = *world_.find(id);
    const Duration patience = managed.launcher ? kLauncherPatience : kProcessPatience;
    if (world_.reap(managed, patience) && !managed.process->escaped() && managed.process->acting().empty()) {
      add(evidence, fmt::format("{}: pid {} {} {:.2f} ms after SIGKILL", id, pids[id],
                                managed.launcher ?
                                    "exited along with its launcher" : "reaped", ms(now() - fault.invoked)));
    } else {
      add(wrong, fmt::format("{}: pid {} is still alive after {} s", id, pids[id], patience / 1s));
    }
  }
  if (!wrong.empty()) return failed_to_begin(fault, wrong);
  begun(fault, evidence);
}

void Injector::begin_pause(Fault& fault) {
  if (!choose_victims(fault, false)) return;
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  fault.invoked = now();
  std::string evidence = fault.trouble;
  std::string wrong;
  for (const auto& [id, incarnation] : fault.victims) {
    Managed& managed = *world_.find(id);
    if (const Status stopped = managed.process->stop_and_verify(kProcessPatience); !stopped) {
      add(wrong, id + ": " + stopped.error().text);
      continue;
    }
    world_.set_paused(managed, true);
    const ProcessTree tree = managed.process->tree();
    add(evidence, fmt::format("{}: all {} threads of pid {} in state T", id, tree.live_threads(),
                              fmt::join(tree.live_pids(), ", ")));
  }
  if (wrong.empty()) return begun(fault, evidence);
  for (const auto& [id, incarnation] : fault.victims) {
    Managed& managed = *world_.find(id);
    if (managed.running() && !managed.process->resume_and_verify(kProcessPatience))
      add(wrong, id + " cannot be resumed");
    world_.set_paused(managed, false);
  }
  failed_to_begin(fault, wrong);
}

void Injector::begin_start(Fault& fault) {
  std::vector<Managed*> idle;
  for (const std::string& host : fault.resolution.targets) {
    if (!world_.view.spare.contains(host)) return missed(fault, host + " has no idle spare instance");
    std::ranges::copy_if(world_.on_host(host), std::back_inserter(idle), &Managed::spare);
  }
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  fault.invoked = now();
  std::string evidence;
  for (Managed* managed : idle) {
    if (const Status started = world_.start(*managed); !started) return failed_to_begin(fault, started.error().text);
    world_.set_supervised(*managed, true);
    fault.victims[managed->id] = managed->incarnation;
    add(evidence, fmt::format("{}: new pid {}", managed->id, managed->process->pid()));
  }
  begun(fault, evidence);
}

void Injector::heal_start(Fault& fault) {
  fault.evidence.clear();
  fault.pending = static_cast<int>(fault.victims.size());
  const auto victims = fault.victims;  // a copy: callbacks may run at once
  for (const auto& victim : victims) {
    Managed& managed = *world_.find(victim.first);
    world_.set_supervised(managed, false);
    // It fails only if the process is gone, which the waiter then reports.
    if (managed.running()) (void)world_.stop(managed, SIGTERM, fault.step.params.timeout);
    world_.when_exited(managed, [this, id = fault.step.id, name = victim.first](const ExitStatus& status) {
      returned(id, {}, fmt::format("{}: ended, {}", name, status.to_string()));
    });
  }
}

void Injector::begin_restart(Fault& fault) {
  if (!choose_victims(fault, false)) return;
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  fault.invoked = now();
  fault.evidence = fault.trouble;
  fault.trouble.clear();
  fault.pending = static_cast<int>(fault.victims.size());
  const std::string id = fault.step.id;
  const auto victims = fault.victims;  // a copy: callbacks may run at once
  for (const auto& victim : victims) {
    Managed& managed = *world_.find(victim.first);
    (void)world_.stop(managed, SIGTERM, fault.step.params.timeout);  // as in heal_start
    world_.when_exited(managed,
                       [this, id, &managed](const ExitStatus& status) { restart_stopped(id, managed, status); });
  }
}

void Injector::restart_stopped(const std::string& id, Managed& managed, const ExitStatus& status) {
  const auto found = faults_.find(id);
  if (found == faults_.end() || found->second->state != Fault::State::beginning) return;
  Fault& fault = *found->second;
  if (managed.stopped_cleanly(status)) {
    add(fault.evidence, fmt::format("{}: pid {} exited {} {:.1f} ms after SIGTERM", managed.id, managed.process->pid(),
                                    managed.app ? "(" + status.to_string() + ")" : "cleanly", ms(now() - fault.invoked)));
  } else {
    add(fault.trouble, fmt::format("{}: did not shut down cleanly: {} after {:.1f} ms", managed.id, status.to_string(),
                                   ms(now() - fault.invoked)));
  }
  if (--fault.pending > 0) return;
  if (fault.trouble.empty()) return begun(fault, fault.evidence);
  // Not the clean stop that was planned, so it does not count; the nodes still have to come back.
  for (const auto& [name, incarnation] : fault.victims) {
    Managed& victim = *world_.find(name);
    if (victim.running() || victim.incarnation != incarnation) continue;
    if (const Status started = world_.start(victim); !started) {
      add(fault.trouble, started.error().text);
    } else {
      world_.when_serving(victim, victim.ready_timeout, [](const Result<Duration>&) {});  // told by its own events
    }
  }
  failed_to_begin(fault, fault.trouble);
}

void Injector::heal_pause(Fault& fault) {
  std::string evidence;
  std::string wrong;
  for (const auto& [id, incarnation] : fault.victims) {
    Managed& managed = *world_.find(id);
    if (!managed.running() || managed.incarnation != incarnation) {
      add(evidence, id + ": exited during the pause, so there is nothing to resume");
      continue;
    }
    if (managed.process->paused() && managed.process->tree().can_run()) {
      add(wrong, id + ": a process was running before the end of the pause");
    }
    if (const Status resumed = managed.process->resume_and_verify(kProcessPatience); !resumed) {
      add(wrong, id + ": " + resumed.error().text);
      continue;
    }
    world_.set_paused(managed, false);
    add(evidence,
        fmt::format("{}: no thread of pid {} is stopped any more", id, fmt::join(managed.process->acting(), ", ")));
  }
  healed(fault, wrong.empty(), wrong.empty() ? evidence : wrong);
}

// The fault that hit this process next after `earlier`, and so has to bring it back. Faults never wait for an earlier
// one, or two of them could wait for each other.
Fault* Injector::holder_of(const std::string& process, const Fault& earlier) {
  Fault* next = nullptr;
  for (auto& [id, fault] : faults_) {
    if (fault->state == Fault::State::over || !fault->victims.contains(process) || fault->invoked <= earlier.invoked) continue;
    if (next == nullptr || fault->invoked < next->invoked) next = fault.get();
  }
  return next;
}

// One of the fault's processes is back, or (`wrong`) will not be.
void Injector::returned(const std::string& id, const std::string& wrong, const std::string& evidence) {
  Fault& fault = *faults_.at(id);
  wrong.empty() ? add(fault.evidence, evidence) : add(fault.trouble, wrong);
  if (--fault.pending > 0) return;
  healed(fault, fault.trouble.empty(), fault.trouble.empty() ? fault.evidence : fault.trouble);
}

void Injector::heal_by_start(Fault& fault) {
  if (!fault.step.params.restart) return healed(fault, true, "it stays down, as planned");
  fault.evidence.clear();
  fault.trouble.clear();
  fault.pending = static_cast<int>(fault.victims.size());
  const std::string id = fault.step.id;
  const auto victims = fault.victims;
  for (const auto& victim : victims) {
    Managed& managed = *world_.find(victim.first);
    std::optional<Error> refused;
    if (!managed.running()) {
      if (const Status started = world_.start(managed); !started) refused = started.error();
    }
    const auto done = [this, id, name = victim.first](const Result<Duration>& served) {
      const Managed& process = *world_.find(name);
      if (served) {
        const std::string how = process.port == 0 ? "running" : fmt::format("port {} open", process.port);
        return returned(id, {},
                        fmt::format("{}: new pid {}, {} after {:.0f} ms", name,
                                    fmt::join(process.process->acting(), ", "), how, ms(*served)));
      }
      Fault* next = holder_of(name, *faults_.at(id));
      if (next == nullptr) return returned(id, served.error().text, {});
      next->inherited.push_back([this, id, name, by = next->step.id](bool verified) {
        const std::string hit = fmt::format("{}: fault {} hit it again before it was serving", name, by);
        returned(id, verified ? "" : hit + ", and did not bring it back", hit + ", and brought it back");
      });
    };
    if (refused) {
      done(fail(*refused));
    } else {
      world_.when_serving(managed, std::max(fault.step.params.timeout, managed.ready_timeout), done);
    }
  }
}

}  // namespace ordeal::nemesis

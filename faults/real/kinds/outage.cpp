#include "faults/real/kinds/outage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {
namespace {

constexpr Duration kLauncherTimeout = 20s;    // a container's exit is reported through two daemons
constexpr Duration kStartAgainAfter = 500ms;  // sooner than the world would

}  // namespace

bool Outage::choose_victims(bool may_be_paused) {
  for (const std::string& host : resolution.targets) {
    bool any = false;
    for (const Managed* managed : world().on_host(host)) {
      if (!managed->running() || managed->pids().empty() || (managed->paused && !may_be_paused)) continue;
      victims[managed->id] = managed->incarnation;
      any = true;
    }
    if (!any) add(observed, host + (world().view.paused.contains(host) ? " is paused" : " is not running"));
  }
  if (!victims.empty()) return true;
  missed(observed);
  return false;
}

void Outage::choose_hosts() {
  if (is_delegated()) return;  // the controlling program looks after the processes
  for (const std::string& host : resolution.targets) victims[host] = world().find(host)->incarnation;
}

// If a broker keeps its data elsewhere, a fault of its directory would test nothing.
bool Outage::choose_volumes() {
  if (!targets_have(world().equipment.volumes, "has no data directory")) return false;
  choose_hosts();
  for (const Managed* managed : victim_processes()) {
    const Volume& volume = *world().equipment.volumes.at(managed->host);
    if (!managed->node || !managed->running() || !managed->serving || has_regular_file(volume.backing())) continue;
    failed(fmt::format("{} has stored nothing in its data directory {}", managed->id, volume.directory().string()));
    return false;
  }
  return true;
}

std::vector<Managed*> Outage::victim_processes() const {
  std::vector<Managed*> found;
  found.reserve(victims.size());
  for (const auto& victim : victims) found.push_back(world().find(victim.first));
  return found;
}

Status Outage::kill_victims() {
  const Instant start = now();
  std::string wrong;
  std::map<Managed*, std::string> pids;
  for (Managed* managed : victim_processes()) {
    if (!managed->running()) continue;
    pids[managed] = fmt::format("{}", fmt::join(managed->pids(), ", "));
    killed_.emplace(managed->id, managed->incarnation);
    if (const Status sent = world().kill(*managed); !sent) add(wrong, managed->id + ": " + sent.error().text);
  }
  for (Managed* managed : victim_processes()) {
    if (!pids.contains(managed)) continue;
    const Duration timeout = managed->launcher ? kLauncherTimeout : kProcessTimeout;
    if (world().reap(*managed, timeout) && !managed->current().escaped() && managed->pids().empty()) {
      add(observed, fmt::format("{}: pid {} {} {:.2f} ms after SIGKILL", managed->id, pids[managed],
                                managed->launcher ? "exited along with its launcher" : "reaped", ms(now() - start)));
    } else {
      add(wrong, fmt::format("{}: pid {} is still alive after {} s", managed->id, pids[managed], timeout / 1s));
    }
  }
  return wrong.empty() ? Status() : fail(Errc::io, wrong);
}

const Fault* Outage::killer_of(const Managed& victim) const {
  for (const auto& [id, other] : injector().faults()) {
    const auto* outage = dynamic_cast<const Outage*>(other.get());
    if (outage != nullptr && outage->killed_.contains({victim.id, victims.at(victim.id)})) return outage;
  }
  return nullptr;
}

void Outage::stop_victims(const std::function<void(const Status&)>& done) {
  pending_ = victims.size();
  for (Managed* managed : victim_processes()) {
    // It fails only if the process is gone, which the waiter then reports. A second SIGTERM makes some programs skip
    // their clean shutdown.
    if (!managed->expecting_exit) std::ignore = world().stop(*managed, SIGTERM, step.params.timeout);
    world().when_exited(*managed, [this, managed, done, since = now()](const ExitStatus& status) {
      const double took = ms(now() - since);
      if (managed->stopped_cleanly(status)) {
        add(observed, fmt::format("{}: pid {} exited {} {:.1f} ms after SIGTERM", managed->id, managed->current().pid(),
                                  managed->app ? "(" + status.to_string() + ")" : "cleanly", took));
      } else {
        add(trouble_,
            fmt::format("{}: did not shut down cleanly: {} after {:.1f} ms", managed->id, status.to_string(), took));
      }
      if (--pending_ == 0) done(trouble_.empty() ? Status() : fail(Errc::io, std::exchange(trouble_, {})));
    });
  }
}

void Outage::await_victims(const std::function<void(Managed&)>& each) {
  pending_ = victims.size();
  for (Managed* managed : victim_processes()) each(*managed);
}

void Outage::victim_done(const Result<std::string>& result) {
  result ? add(observed, *result) : add(trouble_, result.error().text);
  if (--pending_ == 0) victims_done(trouble_.empty() ? Result<std::string>(observed) : fail(Errc::io, trouble_));
}

void Outage::restart_victims() {
  if (plan::subject_of(step.verb) == plan::Subject::process) observed.clear();
  if (is_delegated()) return healed(true, observed);
  if (!step.params.restart) return healed(true, "it stays down, as planned");
  await_victims([this](Managed& managed) { restart(managed); });
}

// The fault that has to bring the process back instead of this one: it hit the process later, or is still active. A
// fault never waits for one that is waiting itself, so two cannot wait for each other.
Fault* Outage::holder_of(const std::string& process) const {
  Fault* holder = nullptr;
  for (const auto& [id, other] : injector().faults()) {
    const bool holds = other->state != State::over && other->victims.contains(process) && !other->waits_for_other;
    if (other.get() == this || !holds || other->step.verb == plan::Verb::proc_pause) continue;
    const bool of_disk = plan::subject_of(other->step.verb) == plan::Subject::disk && other->state != State::healing;
    if ((of_disk || other->invoked > invoked) && (holder == nullptr || other->invoked < holder->invoked))
      holder = other.get();
  }
  return holder;
}

void Outage::restart(Managed& managed) {
  const auto done = [this, &managed](const Result<Duration>& served) {
    if (served) {
      const std::string how = managed.port == 0 ? "running" : fmt::format("port {} open", managed.port);
      return victim_done(fmt::format("{}: new pid {}, {} after {:.0f} ms", managed.id, fmt::join(managed.pids(), ", "),
                                     how, ms(*served)));
    }
    Fault* const holder = holder_of(managed.id);
    if (holder == nullptr && managed.startup_was_hit)
      return after(kStartAgainAfter, [this, &managed] { restart(managed); });
    if (holder == nullptr) return victim_done(fail(served.error()));
    waits_for_other = true;
    const std::string hit = fmt::format("{}: fault {} hit it again before it was serving", managed.id, holder->step.id);
    holder->inherited.emplace_back([this, &managed, hit](bool verified) {
      waits_for_other = false;
      if (verified && managed.running()) return victim_done(hit + ", and brought it back");
      restart(managed);
    });
  };
  if (const Status started = managed.running() ? Status() : world().start(managed); !started) {
    return done(fail(started.error()));
  }
  world().when_serving(managed, std::max(step.params.timeout, managed.ready_timeout), done);
}

void Outage::tolerate_exits() {
  for (Managed* managed : victim_processes()) ++managed->harmful_faults;
}

void Outage::stop_tolerating_exits() {
  for (Managed* managed : victim_processes()) {
    --managed->harmful_faults;
    managed->harmed = managed->harmed || begin_verified;
  }
}

void Outage::withdraw_tolerance() {
  stop_tolerating_exits();
  for (const Managed* managed : victim_processes()) {
    if (!managed->running() && !managed->expecting_exit && managed->harmful_faults == 0)
      world().start_again_later(*managed);
  }
}

void Outage::heal_after_exits() {
  stop_tolerating_exits();
  // A process that was stopped on purpose is restarted by the step that stopped it.
  std::erase_if(victims, [this](const auto& victim) {
    const Managed& managed = *world().find(victim.first);
    return managed.running() || managed.expecting_exit;
  });
  if (victims.empty() || injector().scripted) return healed(true, observed);
  restart_victims();
}

}  // namespace ordeal::nemesis

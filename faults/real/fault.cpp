#include "faults/real/fault.h"

#include <algorithm>

#include "broker/base/check.h"
#include "faults/plan/params.h"
#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {

World& Fault::world() const { return injector_.world(); }

void Fault::journal(const std::string& event, nlohmann::json fields) const {
  fields["id"] = step.id;
  fields["kind"] = plan::verb_name(step.verb);
  if (!event.starts_with("fault.heal") && !event.starts_with("fault.message")) fields["planned"] = plan::describe(step);
  injector_.journal().event(event, std::move(fields));
}

void Fault::delegate() {
  if (const std::string why = why_superseded(resolution); !why.empty()) return missed(why, true);
  nlohmann::json listeners = nlohmann::json::array();
  for (const auto listener : step.params.listeners) listeners.push_back(plan::listener_name(listener));
  invoke({{"listeners", listeners}});
  delegated_ = true;
  request("begin", [this](const Report& report) {
    if (report.done()) return begin();
    report.status == "failed" ? failed(report.evidence) : missed(report.evidence, report.status == "superseded");
  });
}

// A process cannot exit while a disk fault blocks one of its operations.
void Fault::request(const char* phase, std::function<void(const Report&)> then) {
  ORDEAL_CHECK(delegated_ && !awaits_report(), "fault {} cannot expect a report", step.id);
  const bool kills = state == State::beginning && absent_nodes() == &world().view.killed;
  on_report_ = std::move(then);
  if (const Status set = kills ? set_disk_states(DiskState::draining) : Status(); !set)
    return on_report({.status = "failed", .evidence = set.error().text});
  journal("delegate", {{"phase", phase},
                       {"params", plan::print_params(step.params, step.verb)},
                       {"resolution", plan::to_json(resolution)}});
}

void Fault::on_report(const Report& report) {
  ORDEAL_CHECK(awaits_report(), "fault {} expects no report", step.id);
  const Status set = absent_nodes() == &world().view.killed ? set_disk_states(DiskState::on) : Status();
  report_ = set ? report : Report{.status = "failed", .evidence = set.error().text};
  evidence = report_.evidence;
  std::exchange(on_report_, nullptr)(Report(report_));  // a copy, because the callback may replace this fault
}

Status Fault::set_disk_states(DiskState disks) const {
  for (const std::string& host : resolution.targets) ORDEAL_TRY(world().equipment.set_disk_state(host, disks));
  return {};
}

// The view lists the targets of a delegated process fault here, so that later steps choose among the brokers that run.
std::set<std::string>* Fault::absent_nodes() const {
  if (!delegated_ || plan::subject_of(step.verb) != plan::Subject::process) return nullptr;
  return step.verb == plan::Verb::proc_pause ? &world().view.paused : &world().view.killed;
}

std::vector<pid_t> Fault::pids_on(const std::string& host) const {
  if (!delegated_) return world().find(host)->pids();
  return report_.pids.contains(host) ? report_.pids.at(host) : std::vector<pid_t>();
}

void Fault::invoke(nlohmann::json fields) {
  if (delegated_) return;  // delegate() has recorded it
  fields["targets"] = resolution.targets;
  journal("fault.invoke", std::move(fields));
  invoked = now();
}

void Fault::begun(const std::string& observed, std::optional<Instant> since) {
  state = State::held;
  begin_verified = true;
  evidence = report_.evidence;
  if (std::set<std::string>* away = absent_nodes()) away->insert(resolution.targets.begin(), resolution.targets.end());
  if (!observed.empty()) add(evidence, observed);
  if (delegated_) since = invoked;
  nlohmann::json fields{{"targets", resolution.targets},
                        {"verified", true},
                        {"evidence", evidence},
                        {"latency_us", (now() - invoked) / 1us}};
  if (since) fields["since"] = since->time_since_epoch().count();
  journal("fault.begin", std::move(fields));
  const std::string moved = plan::why_moved(resolution, world().view);
  if (!moved.empty() && injector_.role_changed_before(resolution.role, invoked)) {
    discount(moved + " before the fault took effect");
  }
  Injector& owner = injector_;  // the callback may replace this fault
  const std::string id = step.id;
  const bool heal_now = heal_wanted;
  if (events.begun) events.begun();
  if (heal_now) owner.heal(id);
}

void Fault::finish(const std::function<void()>& callback, bool verified) {
  const auto waiting = std::exchange(inherited, {});
  if (callback) callback();
  for (const auto& other : waiting) other(verified);
}

void Fault::missed(const std::string& why, bool superseded) {
  state = State::over;
  outcome = superseded ? Outcome::superseded : Outcome::missed;
  evidence = why;
  nlohmann::json fields{{"why", why}, {"acted", false}};
  if (superseded) fields["superseded"] = true;
  journal("fault.missed", std::move(fields));
  finish(events.gave_up, false);
}

void Fault::discount(const std::string& why) {
  if (std::exchange(outcome, Outcome::missed) != Outcome::missed)
    journal("fault.missed", {{"why", why}, {"acted", true}});
}

void Fault::failed(const std::string& why) {
  state = State::over;
  outcome = Outcome::failed;
  evidence = why;
  journal("fault.failed", {{"why", why}, {"phase", "begin"}, {"targets", resolution.targets}});
  finish(events.gave_up, false);
}

void Fault::healed(bool verified, const std::string& observed, nlohmann::json more) {
  if (!delegated_) return record_heal(verified, observed, std::move(more));
  request("heal", [this, verified, observed, more = std::move(more)](const Report& report) {
    if (std::set<std::string>* away = absent_nodes(); away != nullptr && step.params.restart) {
      for (const std::string& node : resolution.targets) away->erase(node);
    }
    record_heal(verified && report.done(), observed, more);
  });
}

void Fault::record_heal(bool verified, const std::string& observed, nlohmann::json more) {
  state = State::over;
  heal_verified = verified;
  evidence = report_.evidence;
  if (!observed.empty()) add(evidence, observed);
  if (outcome == Outcome::open) outcome = verified && begin_verified ? Outcome::verified : Outcome::failed;
  more.update({{"targets", resolution.targets},
               {"verified", verified},
               {"evidence", evidence},
               {"latency_us", (now() - heal_invoked) / 1us}});
  journal("fault.heal", std::move(more));
  if (verified) {
    injector_.await_convergence(*this);
  } else {
    journal("fault.failed", {{"why", evidence}, {"phase", "heal"}, {"targets", resolution.targets}});
  }
  finish(events.healed, verified);
}

void Fault::healed(const Result<std::string>& observed) {
  healed(observed.has_value(), observed ? *observed : observed.error().text);
}

bool Fault::other_is_active(plan::Verb verb, const std::function<bool(const Fault&)>& conflicts) const {
  return std::ranges::any_of(injector_.faults(), [&](const auto& entry) {
    const Fault& other = *entry.second;
    return &other != this && other.step.verb == verb && other.state != State::over && (!conflicts || conflicts(other));
  });
}

bool Fault::other_is_active_on_targets() const {
  return other_is_active(step.verb, [this](const Fault& other) {
    return std::ranges::find_first_of(resolution.targets, other.resolution.targets) != resolution.targets.end();
  });
}

void Fault::after(Duration delay, std::function<void()> then) {
  injector_.loop().call_at(now() + delay, [this, alive = std::weak_ptr(alive_), then = std::move(then)] {
    if (!alive.expired() && state != State::over) then();
  });
}

void Fault::when(std::function<bool()> condition, Duration timeout, std::function<void(bool)> then) {
  const bool holds = condition();
  if (holds || timeout <= Duration::zero()) {
    then(holds);
    return;
  }
  after(2ms, [this, condition = std::move(condition), deadline = now() + timeout, then = std::move(then)] {
    when(condition, deadline - now(), then);
  });
}

Duration Fault::planned_duration() const { return step.until ? step.until->timeout : step.hold.value_or(24h); }

}  // namespace ordeal::nemesis

#include "faults/real/fault.h"

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {

World& Fault::world() const { return injector_.world(); }

void Fault::journal(const std::string& event, nlohmann::json fields) const {
  fields["id"] = step.id;
  fields["kind"] = plan::verb_name(step.verb);
  if (!event.starts_with("fault.heal") && !event.starts_with("fault.message")) fields["planned"] = plan::describe(step);
  injector_.journal().event(event, std::move(fields));
}

void Fault::invoke(nlohmann::json fields) {
  fields["targets"] = resolution.targets;
  journal("fault.invoke", std::move(fields));
  invoked = now();
}

void Fault::begun(const std::string& observed, std::optional<Instant> since) {
  state = State::held;
  begin_verified = true;
  evidence = observed;
  nlohmann::json fields{{"targets", resolution.targets},
                        {"verified", true},
                        {"evidence", observed},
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
  state = State::over;
  heal_verified = verified;
  evidence = observed;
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

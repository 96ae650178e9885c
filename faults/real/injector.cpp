#include "faults/real/injector.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/random.h"
#include "faults/real/clock.h"

namespace ordeal::nemesis {

using nlohmann::json;
using plan::Verb;

const Fault* Injector::find(const std::string& id) const {
  const auto found = faults_.find(id);
  return found == faults_.end() ? nullptr : found->second.get();
}

std::vector<std::string> Injector::active() const {
  std::vector<std::string> ids;
  for (const auto& [id, fault] : faults_) {
    if (fault->state != Fault::State::over) ids.push_back(id);
  }
  return ids;
}

void Injector::forget_finished() {
  std::erase_if(faults_, [](const auto& entry) { return entry.second->state == Fault::State::over; });
}

void Injector::event(const std::string& name, const Fault& fault, json fields) {
  fields["id"] = fault.step.id;
  fields["kind"] = plan::verb_name(fault.step.verb);
  if (!name.starts_with("fault.heal")) fields["planned"] = plan::describe(fault.step);
  journal_.event(name, std::move(fields));
}

// Why other faults leave nothing for this one to do; empty when there is something.
std::string Injector::why_superseded(const plan::Resolution& resolution, const plan::Step& step) const {
  if (cuts_add_up || !plan::is_network(step.verb)) return {};  // processes that are down, paused or starting are not drawn at all
  const std::set<PortCut> before = sum_of_cuts(nullptr);
  const std::set<PortCut> cuts = cuts_of(resolution, step);
  const bool all = std::includes(before.begin(), before.end(), cuts.begin(), cuts.end());
  return all && !cuts.empty() ? "other faults already block all of its links" : "";
}

std::string Injector::who_is_away() const {
  std::string list;
  const auto name = [&list](const std::set<std::string>& nodes, const char* how) {
    for (const std::string& node : nodes) list += (list.empty() ? "" : ", ") + node + how;
  };
  name(world_.view.killed, " is down");
  name(world_.view.paused, " is paused");
  name(world_.view.starting, " is starting");
  return list;
}

// Who is meant, now. What the seed drew is drawn again, a few times, when it would change nothing.
Result<plan::Resolution> Injector::resolve(const plan::Step& step, bool again, json& told) {
  constexpr int kDraws = 12;
  std::vector<plan::Step> earlier;
  for (const auto& [id, known] : faults_) {
    earlier.push_back(known->step);
    if (!known->resolution.targets.empty()) earlier.back().resolved = known->resolution;
  }
  plan::Step drawn = step;
  std::string first;
  for (int draw = 1;; ++draw) {
    auto resolution = plan::resolve(drawn, world_.view, earlier);
    if (!resolution) return resolution;
    const std::string why = why_superseded(*resolution, step);
    if (first.empty()) first = why;
    if (why.empty() && draw > 1) told = {{"draws", draw}, {"superseded", first}};
    if (why.empty() || !again || step.resolved || !step.seed || draw == kDraws) return resolution;
    drawn.seed = Random(*step.seed).fork(fmt::format("again {}", draw)).next();
  }
}

Injector::Effect Injector::effect_of(Verb verb) {
  static const std::map<Verb, Effect> effects{{Verb::net_partition, {&Injector::begin_network, &Injector::heal_network}},
                                              {Verb::net_simplex, {&Injector::begin_network, &Injector::heal_network}},
                                              {Verb::net_reset, {&Injector::begin_reset, &Injector::heal_nothing}},
                                              {Verb::net_message, {&Injector::begin_messages, &Injector::heal_messages}},
                                              {Verb::proc_kill, {&Injector::begin_kill, &Injector::heal_by_start}},
                                              {Verb::proc_pause, {&Injector::begin_pause, &Injector::heal_pause}},
                                              {Verb::proc_start, {&Injector::begin_start, &Injector::heal_start}},
                                              {Verb::partition_move, {&Injector::begin_move, &Injector::heal_move}},
                                              {Verb::proc_restart, {&Injector::begin_restart, &Injector::heal_by_start}}};
  ORDEAL_CHECK(effects.contains(verb),
      "{} is not implemented for real processes, and the catalog gives no reason", plan::verb_name(verb));
  return effects.at(verb);
}

void Injector::begin(const plan::Step& step, FaultEvents events, bool again) {
  auto& slot = faults_[step.id];
  ORDEAL_CHECK(!slot || slot->state == Fault::State::over, "fault {} is already active", step.id);
  slot = std::make_unique<Fault>();
  Fault& fault = *slot;
  fault.step = step;
  fault.events = std::move(events);
  fault.invoked = now();
  json told = json::object();
  auto resolution = resolve(step, again, told);
  if (!resolution) {
    // What was drawn for a process found nobody because earlier faults are not over for somebody.
    const std::string away = again && !plan::is_network(step.verb) ? who_is_away() : "";
    return missed(fault, resolution.error().text + (away.empty() ? "" : ": " + away), !away.empty());
  }
  fault.resolution = std::move(*resolution);
  json resolved = plan::to_json(fault.resolution);
  resolved.update(told);
  resolved["resolved"] = plan::describe(fault.resolution);
  event("fault.resolve", fault, std::move(resolved));
  if (fault.events.resolved) fault.events.resolved(fault.resolution);
  (this->*effect_of(step.verb).begin)(fault);
}

void Injector::heal(const std::string& id) {
  const auto found = faults_.find(id);
  if (found == faults_.end()) return;
  Fault& fault = *found->second;
  if (fault.state == Fault::State::beginning) {
    fault.heal_wanted = true;
    if (fault.step.verb == Verb::net_message) heal_messages(fault);  // it waits for a message, perhaps in vain
  }
  if (fault.state != Fault::State::held) return;
  fault.state = Fault::State::healing;
  fault.heal_invoked = now();
  event("fault.heal.invoke", fault, {{"targets", fault.resolution.targets}});
  (this->*effect_of(fault.step.verb).heal)(fault);
}

void Injector::begun(Fault& fault, const std::string& evidence) {
  const Duration latency = now() - fault.invoked;
  fault.state = Fault::State::held;
  fault.begin_verified = true;
  fault.evidence = evidence;
  event("fault.begin", fault,
        {{"targets", fault.resolution.targets},
         {"verified", true},
         {"evidence", evidence},
         {"latency_us", latency / 1us}});
  const auto changed = role_changed_.find(fault.resolution.role);
  const std::string moved = plan::why_moved(fault.resolution, world_.view);
  if (!moved.empty() && changed != role_changed_.end() && Instant(Duration(changed->second)) < fault.invoked) {
    fault.outcome = Fault::Outcome::missed;
    event("fault.missed", fault, {{"why", moved + " before the fault took effect"}, {"acted", true}});
  }
  const std::string id = fault.step.id;
  const bool heal_now = fault.heal_wanted;
  if (fault.events.begun) fault.events.begun();
  if (heal_now) heal(id);
}

void Injector::missed(Fault& fault, const std::string& why, bool superseded) {
  fault.state = Fault::State::over;
  fault.outcome = superseded ? Fault::Outcome::superseded : Fault::Outcome::missed;
  fault.evidence = why;
  json fields = {{"why", why}, {"acted", false}};
  if (superseded) fields["superseded"] = true;
  event("fault.missed", fault, std::move(fields));
  if (fault.events.gave_up) fault.events.gave_up();
}

void Injector::failed_to_begin(Fault& fault, const std::string& why) {
  fault.state = Fault::State::over;
  fault.outcome = Fault::Outcome::failed;
  fault.evidence = why;
  event("fault.failed", fault, {{"why", why}, {"phase", "begin"}, {"targets", fault.resolution.targets}});
  const auto inherited = std::move(fault.inherited);
  if (fault.events.gave_up) fault.events.gave_up();
  for (const auto& earlier : inherited) earlier(false);
}

void Injector::healed(Fault& fault, bool verified, const std::string& evidence, json more) {
  fault.state = Fault::State::over;
  fault.heal_verified = verified;
  fault.evidence = evidence;
  if (fault.outcome == Fault::Outcome::open) {
    fault.outcome = verified && fault.begin_verified ? Fault::Outcome::verified : Fault::Outcome::failed;
  }
  more.update({{"targets", fault.resolution.targets},
               {"verified", verified},
               {"evidence", evidence},
               {"latency_us", (now() - fault.heal_invoked) / 1us}});
  event("fault.heal", fault, std::move(more));
  if (verified) {
    converging_.push_back({fault.step.id, std::string(plan::verb_name(fault.step.verb)), now()});
  } else {
    event("fault.failed", fault, {{"why", evidence}, {"phase", "heal"}, {"targets", fault.resolution.targets}});
  }
  const auto inherited = std::move(fault.inherited);
  if (fault.events.healed) fault.events.healed();
  for (const auto& earlier : inherited) earlier(verified);
}

void Injector::check_convergence(Duration budget) {
  if (converging_.empty()) return;
  const std::string why = world_.why_not_whole();
  std::erase_if(converging_, [&](const Converging& entry) {
    const Duration waited = now() - entry.since;
    if (!why.empty() && waited < budget) return false;
    json fields = {{"id", entry.id},
                   {"kind", entry.kind},
                   {"after_ms", waited / 1ms},
                   {"predicate", "a controller, a running leader and a full ISR for every partition"},
                   {"verified", why.empty()}};
    if (!why.empty()) fields["why"] = why;
    journal_.event("fault.converged", std::move(fields));
    return true;
  });
}

}  // namespace ordeal::nemesis

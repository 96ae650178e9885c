#include "faults/real/injector.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/random.h"
#include "faults/real/clock.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/startup.h"

namespace ordeal::nemesis {

using nlohmann::json;

Injector::Injector(Loop& loop, Journal& journal, World& world)
    : client_states(world.view), loop_(loop), journal_(journal), world_(world) {
  world_.has_fault_hit_startup = [this](const Managed& broker) { return has_fault_hit_startup(*this, broker); };
  world_.on_message = [this](const json& fields) {
    const auto found = faults_.find(fields.at("id").get<std::string>());
    if (found != faults_.end()) found->second->on_message(fields);
  };
}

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

void Injector::start_afresh(plan::Loss loss) {
  std::erase_if(faults_, [](const auto& entry) { return entry.second->state == Fault::State::over; });
  loss_ = loss;
  lost_ = {};
}

std::set<PortCut> Injector::sum_of_cuts() const {
  std::set<PortCut> sum;
  for (const auto& [id, fault] : faults_) {
    if (fault->state != Fault::State::over) sum.insert(fault->cuts.begin(), fault->cuts.end());
  }
  return sum;
}

Status Injector::apply_cuts() { return world_.firewall().set(sum_of_cuts()); }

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
Result<plan::Resolution> Injector::resolve(const Fault& fault, bool again, json& fields) {
  const plan::Step& step = fault.step;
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
    const std::string why = fault.why_superseded(*resolution);
    if (first.empty()) first = why;
    if (why.empty() && draw > 1) fields = {{"draws", draw}, {"superseded", first}};
    if (why.empty() || !again || step.resolved || !step.seed || draw == kDraws) return resolution;
    drawn.seed = Random(*step.seed).fork(fmt::format("again {}", draw)).next();
  }
}

void Injector::begin(const plan::Step& step, FaultEvents events, bool again) {
  auto& slot = faults_[step.id];
  ORDEAL_CHECK(!slot || slot->state == Fault::State::over, "fault {} is already active", step.id);
  slot = make_fault(step, *this);
  slot->step = step;
  json fields = json::object();
  auto resolution = resolve(*slot, again, fields);
  const bool delegated = resolution && world_.delegates(step.verb, *resolution);
  // Whether a fault is delegated depends on its targets, and resolving those needs the fault.
  if (delegated && !world_.has_part_in(step, *resolution)) slot = make_delegated(*this);
  Fault& fault = *slot;
  fault.step = step;
  fault.events = std::move(events);
  fault.invoked = now();
  if (!resolution) {
    // What was drawn for a process found nobody because earlier faults are not over for somebody.
    const std::string away = again && !plan::is_network(step.verb) ? who_is_away() : "";
    return fault.missed(resolution.error().text + (away.empty() ? "" : ": " + away), !away.empty());
  }
  fault.resolution = std::move(*resolution);
  json resolved = plan::to_json(fault.resolution);
  resolved.update(fields);
  resolved["resolved"] = plan::describe(fault.resolution);
  fault.journal("fault.resolve", std::move(resolved));
  if (fault.events.resolved) fault.events.resolved(fault.resolution);
  const std::size_t nodes = world_.view.nodes.size();
  const std::size_t voters = world_.view.voters.empty() ? nodes : std::min(nodes, world_.view.voters.size());
  const Status allowed = lost_.admit(step.verb, fault.resolution.targets, loss_, voters, nodes);
  if (!allowed) return fault.missed(allowed.error().text);
  delegated ? fault.delegate() : fault.begin();
}

Status Injector::report(const std::string& id, const Report& report) {
  const auto found = faults_.find(id);
  if (found == faults_.end() || !found->second->awaits_report())
    return fail(Errc::not_found, "fault '" + id + "' expects no report");
  if (!report.done() && report.status != "missed" && report.status != "superseded" && report.status != "failed")
    return fail(Errc::invalid_argument, "`status` must be done, missed, superseded or failed");
  found->second->on_report(report);
  return {};
}

void Injector::heal(const std::string& id) {
  const auto found = faults_.find(id);
  if (found == faults_.end()) return;
  Fault& fault = *found->second;
  if (fault.state == Fault::State::beginning) {
    fault.heal_wanted = true;
    if (!fault.awaits_report()) fault.cancel();
  }
  if (fault.state != Fault::State::held) return;
  fault.state = Fault::State::healing;
  fault.heal_invoked = now();
  fault.journal("fault.heal.invoke", {{"targets", fault.resolution.targets}});
  fault.heal();
}

bool Injector::role_changed_before(const std::string& role, Instant time) const {
  return role_changed_.contains(role) && Instant(Duration(role_changed_.at(role))) < time;
}

void Injector::await_convergence(const Fault& fault) {
  converging_.push_back({fault.step.id, std::string(plan::verb_name(fault.step.verb)), now()});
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

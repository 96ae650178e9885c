// Applies the steps of plans and scripts to real processes, and waits for their effects.
#include "faults/real/real_stage.h"

#include <fmt/format.h>

#include <algorithm>

#include "faults/real/clock.h"

namespace ordeal::nemesis {

RealStage::RealStage(Loop& loop, World& world, Injector& injector, Wiring wiring)
    : loop_(loop), world_(world), injector_(injector), wiring_(std::move(wiring)), state_view_(world.view) {
  for (const std::string& path : wiring_.states) states_.emplace_back(path);
}

Instant RealStage::now() const { return nemesis::now(); }

void RealStage::start_plan(plan::Plan drawn, std::size_t written) {
  began_ = now();
  read_states();
  player_.start(std::move(drawn), written);
}

Instant RealStage::tick() {
  if (!due_.empty()) read_states();
  while (!due_.empty() && due_.begin()->first <= now()) due_.extract(due_.begin()).mapped()();
  return due_.empty() ? kForever : due_.begin()->first;
}

void RealStage::read_states() {
  for (Tail& tail : states_) tail.poll([this](std::string_view line) { state_view_.take(line); });
}

Status RealStage::play(const scenario::Scenario& scenario) {
  const auto listens = [&](const auto& host) { return !state_view_.reported(host.first, "orders").empty(); };
  const auto ready = [&] {
    return std::ranges::all_of(wiring_.orders, listens) && std::get<bool>(ask("whole", {})->is);
  };
  if (!wait(ready, 30s, false))
    return fail(Errc::timed_out, "the brokers and clients were not ready for the first step");
  const bool says_when = !scenario.script.empty() && scenario.script.front().verb == "clients";
  if (!says_when) ORDEAL_TRY(order({{"verb", "clients"}, {"paused", false}}));
  began_ = now();
  injector_.scripted = true;
  Status played = player_.play(scenario);
  injector_.scripted = false;
  if (!played && played.error().code == Errc::not_found)
    played.error().code = Errc::timed_out;  // a missing target depends on timing, so it is not an error in the script
  return played;
}

Status RealStage::heal_and_resume() {
  interrupted_ = false;
  for (const std::string& id : injector_.active()) injector_.heal(id);
  if (!wait([&] { return injector_.active().empty(); }, 60s, false))
    return fail(Errc::timed_out, "not every fault was healed");
  for (const auto& [id, process] : world_.processes()) {  // a disk fault of the script has made it exit
    if (process->node && process->harmed && !process->running()) ORDEAL_TRY(world_.start_serving(*process));
  }
  return order({{"verb", "clients"}, {"paused", false}});
}

// Traces are read from their beginning, so events before the first step are ignored.
void RealStage::observe(const TraceEvent& event) {
  if (event.at < began_) return;
  if (!states_.empty()) state_view_.observe(event);
  if (on_event) on_event(event);
  tick();
}

Status RealStage::pass(Duration time) {
  const Instant until = now() + time;
  if (wait([this, until] { return now() >= until; }, time + 1s, time < 100ms)) return {};
  return fail(Errc::timed_out, "the script was stopped");
}

bool RealStage::wait(const std::function<bool()>& done, Duration within, bool closely) {
  const Instant limit = now() + within * wiring_.timeout_factor;
  do {
    read_states();
    if (done()) return true;
  } while (!interrupted_ && now() < limit && loop_.round(now() + (closely ? 200us : 5ms)));
  return false;
}

Status RealStage::outcome_of(const std::string& id) const {
  const Fault& fault = *injector_.find(id);
  if (fault.outcome == Fault::Outcome::failed)
    return fail(Errc::timed_out, "the fault was not verified: " + fault.evidence);
  return {};
}

Status RealStage::begin(const scenario::Fault& fault) {
  plan::Step step = fault.step;
  step.params.timeout *= wiring_.timeout_factor;
  injector_.begin(step, {});
  const Fault& begun = *injector_.find(step.id);
  if (begun.outcome == Fault::Outcome::missed) return fail(Errc::not_found, begun.evidence);
  return outcome_of(step.id);
}

Status RealStage::heal(const scenario::Fault& fault) {
  injector_.heal(fault.step.id);
  return outcome_of(fault.step.id);
}

Status RealStage::heal_all(const std::vector<scenario::Fault>& of_links_and_disks) {
  for (const scenario::Fault& fault : of_links_and_disks) ORDEAL_TRY(heal(fault));
  return {};
}

Status RealStage::start(NodeId node) {
  const std::string host = plan::node_name(node);
  state_view_.started(host, now());
  for (const std::string& id : injector_.active()) {
    const Fault& fault = *injector_.find(id);
    if (fault.victims.contains(host) && plan::subject_of(fault.step.verb) == plan::Subject::process) injector_.heal(id);
  }
  Managed* const process = world_.find(host);
  if (process == nullptr) return fail(Errc::invalid_argument, host + " was never started");
  if (process->running()) return {};
  return world_.start_serving(*process);  // it had exited by itself
}

// The controller gets administrative requests directly, as ZooKeeper clusters require. A dedicated controller gets them
// through a running broker whose link to it has no fault.
std::int64_t RealStage::forwarding_broker() const {
  const std::string& controller = world_.view.controller;
  if (!world_.view.metadata.contains(controller)) return std::get<std::int64_t>(ask("controller", {})->is);
  const plan::Value brokers = ask("nodes", {}).value();
  for (const std::int64_t broker : std::get<plan::Nodes>(brokers.is)) {
    const plan::Cut link{plan::node_name(static_cast<NodeId>(broker)), controller};
    const auto affects = [&](const std::string& id) {
      return std::ranges::count(injector_.find(id)->resolution.cuts, link) > 0;
    };
    const bool serves = std::get<bool>(ask("serving", std::array{plan::Value::number(broker)})->is);
    if (serves && std::ranges::none_of(injector_.active(), affects)) return broker;
  }
  return plan::kNobody;
}

Status RealStage::order(const nlohmann::json& order) {
  const std::string own = fmt::format("c{}", 1 + order.value("number", 0));
  const std::string host = wiring_.orders.contains(own) ? own : "c1";
  nlohmann::json line = order;
  const bool is_administrative = !order.contains("client") && order["verb"] != "clients" && order["verb"] != "send";
  if (is_administrative && !order.contains("via")) line["via"] = forwarding_broker();
  const auto number = world_.equipment.send_order(wiring_.orders[host], line);
  if (!number) return fail(number.error());
  const auto reached = [&](const char* key) { return state_view_.reported(host, "orders").value(key, 0) >= *number; };
  const Duration within = Duration(order.value("within", std::int64_t{0})) + 30s;
  if (!wait([&] { return reached(order.value("wait", true) ? "answered" : "taken"); }, within, false)) {
    return fail(Errc::timed_out, "no response from " + host);
  }
  if (!reached("answered")) return {};
  const nlohmann::json& answer = state_view_.reported(host, "orders");
  if (answer.contains("mistake")) return fail(Errc::invalid_argument, answer["mistake"]);
  if (answer.contains("unmet") && order.value("wait", true)) return fail(Errc::timed_out, answer["unmet"]);
  return {};
}

nlohmann::json RealStage::client(int number) const {
  const nlohmann::json& state = state_view_.reported(fmt::format("c{}", 1 + number), "client");
  return state.empty() ? nlohmann::json() : state;
}

Result<plan::Value> RealStage::ask(std::string_view function, std::span<const plan::Value> arguments) const {
  if (function == "held") return plan::Value::number(injector_.find(std::get<std::string>(arguments[0].is))->affected);
  return state_view_.ask(function, arguments);
}

Result<plan::Value> RealStage::count(const std::string& kind,
                                     const std::vector<std::pair<std::string, plan::Value>>& fields) const {
  plan::EventPattern pattern{.kind = kind};
  for (const auto& [field, value] : fields) {
    const auto* text = std::get_if<std::string>(&value.is);
    pattern.where.push_back({.field = field, .value = text != nullptr ? *text : value.to_string()});
  }
  return plan::Value::number(state_view_.count(pattern));
}

}  // namespace ordeal::nemesis

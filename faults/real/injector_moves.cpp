// Injects replica reassignments. A program on the harness host sends the request, and the response verifies the fault.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/json.h"
#include "faults/real/clock.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {
namespace {

constexpr Duration kReassignmentTimeout = 5s;  // a slower cluster is under other faults, so the step is missed
constexpr Duration kMoverGrace = 8s;           // for an attempt that begins at the deadline

}  // namespace

void Injector::ask_mover(const nlohmann::json& wanted, Duration within,
                         const std::function<void(Result<nlohmann::json>)>& done) {
  nlohmann::json timed = wanted;
  timed["within_ms"] = within / 1ms;
  SpawnSpec spec{.argv = world_.mover};
  spec.argv.push_back(timed.dump());
  const Status begun = world_.run(spec, "harness", "", within + kMoverGrace, [done](const World::Ran& ran) {
    const nlohmann::json response = try_json(ran.output);
    if (response.contains("before")) {
      done(response["before"]);
    } else if (response.contains("unmet") && response["unmet"].is_string()) {
      done(fail(Errc::refused, response["unmet"].get<std::string>()));
    } else {
      done(fail(Errc::io,
                fmt::format("the reassignment program ended with {}: {}", ran.status.to_string(), ran.errors)));
    }
  });
  if (!begun) done(fail(Errc::io, begun.error().text));
}

void Injector::begin_move(Fault& fault) {
  const Result<plan::ReplicaMove> move = plan::move_of(fault.resolution);
  const bool held = std::ranges::any_of(faults_, [&](const auto& named) {
    const Fault& other = *named.second;
    return &other != &fault && other.step.verb == fault.step.verb && other.state != Fault::State::over &&
           other.resolution.partition == fault.resolution.partition;
  });
  if (!move || held) {
    missed(fault, move ? "another fault is reassigning that partition" : move.error().text, held);
    return;
  }
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  fault.invoked = now();
  const nlohmann::json wanted{
      {"topic", move->at.topic}, {"partition", move->at.partition}, {"from", move->from}, {"to", move->to}};
  // Capturing `fault` by reference is safe, because a fault is not destroyed before it has ended.
  ask_mover(wanted, kReassignmentTimeout,
            [this, &fault, description = plan::describe(*move)](const Result<nlohmann::json>& before) {
              if (before) {
                fault.replicas_before = before->get<std::vector<NodeId>>();
                begun(fault, description);
              } else if (before.error().code == Errc::refused) {
                missed(fault,
                       fmt::format("the reassignment ({}) was not accepted: {}", description, before.error().text));
              } else {
                failed_to_begin(fault, before.error().text);
              }
            });
}

void Injector::heal_move(Fault& fault) {
  const Result<plan::ReplicaMove> move = plan::move_of(fault.resolution);
  if (!move || !fault.step.params.back) {
    healed(fault, true, "the reassignment stays, as planned");
    return;
  }
  const nlohmann::json wanted{
      {"topic", move->at.topic}, {"partition", move->at.partition}, {"replicas", fault.replicas_before}};
  ask_mover(wanted, fault.step.params.timeout, [this, &fault](const Result<nlohmann::json>& taken) {
    healed(fault, taken.has_value(),
           taken ? fmt::format("reassigning back to {}", fmt::join(fault.replicas_before, ", ")) : taken.error().text);
  });
}

}  // namespace ordeal::nemesis

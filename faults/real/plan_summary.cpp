// Counts the outcomes of a plan's steps on real processes, and decides whether enough faults were verified for a
// verdict.
#include "faults/real/nemesis.h"

namespace ordeal::nemesis {

nlohmann::json Nemesis::plan_summary() {
  using enum Fault::Outcome;
  const plan::Plan& plan = *plan_->player().plan();
  std::map<Fault::Outcome, std::int64_t> steps;
  std::map<std::string, std::int64_t> kinds;
  std::vector<std::string> required_missed;
  std::int64_t waiting = 0;
  std::int64_t unhealed = 0;
  for (const plan::Step& step : plan.steps) {
    const Fault* fault = injector_.find(step.id);
    if (fault == nullptr) {
      ++waiting;
    } else if (fault->state != Fault::State::over || (fault->begin_verified && !fault->heal_verified)) {
      ++unhealed;
    }
    const Fault::Outcome outcome = fault == nullptr ? open : fault->outcome;
    ++steps[outcome];
    if (outcome == verified) {
      ++kinds[std::string(plan::verb_name(step.verb))];
    } else if (step.required) {
      required_missed.push_back(step.id);
    }
  }
  json summary = {{"steps", plan.steps.size()},
                  {"verified", steps[verified]},
                  {"failed", steps[failed]},
                  {"missed", steps[missed]},
                  {"superseded", steps[superseded]},
                  {"waiting", waiting},
                  {"unhealed", unhealed},
                  {"required_missed", required_missed},
                  {"min_faults", plan.min_faults},
                  {"enough", steps[verified] >= plan.min_faults && required_missed.empty()},
                  {"kinds", kinds}};
  if (const Status& sound = plan_->player().condition_error(); !sound) summary["mistake"] = sound.error().text;
  return summary;
}

}  // namespace ordeal::nemesis

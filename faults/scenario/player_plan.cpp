// Runs the steps of a plan concurrently. It reports events to the conductor and starts the steps that become due.
#include "broker/base/check.h"
#include "faults/scenario/player.h"

namespace ordeal::scenario {
namespace {

constexpr Duration kConditionsEvery = 5ms;

}  // namespace

void Player::start(plan::Plan drawn, std::size_t written) {
  ORDEAL_CHECK(!conductor_, "a player runs only one plan");
  conductor_ = std::make_unique<plan::Conductor>(std::move(drawn));
  written_ = written;
  zero_ = stage_.now();
  stage_.on_event = [this](const TraceEvent& event) { observe(event); };
  perform(conductor_->advance(elapsed()));
  watch_conditions();
}

void Player::operations(std::int64_t completed) { perform(conductor_->operations(elapsed(), completed)); }

void Player::finish() { perform(conductor_->finish()); }

// This may be called during the emitting node's step, so the resulting actions are deferred until that step ends.
void Player::observe(const TraceEvent& event) {
  const std::vector<plan::Action> actions = conductor_->observe(elapsed(), event);
  if (actions.empty()) return arm();
  stage_.at(stage_.now(), [this, actions] { perform(actions); });
}

void Player::watch_conditions() {
  if (!conductor_->has_conditions()) return;
  const auto holds = [this](const std::string& condition) {
    const Result<bool> found = truth(condition);
    if (!found && found.error().code != Errc::not_found)
      condition_error_ = fail(found.error().at("condition " + condition));
    return found.value_or(false);
  };
  const std::optional<Duration> deadline = conductor_->next_deadline();
  const std::vector<plan::Action> actions = conductor_->look(elapsed(), holds);
  if (!actions.empty() || conductor_->next_deadline() != deadline) perform(actions);
  stage_.at(stage_.now() + kConditionsEvery, [this] { watch_conditions(); });
}

void Player::perform(const std::vector<plan::Action>& actions) {
  for (const plan::Action& action : actions) {
    if (action.kind == plan::Action::Kind::begin) {
      stage_.begin_and_verify(cue(action.step));
    } else {
      stage_.heal_and_verify(cue(action.step));
    }
  }
  arm();
}

// Schedules a wake-up for the conductor's next deadline. A wake-up for an outdated deadline does nothing.
void Player::arm() {
  const std::optional<Duration> next = conductor_->next_deadline();
  if (!next) return;
  stage_.at(zero_ + *next, [this, due = *next] {
    if (conductor_->next_deadline() == due) perform(conductor_->advance(elapsed()));
  });
}

Cue Player::cue(std::size_t index) {
  plan::Step& step = conductor_->plan().steps[index];
  return {.plan = conductor_->plan(),
          .step = step,
          .drawn = index >= written_ && step.of.empty(),
          .events = {.resolved = [&step](const plan::Resolution& resolution) { step.resolved = resolution; },
                     .begun = [this, index] { perform(conductor_->began(elapsed(), index)); },
                     .gave_up = [this, index] { perform(conductor_->gave_up(elapsed(), index)); },
                     .healed = [this, index] { perform(conductor_->healed(elapsed(), index)); }}};
}

}  // namespace ordeal::scenario

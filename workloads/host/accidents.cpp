#include "workloads/host/accidents.h"

#include <fmt/format.h>

#include <cmath>

namespace ordeal::workload {

Accidents::Accidents(const AccidentPlan& plan, Random random, client::Time& time)
    : plan_(plan),
      random_(random),
      time_(time),
      crash_at_(soon(plan.crash_every_s)),
      slow_at_(soon(plan.slow_every_s)) {}

// An exponentially distributed time; never for a mean of 0.
Instant Accidents::soon(double mean_s) {
  if (mean_s <= 0) return Instant::max();
  const double drawn = static_cast<double>(random_.below(1'000'000) + 1) / 1'000'000;
  return time_.in_seconds(-mean_s * std::log(drawn));
}

bool Accidents::crash_due() {
  if (calm_ || time_.now() < crash_at_) return false;
  crash_at_ = soon(plan_.crash_every_s);
  return true;
}

void Accidents::stand_still(history::Recorder& recorder, std::uint16_t process) {
  if (calm_ || time_.now() < slow_at_) return;
  slow_at_ = soon(plan_.slow_every_s);
  const auto longest = static_cast<std::uint64_t>(plan_.slow_s * 1000);
  const std::uint64_t wait_ms = longest == 0 ? 0 : random_.below(longest);
  recorder.note(fmt::format("process {} pauses for {} ms", process, wait_ms));
  time_.sleep_for(std::chrono::milliseconds(wait_ms));
}

Instant Accidents::back_at() {
  return time_.in_seconds(plan_.back_after_s * static_cast<double>(random_.below(1000) + 1) / 1000);
}

bool happens(Random& random, double share) { return static_cast<double>(random.below(1'000'000)) < share * 1'000'000; }

}  // namespace ordeal::workload

// The one time axis of a trial: CLOCK_MONOTONIC, shared by histories, traces and faults.jsonl.
#pragma once

#include <ctime>

#include "broker/base/types.h"

namespace ordeal::nemesis {

inline Duration to_duration(const timespec& time) { return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec); }

inline timespec to_timespec(Duration time) { return {time / 1s, (time % 1s).count()}; }

inline Instant now() {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC, &time);
  return Instant(to_duration(time));
}

}  // namespace ordeal::nemesis

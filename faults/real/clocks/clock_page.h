// The clocks of one host, in a file that the nemesis and the host's processes map.
#pragma once

#include <atomic>
#include <cstdint>

namespace ordeal::nemesis {

inline constexpr const char* kClockVariable = "ORDEAL_CLOCK";  // names the file

// How far a clock is ahead, as a function of the machine's monotonic time. All times are nanoseconds.
struct Skew {
  std::int64_t since = 0;
  std::int64_t offset = 0;
  std::int64_t ppm = 0;
  std::int64_t strobe = 0;  // added during every other period
  std::int64_t period = 1;

  [[nodiscard]] std::int64_t drift_at(std::int64_t now) const { return offset + (now - since) / 1000 * ppm / 1000; }
  [[nodiscard]] std::int64_t at(std::int64_t now) const {
    return drift_at(now) + (strobe != 0 && (now - since) / period % 2 == 0 ? strobe : 0);
  }
};

struct ClockSkews {
  Skew wall;
  Skew monotonic;
};

// The nemesis writes the slot that is not current, and then advances the generation. So a reader never waits, even if
// the nemesis dies during a change.
struct ClockPage {
  std::atomic<std::uint64_t> generation = 0;
  ClockSkews slots[2];
  alignas(64) std::atomic<std::uint64_t> wall_read = 0;  // the latest generation in which a process read that clock
  std::atomic<std::uint64_t> monotonic_read = 0;
};

}  // namespace ordeal::nemesis

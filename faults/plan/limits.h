// The limits of plan and scenario files. docs/formats/plan.md lists them.
#pragma once

#include <cstddef>

namespace ordeal::plan {

inline constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
// The next three count an alias as a copy of the value that it refers to.
inline constexpr std::size_t kNestingMax = 64;
inline constexpr std::size_t kValuesMax = 250'000;
inline constexpr std::size_t kExpandedBytesMax = std::size_t{4} << 20;

inline constexpr std::size_t kWrittenStepsMax = 10'000;
inline constexpr std::size_t kGeneratedStepsMax = 100'000;

}  // namespace ordeal::plan

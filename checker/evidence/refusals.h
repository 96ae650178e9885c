// Kafka's codes by which a broker refuses a batch because of who sent it and in which turn.
#pragma once

#include <cstdint>

namespace ordeal::checker {

inline constexpr std::int32_t kOutOfOrderSequence = 45;
inline constexpr std::int32_t kInvalidProducerEpoch = 47;
inline constexpr std::int32_t kUnknownProducerId = 59;

}  // namespace ordeal::checker

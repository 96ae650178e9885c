// Finds the events after which a correct cluster may lack records that it had acknowledged.
#pragma once

#include <vector>

#include "checker/allowances/allowance.h"
#include "checker/evidence/evidence.h"

namespace ordeal::checker {

struct LogLoss {
  Allowance allowance;         // its times are those of the event
  bool committed = true;       // it reaches below the high watermark
  std::uint64_t began_ns = 0;  // the beginning of the event, once the allowance has been extended to earlier writes
};

// Observed events come first, in the order of their beginning.
std::vector<LogLoss> log_losses(const TopicPartition& partition, const Settings& settings, const Evidence& evidence,
                                std::uint64_t t0_ns);

}  // namespace ordeal::checker

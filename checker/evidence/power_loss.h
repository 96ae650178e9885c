// Decides when power failures can have destroyed committed records of a partition that is not flushed.
#pragma once

#include <span>

#include "checker/evidence/evidence.h"

namespace ordeal::checker {

bool is_power_failure(const FaultSpan& fault);
bool is_unclean_stop(const FaultSpan& fault);

// A replica is incomplete from a power failure until a leader adds it to the ISR again. Returns the times at which
// every in-sync replica was incomplete, and at least `min_isr` replicas had stopped uncleanly (KIP-966), each as
// the begin of the latest power failure. Without a trace, `story` is null and every power failure counts.
std::vector<std::uint64_t> total_power_losses(const PartitionStory* story, std::span<const FaultSpan> faults,
                                              std::size_t min_isr);

// Returns when the power came back after one of those losses. It cannot explain the loss of a later write.
std::uint64_t power_restored_ns(std::uint64_t loss_ns, std::span<const FaultSpan> faults);

// When the replica had caught up after that time; UINT64_MAX if it never did.
// Only an expansion within one leader epoch proves that the replica has caught up. An election does not.
std::uint64_t caught_up_ns(const std::vector<IsrState>& states, std::int32_t node, std::uint64_t cut_ns);

}  // namespace ordeal::checker

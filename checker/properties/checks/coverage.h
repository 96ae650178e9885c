// Whether a run recorded the evidence that a violation of each property needs (PropertyKind::unchecked).
//
// Each function returns why no response of a broker could have been reported as a violation in this run, or an empty
// string. They run after the checks and stop at the first piece of evidence, so a healthy run pays almost nothing.
// checker/audit tests them: it plants a violation for every property that they accept.
#pragma once

#include <string>

#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker::coverage {

inline std::string unless(bool recorded, const char* reason) { return recorded ? "" : reason; }

// coverage_log.cpp
std::string acknowledged_writes(const Scope& scope);
std::string audited_reads(const Scope& scope);
std::string offsets_seen_twice(const Scope& scope);
std::string sent_records(const Scope& scope);
std::string rejected_writes(const Scope& scope);
std::string any_records(const Scope& scope);
std::string several_partitions(const Scope& scope);
std::string sequential_sends(const Scope& scope);
std::string pipelined_sends(const Scope& scope);
std::string real_time_pairs(const Scope& scope);
std::string batch_epochs(const Scope& scope);
std::string batch_sequences(const Scope& scope);
std::string reads_during_sends(const Scope& scope);
std::string end_offsets(const Scope& scope);
std::string successive_polls(const Scope& scope);
std::string polls_of_several_records(const Scope& scope);
std::string skips_between_polls(const Scope& scope);
std::string skips_within_polls(const Scope& scope);

// coverage_coordinated.cpp
std::string aborted_records(const Scope& scope);
std::string transactional_reads(const Scope& scope);
std::string acknowledged_commits(const Scope& scope);
std::string transactions_of_several_records(const Scope& scope);
std::string adjacent_transactions(const Scope& scope);
std::string drained_transactions(const Scope& scope);
std::string fenced_producers(const Scope& scope);
std::string concurrent_members(const Scope& scope);
std::string stale_commits(const Scope& scope);
std::string authoritative_offsets(const Scope& scope);
std::string audited_inputs(const Scope& scope);
std::string audited_outputs(const Scope& scope);
std::string transactional_outputs(const Scope& scope);
std::string replica_removals(const Scope& scope);

}  // namespace ordeal::checker::coverage

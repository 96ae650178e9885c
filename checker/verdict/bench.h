// Large histories on demand, for figures and for tests: several producers with pipelines over several partitions, some
// sends without an outcome, consumers that poll, an auditor that reads everything. Correct by construction.
#pragma once

#include <string>

#include "broker/base/result.h"
#include "workloads/history/writer.h"

namespace ordeal::checker {

// Writes history files into `folder` (which exists): about a third sends, a third reads, a third audited records.
Status generate_history(const std::string& folder, std::uint64_t operations);

// Prints the figures for one size; `json` for machines. Uses a folder under `temp`, removed afterwards.
Status run_bench(std::uint64_t operations, int repeats, unsigned threads, const std::string& temp, bool json);

}  // namespace ordeal::checker

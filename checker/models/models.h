// The models of Jepsen's workloads whose violations are named anomalies. docs/formats/operations.md defines them.
#pragma once

#include <string>

#include "broker/base/result.h"
#include "checker/cycles/judge.h"
#include "checker/formats/history.h"
#include "checker/linear/search.h"

namespace ordeal::models {

struct Options {
  std::string profile{};  // empty: the model's default
  formats::Value initial{};
  linear::Limits limits{};
  std::size_t witnesses = 8;  // per anomaly
};

struct Checked {
  cycles::Report report;
  cycles::Subjects subjects;   // refers to the history
  formats::Skipped skipped{};  // operations that could not be checked
};

// Errors are `invalid_argument` for options and unsupported functions, and `corrupt` for invalid values.
using Check = Result<Checked> (*)(const formats::History& history, const Options& options);
Result<Checked> check_set(const formats::History& history, const Options& options);
Result<Checked> check_counter(const formats::History& history, const Options& options);
Result<Checked> check_bank(const formats::History& history, const Options& options);
Result<Checked> check_unique_ids(const formats::History& history, const Options& options);
Result<Checked> check_rw_register(const formats::History& history, const Options& options);
Result<Checked> check_long_fork(const formats::History& history, const Options& options);

}  // namespace ordeal::models

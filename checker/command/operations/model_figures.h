// Benchmarks the models that checker/models/generate.h has workloads for.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "broker/base/result.h"

namespace ordeal::command {

// Returns the row of one case, counted from 1, in the form of linear::figures(); after the last case, an empty array.
// Each case needs its own process, or it would inherit the peak memory and the fragmented heap of the others.
// A history that Porcupine can check is also written to `directory`, unless that is empty.
Result<nlohmann::json> model_figures(std::size_t number, bool quick, const std::string& directory);

}  // namespace ordeal::command

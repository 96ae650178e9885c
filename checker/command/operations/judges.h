// Who judges which model of `ordeal-check --model`.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "checker/formats/history.h"
#include "checker/verdict/cpus.h"

namespace ordeal::command {

struct Asked {
  std::string model, profile;  // the latter of transactions
  formats::Semantics semantics{};
  formats::Value initial{};         // of a register
  bool initial_given = false;
  std::uint64_t witnesses = 8;      // violations spelled out
  std::uint64_t seconds = 60;       // for each object, before the answer is unknown
  std::uint64_t megabytes = 2048;
  std::uint64_t threads = checker::default_threads();
  bool exports = false;  // a trial's history is wanted as operations
};

struct Judged {
  int exit = 2;
  std::string words;  // whole lines
  nlohmann::json json;
  std::optional<formats::History> exported{};
  formats::Skipped skipped{};  // operations that the model does not check
};

using Judge = Result<Judged> (*)(const formats::History& history, const Asked& asked);

struct Model {
  std::string_view name, about;
  Judge judge = nullptr;
  Result<Judged> (*judge_trial)(const std::string& folder, const Asked& asked) = nullptr;  // null: not of trials
  bool needs_processes = false;  // what an operation may return depends on its process
};
Result<Judged> judge_transactions_of_trial(const std::string& folder, const Asked& asked);

// Null if there is no such model.
const Model* find_model(std::string_view name);
// Returns the one model that fits the operations, or `invalid_argument` with the choices.
Result<const Model*> recognize_model(const formats::History& history);
std::string models_help();  // a line for each

}  // namespace ordeal::command

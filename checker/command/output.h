// Output helpers shared by the checker's commands.
#pragma once

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "broker/base/result.h"

namespace ordeal::command {

// Returns valid JSON in ASCII for any bytes, so that it is also safe on a terminal.
inline std::string json_text(const nlohmann::json& json) {
  return json.dump(2, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace) + "\n";
}

// Returns `refused` if writing `output` would destroy the history that is being checked.
inline Status must_not_overwrite(const std::string& output, const std::string& input) {
  std::error_code missing;
  if (!std::filesystem::is_regular_file(output, missing) || !std::filesystem::equivalent(output, input, missing))
    return {};
  return fail(Errc::refused, output + " is the history itself; choose another file for the output");
}

}  // namespace ordeal::command

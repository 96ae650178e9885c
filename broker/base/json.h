// Parses JSON. The library's parser is a template that takes a second to compile at each call site, so only this module
// calls it.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

namespace ordeal {

// Throws nlohmann::json::parse_error, which gives the position of the error.
nlohmann::json parse_json(std::string_view text);

// Returns a value with is_discarded() if the text is not JSON.
nlohmann::json try_json(std::string_view text);

}  // namespace ordeal

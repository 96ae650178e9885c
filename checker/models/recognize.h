// Recognizes the model of a history from its functions and values.
#pragma once

#include <string_view>
#include <vector>

#include "checker/formats/history.h"

namespace ordeal::models {

// Returns the names of the models that fit. There are several only if the history cannot tell them apart.
std::vector<std::string_view> fitting_models(const formats::History& history);

}  // namespace ordeal::models

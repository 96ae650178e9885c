// Chooses the directory in which a simulated run is stored. Nothing outside `--out` is written, and only the files of
// an earlier simulated run are deleted.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace ordeal::sim {

// Turns any text, such as a scenario's name, into one visible path component. Ordinary names stay as they are.
std::string directory_name(std::string_view text);

// Returns a directory in `out` that holds no results. It is `name` if that is new, empty or an earlier simulated run,
// whose results are deleted. If `name` is anything else, it is left alone, and `name.2`, `name.3`, ... are tried.
Result<std::string> prepare_store_place(const std::string& out, const std::string& name);

}  // namespace ordeal::sim

// Replaces this process with ordeal-judge, which checks histories of operations. Both functions return only on failure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace ordeal::command {

Error run_judge(std::vector<std::string> arguments);

// `text` was read from `path`. A pipe cannot be read again, so its text becomes the standard input.
Error run_judge_on(const std::string& path, std::string_view text, std::vector<std::string> arguments);

}  // namespace ordeal::command

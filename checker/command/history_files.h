// Loads the history of a trial from files that are named on the command line, without a run directory.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "workloads/history/history.h"

namespace ordeal::command {

// Reads several binary files or one file of JSON lines; the content decides which. Each may be compressed or a pipe.
// The text of a history of operations goes to `operations`, whose error is returned.
Result<history::History> load_history_files(const std::vector<std::string>& paths,
                                            const std::function<Error(std::string_view text)>& operations);

}  // namespace ordeal::command

// Several workloads beside one another on one client host: each has topics, clients and a rate of its own, and all of
// them write one history.
#pragma once

#include <string>
#include <vector>

#include "workloads/config/config.h"

namespace ordeal::workload {

struct Part {
  std::string workload;
  LogConfig config;  // that of the whole, but for what the part says otherwise
};

// From the file's `parts`: a list of objects with a `workload` and the fields that differ. Whatever it found out about
// brokers and clients so far goes along. A part's topics are among those of the whole, which are created and audited.
Result<std::vector<Part>> read_parts(const LogConfig& config, const std::string& where,
                                     const std::vector<std::string>& sections);

}  // namespace ordeal::workload

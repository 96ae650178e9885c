// What every history file of the log workload says of its client, whichever client it is.
#pragma once

#include <string>

#include "workloads/config/config.h"
#include "workloads/history/history.h"

namespace ordeal::workload {

// Value ids are the writer's business: a header from here sends nothing (value_stride 0).
history::Header client_header(const LogConfig& config, const std::string& writer, const std::string& client_kind,
                              const std::string& client_version);
// Makes it the header of sender `index` of the `senders` of this host: which value ids are its own.
void give_values(history::Header& header, const LogConfig& config, std::int32_t index, std::int32_t senders);

}  // namespace ordeal::workload

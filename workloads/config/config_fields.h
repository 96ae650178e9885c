// The fields of workload.json, for those who read it: the file as a whole, and its parts.
#pragma once

#include "workloads/config/config.h"
#include "workloads/config/fields.h"

namespace ordeal::workload {

const fields::Table<LogConfig>& config_fields();
Status check_config(const LogConfig& config, const std::string& where);  // what must hold between fields

}  // namespace ordeal::workload

// The fields of workload.json, for those who read it: the file as a whole, and its parts.
#pragma once

#include "workloads/config/config.h"
#include "workloads/config/fields.h"

namespace ordeal::workload {

fields::Table<LogConfig> config_fields(const std::vector<std::string>& sections);
Status check_config(const LogConfig& config, const std::string& where);  // what must hold between fields

}  // namespace ordeal::workload

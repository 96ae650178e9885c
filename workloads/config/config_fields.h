// The fields of workload.json, for those who read it: the file as a whole, and its parts.
#pragma once

#include "workloads/config/config.h"
#include "workloads/config/fields.h"

namespace ordeal::workload {

fields::Table<LogConfig> config_fields(const std::vector<std::string>& sections);
Status check_config(const LogConfig& config, const std::string& where);  // what must hold between fields

// A workload's own section of the file; the defaults if there is none.
template <class C>
Result<C> read_section(const LogConfig& config, const std::string& name, const fields::Table<C>& table,
                       const std::string& where) {
  C own;
  const auto section = config.sections.find(name);
  if (section != config.sections.end()) ORDEAL_TRY(fields::read(own, section->second, table, where + ": " + name));
  return own;
}

}  // namespace ordeal::workload

#include "workloads/register/config.h"

#include "workloads/config/config_fields.h"

namespace ordeal::workload {

Result<RegisterConfig> read_register_config(const LogConfig& config, const std::string& where) {
  using C = RegisterConfig;
  using fields::number;
  using fields::text;
  const fields::Table<C> table{
      {"group", text(&C::group)},
      {"workers", number(&C::workers, 0, 100)},
      {"registers", number(&C::registers, 1, 1000)},
      {"commit_share", number(&C::commit_share, 0, 1)},
      {"pause_ms", number(&C::pause_ms, 0, 60000)},
      {"crash_every_s", number(&C::crash_every_s, 0, 1e6)},
      {"back_after_s", number(&C::back_after_s, 0, 3600)},
  };
  return read_section<C>(config, "register", table, where);
}

}  // namespace ordeal::workload

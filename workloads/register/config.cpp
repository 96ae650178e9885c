#include "workloads/register/config.h"

#include "workloads/config/fields.h"

namespace ordeal::workload {
namespace {

const fields::Table<RegisterConfig>& register_table() {
  using C = RegisterConfig;
  using fields::number;
  using fields::text;
  static const fields::Table<C> all{
      {"group", text(&C::group)},
      {"workers", number(&C::workers, 0, 100)},
      {"registers", number(&C::registers, 1, 1000)},
      {"commit_share", number(&C::commit_share, 0, 1)},
      {"pause_ms", number(&C::pause_ms, 0, 60000)},
      {"crash_every_s", number(&C::crash_every_s, 0, 1e6)},
      {"back_after_s", number(&C::back_after_s, 0, 3600)},
  };
  return all;
}

}  // namespace

Result<RegisterConfig> read_register_config(const LogConfig& config, const std::string& where) {
  RegisterConfig reg;
  const auto section = config.sections.find("register");
  if (section != config.sections.end())
    ORDEAL_TRY(fields::read(reg, section->second, register_table(), where + ": register"));
  return reg;
}

}  // namespace ordeal::workload

#include "workloads/group/config.h"

#include "workloads/config/config_fields.h"

namespace ordeal::workload {

Result<GroupConfig> read_group_config(const LogConfig& config, const std::string& where) {
  using C = GroupConfig;
  using fields::choice;
  using fields::number;
  using fields::text;
  const fields::Table<C> table{
      {"group", text(&C::group)},
      {"workers", number(&C::workers, 0, 100)},
      {"poll_max", number(&C::poll_max, 1, 10000)},
      {"static_share", number(&C::static_share, 0, 1)},
      {"commit_share", number(&C::commit_share, 0, 1)},
      {"fetch_share", number(&C::fetch_share, 0, 1)},
      {"protocol", choice(&C::protocol, {"classic", "consumer", "mixed"})},
      {"assignor", choice(&C::assignor, {"range", "roundrobin", "cooperative-sticky"})},
      {"session_timeout_ms", number(&C::session_timeout_ms, 1000, 1800000)},
      {"max_poll_ms", number(&C::max_poll_ms, 0, 1800000)},
      {"leave_every_s", number(&C::leave_every_s, 0, 1e6)},
      {"crash_every_s", number(&C::crash_every_s, 0, 1e6)},
      {"back_after_s", number(&C::back_after_s, 0, 3600)},
      {"slow_every_s", number(&C::slow_every_s, 0, 1e6)},
      {"slow_s", number(&C::slow_s, 0, 3600)},
  };
  return read_section<C>(config, "group", table, where);
}

}  // namespace ordeal::workload

#include "workloads/group/config.h"

#include "workloads/config/fields.h"

namespace ordeal::workload {
namespace {

const fields::Table<GroupConfig>& group_table() {
  using C = GroupConfig;
  using fields::choice;
  using fields::number;
  using fields::text;
  static const fields::Table<C> all{
      {"group", text(&C::group)},
      {"workers", number(&C::workers, 0, 100)},
      {"poll_max", number(&C::poll_max, 1, 10000)},
      {"static_share", number(&C::static_share, 0, 1)},
      {"commit_share", number(&C::commit_share, 0, 1)},
      {"fetch_share", number(&C::fetch_share, 0, 1)},
      {"assignor", choice(&C::assignor, {"range", "roundrobin", "cooperative-sticky"})},
      {"session_timeout_ms", number(&C::session_timeout_ms, 1000, 1800000)},
      {"leave_every_s", number(&C::leave_every_s, 0, 1e6)},
      {"crash_every_s", number(&C::crash_every_s, 0, 1e6)},
      {"back_after_s", number(&C::back_after_s, 0, 3600)},
      {"slow_every_s", number(&C::slow_every_s, 0, 1e6)},
      {"slow_s", number(&C::slow_s, 0, 3600)},
  };
  return all;
}

}  // namespace

Result<GroupConfig> read_group_config(const LogConfig& config, const std::string& where) {
  GroupConfig group;
  const auto section = config.sections.find("group");
  if (section != config.sections.end()) ORDEAL_TRY(fields::read(group, section->second, group_table(), where + ": group"));
  return group;
}

}  // namespace ordeal::workload

// What a `group` workload is told to do: the `group` object of workload.json (docs/formats/workload.md).
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

struct GroupConfig {
  std::string group = "group";
  std::int32_t workers = 3;  // members of this host
  std::int32_t poll_max = 200;
  double static_share = 0.3;  // of the members have a group.instance.id
  double commit_share = 0.5;  // of the polls with records are followed by a commit
  double fetch_share = 0.05;  // of the polls are followed by a look at what is committed
  std::string protocol = "classic";  // or consumer (KIP-848); mixed: each life of a member draws one
  std::string assignor = "range";
  std::int32_t session_timeout_ms = 6000;
  std::int32_t max_poll_ms = 0;  // max.poll.interval.ms; 0: as the session
  double leave_every_s = 45;  // a member leaves in order, on average; 0: never
  double crash_every_s = 90;
  double back_after_s = 3;
  double slow_every_s = 90;
  double slow_s = 12;
};

Result<GroupConfig> read_group_config(const LogConfig& config, const std::string& where);

}  // namespace ordeal::workload

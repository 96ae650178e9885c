// What a `share` workload is told to do: the `share` object of workload.json (docs/formats/workload.md).
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

struct ShareConfig {
  std::string group = "share";
  std::int32_t workers = 3;  // members of this host
  std::int32_t session_timeout_ms = 6000;
  std::int32_t lock_ms = 3000;
  std::int32_t delivery_limit = 5;
  std::int32_t lowered_limit = 0;  // what a member makes of it after `lower_after_s`; 0: it stays
  double lower_after_s = 10;
  std::int32_t poll_max = 200;
  double exact_share = 0.3;     // of the members take no more than `poll_max`, though that cuts a batch
  double release_share = 0.02;  // of the deliveries
  double reject_share = 0.01;
  double poison_share = 0.001;  // of the records are released every time
  double linger_share = 0.005;  // of the polls with records are worked on for up to a lock's time
  double leave_every_s = 45;    // a member leaves in order, on average; 0: never
  double crash_every_s = 45;
  double back_after_s = 3;
  double slow_every_s = 45;
  double slow_s = 8;
};

Result<ShareConfig> read_share_config(const LogConfig& config, const std::string& where);

}  // namespace ordeal::workload

// The configuration of a `share` workload: the `share` object of workload.json (docs/formats/workload.md).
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
  std::int32_t lowered_limit = 0;  // the delivery limit after `lower_after_s`; 0: unchanged
  double lower_after_s = 10;
  std::int32_t poll_max = 200;
  double exact_share = 0.3;     // the fraction of members that split a batch to stay within `poll_max`
  double release_share = 0.02;  // the fraction of deliveries
  double reject_share = 0.01;
  double poison_share = 0.001;  // the fraction of records that are always released
  double linger_share = 0.005;  // the fraction of non-empty polls processed for up to the lock duration
  double leave_every_s = 45;    // the mean time until a member leaves cleanly; 0: never
  double crash_every_s = 45;
  double back_after_s = 3;
  double slow_every_s = 45;
  double slow_s = 8;
};

Result<ShareConfig> read_share_config(const LogConfig& config, const std::string& where);

}  // namespace ordeal::workload

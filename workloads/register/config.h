// What a `register` workload is told to do: the `register` object of workload.json (docs/formats/workload.md).
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

struct RegisterConfig {
  std::string group = "register";
  std::int32_t workers = 2;       // clients of this host
  std::int32_t registers = 3;     // partitions whose committed offsets they share, the first of the topics
  double commit_share = 0.4;      // of the operations; the others ask for what is committed
  std::int32_t pause_ms = 20;     // between two operations of a client, on average
  double crash_every_s = 20;      // a client is replaced by another, on average; 0: never
  double back_after_s = 1;
};

Result<RegisterConfig> read_register_config(const LogConfig& config, const std::string& where);

}  // namespace ordeal::workload

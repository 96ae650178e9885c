// What a `txn` workload is told to do: the `txn` object of workload.json (docs/formats/workload.md).
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

struct TxnConfig {
  std::string group = "txn";
  std::int32_t workers = 2;        // clients of this host, each with a transactional id of its own
  std::int32_t length_max = 4;     // sends and polls of one transaction
  std::int32_t poll_max = 50;      // records of one poll
  std::int32_t poll_wait_ms = 20;  // longest wait of one poll: a transaction is short
  double poll_share = 0.4;         // of the steps; the rest are sends
  double await_share = 0;          // of the sends wait for their outcome before the next step
  double abort_share = 0.06;       // of the transactions are aborted by choice
  double subscribe_share = 0.5;    // of a client's lives it is a member of the group; the others choose partitions
  double reassign_every_s = 8;     // a client that chooses chooses anew, on average; 0: never
  std::string assignor = "range";
  std::int32_t session_timeout_ms = 6000;
  std::int32_t transaction_timeout_ms = 8000;
  double crash_every_s = 40;
  double back_after_s = 2;
  double slow_every_s = 60;
  double slow_s = 9;
};

Result<TxnConfig> read_txn_config(const LogConfig& config, const std::string& where);

}  // namespace ordeal::workload

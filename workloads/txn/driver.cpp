#include "workloads/txn/driver.h"

#include "workloads/host/client_plan.h"
#include "workloads/txn/client.h"

namespace ordeal::workload {

HostPlan txn_plan(const LogConfig& config, const TxnConfig& txn, client::ClientFamily& family, const std::string& host,
                  Progress& progress) {
  HostPlan plan = client_plan<TxnClient>(config, txn, family, host, progress);
  plan.header["transaction.timeout.ms"] = std::to_string(txn.transaction_timeout_ms);
  plan.worker = "client";
  plan.drain_s = kFirstWord_s;
  return plan;
}

}  // namespace ordeal::workload

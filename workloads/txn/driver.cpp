// The `txn` workload of one client host: clients with transactions, and consumers that read everything beside them.
#include "workloads/host/client_plan.h"
#include "workloads/txn/client.h"

namespace ordeal::workload {
namespace {

HostPlan txn_plan(const LogConfig& config, const TxnConfig& txn, client::ClientFamily& family, const std::string& host,
                  Progress& progress) {
  HostPlan plan = client_plan<TxnClient>(config, txn, family, host, progress);
  plan.header["transaction.timeout.ms"] = std::to_string(txn.transaction_timeout_ms);
  plan.worker = "client";
  plan.drain_s = kFirstWord_s;
  return plan;
}

Result<Workers> read_txn(LogConfig& config, const std::string& where) {
  const auto own = read_txn_config(config, where);
  if (!own) return fail(own.error());
  Workers workers = workers_of(config, *own, txn_plan);
  workers.send = true;
  workers.longest_rest_s = own->slow_every_s > 0 ? own->slow_s : 0;
  return workers;
}

void modest_txn(LogConfig& config, nlohmann::json& section) {
  section = modest_members();
  section["transaction_timeout_ms"] = 4000;
  config.producers = 0;
  config.rate = 30;  // transactions
}

void draw_txn(const Random& world, LogConfig& config, nlohmann::json& section) {
  Random random = world.fork("transactions");
  config.producers = random.chance(1, 4) ? 1 : 0;  // plain records between those of transactions
  config.rate = one_of(random, {10, 20, 40, 60});
  section["length_max"] = one_of(random, {1, 3, 4, 8});
  section["poll_share"] = one_of(random, {0.3, 0.4, 0.6});  // who polls too seldom is thrown out of its group
  section["abort_share"] = one_of(random, {0.0, 0.06, 0.3});
  section["subscribe_share"] = one_of(random, {0.0, 0.5, 1.0});
}

}  // namespace

extern const WorkloadKind kTxnWorkload{
    .name = "txn", .about = "run transactions that mix sends and polls",
    .read = read_txn, .modest = modest_txn, .odds = 3, .generate = draw_txn, .requests = "transactions"};

}  // namespace ordeal::workload

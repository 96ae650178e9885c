// The `register` workload of one client host: clients that share the committed offsets of one group.
#include "workloads/host/client_plan.h"
#include "workloads/register/client.h"

namespace ordeal::workload {
namespace {

HostPlan register_plan(const LogConfig& config, const RegisterConfig& reg, client::ClientFamily& family,
                       const std::string& host, Progress& progress) {
  HostPlan plan = client_plan<RegisterClient>(config, reg, family, host, progress);
  plan.worker = "client";
  plan.workers_send = false;
  return plan;
}

Result<Workers> read_register(LogConfig& config, const std::string& where) {
  const auto own = read_register_config(config, where);
  if (!own) return fail(own.error());
  return workers_of(config, *own, register_plan);
}

void modest_register(LogConfig&, nlohmann::json& section) {
  section = {{"workers", 3}, {"crash_every_s", 10}};
}

void draw_register(const Random& world, LogConfig&, nlohmann::json& section) {
  Random random = world.fork("registers");
  section["registers"] = random.between(1, 3);
  section["commit_share"] = one_of(random, {0.2, 0.4, 0.7});
  section["pause_ms"] = one_of(random, {5, 20, 100});
  section["crash_every_s"] = one_of(random, {0, 5, 20});
}

}  // namespace

extern const WorkloadKind kRegisterWorkload{
    .name = "register", .about = "commit and fetch the offsets of one group concurrently",
    .read = read_register, .modest = modest_register, .odds = 1, .generate = draw_register, .requests = "groups"};

}  // namespace ordeal::workload

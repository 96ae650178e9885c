// The `group` workload of one client host: producers fill the topic, members of one group read it.
#include "workloads/group/member_loop.h"
#include "workloads/host/client_plan.h"

namespace ordeal::workload {
namespace {

HostPlan group_plan(const LogConfig& config, const GroupConfig& group, client::ClientFamily& family,
                    const std::string& host, Progress& progress) {
  HostPlan plan = client_plan<MemberLoop>(config, group, family, host, progress);
  plan.worker = "member";
  plan.drain_s = progress.demands ? 2 * kFirstWord_s : kFirstWord_s;
  plan.workers_send = false;
  return plan;
}

Result<Workers> read_group(LogConfig& config, const std::string& where) {
  const auto own = read_group_config(config, where);
  if (!own) return fail(own.error());
  return workers_of(config, *own, group_plan);
}

void modest_group(LogConfig&, nlohmann::json& section) {
  section = modest_members();
  section.update({{"leave_every_s", 20}, {"poll_max", 50}, {"fetch_share", 0.1}});
}

void draw_group(const Random& world, LogConfig&, nlohmann::json& section) {
  Random random = world.fork("members");
  section["leave_every_s"] = one_of(random, {0, 8, 20, 40});
  section["static_share"] = one_of(random, {0.0, 0.3, 1.0});
  section["commit_share"] = one_of(random, {0.2, 0.5, 1.0});
  section["poll_max"] = one_of(random, {1, 20, 50, 200});
}

}  // namespace

extern const WorkloadKind kGroupWorkload{
    .name = "group", .about = "consume with one group whose members join and leave",
    .read = read_group, .modest = modest_group, .odds = 2, .generate = draw_group, .requests = "groups"};

}  // namespace ordeal::workload

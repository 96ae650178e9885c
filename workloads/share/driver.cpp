// The `share` workload of one client host: producers fill the topic, and the members of one share group consume it.
#include "workloads/history/shares.h"
#include "workloads/host/client_plan.h"
#include "workloads/share/sharer_loop.h"

namespace ordeal::workload {
namespace {

HostPlan share_plan(const LogConfig& config, const ShareConfig& share, client::ClientFamily& family,
                    const std::string& host, Progress& progress) {
  HostPlan plan = client_plan<SharerLoop>(config, share, family, host, progress);
  plan.header = {{history::kShareGroup, share.group},
                 {history::kShareLock, std::to_string(share.lock_ms)},
                 {history::kShareLimit, std::to_string(share.delivery_limit)},
                 {history::kShareSession, std::to_string(share.session_timeout_ms)},
                 {history::kShareReportsLosses, family.kind() == "native" ? "true" : "false"}};
  plan.worker = "sharer";
  plan.drain_s = kDrainMaxS;
  plan.workers_send = false;
  return plan;
}

Result<Workers> read_share(LogConfig& config, const std::string& where) {
  const auto own = read_share_config(config, where);
  if (!own) return fail(own.error());
  config.share_groups[own->group] = {{"share.auto.offset.reset", "earliest"},
                                     {"share.isolation.level", config.isolation},
                                     {history::kShareLock, std::to_string(own->lock_ms)},
                                     {history::kShareLimit, std::to_string(own->delivery_limit)},
                                     {history::kShareSession, std::to_string(own->session_timeout_ms)}};
  Workers workers = workers_of(config, *own, share_plan);
  workers.group.topics.clear();  // it commits no offsets
  return workers;
}

void modest_share(LogConfig& /*config*/, nlohmann::json& section) {
  section = modest_members();
  section.update({{"lock_ms", 2000},
                  {"leave_every_s", 20},
                  {"poll_max", 20},
                  {"release_share", 0.05},
                  {"poison_share", 0.01},
                  {"linger_share", 0.02}});
}

void generate_share(const Random& world, LogConfig& /*config*/, nlohmann::json& section) {
  Random random = world.fork("sharers");
  section["lock_ms"] = random.between(1000, 4000);
  section["delivery_limit"] = one_of(random, {2, 3, 5, 10, 10});
  section["poll_max"] = one_of(random, {5, 20, 50, 200});
  section["exact_share"] = one_of(random, {0.0, 0.5, 1.0});
  section["release_share"] = one_of(random, {0.0, 0.02, 0.1, 0.3});
  section["poison_share"] = one_of(random, {0.0, 0.0, 0.01});
  section["linger_share"] = one_of(random, {0.0, 0.02, 0.1, 0.3});
  section["leave_every_s"] = one_of(random, {0, 8, 20, 40});
  if (section["delivery_limit"] > 3 && random.chance(1, 3))
    section.update({{"lowered_limit", random.between(2, 3)}, {"lower_after_s", random.between(2, 15)}});
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): a constant, as the other workloads' are
extern const WorkloadKind kShareWorkload{.name = "share",
                                         .about = "consume with one share group whose members join and leave",
                                         .read = read_share,
                                         .modest = modest_share,
                                         .odds = 2,
                                         .generate = generate_share,
                                         .requests = "shares"};

}  // namespace ordeal::workload

#include "workloads/audit/spoken.h"

#include <algorithm>

#include "workloads/recording/native.h"

namespace ordeal::workload {

namespace {

constexpr Duration kPatience = 10s;
constexpr Duration kAnswer = 2s;  // of one round
constexpr Duration kPause = 100ms;

SpokenVersions spoken_by(const client::Speaks& client, const Result<std::vector<client::ApiRanges>>& brokers) {
  if (!client.unknown.empty()) return {{}, client.unknown};
  if (!brokers) return {{}, brokers.error().text};
  return {client::common_versions(client.apis, *brokers), {}};
}

}  // namespace

env::Task<> learn_versions(env::Env& env, LogConfig* config, std::string kind, client::Speaks speaks) {
  const Instant until = env.scheduler.now() + kPatience;
  Result<std::vector<client::ApiRanges>> brokers = fail(Errc::unreachable, "no broker was contacted");
  while (!brokers && env.scheduler.now() < until) {
    std::vector<Endpoint> asked = config->bootstrap;
    brokers = co_await client::ask_brokers(env, std::move(asked), env.scheduler.now() + kAnswer);
    if (!brokers) co_await env.scheduler.sleep_for(kPause);
  }
  config->spoken["native"] = spoken_by(client::native_speaks(), brokers);
  if (kind != "native") config->spoken[kind] = spoken_by(speaks, brokers);
  // What the cluster has agreed on beyond that; a broker that does not tell has agreed on nothing.
  auto cluster = std::make_unique<client::NativeCluster>(env, native_cluster_options(*config, "features"));
  const Status asked = co_await cluster->refresh(env.scheduler.now() + kAnswer);
  if (asked) config->transaction_version = std::max<std::int32_t>(1, cluster->finalized_feature("transaction.version"));
  cluster->close();
}

}  // namespace ordeal::workload

// The commands `balance`, which plans moves, and `move`, which makes one for a fault.
#include "workloads/script/moves.h"

#include <fmt/format.h>

#include <iostream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "broker/balance/balance.h"
#include "broker/base/json.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"

namespace ordeal::program {
namespace {

TopicPartition partition_in(const nlohmann::json& row) {
  return {row.at("topic").get<std::string>(), row.at("partition").get<PartitionId>()};
}

int bad_usage(std::string_view why) {
  fmt::print(stderr, "{}\n", why);
  return kExitUsage;
}

}  // namespace

int run_balance() try {
  const nlohmann::json given = parse_json(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  balance::Layout layout;
  for (const auto& broker : given.at("brokers")) layout.racks[broker.at("id").get<NodeId>()] = broker.value("rack", "");
  for (const auto& row : given.at("partitions"))
    layout.replicas[partition_in(row)] = row.at("replicas").get<std::vector<NodeId>>();
  const Result<balance::Replicas> moves = balance::plan_moves(layout);
  if (!moves) return bad_usage(moves.error().text);
  nlohmann::json rows = nlohmann::json::array();
  for (const auto& [at, replicas] : *moves)
    rows.push_back({{"topic", at.topic}, {"partition", at.partition}, {"replicas", replicas}});
  say({{"partitions", rows}});
  return 0;
} catch (const nlohmann::json::exception& error) {
  return bad_usage(error.what());
}

int run_move(const std::string& bootstrap, const std::string& wanted) try {
  const nlohmann::json given = parse_json(wanted);
  const TopicPartition at = partition_in(given);
  const nlohmann::json cluster_file{{"run_id", "move"}, {"bootstrap", bootstrap}, {"topics", {{{"name", at.topic}}}}};
  const Result<workload::LogConfig> config = workload::parse_config(cluster_file.dump(), "move");
  if (!config) return bad_usage(config.error().text);
  const auto back_to = given.value("replicas", std::vector<NodeId>());
  const NodeId from = given.value("from", kNoNode);
  const NodeId to = given.value("to", kNoNode);
  const std::chrono::milliseconds within(given.at("within_ms").get<std::int64_t>());
  using Before = Result<std::vector<NodeId>>;
  EnvThread world;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines,cppcoreguidelines-avoid-reference-coroutine-parameters):
  // run() waits
  const auto act = [&](env::Env& env) -> env::Task<Before> {
    client::NativeCluster cluster(env,
                                  {.bootstrap = config->bootstrap, .client_id = "mover", .connect_timeout = 500ms});
    const Instant deadline = env.scheduler.now() + within;
    Before before;
    if (back_to.empty()) {
      before = co_await workload::move_replica(&cluster, at, from, to, deadline);
    } else if (const Status back = co_await workload::move_back(&cluster, at, back_to, deadline); !back) {
      before = fail(back.error());
    }
    cluster.close();
    co_return before;
  };
  const auto before = world.run<Before>(act, [] {});
  say(before ? nlohmann::json{{"before", *before}} : nlohmann::json{{"unmet", before.error().text}});
  return before ? 0 : kExitUnproven;
} catch (const nlohmann::json::exception& error) {
  return bad_usage(error.what());
}

}  // namespace ordeal::program

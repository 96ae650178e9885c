// The commands `balance`, which plans reassignments, and `move`, which performs one for a fault.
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

struct WantedMove {
  TopicPartition at;
  NodeId from = kNoNode;
  NodeId to = kNoNode;
  std::vector<NodeId> back_to;  // instead of those two
  Duration within{};
};
using ReplicasBefore = Result<std::vector<NodeId>>;

env::Task<ReplicasBefore> make_move(env::Env* env, std::vector<Endpoint> bootstrap, WantedMove move) {
  client::NativeCluster cluster(*env,
                                {.bootstrap = std::move(bootstrap), .client_id = "mover", .connect_timeout = 500ms});
  const Instant deadline = env->scheduler.now() + move.within;
  ReplicasBefore before;
  if (move.back_to.empty()) {
    before = co_await workload::move_replica(&cluster, move.at, move.from, move.to, deadline);
  } else if (const Status back = co_await workload::move_back(&cluster, move.at, move.back_to, deadline); !back) {
    before = fail(back.error());
  }
  cluster.close();
  co_return before;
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
  const WantedMove move{at, given.value("from", kNoNode), given.value("to", kNoNode),
                        given.value("replicas", std::vector<NodeId>()),
                        std::chrono::milliseconds(given.at("within_ms").get<std::int64_t>())};
  EnvThread world;
  const auto before =
      world.run<ReplicasBefore>([&](env::Env& env) { return make_move(&env, config->bootstrap, move); }, [] {});
  say(before ? nlohmann::json{{"before", *before}} : nlohmann::json{{"unmet", before.error().text}});
  return before ? 0 : kExitUnproven;
} catch (const nlohmann::json::exception& error) {
  return bad_usage(error.what());
}

}  // namespace ordeal::program

// The commands `balance`, which plans reassignments, and `move`, which sends the request of an administrative fault.
#include "workloads/script/moves.h"

#include <fmt/format.h>

#include <iostream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "broker/balance/balance.h"
#include "broker/base/json.h"
#include "workloads/log/growth.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"
#include "workloads/script/changes.h"
#include "workloads/script/membership.h"

namespace ordeal::program {
namespace {

TopicPartition partition_in(const nlohmann::json& row) {
  return {row.at("topic").get<std::string>(), row.at("partition").get<PartitionId>()};
}

balance::Replicas replicas_in(const nlohmann::json& rows) {
  balance::Replicas replicas;
  for (const auto& row : rows) replicas[partition_in(row)] = row.at("replicas").get<std::vector<NodeId>>();
  return replicas;
}

nlohmann::json rows_of(const balance::Replicas& assignment) {
  nlohmann::json rows = nlohmann::json::array();
  for (const auto& [at, replicas] : assignment)
    rows.push_back({{"topic", at.topic}, {"partition", at.partition}, {"replicas", replicas}});
  return rows;
}

std::string standard_input() { return {std::istreambuf_iterator<char>(std::cin), {}}; }

int bad_usage(std::string_view why) {
  fmt::print(stderr, "{}\n", why);
  return kExitUsage;
}

template <class T>
Result<nlohmann::json> as_json(const Result<T>& result) {
  if (!result) return fail(result.error());
  return nlohmann::json(*result);
}

env::Task<Result<nlohmann::json>> change_cluster(client::NativeCluster* cluster, const nlohmann::json* given,
                                                 Instant deadline) {
  if (given->contains("grow")) co_return as_json(co_await workload::grow_by_one(cluster, given->at("grow"), deadline));
  if (given->contains("voters")) {
    co_return as_json(co_await workload::change_voters(cluster, given->at("voters"), given->at("remove"),
                                                       given->at("minimum"), deadline));
  }
  if (given->contains("drain")) {
    const auto before = co_await workload::drain_brokers(cluster, given->at("drain"), deadline);
    if (!before) co_return fail(before.error());
    co_return rows_of(*before);
  }
  if (given->contains("assignment")) {
    ORDEAL_CO_TRY(co_await workload::move_back(cluster, replicas_in(given->at("assignment")), deadline));
  } else {
    for (const NodeId node : given->at("unregister"))
      ORDEAL_CO_TRY(co_await workload::unregister_broker(cluster, node, deadline));
  }
  co_return nlohmann::json::array();
}

// Each request returns the state that it has replaced.
env::Task<Result<nlohmann::json>> send_request(client::NativeCluster* cluster, const nlohmann::json* given) {
  const Instant deadline =
      cluster->env().scheduler.now() + std::chrono::milliseconds(given->at("within_ms").get<std::int64_t>());
  if (!given->contains("topic")) co_return co_await change_cluster(cluster, given, deadline);
  if (given->contains("set")) {
    workload::TopicOverrides wanted;
    for (const auto& item : given->at("set").items()) {
      wanted[item.key()] = item.value().is_null() ? std::nullopt : std::optional(item.value().get<std::string>());
    }
    const auto before = co_await workload::change_settings(cluster, given->at("topic"), wanted, deadline);
    if (!before) co_return fail(before.error());
    nlohmann::json found;
    for (const auto& [name, value] : *before) found[name] = value ? nlohmann::json(*value) : nlohmann::json();
    co_return found;
  }
  const TopicPartition at = partition_in(*given);
  if (given->contains("elect")) {
    co_return as_json(co_await workload::elect_leader(cluster, at, given->at("elect") == "unclean", deadline));
  }
  if (given->contains("delete")) co_return as_json(co_await workload::delete_older_half(cluster, at, deadline));
  if (given->contains("replicas")) {
    ORDEAL_CO_TRY(co_await workload::move_back(cluster, replicas_in(nlohmann::json::array({*given})), deadline));
    co_return nlohmann::json::array();
  }
  co_return as_json(co_await workload::move_replica(cluster, at, given->value("from", kNoNode),
                                                    given->value("to", kNoNode), deadline));
}

env::Task<Result<nlohmann::json>> connect_and_send(env::Env* env, std::vector<Endpoint> bootstrap,
                                                   const nlohmann::json* given) {
  client::NativeCluster cluster(*env,
                                {.bootstrap = std::move(bootstrap), .client_id = "mover", .connect_timeout = 500ms});
  Result<nlohmann::json> before;
  try {
    before = co_await send_request(&cluster, given);
  } catch (const nlohmann::json::exception& error) {
    before = fail(Errc::invalid_argument, error.what());
  }
  cluster.close();
  co_return before;
}

}  // namespace

int run_balance() try {
  const nlohmann::json given = parse_json(standard_input());
  balance::Layout layout;
  for (const auto& broker : given.at("brokers")) layout.racks[broker.at("id").get<NodeId>()] = broker.value("rack", "");
  layout.replicas = replicas_in(given.at("partitions"));
  const Result<balance::Replicas> moves = balance::plan_moves(layout);
  if (!moves) return bad_usage(moves.error().text);
  say({{"partitions", rows_of(*moves)}});
  return 0;
} catch (const nlohmann::json::exception& error) {
  return bad_usage(error.what());
}

int run_move(const std::string& bootstrap, const std::string& wanted) try {
  const nlohmann::json given = parse_json(wanted == "-" ? standard_input() : wanted);
  const nlohmann::json cluster_file{
      {"run_id", "move"}, {"bootstrap", bootstrap}, {"topics", {{{"name", given.value("topic", "any")}}}}};
  const Result<workload::LogConfig> config = workload::parse_config(cluster_file.dump(), "move");
  if (!config) return bad_usage(config.error().text);
  EnvThread world;
  const auto before = world.run<Result<nlohmann::json>>(
      [&](env::Env& env) { return connect_and_send(&env, config->bootstrap, &given); }, [] {});
  say(before ? nlohmann::json{{"before", *before}} : nlohmann::json{{"unmet", before.error().text}});
  return before ? 0 : kExitUnproven;
} catch (const nlohmann::json::exception& error) {
  return bad_usage(error.what());
}

}  // namespace ordeal::program

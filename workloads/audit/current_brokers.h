// Finds the brokers whose metadata is current.
//
// A broker that has lost contact with the controller can still act as the leader or coordinator that it once was. A
// final read that started from its metadata would miss every write that its successor has acknowledged.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "broker/env/env.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

struct LeaderView {
  std::map<TopicPartition, NodeId> leaders;
  std::int64_t epoch_sum = 0;  // zero if the broker reports no leader epochs
};

// Returns the brokers that have seen the most elections. Among those, it prefers the leaders that most of them name.
std::vector<Endpoint> most_current(const std::map<Endpoint, LeaderView>& views);

// Returns the bootstrap brokers that are most current, or all of them if none responds.
env::Task<std::vector<Endpoint>> find_current_brokers(env::Env* env, const LogConfig* config);

// The partitions that no broker knows. There are none unless every registered broker responds.
env::Task<std::vector<TopicPartition>> find_vanished_partitions(env::Env* env, const LogConfig* config);

}  // namespace ordeal::workload

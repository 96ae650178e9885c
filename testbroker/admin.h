// Finds and moves the leaders and coordinators of a test broker, and disturbs its groups and producers.
//
// It connects as a node does, so it needs no user's credentials, and it bypasses the proxy. Its methods throw a
// Failure.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/env/env.h"
#include "faults/requests/values.h"
#include "testbroker/options.h"

namespace ordeal::testbroker {

using requests::Values;

enum class KeyType : std::uint8_t { group, transaction };
struct Coordinated {
  std::string key;
  KeyType type;
};
struct PartitionName {
  std::string topic;
  std::int64_t number = 0;

  [[nodiscard]] std::string text() const { return topic + "/" + std::to_string(number); }
};

class Admin {
 public:
  using Available = std::function<std::map<NodeId, Endpoint>()>;  // the nodes that are running and not isolated

  Admin(env::Env& env, Available available) : env_(env), available_(std::move(available)) {}

  env::Task<json> topic_names();  // by id; it leaves out what it cannot find
  // An existing topic with the same number of partitions is left unchanged.
  env::Task<> create_topics(Topics topics);
  // Waits until the available nodes are in the ISRs of all partitions that have an available leader.
  env::Task<> await_in_sync();
  env::Task<NodeId> leader(PartitionName partition);  // waits until the available nodes agree on an available one
  env::Task<NodeId> move_leader(PartitionName partition, std::optional<std::int64_t> to);
  env::Task<PartitionName> partition_of(Coordinated coordinated);
  env::Task<> rebalance(std::string group);
  env::Task<> fence(std::string transactional_id);

 private:
  class Retries;

  env::Task<Values> agreed_state(PartitionName partition);
  env::Task<> await_topics(Topics topics);
  env::Task<bool> remove_streams_members(PartitionName coordinator, std::string group);  // false if there are none
  env::Task<> join_and_leave(PartitionName coordinator, std::string group);
  env::Task<Values> describe_group(PartitionName coordinator, std::string group);
  env::Task<std::vector<Values>> views();  // the metadata of each available node
  // Repeats a request at the partition's leader, or at any node, until it has no retriable error.
  env::Task<Values> call(std::optional<PartitionName> at, requests::Request request, std::string expected_errors = "");
  env::Task<std::unique_ptr<env::Stream>> send(NodeId node, requests::Request request);
  env::Task<Values> exchange(NodeId node, requests::Request request);
  [[nodiscard]] NodeId any_node() const;

  env::Env& env_;
  Available available_;
};

}  // namespace ordeal::testbroker

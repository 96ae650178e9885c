#include "testbroker/admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "broker/coord/placement.h"
#include "broker/wire/error_codes.h"
#include "faults/requests/words.h"

namespace ordeal::testbroker {
namespace {

using requests::first_error;
using requests::Request;

constexpr Duration kTimeout = 30s;
constexpr Duration kRetryInterval = 5ms;
constexpr std::int32_t kResponseMax = 100 << 20;
constexpr std::string_view kErrorsOfBadTopics =
    "INVALID_TOPIC_EXCEPTION INVALID_PARTITIONS INVALID_REPLICATION_FACTOR INVALID_CONFIG INVALID_REQUEST "
    "POLICY_VIOLATION";

Request request_of(const char* api, std::int16_t version, Values body) {
  return {requests::api_named(api), version, 1, "ordeal", std::move(body)};
}

Values list_of(Values element) { return Values::array({std::move(element)}); }

bool is_retriable(const std::string& error) {
#define ORDEAL_IF_RETRIABLE(enumerator, name, code, retriable) \
  if ((retriable) && error == (name)) return true;
  ORDEAL_KAFKA_ERRORS(ORDEAL_IF_RETRIABLE)
#undef ORDEAL_IF_RETRIABLE
  return false;
}

bool has(const Values& list, NodeId node) { return std::ranges::count(list, Values(node)) > 0; }

// Returns null if the topic is unknown.
Values partitions_in(const Values& view, const std::string& topic) {
  for (const Values& one : view.at("Topics")) {
    if (one.at("Name") == topic) return one.at("Partitions");
  }
  return {};
}

Values state_in(const Values& view, const PartitionName& partition) {
  for (const Values& state : partitions_in(view, partition.topic)) {
    if (state.at("PartitionIndex") == partition.number) return state;
  }
  return {};
}

bool is_in_sync(const Values& view, const std::map<NodeId, Endpoint>& available) {
  const auto is_available = [&](const Values& node) { return available.contains(node.get<NodeId>()); };
  for (const auto& [node, at] : available) {
    if (std::ranges::none_of(view.at("Brokers"), [&](const Values& one) { return one.at("NodeId") == node; }))
      return false;
  }
  for (const Values& topic : view.at("Topics")) {
    for (const Values& state : topic.at("Partitions")) {
      const Values& replicas = state.at("ReplicaNodes");
      if (!is_available(state.at("LeaderId")) && !std::ranges::all_of(replicas, is_available)) continue;
      const auto lags = [&](const Values& node) { return is_available(node) && !has(state.at("IsrNodes"), node); };
      if (state.at("LeaderId") < 0 || std::ranges::any_of(replicas, lags)) return false;
    }
  }
  return true;
}

// Returns why the topics cannot be used yet, or an empty string.
std::string obstacle_in(const Values& view, std::size_t nodes, const Topics& topics) {
  if (view.at("Brokers").size() < nodes)
    return fmt::format("{} of {} brokers are registered", view["Brokers"].size(), nodes);
  for (const auto& [topic, count] : topics) {
    const Values partitions = partitions_in(view, topic);
    if (partitions.empty() || std::ranges::any_of(partitions, [](const Values& one) { return one.at("LeaderId") < 0; }))
      return topic + " has no leader";
  }
  return "";
}

}  // namespace

class Admin::Retries {
 public:
  explicit Retries(env::Scheduler& scheduler) : scheduler_(scheduler), deadline_(scheduler.now() + kTimeout) {}

  env::Task<> wait(std::string obstacle) {
    if (scheduler_.now() > deadline_) {
      throw Failure(Blame::cluster, fmt::format("after {} s, {}", kTimeout / 1s, obstacle),
                    "check that a majority of the nodes is available");
    }
    co_await scheduler_.sleep_for(kRetryInterval);
  }

 private:
  env::Scheduler& scheduler_;
  Instant deadline_;
};

env::Task<json> Admin::topic_names() {
  std::vector<Values> all;
  try {
    all = co_await views();
  } catch (const Failure& failure) {  // a node is being killed; the proxy asks again for its next message
    warn("the names of the topics were not found: " + failure.message);
  }
  json names = json::object();
  for (const Values& view : all) {
    for (const Values& topic : view.at("Topics")) names[topic.at("TopicId").get<std::string>()] = topic.at("Name");
  }
  co_return names;
}

env::Task<> Admin::create_topics(Topics topics) {
  co_await await_topics({});
  for (const auto& [name, partitions] : topics) {
    if (partitions != -1 && (partitions < 1 || partitions > std::numeric_limits<std::int32_t>::max()))
      throw usage(fmt::format("topic {}: it cannot have {} partitions", name, partitions));
    const Values wanted{{"Name", name}, {"NumPartitions", partitions}, {"ReplicationFactor", -1}};
    const Request request = request_of("CreateTopics", 5, {{"Topics", list_of(wanted)}});
    const Values response = co_await exchange(any_node(), request);
    const std::string error = first_error(response);
    if (error.empty() || error == "TOPIC_ALREADY_EXISTS") continue;
    const Values& message = response.at("Topics").at(0).at("ErrorMessage");
    throw Failure(requests::is_among(error, kErrorsOfBadTopics) ? Blame::usage : Blame::cluster,
                  fmt::format("topic {}: {}", name, message.is_string() ? message.get<std::string>() : error));
  }
  co_await await_topics(topics);
  const std::vector<Values> all = co_await views();
  for (const auto& [name, partitions] : topics) {
    const std::int64_t actual = std::ssize(partitions_in(all.front(), name));
    if (partitions == -1 || partitions == actual) continue;
    throw usage(fmt::format("topic {} already exists with {} partitions, not {}", name, actual, partitions),
                "use another name or --data directory");
  }
}

env::Task<> Admin::await_topics(Topics topics) {
  for (Retries retries(env_.scheduler);;) {
    const std::vector<Values> all = co_await views();
    std::string obstacle;
    for (std::size_t i = 0; i < all.size() && obstacle.empty(); ++i) obstacle = obstacle_in(all[i], all.size(), topics);
    if (obstacle.empty()) co_return;
    co_await retries.wait(obstacle);
  }
}

env::Task<> Admin::await_in_sync() {
  for (Retries retries(env_.scheduler);;) {
    const std::vector<Values> all = co_await views();
    if (std::ranges::all_of(all, [this](const Values& view) { return is_in_sync(view, available_()); })) co_return;
    co_await retries.wait("a replica is not in sync");
  }
}

env::Task<Values> Admin::agreed_state(PartitionName partition) {
  for (Retries retries(env_.scheduler);;) {
    std::vector<Values> states = co_await views();
    for (Values& view : states) view = state_in(view, partition);
    if (std::ranges::all_of(states, &Values::is_null))
      throw usage("the partition " + partition.text() + " does not exist", "create it with `topics`");
    const bool is_agreed = std::ranges::count(states, states[0]) == std::ssize(states);
    if (is_agreed && available_().contains(states[0].at("LeaderId"))) co_return states[0];
    co_await retries.wait(partition.text() + " has no leader");
  }
}

env::Task<NodeId> Admin::leader(PartitionName partition) {
  const Values state = co_await agreed_state(partition);
  co_return state.at("LeaderId").get<NodeId>();
}

env::Task<NodeId> Admin::move_leader(PartitionName partition, std::optional<std::int64_t> to) {
  const Values before = co_await agreed_state(partition);
  std::vector<NodeId> replicas = before.at("ReplicaNodes");
  const auto chosen = std::ranges::find_if(replicas, [&](NodeId node) {
    return available_().contains(node) && (to ? node == *to : node != before.at("LeaderId"));
  });
  if (chosen == replicas.end()) {
    const std::string missing = to ? fmt::format("available replica on node {}", *to) : "other available replica";
    throw usage(partition.text() + " has no " + missing, "its replicas are on " + before["ReplicaNodes"].dump());
  }
  std::rotate(replicas.begin(), chosen, chosen + 1);
  const Values order{{"PartitionIndex", partition.number}, {"Replicas", replicas}};
  const Values reordered{{"Name", partition.topic}, {"Partitions", list_of(order)}};
  const Request reassign = request_of("AlterPartitionReassignments", 0, {{"Topics", list_of(reordered)}});
  co_await call(std::nullopt, reassign);
  const Values elected{{"Topic", partition.topic}, {"Partitions", list_of(partition.number)}};
  const Request elect = request_of("ElectLeaders", 2, {{"TopicPartitions", list_of(elected)}});
  for (Retries retries(env_.scheduler);;) {
    co_await exchange(replicas[0], elect);
    const NodeId current = co_await leader(partition);
    if (current == replicas[0]) co_return current;
    co_await retries.wait(fmt::format("node {} was not elected in {}", replicas[0], partition.text()));
  }
}

env::Task<PartitionName> Admin::partition_of(Coordinated coordinated) {
  const Request find =  // it creates the topic
      request_of("FindCoordinator", 3, {{"Key", coordinated.key}, {"KeyType", std::to_underlying(coordinated.type)}});
  co_await call(std::nullopt, find);
  const std::string topic(coordinated.type == KeyType::group ? coord::kOffsetsTopic : coord::kTransactionTopic);
  std::size_t partitions = 1;
  const std::vector<Values> all = co_await views();
  for (const Values& view : all) partitions = std::max(partitions, partitions_in(view, topic).size());
  co_return PartitionName{topic, coord::coordinating_partition(coordinated.key, static_cast<std::int32_t>(partitions))};
}

env::Task<> Admin::rebalance(std::string group) {
  const Coordinated coordinated{group, KeyType::group};
  const PartitionName coordinator = co_await partition_of(coordinated);
  const Request describe = request_of("ConsumerGroupDescribe", 0, {{"GroupIds", list_of(group)}});
  const Values described = co_await call(coordinator, describe, "GROUP_ID_NOT_FOUND");
  const Values& members = described.at("Groups").at(0).at("Members");
  if (members.empty()) {
    const bool is_streams = co_await remove_streams_members(coordinator, group);
    if (!is_streams) co_await join_and_leave(coordinator, group);
    co_return;
  }
  Values leaving = Values::array();  // with the consumer protocol, a new member would not disturb the others
  for (const Values& member : members) leaving.push_back({{"MemberId", member.at("MemberId")}});
  const Request leave = request_of("LeaveGroup", 3, {{"GroupId", group}, {"Members", leaving}});
  co_await call(coordinator, leave);
}

env::Task<bool> Admin::remove_streams_members(PartitionName coordinator, std::string group) {
  const Request describe = request_of("StreamsGroupDescribe", 0, {{"GroupIds", list_of(group)}});
  const Values described = co_await call(coordinator, describe, "GROUP_ID_NOT_FOUND UNSUPPORTED_VERSION");
  const Values& members = described.at("Groups").at(0).at("Members");
  for (const Values& member : members) {
    const Request leave = request_of("StreamsGroupHeartbeat", 0,
                                     {{"GroupId", group}, {"MemberId", member.at("MemberId")}, {"MemberEpoch", -1}});
    co_await call(coordinator, leave, "UNKNOWN_MEMBER_ID");
  }
  co_return !members.empty();
}

env::Task<> Admin::join_and_leave(PartitionName coordinator, std::string group) {
  Retries retries(env_.scheduler);
  Values stable = co_await describe_group(coordinator, group);
  while (!requests::is_among(stable.at("GroupState").get<std::string>(), "Stable Empty Dead")) {
    co_await retries.wait("the group " + group + " is not stable");
    stable = co_await describe_group(coordinator, group);
  }
  if (stable.at("Members").empty())
    throw usage("the group " + group + " has no members", "wait for one with expect(\"SyncGroup\")");
  const Values no_subscription = Values::binary({0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff});
  const Values protocol{{"Name", stable.at("ProtocolData")}, {"Metadata", no_subscription}};
  Request join = request_of("JoinGroup", 5,
                            {{"GroupId", group},
                             {"SessionTimeoutMs", 45'000},
                             {"ProtocolType", stable.at("ProtocolType")},
                             {"Protocols", list_of(protocol)}});
  const Values assigned = co_await call(coordinator, join, "MEMBER_ID_REQUIRED");
  const Values member{{"MemberId", assigned.at("MemberId")}};
  join.body.update(member);
  const NodeId node = co_await leader(coordinator);
  // Its response would wait for the members, which may run on the thread of the caller.
  const std::unique_ptr<env::Stream> joining = co_await send(node, join);
  for (Values current = stable; current == stable;) {
    co_await retries.wait("the group " + group + " has not begun to rebalance");
    current = co_await describe_group(coordinator, group);
  }
  joining->close();
  const Request leave = request_of("LeaveGroup", 3, {{"GroupId", group}, {"Members", list_of(member)}});
  co_await call(coordinator, leave);
}

env::Task<Values> Admin::describe_group(PartitionName coordinator, std::string group) {
  const Request describe = request_of("DescribeGroups", 5, {{"Groups", list_of(group)}});
  const Values response = co_await call(coordinator, describe);
  co_return response.at("Groups").at(0);
}

env::Task<> Admin::fence(std::string transactional_id) {
  const Coordinated coordinated{transactional_id, KeyType::transaction};
  const PartitionName coordinator = co_await partition_of(coordinated);
  const Request describe = request_of("DescribeTransactions", 0, {{"TransactionalIds", list_of(transactional_id)}});
  const Values described = co_await call(coordinator, describe, "TRANSACTIONAL_ID_NOT_FOUND");
  if (!first_error(described).empty()) {
    throw usage("no producer has the transactional id " + transactional_id,
                "wait for one with expect(\"InitProducerId\")");
  }
  const Values& timeout = described.at("TransactionStates").at(0).at("TransactionTimeoutMs");
  const Request init =
      request_of("InitProducerId", 4, {{"TransactionalId", transactional_id}, {"TransactionTimeoutMs", timeout}});
  co_await call(coordinator, init);
}

env::Task<std::vector<Values>> Admin::views() {
  const Request request = request_of("Metadata", 12, {{"Topics", nullptr}});
  std::vector<Values> all;
  for (NodeId node = any_node(); node <= kNodesMax; ++node) {
    if (!available_().contains(node)) continue;
    Values view = co_await exchange(node, request);
    all.push_back(std::move(view));
  }
  co_return all;
}

env::Task<Values> Admin::call(std::optional<PartitionName> at, Request request, std::string expected_errors) {
  for (Retries retries(env_.scheduler);;) {
    NodeId node = any_node();
    if (at) node = co_await leader(*at);
    Values response = co_await exchange(node, request);
    const std::string error = first_error(response);
    if (error.empty() || requests::is_among(error, expected_errors)) co_return response;
    if (!is_retriable(error)) throw Failure(Blame::cluster, request.api->name + " failed with " + error);
    co_await retries.wait(request.api->name + " still fails with " + error);
  }
}

env::Task<std::unique_ptr<env::Stream>> Admin::send(NodeId node, Request request) {
  const std::map<NodeId, Endpoint> available = available_();
  if (!available.contains(node)) throw Failure(Blame::cluster, fmt::format("node {} is not available", node));
  auto stream = co_await env_.network.connect(available.at(node), env_.scheduler.now() + kTimeout);
  const Bytes frame = request.encode();
  Status sent = stream ? Status() : fail(stream.error());
  if (sent) sent = co_await (*stream)->write_all(frame);
  if (!sent) throw Failure(Blame::cluster, fmt::format("node {} does not respond: {}", node, sent.error().text));
  co_return std::move(*stream);
}

env::Task<Values> Admin::exchange(NodeId node, Request request) {
  const std::unique_ptr<env::Stream> stream = co_await send(node, request);
  const env::TimerId timeout = env_.scheduler.call_at(env_.scheduler.now() + kTimeout, [&stream] { stream->close(); });
  Bytes frame(sizeof(std::int32_t));
  Status read = co_await stream->read_exact(frame);
  if (read) {
    frame.resize(frame.size() + std::clamp(load_be<std::int32_t>(frame.data()), 0, kResponseMax));
    read = co_await stream->read_exact(MutableByteView(frame).subspan(sizeof(std::int32_t)));
  }
  env_.scheduler.cancel(timeout);
  Result<Values> response = read ? request.decode_response(frame) : fail(read.error());
  if (!response) {
    throw Failure(Blame::cluster,
                  fmt::format("node {} does not respond to {}: {}", node, request.api->name, response.error().text));
  }
  co_return std::move(*response);
}

NodeId Admin::any_node() const {
  const std::map<NodeId, Endpoint> available = available_();
  if (available.empty()) throw Failure(Blame::cluster, "no node is available", "restart or resume one");
  return available.begin()->first;
}

}  // namespace ordeal::testbroker

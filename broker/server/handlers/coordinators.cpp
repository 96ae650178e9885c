// FindCoordinator: which broker answers for a group or a transactional id. The first question creates the topic that
// the state is kept in.
#include <fmt/format.h>

#include "broker/base/mark.h"
#include "broker/coord/placement.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/internal_topics.h"

namespace ordeal::server {

using wire::ErrorCode;
using Coordinator = wire::FindCoordinatorResponse::Coordinator;

namespace {

enum KeyType : std::int8_t { kGroup = 0, kTransaction = 1, kShare = 2 };

// How long a request waits for the topic to be created: most clients need no second round then.
constexpr Duration kCreationWait = 3s;

Coordinator nobody(const std::string& key, ErrorCode error, std::string why) {
  return {key, kNoNode, "", -1, error, std::move(why)};
}

Coordinator coordinator_of(const Services& services, const Call& call, std::string_view topic_name,
                           const std::string& key) {
  const meta::ImagePtr image = services.metadata.image();
  const meta::TopicPtr topic = image->topic(std::string(topic_name));
  if (!topic) return nobody(key, ErrorCode::coordinator_not_available, fmt::format("there is no {} yet", topic_name));
  const PartitionId at = coord::coordinating_partition(key, static_cast<std::int32_t>(topic->partitions.size()));
  const NodeId leader = served_leader(services, *topic, at);
  const meta::BrokerImage* broker = image->broker(leader);
  const Endpoint* endpoint = broker == nullptr || broker->fenced ? nullptr : broker->endpoint(call.listener);
  if (endpoint == nullptr) {
    ORDEAL_MARK("server.coordinator_without_leader");
    return nobody(key, ErrorCode::coordinator_not_available, fmt::format("{}-{} has no leader", topic_name, at));
  }
  return {key, leader, endpoint->host, endpoint->port, ErrorCode::none, call.version >= 4 ? "" : "NONE"};
}

env::Task<std::vector<Coordinator>> find_all(Services& services, Call call, std::int8_t key_type,
                                             std::vector<std::string> keys) {
  std::vector<Coordinator> found;
  const bool groups = key_type == kGroup && services.groups != nullptr;
  const bool transactions = key_type == kTransaction && services.transactions != nullptr;
  if (!groups && !transactions) {
    const bool known = key_type == kGroup || key_type == kTransaction;
    const ErrorCode error = known ? ErrorCode::coordinator_not_available : ErrorCode::invalid_request;
    std::string why = known                ? "there is no such coordinator here"
                      : key_type == kShare ? "the coordinator of a share group keeps its state here"
                                           : fmt::format("key type {} is unknown", int{key_type});
    if (key_type == kShare && call.version >= 4) why.clear();  // Kafka has a text there only for types it does not know
    for (const std::string& key : keys) found.push_back(nobody(key, error, why));
    co_return found;
  }
  const std::string topic(groups ? coord::kOffsetsTopic : coord::kTransactionTopic);
  const Instant deadline = services.in(kCreationWait);
  const bool creates = services.metadata.image()->topic(topic) == nullptr;
  const ErrorCode made = co_await ensure_internal_topic(services, topic, deadline);
  if (creates) co_await services.partitions.await_roles(services.metadata.image()->offset(), deadline);
  for (const std::string& key : keys) {
    found.push_back(made == ErrorCode::none ? coordinator_of(services, call, topic, key)
                                            : nobody(key, made, fmt::format("{} could not be created yet", topic)));
  }
  co_return found;
}

}  // namespace

env::Task<wire::FindCoordinatorResponse> find_coordinator(Services& services, const Call& call,
                                                          wire::FindCoordinatorRequest request) {
  const bool many = call.version >= 4;
  std::vector<std::string> keys = many ? std::move(request.coordinator_keys) : std::vector{std::move(request.key)};
  std::vector<Coordinator> found = co_await find_all(services, call, request.key_type, std::move(keys));
  wire::FindCoordinatorResponse response;
  if (many) {
    response.coordinators = std::move(found);
    co_return response;
  }
  Coordinator& only = found.front();
  response.error_code = only.error_code;
  response.error_message = std::move(only.error_message);
  response.node_id = only.node_id;
  response.host = std::move(only.host);
  response.port = only.port;
  co_return response;
}

}  // namespace ordeal::server

// Finds the broker that coordinates a group or a transactional id, and speaks to it.
//
// One attempt a call: who retries, and what a lost reply means, is the caller's business. An answer says whether its
// request may have reached the broker, since only what was surely not sent is surely without effect.
#pragma once

#include <optional>
#include <string>

#include "broker/wire/error_codes.h"
#include "broker/wire/messages/metadata.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::client {

template <class Body>
struct CoordinatorAnswer {
  std::optional<Body> body;
  Error error;        // when there is no body
  bool sent = false;  // the request may have arrived
  NodeId node = kNoNode;
};

class NativeCoordinator {
 public:
  enum class Kind : std::int8_t { group = 0, transaction = 1 };
  NativeCoordinator(NativeCluster& cluster, Kind kind, std::string key)
      : cluster_(cluster), kind_(kind), key_(std::move(key)) {}

  NodeId known() const { return node_; }
  // The last answer is wrong, or its broker is gone; a later call asks again.
  void forget(NodeId used) {
    if (node_ == used) node_ = kNoNode;
  }
  // The same if the error says that the coordinator is elsewhere, or not ready.
  void forget_if_moved(wire::ErrorCode error, NodeId used) {
    if (error == wire::ErrorCode::not_coordinator || error == wire::ErrorCode::coordinator_not_available) forget(used);
  }

  template <class Request>
  env::Task<CoordinatorAnswer<typename Request::Response>> call(Request request, Instant deadline,
                                                                std::int16_t ceiling = 32767,
                                                                Lane lane = Lane::coordinator) {
    CoordinatorAnswer<typename Request::Response> answer;
    Result<NodeId> found = co_await find(deadline);
    if (!found) {
      answer.error = found.error();
      co_return answer;
    }
    answer.node = *found;
    auto opened = co_await cluster_.connect(answer.node, deadline, lane);
    if (!opened) {
      forget(answer.node);
      answer.error = opened.error();
      co_return answer;
    }
    std::shared_ptr<channel::KafkaChannel> link = *opened;
    const std::int16_t version = cluster_.version_for(answer.node, Request::kKey, ceiling, lane);
    answer.sent = true;
    auto reply = co_await link->call(std::move(request), version, deadline);
    if (reply) {
      answer.body = std::move(*reply);
    } else {
      forget(answer.node);
      answer.error = reply.error();
    }
    co_return answer;
  }

 private:
  env::Task<Result<NodeId>> find(Instant deadline);  // one question, to any broker, unless known

  NativeCluster& cluster_;
  Kind kind_;
  std::string key_;
  NodeId node_ = kNoNode;
};

}  // namespace ordeal::client

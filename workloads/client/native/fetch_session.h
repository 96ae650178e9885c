// The client's side of one incremental fetch session (KIP-227).
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "broker/wire/messages/fetch.h"

namespace ordeal::client {

class FetchSession {
 public:
  // Reduces a request that lists every partition to what has changed since the previous one.
  void reduce(wire::FetchRequest& request);
  // `response` is null if none arrived. After any failure, the next request opens a new session.
  void complete(const wire::FetchResponse* response);

 private:
  using Key = std::tuple<std::string, Uuid, PartitionId>;
  using Position = std::tuple<LeaderEpoch, Offset, LeaderEpoch>;

  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;  // 0 opens a session, and closes the one that `id_` names
  std::map<Key, Position> sent_;
};

}  // namespace ordeal::client

// Gives each node's directory the id that Kafka's tools name a voter by (KIP-853).
//
// Kafka draws it, to tell a new disk from the old one. Here a node that lost its disk says so itself
// (meta/raft_voters.cpp), so the id follows from cluster and node, and every node knows that of every other.
#pragma once

#include <string_view>

#include "broker/base/bytes.h"
#include "broker/base/types.h"

namespace ordeal {

inline Uuid directory_id_of(std::string_view cluster_id, NodeId node) {
  Uuid id;
  store_be(id.bytes.data(), fnv1a(as_bytes(cluster_id)) >> 1);  // with a leading dash it would look like an option
  store_be(id.bytes.data() + 8, std::int64_t{node});
  return id;
}

}  // namespace ordeal

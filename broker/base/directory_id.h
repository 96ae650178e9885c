// Derives the directory id by which Kafka's tools identify a voter (KIP-853).
//
// Kafka generates a random id to distinguish a new disk from the old one. Here a node reports the loss of its disk
// itself (meta/raft_voters.cpp), so the id is derived from the cluster id and node id, and every node can compute it.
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

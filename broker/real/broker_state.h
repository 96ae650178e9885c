// Reports the state of a running broker, using the function names of scripts (docs/formats/scenario.md).
#pragma once

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "broker/server/broker.h"

namespace ordeal::real {

inline nlohmann::json state_of(server::Broker& broker) {
  const auto shown = [](NodeId node) { return std::max(node, 0); };
  nlohmann::json state = nlohmann::json::object();
  if (broker.started_node() == nullptr) return state;
  const meta::QuorumStatus quorum = broker.node().quorum();
  nlohmann::json& node = state["node"];
  node["raft_term"] = quorum.term;
  node["raft_leader"] = shown(quorum.leader);
  node["raft_commit"] = quorum.commit;
  node["raft_end"] = quorum.end;
  node["voters"] = quorum.voters;
  if (!broker.serving()) return state;
  const meta::ImagePtr image = broker.node().image();
  node["serving"] = true;
  node["image"] = image->offset();
  for (const auto& [id, known] : image->brokers()) {
    if (!known.fenced) node["unfenced"].push_back(id);
  }
  for (const auto& [name, topic] : image->topics()) {
    for (PartitionId index = 0; const meta::PartitionImage& partition : topic->partitions) {
      nlohmann::json& row = state[fmt::format("{}/{}", name, index)];
      row["leader"] = shown(partition.leader);
      row["epoch"] = partition.leader_epoch;
      row["partition_epoch"] = partition.partition_epoch;
      row["replicas"] = partition.replicas;
      row["isr"] = partition.isr;
      row["elr"] = partition.elr;
      const auto own = broker.replicas().status({name, index++});
      if (!own) continue;
      row["leads"] = own->leading;
      row["follows"] = own->leading ? 0 : shown(own->leader);
      row["epoch_of"] = own->leader_epoch;
      row["log_start"] = own->log_start;
      row["hw"] = own->high_watermark;
      row["flushed"] = own->flushed_end;
      row["end"] = own->log_end;
      row["maximal_isr"] = own->maximal_isr;
    }
  }
  return state;
}

}  // namespace ordeal::real

// Decides whether a message is of the kind that a fault names, for the simulator and the message proxy alike.
#pragma once

#include <string_view>

#include "broker/wire/framer.h"

namespace ordeal::sim {

// An empty `api` matches every API.
inline bool is_of_kind(const MessageId& message, std::string_view api, bool reply) {
  if (api == message.name && message.name != message.api) return true;  // such a name includes the direction
  // So that one script runs on both brokers, these control messages of Ordeal's also have Kafka's names.
  const bool by_kafka_name = (api == "AlterPartition" && message.api == "alter_partition") ||
                             (api == "BrokerHeartbeat" && message.api == "broker_heartbeat");
  return reply == message.reply && (api.empty() || api == message.api || by_kafka_name);
}

}  // namespace ordeal::sim

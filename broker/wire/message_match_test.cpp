#include "broker/wire/message_match.h"

#include <doctest/doctest.h>

namespace ordeal::sim {

TEST_CASE("a fault names a control message by its own name or by Kafka's") {
  const MessageId proposal{.api = "alter_partition", .name = "alter_partition"};
  for (const char* api : {"alter_partition", "AlterPartition", ""}) {
    CHECK(is_of_kind(proposal, api, false));
    CHECK_FALSE(is_of_kind(proposal, api, true));
  }
  CHECK_FALSE(is_of_kind(proposal, "BrokerHeartbeat", false));
  CHECK(is_of_kind({.api = "broker_heartbeat", .name = "broker_heartbeat", .reply = true}, "BrokerHeartbeat", true));
  CHECK(
      is_of_kind({.api = "raft_append", .name = "raft_append_response", .reply = true}, "raft_append_response", false));
}

}  // namespace ordeal::sim

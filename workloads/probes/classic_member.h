// A member of the classic protocol in a consumer group (KIP-848). Its JoinGroup and SyncGroup together act as a full
// heartbeat, and its generation is its member epoch.
#pragma once

#include "broker/wire/messages/consumer_groups.h"
#include "workloads/probes/probe_client.h"

namespace ordeal::probes {

// Translates a full heartbeat, or a departure, into the classic protocol.
env::Task<wire::ConsumerGroupHeartbeatResponse> send_as_classic(ProbeClient* client, TopicPartition coordinator,
                                                                wire::ConsumerGroupHeartbeatRequest request,
                                                                Duration session);
env::Task<ErrorCode> classic_heartbeat(ProbeClient* client, TopicPartition coordinator, std::string group,
                                       std::string member_id, std::int32_t generation);

}  // namespace ordeal::probes

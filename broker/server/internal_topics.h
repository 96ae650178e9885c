// The topics that coordinators keep their state in: what they are called, how they are made, who may not touch them.
#pragma once

#include <string>
#include <string_view>

#include "broker/env/task.h"
#include "broker/server/services.h"
#include "broker/wire/error_codes.h"

namespace ordeal::server {

bool is_internal_topic(std::string_view name);
// Clients may not create a topic of this name.
bool is_reserved_topic(std::string_view name);

// Waits until the local image has the topic, creating it first if nobody did: with the settings of this broker, and as
// many replicas as there are brokers to hold them. COORDINATOR_NOT_AVAILABLE: not by the deadline.
env::Task<wire::ErrorCode> ensure_internal_topic(Services& services, std::string name, Instant deadline);

// Makes one attempt to create a topic with the default numbers of partitions and replicas.
env::Task<wire::ErrorCode> create_topic(Services* services, std::string name, ConfigMap settings, Instant deadline);

}  // namespace ordeal::server

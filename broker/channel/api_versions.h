// Requests the protocol versions of a broker, including one that predates the current version of that request.
#pragma once

#include <string>

#include "broker/channel/kafka_channel.h"
#include "broker/wire/messages/api_versions.h"

namespace ordeal::channel {

// Sends ApiVersions version 3. Kafka before 2.4 rejects that, and then gets version 0 on the same connection.
env::Task<Result<wire::ApiVersionsResponse>> request_api_versions(KafkaChannel* channel, std::string software,
                                                                  Instant deadline);

}  // namespace ordeal::channel

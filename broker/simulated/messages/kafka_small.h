// Words for Kafka's smaller APIs, of which nothing need be remembered between request and answer.
#pragma once

#include <optional>

#include "broker/simulated/messages/told.h"
#include "broker/wire/api.h"

namespace ordeal::sim {

// nullopt: damaged, or none of these APIs.
std::optional<MessageText> small_request(const wire::DecodedHeader& head, const TopicNames& names);
std::optional<MessageText> small_reply(wire::ApiKey key, std::int16_t version, const Slice& frame, TopicNames& names);

}  // namespace ordeal::sim

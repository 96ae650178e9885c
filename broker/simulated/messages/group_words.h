// Describes the requests and responses of consumer groups (KIP-848) and share groups (KIP-932).
#pragma once

#include "broker/simulated/messages/told.h"
#include "broker/wire/messages/share_groups.h"
#include "broker/wire/messages/share_records.h"

namespace ordeal::sim {

MessageText words(const wire::ConsumerGroupHeartbeatRequest& body, const TopicNames& names);
MessageText words(const wire::ConsumerGroupHeartbeatResponse& body, const TopicNames& names);
MessageText words(const wire::ShareGroupHeartbeatRequest& body, const TopicNames& names);
MessageText words(const wire::ShareGroupHeartbeatResponse& body, const TopicNames& names);
MessageText words(const wire::ShareFetchRequest& body, const TopicNames& names);
MessageText words(const wire::ShareFetchResponse& body, const TopicNames& names);
MessageText words(const wire::ShareAcknowledgeRequest& body, const TopicNames& names);
MessageText words(const wire::ShareAcknowledgeResponse& body, const TopicNames& names);

}  // namespace ordeal::sim

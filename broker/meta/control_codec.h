// Raft messages and envelopes as bytes.
#pragma once

#include <optional>
#include <string>

#include "broker/meta/control.pb.h"
#include "broker/meta/raft.h"

namespace ordeal::meta {

inline constexpr std::size_t kFrameBytesMax = 32 << 20;
// Of one entry's records: an entry travels in one frame, and every node has to decode and apply it in one go. Ten thousand
// partitions with three replicas are a megabyte.
inline constexpr std::size_t kRecordsBytesMax = 8 << 20;

// Fills the body and names the api ("raft_append_request", ...).
void encode_raft(const raft::Message& message, Envelope& envelope);
// nullopt when the body is missing or makes no sense; from and to come from the envelope.
std::optional<raft::Message> decode_raft(const Envelope& envelope);

const char* api_name(const ControllerRequest& request);  // the name of its body in control.proto: "broker_heartbeat"

// The answer to a request that is too large to be passed on or decided on.
ControllerResponse too_large(std::size_t bytes);

// Length and envelope, ready to be written. What clients can make large is to be refused before: see fits_frame().
std::string encode_frame(const Envelope& envelope);
bool fits_frame(const Envelope& envelope);

}  // namespace ordeal::meta

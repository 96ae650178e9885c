// The steps of a handshake that servers and clients share.
#pragma once

#include <memory>
#include <string>

#include "broker/env/crypto.h"
#include "broker/env/scheduler.h"

namespace ordeal::security {

using StreamSlot = std::unique_ptr<env::Stream>*;  // TLS replaces the stream in it

// Returns the subject of the peer's certificate.
env::Task<Result<std::optional<env::Subject>>> start_tls(const env::TlsContext* context, StreamSlot stream,
                                                         std::string host);
// Reads no byte beyond the frame, so that another reader can continue.
env::Task<Result<Slice>> read_one_frame(env::Stream* stream, std::size_t frame_max);
// Closes the stream if `work` is not done by the deadline.
env::Task<Status> finish_by(env::Scheduler* scheduler, Instant deadline, StreamSlot stream, env::Task<Status> work);

}  // namespace ordeal::security

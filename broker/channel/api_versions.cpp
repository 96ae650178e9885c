#include "broker/channel/api_versions.h"

#include <utility>

#include "broker/wire/error_codes.h"

namespace ordeal::channel {
namespace {

// The rejection is encoded in version 0, but in every version the error code follows the correlation id.
bool rejects_version(const Result<Slice>& frame) {
  constexpr std::size_t kErrorCodeAt = sizeof(std::int32_t);
  return frame && frame->size() >= kErrorCodeAt + sizeof(std::int16_t) &&
         load_be<std::int16_t>(frame->view.subspan(kErrorCodeAt).data()) ==
             std::to_underlying(wire::ErrorCode::unsupported_version);
}

}  // namespace

env::Task<Result<wire::ApiVersionsResponse>> request_api_versions(KafkaChannel* channel, std::string software,
                                                                  Instant deadline) {
  constexpr std::int16_t kVersion = 3;
  wire::ApiVersionsRequest request;
  request.client_software_name = std::move(software);
  request.client_software_version = ORDEAL_VERSION;
  KafkaChannel::Ticket ticket = channel->start(request, kVersion);
  const std::optional<Result<Slice>> frame = co_await ticket->wait(deadline);
  if (frame && rejects_version(*frame)) co_return co_await channel->call(std::move(request), 0, deadline);
  co_return co_await channel->finish<wire::ApiVersionsRequest>(std::move(ticket), kVersion, deadline);
}

}  // namespace ordeal::channel

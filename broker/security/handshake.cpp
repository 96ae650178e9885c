#include "broker/security/handshake.h"

#include <array>
#include <utility>

#include "broker/wire/frame.h"

namespace ordeal::security {

env::Task<Result<std::optional<env::Subject>>> start_tls(const env::TlsContext* context, StreamSlot stream,
                                                         std::string host) {
  std::unique_ptr<env::TlsStream> wrapped = context->wrap(std::move(*stream), host);
  env::TlsStream* tls = wrapped.get();
  *stream = std::move(wrapped);
  co_return co_await tls->handshake();
}

env::Task<Result<Slice>> read_one_frame(env::Stream* stream, std::size_t frame_max) {
  std::array<std::uint8_t, 4> size_field{};
  ORDEAL_CO_TRY(co_await stream->read_exact(size_field));
  const auto size = load_be<std::int32_t>(size_field.data());
  if (size < 0 || std::cmp_greater(size, frame_max)) co_return fail(wire::oversized_frame(size, frame_max));
  Bytes frame(static_cast<std::size_t>(size));
  ORDEAL_CO_TRY(co_await stream->read_exact(frame));
  co_return Slice::own(std::move(frame));
}

env::Task<Status> finish_by(env::Scheduler* scheduler, Instant deadline, StreamSlot stream, env::Task<Status> work) {
  if (deadline == kForever) co_return co_await std::move(work);
  bool expired = false;
  const env::TimerId timer = scheduler->call_at(deadline, [&expired, stream] {
    expired = true;
    (*stream)->close();
  });
  const Status done = co_await std::move(work);
  scheduler->cancel(timer);
  if (expired) co_return fail(Errc::timed_out, "authentication timed out");
  co_return done;
}

}  // namespace ordeal::security

// Three kinds of task a connection: one that reads and starts requests, one a request, one that writes replies. They
// meet in `slots_`, all on the node's run queue; connection.h has the rules they keep.
#include "broker/server/connection.h"

#include <fmt/format.h>

#include <utility>

#include "broker/coord/share/share_sessions.h"
#include "broker/server/handlers/unserved.h"
#include "broker/server/logins.h"
#include "broker/server/metrics.h"

namespace ordeal::server {

Connection::Connection(Services& services, std::unique_ptr<env::Stream> stream, std::string listener,
                       ConnectionLimits limits)
    : services_(services),
      stream_(std::move(stream)),
      number_(++services.connections),
      listener_(std::move(listener)),
      limits_(limits),
      frames_(limits.frame_max),
      gate_(services.env.scheduler),
      changed_(services.env.scheduler),
      last_activity_(services.env.scheduler.now()) {}

void Connection::drain() { draining_ = true; }

void Connection::close() {
  if (closed_) return;
  closed_ = true;
  stream_->close();
  changed_.notify_all();
}

// Ends that clients bring about every day are not worth a line.
void Connection::report(const Error& error) {
  if (error.code != Errc::corrupt && error.code != Errc::unsupported) return;
  const std::string peer = stream_->peer().to_string();
  services_.env.trace.warn("connection.refused", {{"listener", std::string_view(listener_)},
                                                  {"peer", std::string_view(peer)},
                                                  {"error", std::string_view(error.text)}});
}

void Connection::watch_idleness() {
  idle_timer_ = services_.env.scheduler.call_at(last_activity_ + limits_.idle_max, [this] {
    const bool quiet = slots_.empty() && services_.env.scheduler.now() - last_activity_ >= limits_.idle_max;
    if (closed_) return;
    if (quiet) return close();
    if (!slots_.empty()) last_activity_ = services_.env.scheduler.now();
    watch_idleness();
  });
}

env::Task<> Connection::run() {
  Result<security::Session> session = co_await authenticate(&services_, listener_, &stream_);
  if (!session) co_return close();
  session_ = std::move(*session);
  gate_.spawn(write_loop(), "connection.write");
  watch_idleness();
  const Error why = co_await read_loop();
  report(why);
  close();
  services_.env.scheduler.cancel(idle_timer_);
  if (services_.shares != nullptr) services_.shares->disconnected(number_);
  co_await gate_.close();
  if (services_.shares != nullptr) services_.shares->disconnected(number_);  // a request may have begun only meanwhile
}

env::Task<Error> Connection::read_loop() {
  while (!closed_) {
    const MutableByteView space = frames_.space();
    stream_->expect(frames_.owed());
    const Result<std::size_t> count = co_await stream_->read_some(space);
    if (!count) co_return count.error();
    last_activity_ = services_.env.scheduler.now();
    frames_.commit(*count);
    while (!closed_) {
      Result<std::optional<Slice>> frame = frames_.next();
      if (!frame) co_return frame.error();
      if (!*frame) break;
      const Status started = co_await start_request(std::move(**frame));
      if (!started) co_return started.error();
    }
  }
  co_return Error{Errc::closed, "closed"};
}

bool Connection::has_room(bool is_write, std::size_t bytes) const {
  if (slots_.size() < limits_.in_flight_max) return true;
  return is_write && slots_.size() < limits_.writes_in_flight_max &&
         slot_bytes_ + bytes <= limits_.writes_in_flight_bytes;
}

void Connection::add_reply(Reply reply) {
  slots_.push_back(std::make_shared<Slot>(std::move(reply)));
  changed_.notify_all();
}

env::Task<> Connection::reauthenticate(Slice frame) {
  if (!login_) login_ = std::make_unique<security::SaslLogin>(login_context(services_, listener_), session_);
  security::SaslLogin::Step step = login_->on_frame(frame);
  if (step.failure) {
    report_failed_login(services_, listener_, stream_->peer(), *step.failure);
    co_await services_.env.scheduler.sleep_for(login_failure_delay(services_.config));
  }
  if (!step.response.empty()) add_reply(wire::GatheredFrame{std::move(step.response), {}});
  if (step.failure) add_reply(fail(Errc::closed, "re-authentication failed"));
  if (login_->session()) session_ = *std::exchange(login_, nullptr)->session();
  while (!closed_ && (step.failure || !has_room(false, 0))) {
    co_await changed_.wait();
  }
}

Call Connection::call_of(const wire::RequestHeader& header) const {
  Call call{header.api_version, listener_, header.client_id.value_or(""), stream_->peer(), number_, session_.principal};
  call.former_principal = session_.former_principal;
  call.access = services_.policy.access_of(session_, call.peer);
  call.from_broker = listener_ == services_.config.inter_broker_listener &&
                     call.access.allows(security::Operation::cluster_action, security::Resource::cluster);
  return call;
}

env::Task<Status> Connection::start_request(Slice frame) {
  env::Scheduler& scheduler = services_.env.scheduler;
  const bool expired = session_.expires != kForever && scheduler.now() >= session_.expires;
  const bool handshake = frame.size() >= 2 && load_be<std::int16_t>(frame.view.data()) ==
                                                  std::to_underlying(wire::ApiKey::sasl_handshake);
  if (login_ || (handshake && session_.expires != kForever)) {
    co_await reauthenticate(std::move(frame));
    co_return Status{};
  }
  if (expired) co_return fail(Errc::unsupported, session_.principal + " did not re-authenticate before its session expired");
  Result<wire::DecodedHeader> decoded = wire::decode_request_header(frame);
  if (!decoded) co_return fail(decoded.error());
  const auto [key, version] = std::pair(decoded->header.api_key, decoded->header.api_version);
  const UnservedApi* unserved = decoded->api == nullptr ? find_unserved(key, version) : nullptr;
  if (decoded->api == nullptr && unserved == nullptr) {
    co_return fail(Errc::unsupported, fmt::format("api key {} version {}", key, version));
  }
  while (!has_room(key == std::to_underlying(wire::ApiKey::produce), frame.size()) && !closed_) {
    co_await changed_.wait();
  }
  while (muted_until_ != Instant{} && scheduler.now() < muted_until_ && !closed_) {
    co_await changed_.wait(muted_until_);
  }
  if (closed_ || draining_) co_return fail(Errc::closed, "closing");
  if (unserved != nullptr) {
    const std::string peer = stream_->peer().to_string();
    services_.env.trace.warn("request.unserved", {{"api", unserved->name}, {"peer", std::string_view(peer)}});
    add_reply(refuse_unserved(*unserved, frame));
    co_return Status{};
  }
  Call call = call_of(decoded->header);
  Request request{std::move(decoded->header), decoded->api, std::move(decoded->body), std::move(call), &muted_until_};
  auto slot = std::make_shared<Slot>();
  slot->bytes = frame.size();
  slot_bytes_ += slot->bytes;
  slots_.push_back(slot);
  const std::uint64_t before = started_;
  const std::string_view api = request.api->name;  // a task that takes long is told by its name
  gate_.spawn(handle(std::move(slot), std::move(request)), api);
  // The handler announces itself and then runs on to its first wait; this task only resumes after that, because
  // everything here is on one run queue. By then an append is in the log.
  while (started_ == before && !closed_) {
    co_await changed_.wait();
  }
  co_return Status{};
}

env::Task<> Connection::handle(std::shared_ptr<Slot> slot, Request request) {
  ++started_;
  changed_.notify_all();
  const std::string_view api = request.api->name;
  const Instant began = services_.metrics == nullptr ? Instant{} : services_.env.scheduler.now();
  Reply reply = co_await dispatch(services_, std::move(request));
  if (services_.metrics != nullptr) {
    const std::size_t sent = reply && *reply ? (*reply)->size() : 0;
    services_.metrics->count_request(api, slot->bytes, sent, services_.env.scheduler.now() - began);
  }
  slot->reply.emplace(std::move(reply));
  changed_.notify_all();
}

env::Task<> Connection::write_loop() {
  while (!closed_) {
    std::vector<wire::GatheredFrame> frames;
    std::optional<Error> fatal;
    std::size_t answered = 0;
    for (; answered < slots_.size() && slots_[answered]->reply && !fatal; ++answered) {
      Reply& reply = *slots_[answered]->reply;
      if (!reply) {
        fatal = reply.error();
      } else if (*reply) {
        frames.push_back(std::move(**reply));
      }
    }
    if (answered == 0) {
      co_await changed_.wait();
      continue;
    }
    if (!frames.empty()) {
      std::vector<ByteView> parts;
      for (const wire::GatheredFrame& frame : frames) frame.append_to(parts);
      const Status written = co_await stream_->write(parts);
      if (!written) break;
    }
    for (; answered > 0; --answered) {
      slot_bytes_ -= slots_.front()->bytes;
      slots_.pop_front();
    }
    last_activity_ = services_.env.scheduler.now();
    changed_.notify_all();
    if (fatal) {
      report(*fatal);
      break;
    }
  }
  close();
}

}  // namespace ordeal::server

#include "faults/real/messages/session.h"

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/sockets.h"

namespace ordeal::nemesis {
namespace {

constexpr int kRounds = 8;  // reads and writes of one connection before the others have their turn
constexpr std::array kSides{Side::client, Side::broker};

}  // namespace

Session::Session(Fd client, Fd broker, const Route& route, MessageRules& rules, LinkTable& links,
                 std::optional<FetchTap> tap)
    : route_(route),
      links_(links),
      ends_{{{std::move(client), route.link, {}},
             {std::move(broker), {route.link.to, route.link.from, route.link.port}, {}}}},
      talk_(route.link.from, route.link.to, route.protocol, rules, route.link.port),
      tap_(std::move(tap)) {}

pollfd Session::polled(Side side, Instant now) const {
  const End& own = end(side);
  if (is_half_open_) return {can_deliver(side) ? own.socket.get() : -1, POLLIN, 0};
  if (is_connecting_) return {side == Side::broker ? own.socket.get() : -1, POLLOUT, 0};
  if (in_handshake_)
    return side == *in_handshake_ ? pollfd{own.socket.get(), own.tls.awaited_event(), 0} : pollfd{-1, 0, 0};
  const bool has_output = can_deliver(other(side)) && !talk_.ready(side, now).empty();
  // Only a hang-up could be heard, and it would be reported again and again.
  if ((own.is_shut_down && talk_.has_ended(side)) || !(own.transit.accepts() || has_output)) return {-1, 0, 0};
  return {own.socket.get(), static_cast<short>((hears(side) ? POLLIN : 0) | (has_output ? POLLOUT : 0)), 0};
}

void Session::advance(short client_events, short broker_events, Instant now) {
  if (is_half_open_) {
    is_reset_ |= client_events != 0 || broker_events != 0;
    return;
  }
  if (is_connecting_) {
    if (broker_events == 0) return;
    connected(now);
  }
  if (in_handshake_) return shake_hands();
  if (client_events != 0) read(Side::client, now);
  if (broker_events != 0) read(Side::broker, now);
  for (const Side side : kSides) {
    while (const auto segment = can_deliver(side) ? end(side).transit.pop(now) : std::nullopt)
      deliver(side, segment->kind, segment->bytes, now);
  }
  write(Side::broker, now);
  write(Side::client, now);
}

void Session::connected(Instant now) {
  is_connecting_ = false;
  if (connect_error(end(Side::broker).socket) != 0) return arrive(Side::broker, Transit::Kind::reset, {}, now);
  if (route_.keys == nullptr) return;
  end(Side::client).tls = route_.keys->accept(end(Side::client).socket.get());
  in_handshake_ = Side::client;
}

void Session::shake_hands() {
  while (in_handshake_) {
    TlsSocket& socket = end(*in_handshake_).tls;
    const TlsSocket::Handshake state = socket.shake_hands();
    if (state == TlsSocket::Handshake::pending) return;
    is_reset_ = state == TlsSocket::Handshake::failed;
    if (is_reset_ || in_handshake_ == Side::broker) return in_handshake_.reset();
    end(Side::broker).tls = route_.keys->connect(end(Side::broker).socket.get(), socket.peer());
    in_handshake_ = Side::broker;
  }
}

Instant Session::next(Instant now) const {
  Instant earliest = is_half_open_ ? kForever : talk_.next(now);
  for (const Side side : kSides) {
    if (!is_half_open_ && can_deliver(side)) earliest = std::min(earliest, end(side).transit.next());
  }
  return earliest;
}

bool Session::over() {
  const auto is_closed = [](const End& one) { return !one.socket || one.is_shut_down; };
  const auto has_left = [](const End& one) { return !one.socket || !one.transit.accepts(); };
  if (route_.is_probe && std::ranges::any_of(ends_, has_left)) return true;
  if (is_half_open_ && !is_reset_) return false;
  if (!talk_.broken() && !is_reset_) {
    return std::ranges::all_of(ends_, [&](const End& one) { return is_closed(one) && one.transit.empty(); });
  }
  for (const End& one : ends_) {
    if (one.socket) reset_on_close(one.socket);
  }
  return true;
}

bool Session::reset(const std::set<PortCut>& links, bool both_ends) {
  bool is_affected = false;
  for (End& one : ends_) {
    if (route_.is_probe || !covers(links, one.link) || !(one.socket || both_ends)) continue;
    is_affected = true;
    if (one.socket) reset_on_close(one.socket);
    one.socket.close();
  }
  if (!is_affected) return false;
  for (const Side side : kSides) talk_.gone(side, nemesis::now());  // this accounts for the messages that it holds
  is_half_open_ = true;
  is_reset_ = both_ends || std::ranges::none_of(ends_, [](const End& one) { return static_cast<bool>(one.socket); });
  return true;
}

void Session::read(Side side, Instant now) {
  static std::array<std::uint8_t, std::size_t{64} << 10U> buffer;
  const Fd& socket = end(side).socket;
  TlsSocket& tls = end(side).tls;
  for (int round = 0; round < kRounds && socket && hears(side); ++round) {
    const ssize_t got = tls ? tls.receive(buffer) : ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (got < 0 && would_wait()) return;
    if (got <= 0) return arrive(side, got < 0 ? Transit::Kind::reset : Transit::Kind::end, {}, now);
    arrive(side, Transit::Kind::bytes, ByteView(buffer).first(static_cast<std::size_t>(got)), now);
  }
  // A socket that is not being read can only show a reset.
  if (socket && !hears(side) && connect_error(socket) != 0) arrive(side, Transit::Kind::reset, {}, now);
}

void Session::arrive(Side from, Transit::Kind kind, ByteView bytes, Instant now) {
  End& sender = end(from);
  if (kind == Transit::Kind::reset) sender.socket.close();
  const Duration delay = route_.has_delays ? links_.delay_next(sender.link, !route_.is_probe) : Duration();
  if (can_deliver(from) && delay == Duration() && sender.transit.empty()) return deliver(from, kind, bytes, now);
  if (!can_deliver(from) && !route_.is_probe) links_.count_withheld(sender.link);
  sender.transit.push({kind, Bytes(bytes.begin(), bytes.end()), now + delay});
}

void Session::deliver(Side from, Transit::Kind kind, ByteView bytes, Instant now) {
  if (kind == Transit::Kind::reset) return talk_.gone(from, now);
  if (kind == Transit::Kind::end) return talk_.ended(from, now);
  if (tap_) tap_->received(from, bytes, nemesis::now());
  talk_.received(from, bytes, now);
}

void Session::write(Side side, Instant now) {
  End& receiver = end(side);
  if (!receiver.socket || !can_deliver(other(side))) return;
  for (int round = 0; round < kRounds; ++round) {
    const ByteView ready = talk_.ready(side, now);
    if (ready.empty()) break;
    const ssize_t put = receiver.tls ? receiver.tls.send(ready)
                                     : ::send(receiver.socket.get(), ready.data(), ready.size(), MSG_NOSIGNAL);
    if (put < 0 && would_wait()) return;
    if (put < 0) return arrive(side, Transit::Kind::reset, {}, now);
    talk_.sent(side, static_cast<std::size_t>(put), now);
  }
  if (receiver.is_shut_down || !talk_.finished(side, now)) return;
  receiver.is_shut_down = true;
  if (receiver.tls) receiver.tls.close_notify();
  if (::shutdown(receiver.socket.get(), SHUT_WR) != 0) arrive(side, Transit::Kind::reset, {}, now);
}

}  // namespace ordeal::nemesis

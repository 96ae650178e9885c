// The two sockets of a connection that the proxy carries. What arrives passes its link first, and then the
// conversation.
#pragma once

#include <poll.h>

#include <array>

#include "faults/real/fd.h"
#include "faults/real/loopback/links.h"
#include "faults/real/messages/conversation.h"
#include "faults/real/messages/fetch_tap.h"
#include "faults/real/messages/tls.h"

namespace ordeal::nemesis {

class Session {
 public:
  struct Route {
    PortCut link;  // from the client to the broker
    sim::Protocol protocol = sim::Protocol::none;
    bool is_probe = false;  // it is not counted, and not reset
    bool has_delays = true;
    const TlsKeys* keys = nullptr;  // if both ends use TLS
  };
  Session(Fd client, Fd broker, const Route& route, MessageRules& rules, LinkTable& links, std::optional<FetchTap> tap);

  [[nodiscard]] pollfd polled(Side side, Instant now) const;
  void advance(short client_events, short broker_events, Instant now);
  [[nodiscard]] Instant next(Instant now) const;
  bool over();  // prepares the resets, if the connection ends with them
  // Returns whether the connection is on one of the links. Unless `both_ends`, the other end notices when it sends.
  bool reset(const std::set<PortCut>& links, bool both_ends);
  Conversation& conversation() { return talk_; }

 private:
  struct End {
    Fd socket;
    PortCut link;  // on which it sends
    Transit transit;
    bool is_shut_down = false;  // it has been sent everything
    TlsSocket tls{};
  };

  End& end(Side side) { return ends_.at(side == Side::client ? 0 : 1); }
  [[nodiscard]] const End& end(Side side) const { return ends_.at(side == Side::client ? 0 : 1); }
  [[nodiscard]] bool hears(Side side) const { return talk_.hears(side) && end(side).transit.accepts(); }
  [[nodiscard]] bool can_deliver(Side from) const { return !links_.is_blocked(end(from).link); }
  void connected(Instant now);
  void shake_hands();
  void read(Side side, Instant now);
  void arrive(Side from, Transit::Kind kind, ByteView bytes, Instant now);
  void deliver(Side from, Transit::Kind kind, ByteView bytes, Instant now);
  void write(Side side, Instant now);

  Route route_;
  LinkTable& links_;
  std::array<End, 2> ends_;
  Conversation talk_;
  std::optional<FetchTap> tap_;
  bool is_connecting_ = true;
  std::optional<Side> in_handshake_;  // the client comes first, because the broker must see its certificate
  bool is_half_open_ = false;
  bool is_reset_ = false;
};

}  // namespace ordeal::nemesis

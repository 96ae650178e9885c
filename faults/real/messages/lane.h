// One direction of a connection that the relay carries: what came in, cut into messages, and what of it may leave when.
//
// Order is kept whatever a rule does: behind a message that is delayed or held waits everything that follows. Kafka's
// answers tell by their order what they answer, so a Kafka message cannot be missing alone: what follows a dropped one
// is lost with it, as on a connection that died there, until the client gives the connection up. Pure: no sockets, and
// the caller brings the time.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "broker/base/bytes.h"
#include "broker/wire/framer.h"
#include "faults/real/messages/rules.h"

namespace ordeal::nemesis {

// Of the requests that were sent twice: whether their first answer has passed already.
using Doubled = std::map<std::int64_t, bool>;

class Lane final : public sim::Framer::Sink {
 public:
  struct Route {
    std::string from;
    std::string to;
    sim::Protocol protocol = sim::Protocol::none;
    bool requests = false;
    std::uint16_t port = 0;
  };
  Lane(Route route, MessageRules& rules, sim::PendingRequests& pending, Doubled& doubled);

  void take(ByteView bytes, Instant now);
  void end(Instant now);  // nothing more will come in
  ByteView ready(Instant now) const;
  // So many bytes of ready() have left. `closed`: after the client had gone. True when with them a message has that was
  // kept back.
  bool left(std::size_t bytes, Instant now, bool closed);
  void lose(Instant now);  // nothing can leave any more: what comes is read and forgotten
  void release(const std::string& rule);
  ByteView inspect();          // returns the next message once, if it is complete and held for inspection
  void resume(Bytes message);  // replaces that message, and releases it

  const std::string& sender() const { return route_.from; }
  bool ended() const { return ended_; }
  bool empty() const { return queue_.empty(); }
  bool full() const { return size_ > (kept_ > 0 ? kKeptMax : kPlainMax); }
  bool keeps() const { return kept_ > 0; }                   // messages that a rule has touched
  const std::string& muted_by() const { return muted_by_; }  // the rule that dropped one; empty: none
  Instant next(Instant now) const;                           // when something more is ready by itself

 private:
  static constexpr std::size_t kPlainMax = 1 << 20;
  static constexpr std::size_t kKeptMax = 64 << 20;  // so that the client's end is seen behind what waits

  enum class Inspection { none, due, begun };
  struct Piece {
    Bytes bytes;
    std::size_t sent = 0;
    Instant came{};
    Instant due{};     // not before
    std::string hold;  // not before this rule is gone
    Touched message;   // if a rule touched it
    Inspection inspection = Inspection::none;
  };

  void begin(const sim::MessageId& message, ByteView already) override;
  void bytes(ByteView view) override;
  void end() override;
  void keep(const MessageRule& rule, Touched message);
  bool swallows(const sim::MessageId& message);
  bool drop_finished(Instant now, bool closed);

  const Route route_;
  MessageRules& rules_;
  Doubled& doubled_;
  sim::Framer framer_;
  std::deque<Piece> queue_;
  std::size_t size_ = 0;
  std::size_t kept_ = 0;
  std::string muted_by_;
  bool ended_ = false;
  bool lost_ = false;
  Instant now_{};

  // Of the message under way.
  bool swallow_ = false;
  bool apart_ = false;  // it has a piece of its own
  Touched twice_;       // if a rule doubles it
  Bytes copy_;
  std::int64_t correlation_ = 0;
};

}  // namespace ordeal::nemesis

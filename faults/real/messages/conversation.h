// One connection that the relay carries between a client (which may be a broker) and a broker.
//
// What was delayed or held outlives its client: when that gives up and closes, the request still reaches the broker,
// and the broker's side stays open until it was answered. That is how an EndTxn of yesterday meets today's transaction.
#pragma once

#include "faults/real/messages/lane.h"

namespace ordeal::nemesis {

enum class Side { client, broker };
inline Side other(Side side) { return side == Side::client ? Side::broker : Side::client; }

class Conversation {
 public:
  // Host names of the two ends.
  Conversation(const std::string& client, const std::string& broker, sim::Protocol protocol, MessageRules& rules,
               std::uint16_t port);
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  const std::string& client() const { return requests_.sender(); }

  // What the sockets say. After gone() nothing can be sent to that side.
  void received(Side from, ByteView bytes, Instant now) { lane_from(from).take(bytes, now); }
  void ended(Side side, Instant now) { lane_from(side).end(now); }
  void gone(Side side, Instant now);

  // What the sockets are to do.
  bool has_ended(Side side) const { return lane_from(side).ended(); }
  bool hears(Side side) const { return !lane_from(side).ended() && !lane_from(side).full(); }
  ByteView ready(Side to, Instant now) const { return lane_from(other(to)).ready(now); }
  void sent(Side to, std::size_t bytes, Instant now);
  bool finished(Side to, Instant now) const;  // everything has left: the end may be told
  bool broken() const { return broken_; }     // both ends are to be reset
  Instant next(Instant now) const;

  void disarm(const std::string& rule, Instant now);
  ByteView inspect(Side from) { return lane_from(from).inspect(); }
  void resume(Side from, Bytes message) { lane_from(from).resume(std::move(message)); }

 private:
  bool awaits_late_answer(Instant now) const { return now < answered_by_ && !pending_.empty(); }
  const Lane& lane_from(Side side) const { return side == Side::client ? requests_ : answers_; }
  Lane& lane_from(Side side) { return side == Side::client ? requests_ : answers_; }

  MessageRules& rules_;
  sim::PendingRequests pending_;
  Doubled doubled_;
  Lane requests_;
  Lane answers_;
  Instant answered_by_{};  // until then what arrived late may be answered, before the broker is told of the end
  bool broken_ = false;
};

}  // namespace ordeal::nemesis

#include "faults/real/messages/conversation.h"

#include <algorithm>

namespace ordeal::nemesis {

namespace {
constexpr Duration kAnswerWithin = 5s;
}

Conversation::Conversation(const std::string& client, const std::string& broker, sim::Protocol protocol,
                           MessageRules& rules, std::uint16_t port)
    : rules_(rules),
      requests_({client, broker, protocol, true, port}, rules, pending_, doubled_),
      answers_({broker, client, protocol, false, port}, rules, pending_, doubled_) {}

void Conversation::gone(Side side, Instant now) {
  lane_from(side).end(now);
  lane_from(other(side)).lose(now);
  if (side == Side::client && (requests_.keeps() || awaits_late_answer(now))) return;
  requests_.lose(now);
  answers_.lose(now);
  broken_ = true;
}

void Conversation::sent(Side to, std::size_t bytes, Instant now) {
  const bool closed = to == Side::broker && requests_.ended();
  if (lane_from(other(to)).left(bytes, now, closed) && closed) answered_by_ = now + kAnswerWithin;
}

bool Conversation::finished(Side to, Instant now) const {
  const Lane& lane = lane_from(other(to));
  if (!lane.ended() || !lane.empty()) return false;
  return to == Side::client || !awaits_late_answer(now);
}

Instant Conversation::next(Instant now) const {
  const bool waits = requests_.ended() && requests_.empty() && awaits_late_answer(now);
  return std::min({requests_.next(now), answers_.next(now), waits ? answered_by_ : kForever});
}

// The client of a connection that was made mute need not wait for its own patience to end.
void Conversation::disarm(const std::string& rule, Instant now) {
  requests_.release(rule);
  answers_.release(rule);
  if (requests_.muted_by() != rule && answers_.muted_by() != rule) return;
  rules_.closed(rule);
  requests_.lose(now);
  answers_.lose(now);
  broken_ = true;
}

}  // namespace ordeal::nemesis

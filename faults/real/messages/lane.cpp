#include "faults/real/messages/lane.h"

#include <algorithm>
#include <utility>

namespace ordeal::nemesis {

using plan::MessageAction;

namespace {
constexpr std::size_t kPieceMax = 256 << 10;  // of bytes that just pass: what has left is freed piece by piece
}

Lane::Lane(Route route, MessageRules& rules, sim::PendingRequests& pending, Doubled& doubled)
    : route_(std::move(route)), rules_(rules), doubled_(doubled) {
  framer_.start(route_.protocol, route_.requests, &pending);
}

void Lane::take(ByteView view, Instant now) {
  now_ = now;
  framer_.feed(view, sim::Framer::Mode::exact, *this);
}

void Lane::end(Instant now) {
  if (std::exchange(ended_, true)) return;
  now_ = now;
  framer_.flush(*this);
  if (apart_) queue_.back().inspection = Inspection::none;  // it will never be complete
}

// The second answer to a request that was doubled: its client has had one.
bool Lane::swallows(const sim::MessageId& message) {
  if (route_.requests) return false;
  const auto found = doubled_.find(message.correlation);
  if (found == doubled_.end()) return false;
  if (!std::exchange(found->second, true)) return false;
  doubled_.erase(found);
  return true;
}

void Lane::begin(const sim::MessageId& message, ByteView) {
  if (route_.requests && route_.from.starts_with('c')) rules_.count_request(route_.from, message.api, now_);
  if (lost_ || !muted_by_.empty()) return;
  swallow_ = swallows(message);
  if (swallow_) return;
  const auto rule = rules_.strike(message, route_.from, route_.to, route_.port);
  if (!rule) return;
  Touched touched{rule->id, message.api, route_.from, route_.to};
  switch (rule->action) {
    case MessageAction::damage:  // plan::check_real() refuses it
    case MessageAction::drop:
      swallow_ = true;
      if (route_.protocol == sim::Protocol::kafka) muted_by_ = rule->id;
      break;
    case MessageAction::duplicate:
      twice_ = std::move(touched);
      correlation_ = message.correlation;
      break;
    case MessageAction::delay:
    case MessageAction::hold:
      keep(*rule, std::move(touched));
      break;
  }
}

void Lane::keep(const MessageRule& rule, Touched message) {
  const bool hold = rule.action == MessageAction::hold;
  queue_.push_back({.bytes = {},
                    .came = now_,
                    .due = hold ? Instant{} : now_ + rule.by,
                    .hold = hold && !rule.inspect ? rule.id : std::string(),
                    .message = std::move(message),
                    .inspection = rule.inspect ? Inspection::due : Inspection::none});
  ++kept_;
  apart_ = true;
}

void Lane::bytes(ByteView view) {
  if (lost_ || swallow_ || !muted_by_.empty()) return;
  if (!twice_.rule.empty()) copy_.insert(copy_.end(), view.begin(), view.end());
  const auto takes_more = [](const Piece& last) { return last.message.rule.empty() && last.bytes.size() < kPieceMax; };
  const bool open = !queue_.empty() && (apart_ || takes_more(queue_.back()));
  if (!open) queue_.push_back({.bytes = {}, .came = now_});
  Bytes& into = queue_.back().bytes;
  into.insert(into.end(), view.begin(), view.end());
  size_ += view.size();
}

void Lane::end() {
  swallow_ = apart_ = false;
  if (!twice_.rule.empty()) {
    if (route_.requests && route_.protocol == sim::Protocol::kafka) doubled_[correlation_] = false;
    size_ += copy_.size();
    queue_.push_back({.bytes = std::exchange(copy_, {}), .came = now_, .message = std::exchange(twice_, {})});
    ++kept_;
  }
  drop_finished(now_, false);  // all of it may have left before its end was known
}

ByteView Lane::ready(Instant now) const {
  if (queue_.empty()) return {};
  const Piece& first = queue_.front();
  if (!first.hold.empty() || first.due > now || first.inspection != Inspection::none) return {};
  return ByteView(first.bytes).subspan(first.sent);
}

bool Lane::left(std::size_t count, Instant now, bool closed) {
  queue_.front().sent += count;
  size_ -= count;
  return drop_finished(now, closed);
}

bool Lane::drop_finished(Instant now, bool closed) {
  bool kept = false;
  while (!queue_.empty() && queue_.front().sent == queue_.front().bytes.size()) {
    const Piece& first = queue_.front();
    if (apart_ && queue_.size() == 1) break;  // more of it is to come
    if (!first.message.rule.empty()) {
      rules_.settle(first.message, closed ? Fate::after_close : Fate::in_time, now - first.came);
      --kept_;
      kept = true;
    }
    queue_.pop_front();
  }
  return kept;
}

void Lane::lose(Instant now) {
  for (const Piece& piece : queue_) {
    if (!piece.message.rule.empty()) rules_.settle(piece.message, Fate::lost, now - piece.came);
  }
  if (!twice_.rule.empty()) rules_.settle(std::exchange(twice_, {}), Fate::lost, {});
  queue_.clear();
  size_ = kept_ = 0;
  apart_ = false;
  lost_ = true;
}

void Lane::release(const std::string& rule) {
  for (Piece& piece : queue_) {
    if (piece.hold == rule) piece.hold.clear();
  }
}

ByteView Lane::inspect() {
  if (queue_.empty() || queue_.front().inspection != Inspection::due || (apart_ && queue_.size() == 1)) return {};
  queue_.front().inspection = Inspection::begun;
  return queue_.front().bytes;
}

void Lane::resume(Bytes message) {
  if (queue_.empty() || queue_.front().inspection != Inspection::begun) return;  // its receiver is gone
  Piece& first = queue_.front();
  size_ = size_ - first.bytes.size() + message.size();
  first.bytes = std::move(message);
  first.inspection = Inspection::none;
}

Instant Lane::next(Instant now) const {
  const bool waits = !queue_.empty() && queue_.front().hold.empty() && queue_.front().due > now;
  return waits ? queue_.front().due : kForever;
}

}  // namespace ordeal::nemesis

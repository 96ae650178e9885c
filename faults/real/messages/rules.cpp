#include "faults/real/messages/rules.h"

#include <algorithm>

#include "broker/wire/message_match.h"

namespace ordeal::nemesis {

using nlohmann::json;
using plan::MessageAction;

namespace {

constexpr std::uint64_t kToldOneByOne = 50;  // of a rule's messages; then only their number is told
constexpr std::string_view kActions[] = {"delay", "drop", "duplicate", "hold"};
constexpr std::string_view kFates[] = {"in_time", "after_close", "lost"};

bool fits(const MessageRule& rule, const sim::MessageId& message, const std::string& from, const std::string& to) {
  if (!rule.from.empty() && rule.from != from) return false;
  if (!rule.to.empty() && rule.to != to) return false;
  return sim::is_of_kind(message, rule.api, rule.reply);
}

}  // namespace

json to_json(const MessageRule& rule) {
  return {{"id", rule.id},
          {"api", rule.api},
          {"reply", rule.reply},
          {"from", rule.from},
          {"to", rule.to},
          {"action", static_cast<int>(rule.action)},
          {"by", rule.by.count()},
          {"skip", rule.skip},
          {"count", rule.count},
          {"port", rule.port}};
}

MessageRule rule_from(const json& json) {
  return {.id = json.at("id"),
          .api = json.at("api"),
          .reply = json.at("reply"),
          .from = json.at("from"),
          .to = json.at("to"),
          .action = static_cast<MessageAction>(json.at("action").get<int>()),
          .by = Duration(json.at("by").get<std::int64_t>()),
          .skip = json.at("skip"),
          .count = json.at("count"),
          .port = json.at("port")};
}

void MessageRules::arm(MessageRule rule) {
  tallies_[rule.id].disarmed = false;
  rules_.push_back(std::move(rule));
}

void MessageRules::disarm(const std::string& id) {
  std::erase_if(rules_, [&](const MessageRule& rule) { return rule.id == id; });
  tallies_[id].disarmed = true;
}

std::optional<MessageRule> MessageRules::strike(const sim::MessageId& message, const std::string& from,
                                                const std::string& to, std::uint16_t port) {
  for (auto at = rules_.begin(); at != rules_.end(); ++at) {
    if (!fits(*at, message, from, to) || (at->port != 0 && at->port != port)) continue;
    if (at->skip > 0) {
      --at->skip;
      continue;
    }
    const MessageRule rule = *at;
    if (--at->count == 0) rules_.erase(at);
    Tally& tally = tallies_[rule.id];
    if (rule.action != MessageAction::drop) ++tally.waiting;
    if (++tally.touched <= kToldOneByOne) {
      tell_({{"event", "touched"},
             {"id", rule.id},
             {"api", message.api},
             {"version", message.version},
             {"reply", message.reply},
             {"from", from},
             {"to", to},
             {"action", kActions[static_cast<std::size_t>(rule.action)]},
             {"correlation", message.correlation}});
    }
    return rule;
  }
  return std::nullopt;
}

void MessageRules::count_request(const std::string& host, const std::string& api, Instant now) {
  auto& [count, last_ns] = requests_[host][api];
  ++count;
  last_ns = now.time_since_epoch().count();
}

void MessageRules::settle(const Touched& message, Fate fate, Duration after) {
  Tally& tally = tallies_[message.rule];
  --tally.waiting;
  tally.after_close += fate == Fate::after_close ? 1 : 0;
  tally.lost += fate == Fate::lost ? 1 : 0;
  if (tally.touched > kToldOneByOne) return;
  tell_({{"event", "settled"},
         {"id", message.rule},
         {"api", message.api},
         {"from", message.from},
         {"to", message.to},
         {"fate", kFates[static_cast<std::size_t>(fate)]},
         {"after_ms", after / 1ms}});
}

void MessageRules::report() {
  std::erase_if(tallies_, [this](const auto& entry) {
    const auto& [id, tally] = entry;
    if (!tally.disarmed || tally.waiting > 0) return false;
    tell_({{"event", "disarmed"},
           {"id", id},
           {"touched", tally.touched},
           {"after_close", tally.after_close},
           {"lost", tally.lost},
           {"closed", tally.closed}});
    return true;
  });
}

}  // namespace ordeal::nemesis

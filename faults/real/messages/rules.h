// What is to happen to single messages, and what became of those that a rule touched.
//
// A rule means what the simulator's MessageFault means. Everything is told as it happens, in JSON objects with `event`:
// `touched` for each message that a rule acts on, `settled` when one that was kept back has left (or never will),
// `disarmed` when a rule is gone and nothing it touched is on its way any more.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "broker/base/types.h"
#include "broker/wire/framer.h"
#include "faults/plan/plan.h"

namespace ordeal::nemesis {

struct MessageRule {
  std::string id;   // of the step it belongs to; a step may have several
  std::string api;  // "EndTxn", "raft_append"; empty: any
  bool reply = false;
  std::string from;  // hosts as the message travels; empty: any
  std::string to;
  plan::MessageAction action = plan::MessageAction::delay;
  Duration by{};
  std::uint64_t skip = 0;
  std::uint64_t count = 1;
  std::uint16_t port = 0;  // of the broker's listener; 0: any
  bool inspect = false;    // a held message waits for the Interceptor, even after its rule is gone
};

nlohmann::json to_json(const MessageRule& rule);
MessageRule rule_from(const nlohmann::json& json);  // of to_json()

// A message that a rule acts on.
struct Touched {
  std::string rule;  // empty: none does
  std::string api;
  std::string from;
  std::string to;
};
enum class Fate { in_time, after_close, lost };  // after_close: when the client had closed the connection already

class MessageRules {
 public:
  explicit MessageRules(std::function<void(const nlohmann::json&)> tell) : tell_(std::move(tell)) {}

  void arm(MessageRule rule);
  void disarm(const std::string& id);  // what it holds is free from now on; `disarmed` follows through report()
  // The rule that acts on this message, if one does. What it delays, holds or doubles is settled later, once each.
  std::optional<MessageRule> strike(const sim::MessageId& message, const std::string& from, const std::string& to,
                                    std::uint16_t port);
  void settle(const Touched& message, Fate fate, Duration after);
  void closed(const std::string& id) { ++tallies_[id].closed; }  // a connection that the rule had made mute
  void report();  // says of each disarmed rule whose messages are settled that it is over

  // By host and API: the number of requests, and the time of the last one in nanoseconds.
  using Requests = std::map<std::string, std::map<std::string, std::pair<std::uint64_t, std::int64_t>>>;
  void count_request(const std::string& host, const std::string& api, Instant now);
  [[nodiscard]] const Requests& requests() const { return requests_; }

 private:
  struct Tally {
    std::uint64_t touched = 0;
    std::uint64_t waiting = 0;
    std::uint64_t after_close = 0;
    std::uint64_t lost = 0;
    std::uint64_t closed = 0;
    bool disarmed = false;
  };

  std::function<void(const nlohmann::json&)> tell_;
  std::list<MessageRule> rules_;
  std::map<std::string, Tally> tallies_;
  Requests requests_;
};

}  // namespace ordeal::nemesis

// The description of a fault of requests, and which messages match it (docs/guides/test-faults.md).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/base/types.h"
#include "faults/requests/subjects.h"

namespace ordeal::requests {

using TopicNames = std::map<std::string, std::string>;  // by id

// `drop` holds a request until the fault ends, and then resets its connection.
enum class Action : std::uint8_t { fail, lose_response, delay, hold, drop, expect };

struct Rule {
  // Throws a Failure that explains why the fault cannot be injected.
  static Rule parse(const std::string& action, const nlohmann::json& arguments);

  [[nodiscard]] bool acts_on_response() const;
  // `response` is null before the broker has responded.
  [[nodiscard]] Subjects subjects(const Request& request, const Values& response) const;
  // Describes a message that does not match. Returns an empty string if it matches.
  [[nodiscard]] std::string mismatch(const Request& request, const Values& response, const TopicNames& names) const;
  [[nodiscard]] bool selects(const std::string& name_or_id, std::optional<std::int64_t> number,
                             const TopicNames& names) const;

  Action action = Action::expect;
  std::string api;
  std::string error;
  std::string topic;
  std::optional<std::int64_t> partition;
  std::string group;
  std::string transactional_id;
  std::string client;
  std::optional<std::int64_t> times;  // without it, the fault affects every request
  bool applied = false;               // the broker handles the request first
  Duration delay{};
  std::string description;
  std::string warning;
};

// Takes a list of the proxy's `add` commands. Returns the warning or the failure of each.
nlohmann::json check_rules(const nlohmann::json& commands);

}  // namespace ordeal::requests

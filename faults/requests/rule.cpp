#include "faults/requests/rule.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "faults/requests/arguments.h"
#include "faults/requests/failure.h"
#include "faults/requests/possible_errors.h"
#include "faults/requests/words.h"

namespace ordeal::requests {
namespace {

struct Form {
  std::string_view name;
  Action action;
  std::string_view arguments;  // besides those that select requests
};
constexpr Form kForms[] = {
    {"fail", Action::fail, "error times applied"},     {"lose_response", Action::lose_response, "times"},
    {"delay", Action::delay, "seconds times applied"}, {"hold", Action::hold, "times applied"},
    {"drop", Action::drop, "times applied"},           {"expect", Action::expect, "times applied"},
};

// In a fetch session or a listing of all topics, only the response names the topics.
bool names_topics_in_response(const std::string& api) { return api == "Fetch" || api == "Metadata"; }

const Api& checked_api(const std::string& name) {
  if (const Api* api = api_named(name)) return *api;
  std::vector<std::string> names;
  for (const auto& [known, api] : all_apis()) names.push_back(known);
  throw usage(fmt::format("Kafka has no API '{}'; its APIs are {}", name, fmt::join(names, ", ")),
              "names are case-sensitive, as in OffsetCommit or OFFSET_COMMIT");
}

void check_subjects(const Rule& rule, const Api& api) {
  const auto check = [&](bool is_given, Subject subject, const char* name) {
    if (is_given && !can_name(api, subject))
      throw usage(fmt::format("{} names no {}", api.name, name), fmt::format("leave out `{}`", name));
  };
  check(!rule.topic.empty(), Subject::topic, "topic");
  check(rule.partition.has_value(), Subject::partition, "partition");
  check(!rule.group.empty(), Subject::group, "group");
  check(!rule.transactional_id.empty(), Subject::transactional_id, "transactional_id");
  if (rule.partition < 0 && rule.partition)
    throw usage("a partition cannot be negative", "partitions are numbered from 0");
}

std::string describe(std::string_view action, const Rule& rule) {
  std::vector<std::string> parts{rule.api};
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) parts.push_back(fmt::format("{}={}", name, value));
  };
  add("error", rule.error);
  add("topic", rule.topic);
  add("partition", rule.partition ? std::to_string(*rule.partition) : "");
  add("group", rule.group);
  add("transactional_id", rule.transactional_id);
  add("client", rule.client);
  return fmt::format("{}({})", action, fmt::join(parts, ", "));
}

std::string name_of(const std::string& name_or_id, const TopicNames& names) {
  const auto found = names.find(name_or_id);
  return found == names.end() ? name_or_id : found->second;
}

std::string request_for(const std::set<std::string>& subjects, const char* kind) {
  return subjects.empty() ? fmt::format("a request for no {}", kind)
                          : fmt::format("a request for {}", fmt::join(subjects, ", "));
}

std::string mismatch_of_topics(const Rule& rule, const Subjects& subjects, const TopicNames& names) {
  std::set<std::string> others;
  for (const auto& [topic, partitions] : subjects.topics) {
    if (!rule.partition) {
      if (rule.selects(topic, std::nullopt, names)) return "";
      others.insert(name_of(topic, names));
      continue;
    }
    for (const std::int64_t partition : partitions) {
      if (rule.selects(topic, partition, names)) return "";
      others.insert(fmt::format("{}/{}", name_of(topic, names), partition));
    }
  }
  return request_for(others, rule.partition ? "partition" : "topic");
}

}  // namespace

Rule Rule::parse(const std::string& action, const nlohmann::json& arguments) {
  const auto* const form = std::ranges::find(kForms, action, &Form::name);
  if (form == std::end(kForms)) throw usage(action + " is not a fault of requests");
  std::vector<std::string> known{"api", "topic", "partition", "group", "transactional_id", "client"};
  for (const std::string_view name : split(form->arguments)) known.emplace_back(name);
  const Arguments given(action, arguments, known);
  const std::string api_name = given.text("api");
  const Api& api = checked_api(api_name);
  const bool expects = form->action == Action::expect;
  Rule rule{.action = form->action,
            .api = api.name,
            .error = form->action == Action::fail ? given.text("error") : "",
            .topic = given.text("topic", ""),
            .partition = given.nullable_integer("partition"),
            .group = given.text("group", ""),
            .transactional_id = given.text("transactional_id", ""),
            .client = given.text("client", ""),
            .times = given.nullable_integer("times", expects ? std::nullopt : std::optional<std::int64_t>(1)),
            .applied = given.flag("applied", expects || form->action == Action::lose_response),
            .delay = form->action == Action::delay ? given.seconds("seconds") : Duration()};
  if (rule.action == Action::fail) rule.warning = check_error(rule.api, rule.error, rule.applied);
  check_subjects(rule, api);
  if (rule.times && *rule.times < 1)
    throw usage(fmt::format("times cannot be {}", *rule.times), "give a positive number, or null for every request");
  rule.description = describe(action, rule);
  return rule;
}

bool Rule::acts_on_response() const { return applied || names_topics_in_response(api); }

Subjects Rule::subjects(const Request& request, const Values& response) const {
  if (response.is_null() || !names_topics_in_response(api)) return subjects_of_request(request);
  Subjects found = subjects_of_response(request, response);
  if (error == "LEADER_NOT_AVAILABLE")  // it is an error of partitions
    std::erase_if(found.topics, [](const auto& entry) { return entry.second.empty(); });
  return found;
}

bool Rule::selects(const std::string& name_or_id, std::optional<std::int64_t> number, const TopicNames& names) const {
  return (topic.empty() || topic == name_of(name_or_id, names)) && (!partition || partition == number);
}

std::string Rule::mismatch(const Request& request, const Values& response, const TopicNames& names) const {
  if (!client.empty() && client != request.client) return fmt::format("a request of the client '{}'", request.client);
  const Subjects named = subjects(request, response);
  if (!response.is_null() && names_topics_in_response(api) && named.topics.empty()) return "a response without topics";
  if (!group.empty() && !named.groups.contains(group)) return request_for(named.groups, "group");
  if (!transactional_id.empty() && !named.transactional_ids.contains(transactional_id))
    return request_for(named.transactional_ids, "transactional id");
  if (!topic.empty() || partition) {
    if (std::string other = mismatch_of_topics(*this, named, names); !other.empty()) return other;
  }
  if (!error.empty() && !is_possible(error, request)) return "a request that cannot get this error";
  const std::string actual = applied ? first_error(response) : "";
  const bool is_true_already = actual == error && reports_effect(api, error);
  return actual.empty() || is_true_already ? "" : "a request that failed with " + actual;
}

nlohmann::json check_rules(const nlohmann::json& commands) {
  nlohmann::json results = nlohmann::json::array();
  for (const nlohmann::json& command : commands) {
    try {
      const nlohmann::json& action = member(command, "add");
      const Rule rule = Rule::parse(action.is_string() ? action : "", member(command, "arguments"));
      results.push_back({{"api", rule.api}, {"warning", rule.warning}});
    } catch (const Failure& failure) {
      results.push_back(failure.to_json());
    }
  }
  return results;
}

}  // namespace ordeal::requests

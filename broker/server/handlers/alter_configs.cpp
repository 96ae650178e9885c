// IncrementalAlterConfigs and AlterConfigs, which differ in what becomes of settings that a request does not name. The
// active controller keeps them all, and checks those of topics; the others are checked here. Answers wait until this
// broker's own image shows the change.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/base/mark.h"
#include "broker/meta/control.pb.h"
#include "broker/server/handlers/access_changes.h"
#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::AlterConfigOp;
using wire::ConfigResourceType;
using wire::ErrorCode;
using AlteredResource = wire::IncrementalAlterConfigsRequest::AlterConfigsResource;
using AlterAnswer = wire::IncrementalAlterConfigsResponse::AlterConfigsResourceResponse;
using Change = wire::IncrementalAlterConfigsRequest::AlterableConfig;

namespace {

constexpr Duration kPatience = 30s;  // the request names none

AlterAnswer answer_to(const AlteredResource& asked, ErrorCode code, std::string why) {
  AlterAnswer answer;
  answer.resource_type = asked.resource_type;
  answer.resource_name = asked.resource_name;
  answer.error_code = code;
  if (code != ErrorCode::none) answer.error_message = std::move(why);
  return answer;
}

bool changes_list(const Change& change) {
  const auto op = static_cast<AlterConfigOp>(change.config_operation);
  return op == AlterConfigOp::append || op == AlterConfigOp::subtract;
}

// Of the broker's or a topic's default; empty: there is none of that name.
std::optional<DescribedConfig> in_force(const Services& services, const AlteredResource& asked, const std::string& name) {
  std::vector<DescribedConfig> all;
  if (asked.resource_type == meta::kTopicResource) all = describe_topic(services.config, {});
  if (asked.resource_type == meta::kBrokerResource) all = describe_broker(services.config);
  if (asked.resource_type == meta::kGroupResource) all = describe_group(services.config, {});
  if (asked.resource_type == meta::kMetricsResource) all = describe_metrics({});
  const auto at = std::ranges::find(all, name, &DescribedConfig::name);
  if (at == all.end()) return std::nullopt;
  return *at;
}

// What every kind of resource demands of a request.
std::optional<AlterAnswer> wrong_form(const AlteredResource& asked, int times) {
  if (times > 1) return answer_to(asked, ErrorCode::invalid_request, "the request names the resource twice");
  std::set<std::string> seen;
  for (const Change& change : asked.configs) {
    if (!seen.insert(change.name).second)
      return answer_to(asked, ErrorCode::invalid_request, change.name + " is changed twice");
    if (change.config_operation < 0 || change.config_operation > static_cast<std::int8_t>(AlterConfigOp::subtract))
      return answer_to(asked, ErrorCode::invalid_request, fmt::format("operation {}", int{change.config_operation}));
    if (change.config_operation != static_cast<std::int8_t>(AlterConfigOp::remove) && !change.value)
      return answer_to(asked, ErrorCode::invalid_request,
                       fmt::format("Null value not supported for : {}", change.name));
  }
  return std::nullopt;
}

std::optional<AlterAnswer> wrong_name(const Services& services, const AlteredResource& asked) {
  const std::string self = std::to_string(services.config.node_id);
  const std::string& name = asked.resource_name;
  switch (static_cast<ConfigResourceType>(asked.resource_type)) {
    case ConfigResourceType::topic:
      if (name.empty()) return answer_to(asked, ErrorCode::invalid_request, "a topic needs a name");
      if (!valid_topic_name(name)) return answer_to(asked, ErrorCode::invalid_topic_exception, "not a topic name");
      return std::nullopt;
    case ConfigResourceType::broker:
    case ConfigResourceType::broker_logger:
      if (name == self || (name.empty() && asked.resource_type == meta::kBrokerResource)) return std::nullopt;
      return answer_to(asked, ErrorCode::invalid_request,
                       fmt::format("Unexpected broker id, expected {}, but received {}", self, name));
    case ConfigResourceType::client_metrics:
    case ConfigResourceType::group:
      if (name.empty()) return answer_to(asked, ErrorCode::invalid_request, "a name is needed");
      return std::nullopt;
    case ConfigResourceType::unknown:
      break;
  }
  return answer_to(asked, ErrorCode::invalid_request, fmt::format("resource type {}", int{asked.resource_type}));
}

// The value in its plain form, in `change`; or what is wrong with it.
std::optional<AlterAnswer> settle(const Services& services, const AlteredResource& asked, Change& change) {
  if (change.config_operation == static_cast<std::int8_t>(AlterConfigOp::remove)) return std::nullopt;
  const auto type = static_cast<ConfigResourceType>(asked.resource_type);
  const bool broker = type == ConfigResourceType::broker;
  if (type == ConfigResourceType::broker_logger)
    return answer_to(asked, ErrorCode::invalid_config, fmt::format("there is no logger {}", change.name));
  const std::string topic_key = broker && change.name == "log.flush.interval.messages" ? "flush.messages" : change.name;
  if (broker || type == ConfigResourceType::topic) {
    if (auto wrong = other_durability(services, topic_key, change.value))
      return answer_to(asked, broker ? ErrorCode::invalid_request : ErrorCode::invalid_config, std::move(*wrong));
  }
  if (type == ConfigResourceType::topic) return std::nullopt;  // the controller looks at the rest
  const auto known = changes_list(change) ? in_force(services, asked, change.name) : std::nullopt;
  if (changes_list(change) && (!known || known->type != ConfigType::list))
    return answer_to(asked, ErrorCode::invalid_config, fmt::format("{} is not a list", change.name));
  Result<std::string> plain = broker ? plain_change(change.name, *change.value)
                              : type == ConfigResourceType::group
                                  ? plain_group_value(services.config, change.name, *change.value)
                                  : plain_metrics_value(change.name, *change.value);
  if (!plain) {
    const bool config = !broker && plain.error().code == Errc::invalid_argument;
    return answer_to(asked, config ? ErrorCode::invalid_config : ErrorCode::invalid_request, plain.error().text);
  }
  change.value = std::move(*plain);
  return std::nullopt;
}

// What this broker can refuse by itself; nullopt: the controller decides.
std::optional<AlterAnswer> refused_here(const Services& services, AlteredResource& asked, int times) {
  if (auto wrong = wrong_form(asked, times)) return wrong;
  if (auto wrong = wrong_name(services, asked)) return wrong;
  for (Change& change : asked.configs)
    if (auto wrong = settle(services, asked, change)) return wrong;
  return std::nullopt;
}

void add_changes(const Services& services, const AlteredResource& asked, meta::AlterTopicConfigsRequest::Topic& topic) {
  topic.set_name(asked.resource_name);
  if (asked.resource_type != meta::kTopicResource) topic.set_type(asked.resource_type);
  for (const Change& change : asked.configs) {
    const auto op = static_cast<AlterConfigOp>(change.config_operation);
    if (changes_list(change)) {
      meta::AlterTopicConfigsRequest::ListChange& list = *topic.add_list_changes();
      list.set_name(change.name);
      list.set_value(*change.value);
      list.set_remove(op == AlterConfigOp::subtract);
      if (const auto now = in_force(services, asked, change.name)) list.set_otherwise(now->value.value_or(""));
      continue;
    }
    meta::CreateTopicsRequest::Config& config = *topic.add_configs();
    config.set_name(change.name);
    if (op == AlterConfigOp::set) config.set_value(*change.value);
  }
}

bool shows(const meta::ClusterImage& image, const AlteredResource& asked, bool replace) {
  const meta::TopicPtr topic = image.topic(asked.resource_name);
  const bool of_topic = asked.resource_type == meta::kTopicResource;
  if (of_topic && !topic) return true;  // it is gone: nothing more will show
  const ConfigMap own = of_topic ? topic->configs : image.configs_of({asked.resource_type, asked.resource_name});
  if (replace && own.size() > asked.configs.size()) return false;
  return std::ranges::all_of(asked.configs, [&](const Change& change) {
    const auto at = own.find(change.name);
    const auto op = static_cast<AlterConfigOp>(change.config_operation);
    if (op == AlterConfigOp::remove) return at == own.end();
    if (op != AlterConfigOp::set) return true;
    const std::string value = of_topic ? plain_topic_value(change.name, *change.value).value_or("") : *change.value;
    return at != own.end() && at->second == value;
  });
}

// Another change may have come on top of it meanwhile: then there is nothing to wait for, hence the bound.
env::Task<> wait_until_shown(Services& services, AlteredResource asked, bool replace) {
  constexpr Duration kShown = 2s;
  const Instant deadline = services.in(kShown);
  while (!shows(*services.metadata.image(), asked, replace)) {
    const bool changed = co_await services.metadata.image_changed().wait(deadline);
    if (!changed) co_return;
  }
}

// `replace`: what is not named goes back to the default.
env::Task<std::vector<AlterAnswer>> alter(Services& services, std::vector<AlteredResource> resources, bool validate_only,
                                          bool replace) {
  std::vector<AlterAnswer> answers(resources.size());
  std::map<std::pair<std::int8_t, std::string>, int> times;
  for (const AlteredResource& asked : resources) ++times[{asked.resource_type, asked.resource_name}];
  meta::ControllerRequest forward;
  forward.mutable_alter_topic_configs()->set_validate_only(validate_only);
  std::vector<std::size_t> forwarded;
  for (std::size_t i = 0; i < resources.size(); ++i) {
    AlteredResource& asked = resources[i];
    std::optional<AlterAnswer> refused;
    if (replace && asked.resource_type == static_cast<std::int8_t>(ConfigResourceType::broker_logger))
      refused = answer_to(asked, ErrorCode::invalid_request, "levels of loggers are changed one by one");
    if (!refused) refused = refused_here(services, asked, times.at({asked.resource_type, asked.resource_name}));
    if (!refused) {
      const Status usable = co_await check_access_change(&services, asked, replace);
      if (!usable) refused = answer_to(asked, ErrorCode::invalid_request, usable.error().text);
    }
    if (refused) {
      ORDEAL_MARK("server.alter_configs_refused");
      answers[i] = std::move(*refused);
      continue;
    }
    meta::AlterTopicConfigsRequest::Topic& entry = *forward.mutable_alter_topic_configs()->add_topics();
    entry.set_replace(replace);
    add_changes(services, asked, entry);
    forwarded.push_back(i);
  }
  if (forwarded.empty()) co_return answers;
  const Instant deadline = services.in(kPatience);
  Result<meta::ControllerResponse> answer = co_await services.metadata.call_controller(std::move(forward), deadline);
  const std::optional<ControllerFailure> failure = failure_of(answer);
  for (int i = 0; const std::size_t at : forwarded) {
    if (failure) {
      answers[at] = answer_to(resources[at], failure->code, failure->text);
      continue;
    }
    const auto& result = answer->alter_topic_configs().topics(i++);
    const auto code = static_cast<ErrorCode>(result.error_code());
    answers[at] = answer_to(resources[at], code, result.error_message());
    if (code != ErrorCode::none || validate_only) continue;
    AlteredResource shown = resources[at];
    co_await wait_until_shown(services, std::move(shown), replace);
  }
  co_return answers;
}

}  // namespace

env::Task<wire::IncrementalAlterConfigsResponse> incremental_alter_configs(
    Services& services, const Call&, wire::IncrementalAlterConfigsRequest request) {
  wire::IncrementalAlterConfigsResponse response;
  response.responses = co_await alter(services, std::move(request.resources), request.validate_only, false);
  co_return response;
}

env::Task<wire::AlterConfigsResponse> alter_configs(Services& services, const Call&,
                                                    wire::AlterConfigsRequest request) {
  std::vector<AlteredResource> resources;
  for (auto& asked : request.resources) {
    AlteredResource& resource = resources.emplace_back();
    resource.resource_type = asked.resource_type;
    resource.resource_name = std::move(asked.resource_name);
    for (auto& config : asked.configs)
      resource.configs.push_back(
          {std::move(config.name), static_cast<std::int8_t>(AlterConfigOp::set), std::move(config.value)});
  }
  const std::vector<AlterAnswer> answers = co_await alter(services, std::move(resources), request.validate_only, true);
  wire::AlterConfigsResponse response;
  for (const AlterAnswer& answer : answers)
    response.responses.push_back({answer.error_code, answer.error_message, answer.resource_type, answer.resource_name});
  co_return response;
}

}  // namespace ordeal::server

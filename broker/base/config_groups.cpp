// The settings of groups and client metrics subscriptions in Apache Kafka 4.4. Those of groups take effect;
// the others are only stored and described.
#include "broker/base/config_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <limits>

#include "broker/base/config_keys.h"
#include "broker/base/config_text.h"

namespace ordeal {
namespace resource_keys {
namespace {

using enum ConfigType;

constexpr std::string_view kGroupDoc = "An Apache Kafka setting for consumer, share or streams groups.";
constexpr std::string_view kMetricsDoc = "An Apache Kafka setting for client metrics.";
constexpr std::int64_t kMax32 = std::numeric_limits<std::int32_t>::max();

// The default comes from the broker key of the same name with the prefix "group.", if there is one.
constexpr ConfigKey group(std::string_view name, std::int64_t min) {
  return {name, int32, std::nullopt, min, kMax32, "", kGroupDoc};
}
constexpr ConfigKey group(std::string_view name, ConfigType type, std::string_view fallback, std::string_view allowed) {
  return {name, type, fallback, 0, 0, allowed, kGroupDoc};
}

constexpr auto kGroupKeys = std::to_array<ConfigKey>({
    group("consumer.assignment.interval.ms", 0),
    group("consumer.heartbeat.interval.ms", 1),
    group("consumer.session.timeout.ms", 1),
    group("errors.deadletterqueue.copy.record.enable", boolean, "false", ""),
    group("errors.deadletterqueue.topic.name", string, "", ""),
    group("share.assignment.interval.ms", 0),
    group("share.auto.offset.reset", string, "latest", ""),
    group("share.delivery.count.limit", 2),
    group("share.heartbeat.interval.ms", 1),
    group("share.isolation.level", string, "read_uncommitted", "read_committed|read_uncommitted"),
    group("share.partition.max.record.locks", 100),
    group("share.record.lock.duration.ms", 1000),
    group("share.renew.acknowledge.enable", boolean, "true", ""),
    group("share.session.timeout.ms", 1),
    group("streams.assignment.interval.ms", 0),
    group("streams.heartbeat.interval.ms", 1),
    group("streams.initial.rebalance.delay.ms", 0),
    group("streams.num.standby.replicas", 0),
    group("streams.rack.aware.assignment.tags", list, "", ""),
    group("streams.session.timeout.ms", 1),
});

constexpr auto kMetricsKeys = std::to_array<ConfigKey>({
    {"interval.ms", int32, "300000", 100, 3600000, "", kMetricsDoc},
    {"match", list, "", 0, 0, "", kMetricsDoc},
    {"metrics", list, "", 0, 0, "", kMetricsDoc},
});

template <std::size_t Size>
const ConfigKey* find(const std::array<ConfigKey, Size>& keys, std::string_view name) {
  const auto at = std::ranges::find(keys, name, &ConfigKey::name);
  return at == keys.end() ? nullptr : &*at;
}

// Consumes a leading sign, if present.
int take_sign(std::string_view& text) {
  const int sign = text.starts_with('-') ? -1 : 1;
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  return sign;
}

bool take_letter(std::string_view& text, char letter) {
  if (text.empty() || std::toupper(static_cast<unsigned char>(text.front())) != letter) return false;
  text.remove_prefix(1);
  return true;
}

std::string_view take_digits(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

// Consumes a leading number and its unit, if present. Only seconds may have a fraction.
long double take_part(std::string_view& text, char unit, int& parts) {
  constexpr std::size_t kFractionMax = 9;
  std::string_view rest = text;
  const int sign = take_sign(rest);
  const std::optional<std::int64_t> whole = config_text::to_integer(take_digits(rest));
  const bool has_fraction = unit == 'S' && (take_letter(rest, '.') || take_letter(rest, ','));
  const std::string_view fraction = has_fraction ? take_digits(rest) : "";
  if (!whole || fraction.size() > kFractionMax || !take_letter(rest, unit)) return 0;
  text = rest;
  ++parts;
  return sign * (*whole + config_text::to_integer(fraction).value_or(0) / std::pow(10.0L, fraction.size()));
}

// Parses "by_duration:" followed by a duration that Java's Duration.parse accepts and that is not negative.
std::optional<std::chrono::milliseconds> reset_duration(std::string_view text) {
  constexpr std::string_view kBegins = "by_duration:";
  constexpr long double kLongestS = 1e12;  // older than any record
  if (!text.starts_with(kBegins)) return std::nullopt;
  text.remove_prefix(kBegins.size());
  const int sign = take_sign(text);
  if (!take_letter(text, 'P')) return std::nullopt;
  int parts = 0;
  long double seconds = 86'400 * take_part(text, 'D', parts);
  if (take_letter(text, 'T')) {
    parts = 0;
    for (const auto& [unit, size] : {std::pair{'H', 3600}, {'M', 60}, {'S', 1}})
      seconds += size * take_part(text, unit, parts);
  }
  seconds *= sign;
  if (parts == 0 || !text.empty() || seconds < 0 || seconds > std::numeric_limits<std::int64_t>::max())
    return std::nullopt;
  return std::chrono::milliseconds(static_cast<std::int64_t>(std::min(seconds, kLongestS) * 1000));
}

bool is_offset_reset(std::string_view value) {
  return value == "latest" || value == "earliest" || reset_duration(value);
}

std::optional<std::int64_t> number_of(const BrokerConfig& broker, const std::string& key) {
  if (find_broker_key(key) == nullptr) return std::nullopt;
  return config_text::to_integer(config_keys::synonyms_of(broker, {key}).front().value);
}

// The broker sets bounds: group.consumer.min.session.timeout.ms for consumer.session.timeout.ms.
std::pair<std::string, std::string> bounding_keys(std::string_view name) {
  const std::size_t dot = name.find('.');
  const std::string kind = "group." + std::string(name.substr(0, dot));
  std::string_view rest = name.substr(dot + 1);
  const std::string least = fmt::format("{}.min.{}", kind, rest);
  if (rest.starts_with("num.")) rest.remove_prefix(4);  // streams.num.standby.replicas has max.standby.replicas
  return {least, fmt::format("{}.max.{}", kind, rest)};
}

std::optional<std::string> out_of_bounds(const BrokerConfig& broker, std::string_view name, std::int64_t number) {
  const auto [least, most] = bounding_keys(name);
  const auto min = number_of(broker, least);
  const auto max = number_of(broker, most);
  if (min && number < *min) return fmt::format("{}={}: below {}={}", name, number, least, *min);
  if (max && number > *max) return fmt::format("{}={}: above {}={}", name, number, most, *max);
  return std::nullopt;
}

std::string text_of(const BrokerConfig& broker, std::string_view key) {
  return config_keys::synonyms_of(broker, {key}).front().value;
}

// Returns the value of KIND.NAME, limited to its bounds.
std::int32_t bounded(const BrokerConfig& broker, const ConfigMap& own, std::string_view kind, std::string_view name) {
  const std::string key = fmt::format("{}.{}", kind, name);
  const auto set = own.find(key);
  if (set == own.end()) return static_cast<std::int32_t>(number_of(broker, "group." + key).value_or(0));
  const auto [least, most] = bounding_keys(key);
  const std::int64_t wanted = config_text::to_integer(config_text::trim(set->second)).value_or(0);
  return static_cast<std::int32_t>(
      std::min(std::max(wanted, number_of(broker, least).value_or(0)), number_of(broker, most).value_or(kMax32)));
}

// The settings that consumer groups and streams groups have in common.
ConsumerGroupConfig membership(const BrokerConfig& broker, const ConfigMap& own, std::string_view kind) {
  const auto protocols = config_text::split(text_of(broker, "group.coordinator.rebalance.protocols"), ',');
  return {.served = std::ranges::count(protocols, kind) > 0,
          .session_timeout = 1ms * bounded(broker, own, kind, "session.timeout.ms"),
          .heartbeat_interval = 1ms * bounded(broker, own, kind, "heartbeat.interval.ms"),
          .assignment_interval = 1ms * bounded(broker, own, kind, "assignment.interval.ms"),
          .max_size = bounded(broker, {}, kind, "max.size")};
}

// Checks that the broker's defaults lie within the bounds that it sets for groups of that kind.
Status check_kind(const BrokerConfig& broker, std::string_view kind) {
  for (const ConfigKey& key : kGroupKeys) {
    const auto number = number_of(broker, fmt::format("group.{}", key.name));
    if (!number || !key.name.starts_with(kind)) continue;
    if (const auto beyond = out_of_bounds(broker, key.name, *number)) return config_text::wrong("group." + *beyond);
  }
  if (bounded(broker, {}, kind, "heartbeat.interval.ms") < bounded(broker, {}, kind, "session.timeout.ms")) return {};
  return config_text::wrong(
      fmt::format("group.{0}.heartbeat.interval.ms must be below group.{0}.session.timeout.ms", kind));
}

// Kafka's two assignors may also be given by class name.
std::string assignor_name(const std::string& written) {
  if (written == "org.apache.kafka.coordinator.group.assignor.UniformAssignor") return "uniform";
  return written == "org.apache.kafka.coordinator.group.assignor.RangeAssignor" ? "range" : written;
}

DescribedConfig described(const ConfigKey& key, const ConfigMap& own, std::vector<ConfigSynonym> synonyms) {
  DescribedConfig out;
  out.name = key.name;
  out.type = key.type;
  out.doc = key.doc;
  const auto at = own.find(key.name);
  if (at != own.end()) synonyms.insert(synonyms.begin(), {out.name, at->second, ConfigOrigin::topic});
  out.value = synonyms.front().value;
  out.origin = synonyms.front().origin;
  out.synonyms = std::move(synonyms);
  return out;
}

}  // namespace
}  // namespace resource_keys

using config_text::wrong;

Result<std::string> plain_group_value(const BrokerConfig& broker, std::string_view name, std::string_view value) {
  const ConfigKey* key = resource_keys::find(resource_keys::kGroupKeys, name);
  if (key == nullptr) return wrong(fmt::format("Unknown group config name: {}", name));
  Result<std::string> plain = config_text::plain_value(*key, value);
  if (!plain) return wrong(fmt::format("Invalid value {} for configuration {}: {}", value, name, plain.error().text));
  if (name == "share.auto.offset.reset" && !resource_keys::is_offset_reset(*plain))
    return wrong(fmt::format("{}={}: must be latest, earliest or by_duration:PnDTnHnMnS", name, value));
  if (name == "errors.deadletterqueue.topic.name" && plain->starts_with("__"))
    return wrong(fmt::format("{}={}: must not begin with __", name, value));
  if (key->type != ConfigType::int32) return plain;
  if (auto beyond = resource_keys::out_of_bounds(broker, name, config_text::to_integer(*plain).value_or(0)))
    return wrong(std::move(*beyond));
  return plain;
}

Status check_consumer_groups(const BrokerConfig& broker) {
  ORDEAL_TRY(resource_keys::check_kind(broker, "consumer"));
  const ConsumerGroupConfig config = consumer_group_config(broker, {});
  if (config.assignors.empty())
    return wrong("group.consumer.assignors is empty: the supported assignors are uniform and range");
  for (const std::string& name : config.assignors) {
    if (name != "uniform" && name != "range")
      return wrong(fmt::format("group.consumer.assignors: {} is not supported; use uniform or range", name));
  }
  return {};
}

ConsumerGroupConfig consumer_group_config(const BrokerConfig& broker, const ConfigMap& own) {
  const auto list = [&](std::string_view key) { return config_text::split(resource_keys::text_of(broker, key), ','); };
  const auto policy = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, resource_keys::text_of(broker, "group.consumer.migration.policy")) > 0;
  };
  ConsumerGroupConfig config = resource_keys::membership(broker, own, "consumer");
  for (const std::string& written : list("group.consumer.assignors"))
    config.assignors.push_back(resource_keys::assignor_name(written));
  const bool both = policy({"bidirectional", "BIDIRECTIONAL"});
  config.upgrade = both || policy({"upgrade", "UPGRADE"});
  config.downgrade = both || policy({"downgrade", "DOWNGRADE"});
  return config;
}

Status check_streams_groups(const BrokerConfig& broker) { return resource_keys::check_kind(broker, "streams"); }

ConsumerGroupConfig streams_group_config(const BrokerConfig& broker, const ConfigMap& own) {
  const auto number = [&](std::string_view name) { return resource_keys::bounded(broker, own, "streams", name); };
  const auto tags = own.find("streams.rack.aware.assignment.tags");
  ConsumerGroupConfig config = resource_keys::membership(broker, own, "streams");
  config.assignors = {"sticky"};
  config.streams = {
      .initial_delay = 1ms * number("initial.rebalance.delay.ms"),
      .standby_replicas = number("num.standby.replicas"),
      .required_tags = config_text::split(
          tags != own.end() ? tags->second : resource_keys::text_of(broker, "group.streams.rack.aware.assignment.tags"),
          ','),
      .task_offset_interval_ms = number("task.offset.interval.ms"),
      .acceptable_recovery_lag = resource_keys::number_of(broker, "group.streams.acceptable.recovery.lag").value_or(0)};
  return config;
}

Status check_share_groups(const BrokerConfig& broker) { return resource_keys::check_kind(broker, "share"); }

ShareGroupConfig share_group_config(const BrokerConfig& broker, const ConfigMap& own) {
  const auto number = [&](std::string_view name) { return resource_keys::bounded(broker, own, "share", name); };
  const auto text = [&](const char* name) {
    const auto set = own.find(name);
    return set == own.end() ? "" : plain_group_value(broker, name, set->second).value_or("");
  };
  const std::string reset = text("share.auto.offset.reset");
  return {.session_timeout = 1ms * number("session.timeout.ms"),
          .heartbeat_interval = 1ms * number("heartbeat.interval.ms"),
          .assignment_interval = 1ms * number("assignment.interval.ms"),
          .lock_duration = 1ms * number("record.lock.duration.ms"),
          .max_size = number("max.size"),
          .max_sessions = number("max.share.sessions"),
          .delivery_limit = number("delivery.count.limit"),
          .max_locks = number("partition.max.record.locks"),
          .read_committed = text("share.isolation.level") == "read_committed",
          .renews = text("share.renew.acknowledge.enable") != "false",
          .from_start = reset == "earliest",
          .from_ago = resource_keys::reset_duration(reset),
          .dead_letter_topic = text("errors.deadletterqueue.topic.name"),
          .copies_dead_letters = text("errors.deadletterqueue.copy.record.enable") == "true"};
}

Result<std::string> plain_metrics_value(std::string_view name, std::string_view value) {
  const ConfigKey* key = resource_keys::find(resource_keys::kMetricsKeys, name);
  if (key == nullptr) return fail(Errc::not_found, fmt::format("Unknown client metrics configuration: {}", name));
  Result<std::string> plain = config_text::plain_value(*key, value);
  if (!plain) {
    const bool number = config_text::to_integer(config_text::trim(value)).has_value();
    return fail(number ? Errc::out_of_range : Errc::invalid_argument,
                fmt::format("Invalid value {} for configuration {}: {}", value, name, plain.error().text));
  }
  if (name != "match") return plain;
  constexpr auto kMatched =
      std::to_array<std::string_view>({"client_id", "client_instance_id", "client_software_name",
                                       "client_software_version", "client_source_address", "client_source_port"});
  for (const std::string& pattern : config_text::split(*plain, ',')) {
    const std::size_t at = pattern.find('=');
    if (at == std::string::npos ||
        std::ranges::find(kMatched, std::string_view(pattern).substr(0, at)) == kMatched.end())
      return wrong(fmt::format("{}={}: '{}' is not name=pattern of something that clients tell", name, value, pattern));
  }
  return plain;
}

std::vector<DescribedConfig> describe_group(const BrokerConfig& broker, const ConfigMap& own) {
  std::vector<DescribedConfig> all;
  for (const ConfigKey& key : resource_keys::kGroupKeys) {
    const std::string above = "group." + std::string(key.name);
    std::vector<ConfigSynonym> synonyms;
    if (find_broker_key(above) != nullptr) synonyms = config_keys::synonyms_of(broker, {above});
    if (synonyms.empty())
      synonyms = {{std::string(key.name), std::string(key.fallback.value_or("")), ConfigOrigin::default_config}};
    all.push_back(resource_keys::described(key, own, std::move(synonyms)));
  }
  return all;
}

std::vector<DescribedConfig> describe_metrics(const ConfigMap& own) {
  std::vector<DescribedConfig> all;
  for (const ConfigKey& key : resource_keys::kMetricsKeys) {
    DescribedConfig one = resource_keys::described(
        key, own, {{std::string(key.name), std::string(key.fallback.value_or("")), ConfigOrigin::default_config}});
    std::erase_if(one.synonyms,
                  [](const ConfigSynonym& synonym) { return synonym.origin == ConfigOrigin::default_config; });
    all.push_back(std::move(one));
  }
  return all;
}

}  // namespace ordeal

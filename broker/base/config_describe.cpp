// Describes settings for DescribeConfigs: each key with its value, its source and its synonyms.
#include <algorithm>
#include <set>

#include "broker/base/check.h"
#include "broker/base/config_keys.h"
#include "broker/base/config_text.h"

namespace ordeal {

using config_keys::in_force;
using config_keys::synonyms_of;

namespace {

// The broker keys that give a topic key's default.
std::vector<std::string_view> names_of(const TopicKey& topic) {
  std::vector<std::string_view> names(topic.synonyms.size());
  std::ranges::transform(topic.synonyms, names.begin(), &TopicKey::Synonym::broker_key);
  return names;
}

}  // namespace

namespace config_keys {

std::vector<ConfigSynonym> synonyms_of(const BrokerConfig& broker, const std::vector<std::string_view>& names) {
  std::vector<ConfigSynonym> synonyms;
  const auto add_from = [&](const ConfigMap& from, ConfigOrigin origin) {
    for (const std::string_view name : names) {
      if (const auto at = from.find(name); at != from.end())
        synonyms.push_back({std::string(name), at->second, origin});
    }
  };
  add_from(broker.changed_here, ConfigOrigin::changed_here);
  add_from(broker.changed_for_all, ConfigOrigin::changed_for_all);
  add_from(broker.given, ConfigOrigin::static_broker);
  for (const std::string_view name : names) {
    const ConfigKey* key = find_broker_key(name);
    if (key == nullptr || !key->fallback) continue;
    synonyms.push_back({std::string(name), std::string(*key->fallback), ConfigOrigin::default_config});
  }
  return synonyms;
}

std::string in_force(const TopicKey& topic, const BrokerConfig& broker) {
  const std::vector<ConfigSynonym> synonyms = synonyms_of(broker, names_of(topic));
  if (synonyms.empty()) {
    ORDEAL_CHECK(topic.key.fallback.has_value(), "{} has no default", topic.key.name);
    return std::string(topic.key.fallback.value_or(""));
  }
  const ConfigSynonym& strongest = synonyms.front();
  const auto from = std::ranges::find(topic.synonyms, strongest.name, &TopicKey::Synonym::broker_key);
  if (from->factor == 1 || strongest.value == "-1") return strongest.value;  // -1 means unlimited in every unit
  return std::to_string(config_text::to_integer(strongest.value).value_or(0) * from->factor);
}

}  // namespace config_keys

namespace {

// Returns `name` and the broker keys that express it in other units, highest precedence first.
std::vector<std::string_view> kin_of(std::string_view name) {
  for (const TopicKey& topic : topic_config_keys()) {
    std::vector<std::string_view> names = names_of(topic);
    if (names.size() > 1 && std::ranges::find(names, name) != names.end()) return names;
  }
  return {name};
}

// As in Kafka, synonyms appear as they were written, and those that take precedence over the key itself are omitted.
std::vector<ConfigSynonym> shown(std::vector<ConfigSynonym> synonyms, std::string_view name,
                                 const BrokerConfig& broker) {
  synonyms.erase(synonyms.begin(), std::ranges::find(synonyms, name, &ConfigSynonym::name));
  for (ConfigSynonym& one : synonyms) {
    if (one.origin != ConfigOrigin::static_broker) continue;
    if (const auto at = broker.written.find(one.name); at != broker.written.end()) one.value = at->second;
  }
  return synonyms;
}

DescribedConfig described(const ConfigKey& key, std::string_view name) {
  DescribedConfig out;
  out.name = name;
  out.type = key.type;
  out.doc = key.doc;
  out.sensitive = key.type == ConfigType::password;
  return out;
}

DescribedConfig described_broker_key(const ConfigKey& key, const BrokerConfig& broker) {
  DescribedConfig out = described(key, key.name);
  const std::vector<ConfigSynonym> own = synonyms_of(broker, {key.name});
  if (!own.empty()) out.value = own.front().value;
  out.synonyms = shown(synonyms_of(broker, kin_of(key.name)), key.name, broker);
  if (!out.synonyms.empty()) out.origin = out.synonyms.front().origin;
  return out;
}

// Describes listener.name.NAME.KEY, which falls back to KEY, or an unknown name that was set at run time.
DescribedConfig described_other(std::string_view name, const BrokerConfig& broker) {
  const ConfigKey* key = config_text::ruling_key(name);
  const std::string_view base = key == nullptr ? "" : key->name;
  constexpr ConfigKey kUnknown{"", ConfigType::unknown};
  DescribedConfig out = described(key == nullptr ? kUnknown : *key, name);
  out.sensitive = out.sensitive || key == nullptr;
  out.synonyms = shown(synonyms_of(broker, {name, base}), name, broker);
  out.value = synonyms_of(broker, {name}).front().value;
  out.origin = out.synonyms.front().origin;
  return out;
}

}  // namespace

std::vector<DescribedConfig> describe_broker(const BrokerConfig& broker) {
  std::vector<DescribedConfig> all;
  for (const ConfigKey& key : broker_config_keys()) {
    if (key.internal && !broker.given.contains(key.name)) continue;
    all.push_back(described_broker_key(key, broker));
  }
  std::set<std::string_view> others;
  for (const ConfigMap* from : {&broker.given, &broker.changed_for_all, &broker.changed_here}) {
    for (const auto& [name, value] : *from)
      if (find_broker_key(name) == nullptr && !config_keys::is_throttle(name)) others.insert(name);
  }
  for (const std::string_view name : others) all.push_back(described_other(name, broker));
  return all;
}

std::vector<DescribedConfig> describe_topic(const BrokerConfig& broker, const ConfigMap& overrides) {
  std::vector<DescribedConfig> all;
  for (const TopicKey& key : topic_config_keys()) {
    if (key.key.internal && !overrides.contains(key.key.name)) continue;
    DescribedConfig out = described(key.key, key.key.name);
    if (!key.key.internal) out.value = in_force(key, broker);
    if (!key.synonyms.empty()) {
      const std::string_view first = key.synonyms.front().broker_key;
      out.synonyms = shown(synonyms_of(broker, kin_of(first)), first, broker);
    }
    if (const auto at = overrides.find(key.key.name); at != overrides.end()) {
      out.value = plain_topic_value(at->first, at->second).value_or(at->second);
      out.synonyms.insert(out.synonyms.begin(), {out.name, *out.value, ConfigOrigin::topic});
    }
    if (!out.synonyms.empty()) out.origin = out.synonyms.front().origin;
    all.push_back(std::move(out));
  }
  return all;
}

std::vector<DescribedConfig> describe_new_topic(const BrokerConfig& broker, const ConfigMap& overrides) {
  std::vector<DescribedConfig> all;
  for (const TopicKey& key : topic_config_keys()) {
    if (key.key.internal) continue;
    DescribedConfig out = described(key.key, key.key.name);
    out.value = in_force(key, broker);
    const std::vector<ConfigSynonym> synonyms = synonyms_of(broker, names_of(key));
    if (!synonyms.empty()) out.origin = synonyms.front().origin;
    if (out.origin == ConfigOrigin::static_broker) {
      const auto written = broker.written.find(synonyms.front().name);
      if (written != broker.written.end()) out.value = written->second;
    }
    if (const auto own = overrides.find(key.key.name); own != overrides.end()) {
      out.value = own->second;
      out.origin = ConfigOrigin::topic;
    }
    all.push_back(std::move(out));
  }
  return all;
}

std::vector<std::string> given_without_meaning(const BrokerConfig& broker) {
  std::vector<std::string> names;
  for (const auto& [name, value] : broker.given) {
    if (config_text::without_meaning(name)) names.push_back(name);
  }
  return names;
}

}  // namespace ordeal

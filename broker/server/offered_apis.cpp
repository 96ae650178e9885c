#include "broker/server/offered_apis.h"

#include <algorithm>

#include "broker/base/check.h"

namespace ordeal::server {

const KafkaRelease* release_of(const BrokerConfig& config, std::string_view listener) {
  const auto name = config.given.find("ordeal.kafka.release");
  if (name == config.given.end() || name->second == "4.4" || listener == config.inter_broker_listener) return nullptr;
  static const std::vector<KafkaRelease> releases{
#include "broker/server/kafka_releases.inc"
  };
  const auto found = std::ranges::find(releases, name->second, &KafkaRelease::name);
  ORDEAL_CHECK(found != releases.end(), "the release {} was not recorded", name->second);
  return &*found;
}

wire::Versions offered(const KafkaRelease* release, wire::ApiKey key, wire::Versions versions) {
  if (release == nullptr) return versions;
  const auto index = static_cast<std::size_t>(key);
  const std::int16_t newest = index < release->newest_versions.size() ? release->newest_versions[index] : -1;
  return {versions.from, std::min(versions.to, newest)};
}

std::vector<Feature> offered(const KafkaRelease* release, std::span<const Feature> features) {
  if (release == nullptr) return {features.begin(), features.end()};
  std::vector<Feature> common;
  for (const Feature& own : features) {
    const auto theirs = std::ranges::find(release->features, own.name, &Feature::name);
    if (theirs == release->features.end()) continue;
    common.push_back({own.name, theirs->min, std::min(own.max, theirs->max), std::min(own.level, theirs->level)});
  }
  return common;
}

}  // namespace ordeal::server

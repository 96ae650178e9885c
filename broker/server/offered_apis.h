// The API versions and features that a listener offers. With ordeal.kafka.release, they are at most those of an older
// release of Apache Kafka. The other brokers always get all of them.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "broker/base/config.h"
#include "broker/wire/api.h"

namespace ordeal::server {

struct Feature {
  std::string_view name;
  std::int16_t min;
  std::int16_t max;
  std::int16_t level;
};

struct KafkaRelease {
  std::string_view name;
  std::vector<std::int16_t> newest_versions;  // by API key; -1 if it lacks that API
  std::vector<Feature> features;
};

// Returns null if the listener offers all that this broker has.
const KafkaRelease* release_of(const BrokerConfig& config, std::string_view listener);

// Narrows versions of the API to those of a release, which may be null. The result can be empty.
wire::Versions offered(const KafkaRelease* release, wire::ApiKey key, wire::Versions versions);
std::vector<Feature> offered(const KafkaRelease* release, std::span<const Feature> features);

}  // namespace ordeal::server

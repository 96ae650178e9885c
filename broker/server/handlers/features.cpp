// The levels of features, UpdateFeatures and UnregisterBroker.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "broker/base/config_text.h"
#include "broker/meta/control.pb.h"
#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::ErrorCode;
using FeatureUpdate = wire::UpdateFeaturesRequest::FeatureUpdateKey;
using wire::FeatureUpgrade;

namespace {

// The features of Kafka 4.4 that this broker supports. Kafka finalizes their levels in records; here they are fixed at
// start-up, so that a trial begins at the level of transaction.version (KIP-890) that it tests.
std::vector<Feature> features_of(const BrokerConfig& config, const Call& call) {
  const auto transactions =
      static_cast<std::int16_t>(config_text::number_in_force(config.given, "ordeal.transaction.version"));
  const Feature own[] = {{"transaction.version", 0, 2, transactions},
                         {"eligible.leader.replicas.version", 0, 1, 1},
                         {"group.version", 0, 1, 1},
                         {"kraft.version", 0, 1, 1},
                         {"metadata.version", 7, 32, 32},
                         {"share.version", 0, 2, 2},
                         {"streams.version", 0, 1, 1}};
  return offered(release_of(config, call.listener), own);
}

// Returns the error message, or nullopt if the feature already has that level.
std::optional<std::string> wrong_update(const BrokerConfig& config, const FeatureUpdate& update, const Call& call) {
  const int level = update.max_version_level;
  if (level < 0) return fmt::format("{}={}: a level is 0 at least", update.feature, level);
  const auto features = features_of(config, call);
  const auto feature = std::ranges::find(features, update.feature, &Feature::name);
  if (feature == features.end()) return fmt::format("there is no feature {} here", update.feature);
  if (level < feature->min || level > feature->max)
    return fmt::format("{}={}: levels {} to {} are supported", update.feature, level, feature->min, feature->max);
  auto type = static_cast<FeatureUpgrade>(update.upgrade_type);
  if (call.version == 0) type = update.allow_downgrade ? FeatureUpgrade::safe_downgrade : FeatureUpgrade::upgrade;
  if (type < FeatureUpgrade::upgrade || type > FeatureUpgrade::unsafe_downgrade)
    return fmt::format("{}: upgrade type {} is unknown", update.feature, int{update.upgrade_type});
  const int now = feature->level;
  if (level == now) return std::nullopt;
  if (level < now && type == FeatureUpgrade::upgrade)
    return fmt::format("{}={}: it has level {}, and no downgrade was asked for", update.feature, level, now);
  return fmt::format("{}={}: brokers have level {} from their start on; only ordeal.transaction.version sets one",
                     update.feature, level, now);
}

}  // namespace

void describe_features(const BrokerConfig& config, const Call& call, wire::ApiVersionsResponse& response) {
  for (const Feature& feature : features_of(config, call)) {
    const bool readable = feature.min > 0 || call.version >= 4;  // older clients fail on a range from 0 (KAFKA-17011)
    if (readable) response.supported_features.push_back({std::string(feature.name), feature.min, feature.max});
    if (feature.level > 0)
      response.finalized_features.push_back({std::string(feature.name), feature.level, feature.level});
  }
  response.finalized_features_epoch = 1;  // never changes
}

wire::UpdateFeaturesResponse update_features(const Services& services, const Call& call,
                                             const wire::UpdateFeaturesRequest& request) {
  wire::UpdateFeaturesResponse response;
  std::set<std::string> updated;
  for (const FeatureUpdate& update : request.feature_updates) {
    if (auto wrong = wrong_update(services.config, update, call)) {
      response.error_code = ErrorCode::invalid_update_version;
      response.error_message = std::move(*wrong);
      response.results.clear();
      return response;
    }
    if (updated.insert(update.feature).second) response.results.push_back({update.feature, ErrorCode::none, "NONE"});
  }
  return response;
}

// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters): the services outlive every request
env::Task<wire::UnregisterBrokerResponse> unregister_broker(Services& services, const Call&,
                                                            wire::UnregisterBrokerRequest request) {
  constexpr Duration kUnregisterTimeout = 30s;  // the request has no timeout
  meta::ControllerRequest forward;
  forward.mutable_unregister_broker()->set_broker_id(request.broker_id);
  const Instant deadline = services.in(kUnregisterTimeout);
  Result<meta::ControllerResponse> reply = co_await services.metadata.call_controller(std::move(forward), deadline);
  wire::UnregisterBrokerResponse response;
  if (const std::optional<ControllerFailure> failure = failure_of(reply)) {
    response.error_code = failure->code;
    response.error_message = failure->text;
    co_return response;
  }
  response.error_code = static_cast<ErrorCode>(reply->unregister_broker().error_code());
  response.error_message = reply->unregister_broker().error_message();
  co_return response;
}

}  // namespace ordeal::server

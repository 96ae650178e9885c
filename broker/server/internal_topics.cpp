#include "broker/server/internal_topics.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/placement.h"
#include "broker/meta/control.pb.h"
#include "broker/meta/placement.h"
#include "broker/server/handlers/handlers.h"
#include "broker/wire/messages/quorum.h"

namespace ordeal::server {
namespace {

constexpr std::int32_t kSegmentBytes = 100 << 20;  // small enough to be compacted soon

void set(meta::CreateTopicsRequest::Topic& topic, std::string name, std::string value) {
  auto& config = *topic.add_configs();
  config.set_name(std::move(name));
  config.set_value(std::move(value));
}

meta::ControllerRequest creation(const Services& services, const std::string& name) {
  const GroupConfig& groups = services.config.groups;
  const TransactionConfig& transactions = services.config.transactions;
  const bool offsets = name == coord::kOffsetsTopic;
  // A broker that is down for the moment gets its replica all the same, and comes into the ISR when it is back.
  const meta::ImagePtr image = services.metadata.image();
  const auto brokers = static_cast<std::int32_t>(
      std::ranges::count_if(image->brokers(), [&](const auto& one) { return !meta::is_cordoned(*image, one.first); }));
  const std::int32_t wanted = offsets ? groups.offsets_replication_factor : transactions.state_replication_factor;
  const std::int32_t replicas = std::clamp(wanted, 1, std::max(brokers, 1));
  meta::ControllerRequest request;
  meta::CreateTopicsRequest::Topic& topic = *request.mutable_create_topics()->add_topics();
  topic.set_name(name);
  topic.set_num_partitions(offsets ? groups.offsets_partitions : transactions.state_partitions);
  topic.set_replication_factor(replicas);
  set(topic, "cleanup.policy", "compact");
  set(topic, "compression.type", "producer");
  set(topic, "segment.bytes", std::to_string(kSegmentBytes));
  if (!offsets) {
    set(topic, "min.insync.replicas", std::to_string(std::min(transactions.state_min_isr, replicas)));
    set(topic, "unclean.leader.election.enable", "false");
  }
  return request;
}

}  // namespace

bool is_internal_topic(std::string_view name) {
  return name == coord::kOffsetsTopic || name == coord::kTransactionTopic;
}

bool is_reserved_topic(std::string_view name) { return is_internal_topic(name) || name == wire::kMetadataTopic; }

env::Task<wire::ErrorCode> ensure_internal_topic(Services& services, std::string name, Instant deadline) {
  constexpr Duration kPause = 100ms;
  while (services.metadata.image()->topic(name) == nullptr) {
    meta::ControllerRequest request = creation(services, name);
    const Result<meta::ControllerResponse> answer =
        co_await services.metadata.call_controller(std::move(request), deadline);
    const std::optional<ControllerFailure> failure = failure_of(answer);
    if (services.env.scheduler.now() >= deadline) co_return wire::ErrorCode::coordinator_not_available;
    const auto& created = failure ? meta::CreateTopicsResponse() : answer->create_topics();
    const auto error = created.topics_size() == 1 ? static_cast<wire::ErrorCode>(created.topics(0).error_code())
                                                  : wire::ErrorCode::not_controller;
    if (error == wire::ErrorCode::none || error == wire::ErrorCode::topic_already_exists) {
      const bool there = co_await wait_for_topic(services, name, true, deadline);
      if (!there) co_return wire::ErrorCode::coordinator_not_available;
      break;
    }
    ORDEAL_MARK("server.internal_topic_not_created");
    const std::string why = failure ? failure->text : created.topics(0).error_message();
    services.env.trace.warn("coord.topic_not_created", {{"topic", name}, {"error", std::string_view(why)}});
    co_await services.env.scheduler.sleep_for(kPause);
  }
  co_return wire::ErrorCode::none;
}

env::Task<wire::ErrorCode> create_topic(Services* services, std::string name, ConfigMap settings, Instant deadline) {
  meta::ControllerRequest request;
  meta::CreateTopicsRequest::Topic& topic = *request.mutable_create_topics()->add_topics();
  topic.set_name(std::move(name));
  topic.set_num_partitions(-1);
  topic.set_replication_factor(-1);
  for (const auto& [key, value] : settings) set(topic, key, value);
  const auto response = co_await services->metadata.call_controller(std::move(request), deadline);
  if (failure_of(response) || response->create_topics().topics_size() != 1) co_return wire::ErrorCode::not_controller;
  co_return static_cast<wire::ErrorCode>(response->create_topics().topics(0).error_code());
}

}  // namespace ordeal::server

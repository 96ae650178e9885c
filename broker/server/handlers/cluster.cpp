// ApiVersions, DescribeCluster, and what several families share.
#include <fmt/format.h>

#include <algorithm>

#include "broker/meta/topic_config.h"
#include "broker/server/handlers/handlers.h"
#include "broker/wire/api.h"

namespace ordeal::server {

using wire::ErrorCode;

namespace {

wire::ApiVersionsResponse::ApiVersion advertised(const KafkaRelease* release, const wire::ApiVersionRange& api) {
  const wire::Versions versions = offered(release, api.key, api.advertised);
  return {static_cast<std::int16_t>(api.key), versions.from, versions.to};
}

// KIP-511: letters and digits, with dots and dashes between them.
bool valid_software_word(std::string_view word) {
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); };
  return !word.empty() && plain(word.front()) && plain(word.back()) &&
         std::ranges::all_of(word, [&](char c) { return plain(c) || c == '.' || c == '-'; });
}

}  // namespace

wire::ApiVersionsResponse api_versions(const Services& services, const Call& call,
                                       const wire::ApiVersionsRequest& request) {
  wire::ApiVersionsResponse response;
  const bool named = valid_software_word(request.client_software_name) && valid_software_word(request.client_software_version);
  if ((call.version >= 3 && !named) || request.cluster_id.has_value() != (request.node_id != -1)) {
    response.error_code = ErrorCode::invalid_request;
    return response;
  }
  // A client that meant another cluster or another node of it must look for its broker again (KIP-1242).
  if (request.cluster_id && (*request.cluster_id != services.config.cluster_id || request.node_id != services.config.node_id)) {
    response.error_code = ErrorCode::rebootstrap_required;
    return response;
  }
  const KafkaRelease* const release = release_of(services.config, call.listener);
  for (const wire::ApiVersionRange& api : wire::all_apis()) {
    if (const auto row = advertised(release, api); row.max_version >= row.min_version) response.api_keys.push_back(row);
  }
  describe_features(services.config, call, response);
  return response;
}

wire::ApiVersionsResponse api_versions_unsupported(const KafkaRelease* release) {
  wire::ApiVersionsResponse response;
  response.error_code = ErrorCode::unsupported_version;
  response.api_keys.push_back(advertised(release, wire::api_of(wire::ApiKey::api_versions)));
  return response;
}

wire::DescribeClusterResponse describe_cluster(const Services& services, const Call& call,
                                               const wire::DescribeClusterRequest& request) {
  wire::DescribeClusterResponse response;
  if (request.endpoint_type != 1) {
    const bool controllers = request.endpoint_type == 2;
    response.error_code = controllers ? ErrorCode::mismatched_endpoint_type : ErrorCode::unsupported_endpoint_type;
    response.error_message = controllers ? "this is a broker's endpoint, not a controller's"
                                         : fmt::format("endpoint type {} is unknown", int{request.endpoint_type});
    return response;
  }
  const meta::ImagePtr image = services.metadata.image();
  for (const auto& [id, broker] : image->brokers()) {
    if (broker.fenced && !request.include_fenced_brokers) continue;
    const Endpoint* endpoint = broker.endpoint(call.listener);
    if (endpoint == nullptr) continue;
    wire::DescribeClusterResponse::DescribeClusterBroker entry{id, endpoint->host, endpoint->port, {}, broker.fenced};
    if (!broker.rack.empty()) entry.rack = broker.rack;
    response.brokers.push_back(std::move(entry));
  }
  response.cluster_id = services.config.cluster_id;
  response.controller_id = services.metadata.controller_id();
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = kClusterOperations;
  return response;
}

bool valid_topic_name(std::string_view name) { return !meta::check_topic_name(name); }

std::vector<wire::NodeEndpoint> endpoints_of(const Services& services, const std::string& listener,
                                             const std::set<NodeId>& nodes) {
  std::vector<wire::NodeEndpoint> endpoints;
  const meta::ImagePtr image = services.metadata.image();
  for (const NodeId node : nodes) {
    const meta::BrokerImage* broker = image->broker(node);
    const Endpoint* endpoint = broker == nullptr ? nullptr : broker->endpoint(listener);
    if (endpoint == nullptr) continue;
    wire::NodeEndpoint entry{node, endpoint->host, endpoint->port, {}};
    if (!broker->rack.empty()) entry.rack = broker->rack;
    endpoints.push_back(std::move(entry));
  }
  return endpoints;
}

env::Task<bool> wait_for_topic(Services& services, std::string name, bool present, Instant deadline) {
  while (true) {
    const bool there = services.metadata.image()->topic(name) != nullptr;
    if (there == present) co_return true;
    const bool changed = co_await services.metadata.image_changed().wait(deadline);
    if (!changed) co_return false;
  }
}

}  // namespace ordeal::server

// Checks single operations against the ACLs, and logs denials.
#include <array>
#include <utility>

#include "broker/server/authorization/authorization.h"
#include "broker/server/metrics.h"

namespace ordeal::server {

wire::ErrorCode Rights::check(security::Operation operation, security::Resource type, std::string_view name,
                              wire::ErrorCode denial) const {
  static constexpr auto kOperations = std::to_array<std::string_view>(
      {"Unknown", "Any", "All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction",
       "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit"});
  if (access().allows(operation, type, name)) return wire::ErrorCode::none;
  if (services_->metrics != nullptr) services_->metrics->count_denial();
  services_->env.trace.info("authorization.denied", {{"principal", call_->principal},
                                                     {"peer", call_->peer.host},
                                                     {"operation", kOperations.at(static_cast<std::size_t>(operation))},
                                                     {"resource", name.substr(0, 256)},
                                                     {"error", wire::error_name(denial)}});
  return denial;
}

wire::ErrorCode Rights::cluster(security::Operation operation) const {
  return check(operation, security::Resource::cluster, security::kClusterName,
               wire::ErrorCode::cluster_authorization_failed);
}

wire::ErrorCode Rights::group(security::Operation operation, std::string_view id) const {
  return check(operation, security::Resource::group, id, wire::ErrorCode::group_authorization_failed);
}

wire::ErrorCode Rights::transaction(security::Operation operation, std::string_view id) const {
  return check(operation, security::Resource::transactional_id, id,
               wire::ErrorCode::transactional_id_authorization_failed);
}

std::optional<std::string> Rights::name_of(std::string_view name, const Uuid& id) const {
  if (!name.empty() || id.is_zero()) return std::string(name);
  const meta::TopicPtr known = services_->metadata.image()->topic(id);
  return known ? std::optional(known->name) : std::nullopt;
}

wire::ErrorCode Rights::topic(security::Operation operation, std::string_view name, const Uuid& id) const {
  if (!access().restricted()) return wire::ErrorCode::none;
  const std::optional<std::string> resolved = name_of(name, id);
  if (!resolved) return wire::ErrorCode::unknown_topic_id;
  return check(operation, security::Resource::topic, *resolved, wire::ErrorCode::topic_authorization_failed);
}

bool Rights::on_cluster(security::Operation operation) const {
  return access().allows(operation, security::Resource::cluster);
}

bool Rights::sees_topic(std::string_view name, const Uuid& id) const {
  const std::optional<std::string> resolved = name_of(name, id);
  return resolved && access().allows(security::Operation::describe, security::Resource::topic, *resolved);
}

}  // namespace ordeal::server

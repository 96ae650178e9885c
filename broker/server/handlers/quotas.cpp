// DescribeClientQuotas and AlterClientQuotas.
#include <fmt/format.h>

#include <cmath>
#include <set>

#include "broker/base/config_text.h"
#include "broker/server/handlers/security.h"

namespace ordeal::server {
namespace {

using security::QuotaEntity;
using QuotaComponent = wire::DescribeClientQuotasRequest::Component;

constexpr std::array kEntityParts{std::pair{"user", &QuotaEntity::user},
                                  std::pair{"client-id", &QuotaEntity::client_id}};

std::optional<ControllerFailure> invalid_filter(const std::vector<QuotaComponent>& components) {
  const auto invalid = [](const char* why) { return ControllerFailure{wire::ErrorCode::invalid_request, why}; };
  std::set<std::string> types;
  for (const auto& [type, match_type, match] : components) {
    if (type.empty() || !types.insert(type).second) return invalid("an entity type is empty or repeated");
    if (type != "user" && type != "client-id" && type != "ip")
      return ControllerFailure{wire::ErrorCode::unsupported_version, "the entity types are user, client-id and ip"};
    if (match_type < wire::QuotaMatch::exact || match_type > wire::QuotaMatch::any)
      return invalid("the match type is unknown");
    if (match.has_value() != (match_type == wire::QuotaMatch::exact))
      return invalid("only an exact match has a name, and it needs one");
  }
  if (types.contains("ip") && types.size() > 1) return invalid("ip cannot be combined with user or client-id");
  return std::nullopt;
}

bool selects(const wire::DescribeClientQuotasRequest& request, const std::vector<wire::QuotaEntityPart>& entity) {
  if (request.strict && entity.size() != request.components.size()) return false;
  return std::ranges::all_of(request.components, [&](const QuotaComponent& component) {
    const auto part = std::ranges::find(entity, component.entity_type, &wire::QuotaEntityPart::entity_type);
    return part != entity.end() &&
           (component.match_type == wire::QuotaMatch::any || part->entity_name == component.match);
  });
}

std::vector<wire::QuotaEntityPart> parts_of(const QuotaEntity& entity) {
  std::vector<wire::QuotaEntityPart> parts;
  for (const auto& [type, member] : kEntityParts) {
    const std::string& name = entity.*member;
    if (!name.empty())
      parts.push_back({type, name == security::kDefaultEntity ? std::nullopt : std::optional(name.substr(1))});
  }
  return parts;
}

Result<QuotaEntity> entity_of(const std::vector<wire::QuotaEntityPart>& parts) {
  if (parts.empty()) return config_text::wrong("the entity is empty");
  QuotaEntity entity;
  for (const auto& [type, name] : parts) {
    if (type != "user" && type != "client-id")
      return config_text::wrong("this broker supports quotas only by user and client-id");
    if (name == "") return config_text::wrong("an entity name is empty");
    (type == "user" ? entity.user : entity.client_id) =
        name ? security::named_entity(*name) : std::string(security::kDefaultEntity);
  }
  return entity;
}

Status check_operations(const std::vector<wire::AlterClientQuotasRequest::Op>& operations) {
  constexpr double kRateLimit = 0x1p63;
  std::set<std::string> keys;
  for (const auto& [key, value, remove] : operations) {
    if (key != security::kProducerByteRate && key != security::kConsumerByteRate)
      return config_text::wrong(
          fmt::format("this broker enforces only producer_byte_rate and consumer_byte_rate, not '{:.40}'", key));
    if (!keys.insert(key).second) return config_text::wrong(key + " is changed twice");
    if (!remove && (value < 1 || value > kRateLimit || std::floor(value) != value))
      return config_text::wrong(key + " must be a positive whole number");
  }
  return {};
}

}  // namespace

wire::DescribeClientQuotasResponse describe_client_quotas(const Services& services, const Call& /*call*/,
                                                          const wire::DescribeClientQuotasRequest& request) {
  if (const auto failure = invalid_filter(request.components))
    return {.error_code = failure->code, .error_message = failure->text};
  std::vector<wire::DescribeClientQuotasResponse::Entry> entries;
  for (const auto& [entity, rates] : stored_quotas(*services.metadata.image())) {
    if (!selects(request, parts_of(entity))) continue;
    auto& values = entries.emplace_back(parts_of(entity)).values;
    for (const auto& [key, rate] : rates) values.push_back({key, rate});
  }
  return {.error_message = "", .entries = std::move(entries)};
}

// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters): the services and the call outlive the request
env::Task<wire::AlterClientQuotasResponse> alter_client_quotas(Services& services, const Call& /*call*/,
                                                               wire::AlterClientQuotasRequest request) {
  std::map<QuotaEntity, int> occurrences;
  for (const auto& entry : request.entries) ++occurrences[entity_of(entry.entity).value_or(QuotaEntity{})];
  wire::AlterClientQuotasResponse response;
  SecurityChanges changes;
  for (const auto& entry : request.entries) {
    const Result<QuotaEntity> entity = entity_of(entry.entity);
    Status valid = entity ? check_operations(entry.ops) : fail(entity.error());
    if (entity && occurrences[*entity] == 0) continue;  // it has been reported
    if (entity && std::exchange(occurrences[*entity], 0) > 1)
      valid = config_text::wrong("the request names the entity twice");
    auto& result = response.entries.emplace_back();
    result.entity = entity ? parts_of(*entity) : entry.entity;
    if (!valid) {
      result.error_code = wire::ErrorCode::invalid_request;
      result.error_message = valid.error().text;
      continue;
    }
    for (const auto& [key, value, remove] : entry.ops)
      change_quota(changes, *entity, key, remove ? std::nullopt : std::optional(value));
  }
  if (!request.validate_only && !changes.empty())
    apply_failure(co_await commit_security(&services, std::move(changes)), response.entries);
  co_return response;
}

}  // namespace ordeal::server

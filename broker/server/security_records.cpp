#include "broker/server/security_records.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "broker/base/config_text.h"

namespace ordeal::server {
namespace {

template <class... Fields>
std::string pack(const Fields&... fields) {
  return (fmt::format("{}:{}", fmt::formatted_size("{}", fields), fields) + ...);
}

// Fields that are missing or malformed are empty.
template <std::size_t Count>
std::array<std::string, Count> unpack(std::string_view packed) {
  std::array<std::string, Count> fields;
  for (std::string& field : fields) {
    const std::size_t colon = packed.find(':');
    if (colon == std::string_view::npos) break;
    field = packed.substr(colon + 1,
                          static_cast<std::size_t>(config_text::to_integer(packed.substr(0, colon)).value_or(0)));
    packed.remove_prefix(colon + 1 + field.size());
  }
  return fields;
}

int code_of(auto value) { return std::to_underlying(value); }

template <class Number>
Number from_code(const std::string& text) {
  return static_cast<Number>(config_text::to_integer(text).value_or(0));
}

template <class Visit>
void for_each_resource(const meta::ClusterImage& image, std::int32_t type, Visit visit) {
  const meta::ConfigsOf& all = *image.security_configs();
  for (auto at = all.lower_bound({type, ""}); at != all.end() && at->first.type == type; ++at)
    visit(at->first.name, at->second);
}

}  // namespace

void change_acl(SecurityChanges& changes, const wire::AclBinding& acl, bool present) {
  auto& of_pattern =
      changes[{meta::kAclResource, pack(code_of(acl.resource_type), code_of(acl.pattern_type), acl.resource_name)}];
  of_pattern[pack(acl.principal, acl.host, code_of(acl.operation), code_of(acl.permission_type))] =
      present ? std::optional<std::string>("") : std::nullopt;
}

void change_quota(SecurityChanges& changes, const security::QuotaEntity& entity, const std::string& key,
                  std::optional<double> rate) {
  changes[{meta::kQuotaResource, pack(entity.user, entity.client_id)}][key] =
      rate.transform([](double value) { return std::to_string(static_cast<std::int64_t>(std::min(value, 0x1p62))); });
}

void change_credential(SecurityChanges& changes, const std::string& user, security::ScramHash hash,
                       const std::optional<security::ScramCredential>& credential) {
  changes[{meta::kScramResource, user}][std::to_string(code_of(hash))] =
      credential.transform([](const security::ScramCredential& one) {
        return pack(one.salt, one.iterations, one.stored_key, one.server_key);
      });
}

std::vector<wire::AclBinding> stored_acls(const meta::ClusterImage& image) {
  std::vector<wire::AclBinding> acls;
  for_each_resource(image, meta::kAclResource, [&](const std::string& pattern, const ConfigMap& entries) {
    const auto [type, pattern_type, name] = unpack<3>(pattern);
    for (const auto& [entry, unused] : entries) {
      const auto [principal, host, operation, permission] = unpack<4>(entry);
      acls.push_back({from_code<wire::AclResourceType>(type), name, from_code<wire::AclPatternType>(pattern_type),
                      principal, host, from_code<wire::AclOperation>(operation),
                      from_code<wire::AclPermission>(permission)});
    }
  });
  return acls;
}

security::Quotas stored_quotas(const meta::ClusterImage& image) {
  security::Quotas quotas;
  for_each_resource(image, meta::kQuotaResource, [&](const std::string& entity, const ConfigMap& rates) {
    const auto [user, client_id] = unpack<2>(entity);
    for (const auto& [key, rate] : rates) quotas[{user, client_id}][key] = std::max(from_code<double>(rate), 1.0);
  });
  return quotas;
}

std::vector<std::string> stored_scram_users(const meta::ClusterImage& image) {
  std::vector<std::string> users;
  for_each_resource(image, meta::kScramResource,
                    [&](const std::string& user, const ConfigMap&) { users.push_back(user); });
  return users;
}

std::optional<security::ScramCredential> stored_credential(const meta::ClusterImage& image, security::ScramHash hash,
                                                           const std::string& user) {
  const ConfigMap credentials = image.configs_of({meta::kScramResource, user});
  const auto found = credentials.find(std::to_string(code_of(hash)));
  if (found == credentials.end()) return std::nullopt;
  const auto [salt, iterations, stored_key, server_key] = unpack<4>(found->second);
  return security::ScramCredential{salt, from_code<std::int32_t>(iterations), stored_key, server_key};
}

}  // namespace ordeal::server

#include "broker/security/acls.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "broker/security/subnet.h"

namespace ordeal::security {
namespace {

using PatternType = wire::AclPatternType;
using Permission = wire::AclPermission;

constexpr std::string_view kWildcard = "*";

template <class Enum>
bool within(Enum value, Enum first, Enum last) {
  return first <= value && value <= last;
}

bool implies(Operation allowed, Operation requested) {
  using enum wire::AclOperation;
  if (requested == describe) return allowed == read || allowed == write || allowed == remove || allowed == alter;
  return requested == describe_configs && allowed == alter_configs;
}

bool applies(const wire::AclBinding& acl, const Requester& who, Operation operation) {
  if (acl.principal != who.principal && acl.principal != who.former_principal && acl.principal != "User:*")
    return false;
  const std::optional<Subnet> subnet = Subnet::parse(acl.host);
  if (subnet ? !subnet->contains(who.host) : acl.host != who.host && acl.host != kWildcard) return false;
  return acl.operation == operation || acl.operation == Operation::all ||
         (acl.permission_type == Permission::allow && implies(acl.operation, operation));
}

bool matches_pattern(const wire::AclFilter& filter, const wire::AclBinding& acl) {
  const bool by_match = filter.pattern_type == PatternType::match;
  if (!by_match && filter.pattern_type != PatternType::any && filter.pattern_type != acl.pattern_type) return false;
  if (!filter.resource_name || *filter.resource_name == acl.resource_name) return true;
  if (!by_match) return false;
  return acl.pattern_type == PatternType::literal ? acl.resource_name == kWildcard
                                                  : filter.resource_name->starts_with(acl.resource_name);
}

}  // namespace

// The zone is dropped, because Java gives its number and the C library its name.
std::string java_address(const std::string& host) {
  std::array<std::uint16_t, 8> groups{};
  if (!host.contains(':') || inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), groups.data()) != 1)
    return host;
  for (std::uint16_t& group : groups) group = ntohs(group);
  std::string text = fmt::format("{:x}", fmt::join(groups, ":"));
  if (!text.starts_with("0:0:0:0:0:ffff:")) return text;
  return fmt::format("{}.{}.{}.{}", groups[6] / 256, groups[6] % 256, groups[7] / 256, groups[7] % 256);
}

std::optional<std::string> problem_of(const wire::AclBinding& acl) {
  if (!within(acl.resource_type, Resource::topic, Resource::user)) return "the resource type is invalid";
  if (!within(acl.pattern_type, PatternType::literal, PatternType::prefixed))
    return "the pattern type must be LITERAL or PREFIXED";
  if (!within(acl.operation, Operation::all, Operation::two_phase_commit)) return "the operation is invalid";
  if (!within(acl.permission_type, Permission::deny, Permission::allow)) return "the permission must be ALLOW or DENY";
  if (acl.resource_name.empty()) return "the resource name is empty";
  if (acl.resource_type == Resource::cluster && acl.resource_name != kClusterName)
    return "the cluster's name must be kafka-cluster";
  if (!acl.principal.contains(':')) return "the principal must have the form TYPE:NAME, such as User:alice";
  if (acl.host.empty() || (acl.host.contains('/') && !Subnet::parse(acl.host)))
    return "the host must be *, an address, or a range such as 10.0.0.0/8";
  return std::nullopt;
}

std::optional<std::string> problem_of(const wire::AclFilter& filter) {
  if (within(filter.resource_type, Resource::any, Resource::user) &&
      within(filter.pattern_type, PatternType::any, PatternType::prefixed) &&
      within(filter.operation, Operation::any, Operation::two_phase_commit) &&
      within(filter.permission_type, Permission::any, Permission::allow))
    return std::nullopt;
  return "the filter has an unknown resource type, pattern type, operation or permission";
}

bool matches(const wire::AclFilter& filter, const wire::AclBinding& acl) {
  return (filter.resource_type == Resource::any || filter.resource_type == acl.resource_type) &&
         matches_pattern(filter, acl) && filter.principal.value_or(acl.principal) == acl.principal &&
         filter.host.value_or(acl.host) == acl.host &&
         (filter.operation == Operation::any || filter.operation == acl.operation) &&
         (filter.permission_type == Permission::any || filter.permission_type == acl.permission_type);
}

AclSet::AclSet(const std::vector<wire::AclBinding>& acls, bool open_without_acls)
    : open_without_acls_(open_without_acls) {
  std::set<std::size_t> lengths;
  for (const wire::AclBinding& acl : acls) {
    by_pattern_[{acl.resource_type, acl.pattern_type, acl.resource_name}].emplace_back(acl).host =
        java_address(acl.host);
    if (acl.pattern_type == PatternType::prefixed) lengths.insert(acl.resource_name.size());
  }
  prefix_lengths_.assign(lengths.begin(), lengths.end());
}

bool AclSet::allows(const Requester& who, Operation operation, Resource type, std::string_view name) const {
  bool covered = false;
  bool allowed = false;
  bool denied = false;
  const auto consult = [&](PatternType pattern_type, std::string_view pattern) {
    const auto found = by_pattern_.find(std::tuple(type, pattern_type, pattern));
    if (found == by_pattern_.end()) return;
    covered = true;
    for (const wire::AclBinding& acl : found->second)
      if (applies(acl, who, operation)) (acl.permission_type == Permission::allow ? allowed : denied) = true;
  };
  consult(PatternType::literal, name);
  consult(PatternType::literal, kWildcard);
  for (const std::size_t length : prefix_lengths_)
    if (length <= name.size()) consult(PatternType::prefixed, name.substr(0, length));
  return covered ? allowed && !denied : open_without_acls_;
}

// No literal ACL is expected to name a resource that ends in a null character, so it stands for all others.
bool AclSet::allows_any(const Requester& who, Operation operation, Resource type) const {
  const std::string unnamed(1, '\0');
  return allows(who, operation, type, unnamed) || std::ranges::any_of(by_pattern_, [&](const auto& entry) {
           const auto& [of, pattern_type, name] = entry.first;
           return of == type &&
                  allows(who, operation, type, pattern_type == PatternType::prefixed ? name + unnamed : name);
         });
}

void Access::restrict(std::int32_t& operations, Resource type, std::string_view name) const {
  if (operations < 0) return;
  for (auto bit = std::to_underlying(Operation::read); bit <= std::to_underlying(Operation::two_phase_commit); ++bit)
    if ((operations & 1 << bit) != 0 && !allows(static_cast<Operation>(bit), type, name)) operations &= ~(1 << bit);
}

}  // namespace ordeal::security

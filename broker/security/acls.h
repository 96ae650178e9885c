// Access control lists, with the rules of Kafka's StandardAuthorizer.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "broker/wire/messages/acls.h"

namespace ordeal::security {

using Operation = wire::AclOperation;
using Resource = wire::AclResourceType;

inline constexpr std::string_view kClusterName = "kafka-cluster";

// These return why an ACL or a filter is invalid.
std::optional<std::string> problem_of(const wire::AclBinding& acl);
std::optional<std::string> problem_of(const wire::AclFilter& filter);
bool matches(const wire::AclFilter& filter, const wire::AclBinding& acl);

struct Requester {
  std::string principal;
  std::string host;
  std::string former_principal;  // another spelling, or empty
};

// Spells an IP address as Java does: IPv6 in full, and a mapped IPv4 address as IPv4. Other text is unchanged.
std::string java_address(const std::string& host);

class AclSet {
 public:
  // If `open_without_acls` is set, everyone may use a resource that no ACL applies to.
  AclSet(const std::vector<wire::AclBinding>& acls, bool open_without_acls);
  [[nodiscard]] bool allows(const Requester& who, Operation operation, Resource type, std::string_view name) const;
  [[nodiscard]] bool allows_any(const Requester& who, Operation operation, Resource type) const;

 private:
  using Pattern = std::tuple<Resource, wire::AclPatternType, std::string>;
  std::map<Pattern, std::vector<wire::AclBinding>, std::less<>> by_pattern_;
  std::vector<std::size_t> prefix_lengths_;  // sorted and distinct
  bool open_without_acls_;
};

// The rights of one requester at one moment. By default they are unrestricted.
class Access {
 public:
  Access() = default;
  Access(std::shared_ptr<const AclSet> acls, Requester who) : acls_(std::move(acls)), who_(std::move(who)) {}

  [[nodiscard]] bool restricted() const { return acls_ != nullptr; }
  [[nodiscard]] bool allows(Operation operation, Resource type, std::string_view name = kClusterName) const {
    return !acls_ || acls_->allows(who_, operation, type, name);
  }
  [[nodiscard]] bool allows_any(Operation operation, Resource type) const {
    return !acls_ || acls_->allows_any(who_, operation, type);
  }
  // Clears the bits of the denied operations in a field of authorized operations, unless the field is omitted.
  void restrict(std::int32_t& operations, Resource type, std::string_view name = kClusterName) const;

 private:
  std::shared_ptr<const AclSet> acls_;
  Requester who_;
};

}  // namespace ordeal::security

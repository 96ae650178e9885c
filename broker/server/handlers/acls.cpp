// DescribeAcls, CreateAcls and DeleteAcls.
#include "broker/server/handlers/security.h"

namespace ordeal::server {
namespace {

template <class AclOrFilter>
std::optional<ControllerFailure> why_rejected(const Services& services, const AclOrFilter& acl) {
  if (!services.policy.has_authorizer())
    return ControllerFailure{wire::ErrorCode::security_disabled,
                             "No Authorizer is configured: set authorizer.class.name"};
  return security::problem_of(acl).transform(
      [](const std::string& why) { return ControllerFailure{wire::ErrorCode::invalid_request, why}; });
}

}  // namespace

wire::DescribeAclsResponse describe_acls(const Services& services, const Call& /*call*/,
                                         const wire::DescribeAclsRequest& request) {
  if (const auto failure = why_rejected(services, request.filter))
    return {.error_code = failure->code, .error_message = failure->text};
  wire::DescribeAclsResponse response{.error_message = ""};
  auto& resources = response.resources;
  const auto pattern_of = [](const auto& one) {
    return std::tie(one.resource_type, one.resource_name, one.pattern_type);
  };
  for (const wire::AclBinding& acl : stored_acls(*services.metadata.image())) {
    if (!security::matches(request.filter, acl)) continue;
    if (resources.empty() || pattern_of(resources.back()) != pattern_of(acl))
      resources.push_back({acl.resource_type, acl.resource_name, acl.pattern_type, {}});
    resources.back().acls.push_back({acl.principal, acl.host, acl.operation, acl.permission_type});
  }
  return response;
}

// NOLINTBEGIN(cppcoreguidelines-avoid-reference-coroutine-parameters): the services and the call outlive the request
env::Task<wire::CreateAclsResponse> create_acls(Services& services, const Call& /*call*/,
                                                wire::CreateAclsRequest request) {
  wire::CreateAclsResponse response;
  SecurityChanges changes;
  for (const wire::AclBinding& acl : request.creations) {
    const auto failure = why_rejected(services, acl);
    if (!failure) change_acl(changes, acl, true);
    response.results.push_back({failure ? failure->code : wire::ErrorCode::none, failure ? failure->text : ""});
  }
  if (!changes.empty()) apply_failure(co_await commit_security(&services, std::move(changes)), response.results);
  co_return response;
}

env::Task<wire::DeleteAclsResponse> delete_acls(Services& services, const Call& /*call*/,
                                                wire::DeleteAclsRequest request) {
  constexpr std::size_t kMatchesMax = 10'000;  // as in Kafka
  // A stale image would miss an ACL that was just created through another broker.
  std::optional<ControllerFailure> failure;
  if (services.policy.has_authorizer()) failure = co_await commit_security(&services, {});
  const std::vector<wire::AclBinding> acls = stored_acls(*services.metadata.image());
  wire::DeleteAclsResponse response;
  SecurityChanges changes;
  std::size_t matches = 0;
  for (const wire::AclFilter& filter : request.filters) {
    auto& result = response.filter_results.emplace_back();
    if (const auto rejected = why_rejected(services, filter)) {
      result = {rejected->code, rejected->text, {}};
      continue;
    }
    for (const wire::AclBinding& acl : acls) {
      if (failure || !security::matches(filter, acl)) continue;
      change_acl(changes, acl, false);
      result.matching_acls.push_back({.acl = acl});
      if (++matches > kMatchesMax) failure = {wire::ErrorCode::invalid_request, "the filters match over 10000 ACLs"};
    }
  }
  if (!failure && !changes.empty()) failure = co_await commit_security(&services, std::move(changes));
  for (auto& result : response.filter_results)
    if (failure) result.matching_acls.clear();
  apply_failure(failure, response.filter_results);
  co_return response;
}
// NOLINTEND(cppcoreguidelines-avoid-reference-coroutine-parameters)

}  // namespace ordeal::server

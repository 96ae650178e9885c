#include "broker/server/policy.h"

#include "broker/base/config_text.h"
#include "broker/security/login.h"
#include "broker/server/listener_security.h"
#include "broker/server/security_records.h"

namespace ordeal::server {
namespace {

Duration quota_window(const ConfigMap& given) {
  constexpr std::int64_t kSecondsMax = std::int64_t{24} * 3600;
  const std::int64_t windows = std::max<std::int64_t>(config_text::number_in_force(given, "quota.window.num") - 1, 1);
  return 1s * std::min(windows * config_text::number_in_force(given, "quota.window.size.seconds"), kSecondsMax);
}

}  // namespace

Policy::Policy(const BrokerConfig& config, const meta::Metadata& metadata)
    : metadata_(&metadata),
      has_authorizer_(names_authorizer(config)),
      open_without_acls_(config_text::lower_case(
                             config_text::text_in_force(config.given, "allow.everyone.if.no.acl.found")) == "true"),
      throttles_(quota_window(config.given)) {
  for (std::string& user : config_text::split(config_text::text_in_force(config.given, "super.users"), ';'))
    super_users_.insert(std::move(user));
}

void Policy::follow_image() {
  const meta::ImagePtr image = metadata_->image();
  if (image->security_configs() == source_) return;
  source_ = image->security_configs();
  acls_ = std::make_shared<const security::AclSet>(stored_acls(*image), open_without_acls_);
  quotas_ = stored_quotas(*image);
}

security::Access Policy::access_of(const security::Session& session, const Endpoint& peer) {
  if (!has_authorizer_ || ignores_acls_) return {};
  if (super_users_.contains(session.principal) || super_users_.contains(session.former_principal)) return {};
  follow_image();
  return {acls_, {session.principal, security::java_address(peer.host), session.former_principal}};
}

std::optional<security::Quota> Policy::quota_of(const Call& call, std::string_view key) {
  follow_image();
  const auto user = [](std::string_view principal) { return principal.substr(principal.find(':') + 1); };
  return security::find_quota(quotas_, key, user(call.principal), call.client_id, user(call.former_principal));
}

}  // namespace ordeal::server

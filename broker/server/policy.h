// The ACLs and quotas in force. They always follow the current image, so there is no separate step that loads them.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "broker/base/config.h"
#include "broker/meta/node.h"
#include "broker/security/acls.h"
#include "broker/security/quotas.h"
#include "broker/server/call.h"

namespace ordeal::security {
struct Session;
}

namespace ordeal::server {

class Policy {
 public:
  Policy(const BrokerConfig& config, const meta::Metadata& metadata);

  [[nodiscard]] bool has_authorizer() const { return has_authorizer_; }
  security::Access access_of(const security::Session& session, const Endpoint& peer);
  std::optional<security::Quota> quota_of(const Call& call, std::string_view key);
  security::Throttles& throttles() { return throttles_; }

  // Only Bug::acl_served_before_load uses this.
  void ignore_acls(bool ignore) { ignores_acls_ = ignore; }

 private:
  void follow_image();

  const meta::Metadata* metadata_;
  bool ignores_acls_ = false;
  bool has_authorizer_;
  bool open_without_acls_;
  std::set<std::string> super_users_;
  std::shared_ptr<const meta::ConfigsOf> source_;  // of the next two
  std::shared_ptr<const security::AclSet> acls_;
  security::Quotas quotas_;
  security::Throttles throttles_;
};

}  // namespace ordeal::server

// How ACLs, quotas and SCRAM credentials are stored in the cluster metadata.
//
// They are settings of three resource types that clients cannot name, so that Raft, snapshots and brokers of earlier
// releases carry them like any other setting. A list of fields is encoded as LENGTH:BYTES for each.
//
//   type            resource                          setting                                   value
//   kAclResource    resource type, pattern, name      principal, host, operation, permission    empty
//   kQuotaResource  user, client id                   the quota's key                           the rate
//   kScramResource  the user name                     the mechanism's number                    salt, iterations, keys
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/meta/image.h"
#include "broker/security/acls.h"
#include "broker/security/quotas.h"
#include "broker/security/scram.h"

namespace ordeal::server {

// By resource and setting. A missing value removes the setting.
using SecurityChanges = std::map<meta::ResourceName, std::map<std::string, std::optional<std::string>>>;

void change_acl(SecurityChanges& changes, const wire::AclBinding& acl, bool present);
void change_quota(SecurityChanges& changes, const security::QuotaEntity& entity, const std::string& key,
                  std::optional<double> rate);
void change_credential(SecurityChanges& changes, const std::string& user, security::ScramHash hash,
                       const std::optional<security::ScramCredential>& credential);

std::vector<wire::AclBinding> stored_acls(const meta::ClusterImage& image);  // those of one pattern are adjacent
security::Quotas stored_quotas(const meta::ClusterImage& image);
std::vector<std::string> stored_scram_users(const meta::ClusterImage& image);
std::optional<security::ScramCredential> stored_credential(const meta::ClusterImage& image, security::ScramHash hash,
                                                           const std::string& user);

}  // namespace ordeal::server

// The handlers for ACLs, quotas and SCRAM credentials.
#pragma once

#include "broker/server/handlers/handlers.h"
#include "broker/server/security_records.h"
#include "broker/wire/messages/acls.h"
#include "broker/wire/messages/quotas.h"
#include "broker/wire/messages/sasl.h"
#include "broker/wire/messages/scram_credentials.h"

namespace ordeal::server {

// A connection handles the SASL requests of a login itself, so these only get the ones that are out of place.
wire::SaslHandshakeResponse sasl_handshake(const Services& services, const Call& call,
                                           const wire::SaslHandshakeRequest& request);
wire::SaslAuthenticateResponse sasl_authenticate(const Services& services, const Call& call,
                                                 const wire::SaslAuthenticateRequest& request);

wire::DescribeAclsResponse describe_acls(const Services& services, const Call& call,
                                         const wire::DescribeAclsRequest& request);
env::Task<wire::CreateAclsResponse> create_acls(Services& services, const Call& call, wire::CreateAclsRequest request);
env::Task<wire::DeleteAclsResponse> delete_acls(Services& services, const Call& call, wire::DeleteAclsRequest request);

wire::DescribeClientQuotasResponse describe_client_quotas(const Services& services, const Call& call,
                                                          const wire::DescribeClientQuotasRequest& request);
env::Task<wire::AlterClientQuotasResponse> alter_client_quotas(Services& services, const Call& call,
                                                               wire::AlterClientQuotasRequest request);

wire::DescribeUserScramCredentialsResponse describe_user_scram_credentials(
    const Services& services, const Call& call, const wire::DescribeUserScramCredentialsRequest& request);
env::Task<wire::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    Services& services, const Call& call, wire::AlterUserScramCredentialsRequest request);

// Commits the changes atomically, and waits until the local image has them and everything that was committed earlier.
env::Task<std::optional<ControllerFailure>> commit_security(Services* services, SecurityChanges changes);

// Gives the failure to the results that have no error of their own.
template <class Entry>
void apply_failure(const std::optional<ControllerFailure>& failure, std::vector<Entry>& results) {
  for (Entry& result : results) {
    if (!failure || result.error_code != wire::ErrorCode::none) continue;
    result.error_code = failure->code;
    result.error_message = failure->text;
  }
}

}  // namespace ordeal::server

// DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554).
#include <map>

#include "broker/server/handlers/security.h"

namespace ordeal::server {
namespace {

using security::ScramHash;
using AlteredUser = wire::AlterUserScramCredentialsResponse::User;

// Returns a result without an error if the change is valid.
template <class Change>
AlteredUser validate(const meta::ClusterImage& image, const Change& change) {
  const auto hash = static_cast<ScramHash>(change.mechanism);
  const auto failed = [&](wire::ErrorCode error, const char* why) { return AlteredUser{change.name, error, why}; };
  if (change.name.empty()) return failed(wire::ErrorCode::unacceptable_credential, "the user name is empty");
  if (hash != ScramHash::sha256 && hash != ScramHash::sha512)
    return failed(wire::ErrorCode::unsupported_sasl_mechanism, "the SCRAM mechanism is unknown");
  if constexpr (requires { change.iterations; }) {
    if (change.iterations < security::kScramIterationsMin || change.iterations > security::kScramIterationsMax)
      return failed(wire::ErrorCode::unacceptable_credential, "the iterations must be between 4096 and 16384");
    if (change.salt.empty() || change.salted_password.empty())
      return failed(wire::ErrorCode::unacceptable_credential, "the salt or the salted password is empty");
  } else {
    if (!stored_credential(image, hash, change.name))
      return failed(wire::ErrorCode::resource_not_found, "the user has no such credential");
  }
  return {change.name};
}

}  // namespace

wire::DescribeUserScramCredentialsResponse describe_user_scram_credentials(
    const Services& services, const Call& /*call*/, const wire::DescribeUserScramCredentialsRequest& request) {
  const meta::ImagePtr image = services.metadata.image();
  std::map<std::string, int> occurrences;
  if (request.users)
    for (const auto& user : *request.users) ++occurrences[user.name];
  if (occurrences.empty())
    for (const std::string& user : stored_scram_users(*image)) occurrences[user] = 1;
  wire::DescribeUserScramCredentialsResponse response{.error_message = ""};
  for (const auto& [user, count] : occurrences) {
    auto& result = response.results.emplace_back(user, wire::ErrorCode::none, "");
    for (const ScramHash hash : {ScramHash::sha256, ScramHash::sha512})
      if (const auto credential = stored_credential(*image, hash, user))
        result.credential_infos.push_back({std::to_underlying(hash), credential->iterations});
    if (result.credential_infos.empty())
      result = {user, wire::ErrorCode::resource_not_found, "the user has no credential", {}};
    if (count > 1) result = {user, wire::ErrorCode::duplicate_resource, "the request names the user twice", {}};
  }
  return response;
}

env::Task<wire::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters): both outlive the request
    Services& services, const Call& /*call*/, wire::AlterUserScramCredentialsRequest request) {
  std::optional<ControllerFailure> failure;
  if (!request.deletions.empty()) failure = co_await commit_security(&services, {});  // a stale image may lack the user
  const meta::ImagePtr image = services.metadata.image();
  std::map<std::string, AlteredUser> results;
  const auto note = [&](const auto& change) {
    const auto [known, first] =
        results.try_emplace(change.name, failure ? AlteredUser{change.name} : validate(*image, change));
    if (!first && known->second.error_code == wire::ErrorCode::none)
      known->second = {change.name, wire::ErrorCode::duplicate_resource, "the request changes the user twice"};
  };
  std::ranges::for_each(request.deletions, note);
  std::ranges::for_each(request.upsertions, note);
  const auto valid = [&](const std::string& user) {
    return !failure && results.at(user).error_code == wire::ErrorCode::none;
  };
  SecurityChanges changes;
  for (const auto& [user, mechanism] : request.deletions)
    if (valid(user)) change_credential(changes, user, static_cast<ScramHash>(mechanism), std::nullopt);
  for (const auto& [user, mechanism, iterations, salt, salted] : request.upsertions) {
    const auto hash = static_cast<ScramHash>(mechanism);
    if (valid(user))
      change_credential(changes, user, hash,
                        security::scram_credential(hash, as_text(salted.view), as_text(salt.view), iterations));
  }
  if (!changes.empty()) failure = co_await commit_security(&services, std::move(changes));
  wire::AlterUserScramCredentialsResponse response;
  for (auto& [user, result] : results) response.results.push_back(std::move(result));
  apply_failure(failure, response.results);
  co_return response;
}

}  // namespace ordeal::server

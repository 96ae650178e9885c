#include "broker/security/oauth_bearer.h"

#include <cjose/cjose.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>

#include "broker/base/base64.h"
#include "broker/base/config_text.h"

namespace ordeal::security {

struct TokenValidator::Key {
  std::string id;
  std::shared_ptr<cjose_jwk_t> jwk;
};

namespace {

using nlohmann::json;

// Shared secrets are excluded, because a public key must never be accepted as one.
constexpr std::array<std::string_view, 9> kAlgorithms{"RS256", "RS384", "RS512", "PS256", "PS384",
                                                      "PS512", "ES256", "ES384", "ES512"};

std::string decode_base64url(std::string_view encoded) {
  std::string text(encoded);
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.append((4 - (text.size() % 4)) % 4, '=');
  return std::string(as_text(decode_base64(text).value_or(Bytes{})));
}

// cjose aborts the process on some other input, such as misplaced padding.
bool is_base64url(std::string_view text) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  return !text.empty() && text.size() % 4 != 1 && text.find_first_not_of(kAlphabet) == std::string_view::npos;
}

// These return nothing if `object` is not an object, or if the member is missing or has another type.
std::string text_member(const json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::optional<WallMs> time_member(const json& object, const char* name) {
  constexpr double kSecondsMax = 1e12;
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number()) return std::nullopt;
  return static_cast<WallMs>(1000 * std::clamp(found->get<double>(), 0.0, kSecondsMax));
}

bool names_audience(const json& claims, const std::vector<std::string>& expected) {
  const auto found = claims.find("aud");
  // A string iterates as a list of itself.
  return found != claims.end() && !found->is_object() &&
         std::any_of(found->begin(), found->end(), [&](const json& one) {
           return one.is_string() && std::ranges::count(expected, one.get<std::string>()) > 0;
         });
}

bool is_list_of_names(const json& value) {
  return (value.is_string() || value.is_array()) &&
         std::all_of(value.begin(), value.end(), std::mem_fn(&json::is_string));
}

bool is_valid_scope(const json& scope) {
  if (!scope.is_string() && !scope.is_array()) return true;  // Kafka ignores it
  std::set<std::string> seen{""};
  return is_list_of_names(scope) && std::all_of(scope.begin(), scope.end(), [&](const json& one) {
           return seen.emplace(config_text::trim(one.get<std::string>())).second;
         });
}

Status check_claim_types(const json& claims) {
  for (const auto& [name, value] : claims.items()) {
    bool valid = true;
    if (name == "nbf" || name == "iat") valid = value.is_number() && value >= 0 && value <= claims["exp"];
    if (name == "iss" || name == "sub" || name == "jti") valid = value.is_string();
    if (name == "aud") valid = is_list_of_names(value);
    if (name == "scope") valid = is_valid_scope(value);
    if (!valid && !value.is_null()) return config_text::wrong(fmt::format("the token's {} claim is invalid", name));
  }
  return {};
}

bool is_for_signatures(const json& key) {
  if (key.contains("use") && key["use"] != "sig") return false;
  return !key.contains("key_ops") || std::count(key["key_ops"].begin(), key["key_ops"].end(), "verify") > 0;
}

// Returns null if the key is invalid or too short.
cjose_jwk_t* import_public_key(const json& key, const std::string& type) {
  json public_part{{"kty", type}, {"crv", text_member(key, "crv")}};
  for (const char* name : type == "RSA" ? std::array{"n", "e"} : std::array{"x", "y"}) {
    std::string number = text_member(key, name);
    number.erase(number.find_last_not_of('=') + 1);  // some issuers pad it
    if (!is_base64url(number)) return nullptr;
    public_part[name] = number;
  }
  const std::string modulus = decode_base64url(text_member(public_part, "n"));
  if (type == "RSA" && modulus.size() - std::min(modulus.size(), modulus.find_first_not_of('\0')) < 2048 / 8)
    return nullptr;
  const std::string text = public_part.dump();
  return cjose_jwk_import(text.data(), text.size(), nullptr);
}

class BearerExchange final : public SaslExchange {
 public:
  BearerExchange(const TokenValidator& validator, WallMs now) : validator_(&validator), now_(now) {}

  Result<Step> respond(std::string_view message) override {
    constexpr std::string_view kScheme = "auth=bearer ";
    const std::vector<std::string_view> fields = fields_of(message, '\x01');
    const std::vector<std::string_view> header = fields_of(fields.front(), ',');
    const auto auth = std::ranges::find_if(fields, [&](std::string_view field) {
      return config_text::lower_case(field.substr(0, kScheme.size())) == kScheme;
    });
    if (header.size() != 3 || (header[0] != "n" && header[0] != "y") || auth == fields.end())
      return config_text::wrong("the OAUTHBEARER message is malformed");
    Result<Identity> identity = validator_->validate(config_text::trim(auth->substr(kScheme.size())), now_);
    if (!identity) return fail(identity.error());
    if (!header[1].empty() && header[1] != "a=" + identity->user)
      return config_text::wrong("the authorization id differs from the token's subject");
    return Step{"", std::move(*identity)};
  }

 private:
  const TokenValidator* validator_;
  WallMs now_;
};

}  // namespace

TokenValidator::~TokenValidator() = default;

Result<std::unique_ptr<const TokenValidator>> TokenValidator::create(const Settings& settings) {
  const auto file = settings.files.find(kJwksUrl);
  if (file == settings.files.end())
    return config_text::wrong(
        fmt::format("OAUTHBEARER requires {}, because unsigned tokens are not supported", kJwksUrl));
  std::unique_ptr<TokenValidator> validator(new TokenValidator);
  const json set = json::parse(file->second, nullptr, false);
  for (const json& key : set.contains("keys") ? set["keys"] : json::array()) {
    const std::string type = text_member(key, "kty");
    if ((type != "RSA" && type != "EC") || !is_for_signatures(key)) continue;
    // One invalid key must not keep the previous set in use, because that may have a revoked key.
    if (cjose_jwk_t* jwk = import_public_key(key, type))
      validator->keys_.push_back({text_member(key, "kid"), {jwk, cjose_jwk_release}});
  }
  if (validator->keys_.empty())
    return config_text::wrong(
        fmt::format("{}: the content is not a JSON Web Key Set with a valid RSA or EC key", kJwksUrl));
  const auto setting = [&](std::string_view name) {
    return settings.text(fmt::format("sasl.oauthbearer.{}", name), "OAUTHBEARER");
  };
  validator->issuer_ = setting("expected.issuer");
  // Kafka also refuses the default, but configurations of release 0.2 rely on it.
  for (const auto& [key, value] : settings.values)
    if (key.ends_with("allow.unverified.issuer") && setting("allow.unverified.issuer") == "false" &&
        validator->issuer_.empty())
      return config_text::wrong(key + "=false requires sasl.oauthbearer.expected.issuer");
  validator->audiences_ = config_text::split(setting("expected.audience"), ',');
  validator->any_audience_ = validator->audiences_.empty() && setting("allow.unverified.audience") == "true";
  validator->subject_claim_ = setting("sub.claim.name");
  validator->skew_ms_ = 1000 * settings.number("sasl.oauthbearer.clock.skew.seconds", "OAUTHBEARER");
  return validator;
}

Result<std::string> TokenValidator::verified_payload(std::string_view token) const {
  const std::vector<std::string_view> parts = fields_of(token, '.');
  const json header = json::parse(decode_base64url(parts.front()), nullptr, false);
  if (!header.is_object()) return config_text::wrong("the token is not a JWT");
  if (const std::string algorithm = text_member(header, "alg"); std::ranges::count(kAlgorithms, algorithm) == 0)
    return config_text::wrong(fmt::format("the token's algorithm '{:.16}' is not accepted", algorithm));
  const bool well_formed = parts.size() == 3 && std::ranges::all_of(parts, is_base64url) && !header.contains("crit");
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> signed_token(
      well_formed ? cjose_jws_import(token.data(), token.size(), nullptr) : nullptr, cjose_jws_release);
  if (!signed_token) return config_text::wrong("the token is not a signed JWT");
  const std::string id = text_member(header, "kid");
  bool known = false;
  for (const Key& key : keys_) {
    if (!id.empty() && key.id != id) continue;
    known = true;
    if (cjose_jws_verify(signed_token.get(), key.jwk.get(), nullptr)) return decode_base64url(parts[1]);
  }
  missed_key_ = missed_key_ || !known;
  return config_text::wrong(known ? "the token's signature is invalid"
                                  : "the key that signed the token is unknown or invalid");
}

Result<Identity> TokenValidator::validate(std::string_view token, WallMs now) const {
  const Result<std::string> payload = verified_payload(token);
  if (!payload) return fail(payload.error());
  const json claims = json::parse(*payload, nullptr, false);
  const std::optional<WallMs> expires = time_member(claims, "exp");
  if (!expires) return config_text::wrong("the token has no exp claim");
  if (*expires + skew_ms_ <= now) return config_text::wrong("the token has expired");
  if (time_member(claims, "nbf").value_or(0) > now + skew_ms_) return config_text::wrong("the token is not valid yet");
  if (!time_member(claims, "iat")) return config_text::wrong("the token has no iat claim");
  ORDEAL_TRY(check_claim_types(claims));
  if (!issuer_.empty() && text_member(claims, "iss") != issuer_)
    return config_text::wrong("the token has another issuer");
  const bool has_audience = claims.contains("aud") && !claims["aud"].is_null();
  if (!any_audience_ && (has_audience || !audiences_.empty()) && !names_audience(claims, audiences_))
    return config_text::wrong("the token's audience is not in sasl.oauthbearer.expected.audience");
  std::string user(config_text::trim(text_member(claims, subject_claim_)));
  if (user.empty()) return config_text::wrong(fmt::format("the token has no {} claim", subject_claim_));
  return Identity{std::move(user), *expires > now ? *expires : *expires + skew_ms_};
}

std::unique_ptr<SaslExchange> TokenValidator::exchange(WallMs now) const {
  return std::make_unique<BearerExchange>(*this, now);
}

}  // namespace ordeal::security

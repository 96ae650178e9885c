#include "broker/security/scram.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include <algorithm>

#include "broker/base/base64.h"
#include "broker/base/check.h"
#include "broker/base/config_text.h"

namespace ordeal::security {
namespace {

using DigestBuffer = std::array<std::uint8_t, EVP_MAX_MD_SIZE>;

const EVP_MD* digest_of(ScramHash hash) { return hash == ScramHash::sha256 ? EVP_sha256() : EVP_sha512(); }

std::string digest_text(ScramHash hash, const DigestBuffer& buffer) {
  return std::string(as_text(ByteView(buffer).first(static_cast<std::size_t>(EVP_MD_get_size(digest_of(hash))))));
}

std::string hashed(ScramHash hash, std::string_view message) {
  DigestBuffer out{};
  ORDEAL_CHECK(EVP_Digest(message.data(), message.size(), out.data(), nullptr, digest_of(hash), nullptr) == 1);
  return digest_text(hash, out);
}

std::string hmac(ScramHash hash, std::string_view key, std::string_view message) {
  DigestBuffer out{};
  ORDEAL_CHECK(HMAC(digest_of(hash), key.empty() ? "" : key.data(), static_cast<int>(key.size()),
                    as_bytes(message).data(), message.size(), out.data(), nullptr) != nullptr);
  return digest_text(hash, out);
}

std::string exclusive_or(std::string one, std::string_view other) {
  for (std::size_t at = 0; at < std::min(one.size(), other.size()); ++at)
    one[at] = static_cast<char>(one[at] ^ other[at]);
  return one;
}

std::string base64(std::string_view bytes) {
  std::string text;
  append_base64(text, as_bytes(bytes));
  return text;
}

std::string from_base64(std::string_view text) { return std::string(as_text(decode_base64(text).value_or(Bytes{}))); }

// Returns the value of the field at `index` if it has the attribute name `name`, and otherwise an empty string.
std::string_view attribute(const std::vector<std::string_view>& fields, std::size_t index, std::string_view name) {
  return index < fields.size() && fields[index].starts_with(name) ? fields[index].substr(name.size()) : "";
}

std::string escaped_name(std::string_view user) {
  std::string name;
  for (const char c : user) name += c == '=' ? "=3D" : c == ',' ? "=2C" : std::string(1, c);
  return name;
}

std::string unescaped_name(std::string_view name) {
  std::string user;
  while (!name.empty()) {
    const bool escape = name.starts_with("=2C") || name.starts_with("=3D");
    user += name.starts_with("=2C") ? ',' : name.front();
    name.remove_prefix(escape ? 3 : 1);
  }
  return user;
}

class ScramExchange final : public SaslExchange {
 public:
  ScramExchange(ScramHash hash, std::string nonce, FindScramCredential find)
      : hash_(hash), nonce_(std::move(nonce)), find_(std::move(find)) {}

  Result<Step> respond(std::string_view message) override {
    return transcript_.empty() ? respond_to_first(message) : respond_to_final(message);
  }

 private:
  Result<Step> respond_to_first(std::string_view message) {
    const std::vector<std::string_view> fields = fields_of(message, ',');
    const std::string_view name = attribute(fields, 2, "n=");
    const std::string_view client_nonce = attribute(fields, 3, "r=");
    if (name.empty() || client_nonce.empty()) return config_text::wrong("the first SCRAM message is malformed");
    if (fields[0] != "n" && fields[0] != "y") return config_text::wrong("channel binding is not supported");
    if (!fields[1].empty() && attribute(fields, 1, "a=") != name)
      return config_text::wrong("the authorization id differs from the user name");
    if (std::ranges::count(fields, "tokenauth=true") > 0)
      return config_text::wrong("delegation tokens are not supported");
    user_ = unescaped_name(name);
    std::optional<ScramCredential> found = find_(hash_, user_);
    if (!found) return unknown_user();
    credential_ = std::move(*found);
    header_ = message.substr(0, fields[0].size() + fields[1].size() + 2);
    nonce_.insert(0, client_nonce);
    std::string challenge = fmt::format("r={},s={},i={}", nonce_, base64(credential_.salt), credential_.iterations);
    transcript_ = fmt::format("{},{},", message.substr(header_.size()), challenge);
    return Step{std::move(challenge), {}};
  }

  Result<Step> respond_to_final(std::string_view message) {
    const std::vector<std::string_view> fields = fields_of(message, ',');
    const std::string proof = from_base64(attribute(fields, fields.size() - 1, "p="));
    // librdkafka before 2.6.1 repeats its own nonce in front.
    if (attribute(fields, 0, "c=") != base64(header_) || !attribute(fields, 1, "r=").ends_with(nonce_) || proof.empty())
      return config_text::wrong("the final SCRAM message is malformed or belongs to another exchange");
    transcript_ += message.substr(0, message.rfind(','));
    const std::string client_key = exclusive_or(proof, hmac(hash_, credential_.stored_key, transcript_));
    if (!equal_secrets(hashed(hash_, client_key), credential_.stored_key))
      return credential_.stored_key.empty() ? unknown_user() : wrong_password(user_);
    return Step{"v=" + base64(hmac(hash_, credential_.server_key, transcript_)), Identity{user_, {}}};
  }

  ScramHash hash_;
  std::string nonce_;
  FindScramCredential find_;
  std::string user_;
  ScramCredential credential_;
  std::string header_;
  std::string transcript_;
};

}  // namespace

std::optional<ScramHash> scram_hash_of(std::string_view mechanism) {
  if (mechanism == "SCRAM-SHA-256") return ScramHash::sha256;
  if (mechanism == "SCRAM-SHA-512") return ScramHash::sha512;
  return std::nullopt;
}

std::string salted_password(ScramHash hash, std::string_view password, std::string_view salt, std::int32_t iterations) {
  DigestBuffer out{};
  ORDEAL_CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), as_bytes(salt).data(),
                                 static_cast<int>(salt.size()), iterations, digest_of(hash),
                                 EVP_MD_get_size(digest_of(hash)), out.data()) == 1);
  return digest_text(hash, out);
}

ScramCredential scram_credential(ScramHash hash, std::string_view salted, std::string_view salt,
                                 std::int32_t iterations) {
  return {std::string(salt), iterations, hashed(hash, hmac(hash, salted, "Client Key")),
          hmac(hash, salted, "Server Key")};
}

ScramCredential scram_decoy(ScramHash hash, std::string_view secret, std::string_view user) {
  return {.salt = base64(hmac(hash, secret, user).substr(0, 18)), .iterations = kScramIterationsMin};
}

std::unique_ptr<SaslExchange> scram_exchange(ScramHash hash, std::string nonce, FindScramCredential find) {
  return std::make_unique<ScramExchange>(hash, std::move(nonce), std::move(find));
}

ScramClient::ScramClient(ScramHash hash, std::string_view user, std::string password, std::string nonce)
    : hash_(hash),
      password_(std::move(password)),
      nonce_(std::move(nonce)),
      first_bare_(fmt::format("n={},r={}", escaped_name(user), nonce_)) {}

Result<std::string> ScramClient::final_message(std::string_view server_first) {
  const std::vector<std::string_view> fields = fields_of(server_first, ',');
  const std::string_view nonce = attribute(fields, 0, "r=");
  const std::string salt = from_base64(attribute(fields, 1, "s="));
  const std::int64_t iterations = config_text::to_integer(attribute(fields, 2, "i=")).value_or(0);
  if (!nonce.starts_with(nonce_) || salt.empty())
    return config_text::wrong("the broker's SCRAM challenge is malformed");
  if (iterations < kScramIterationsMin || iterations > kScramIterationsMax)
    return config_text::wrong(fmt::format("the broker requests {} SCRAM iterations", iterations));
  const auto count = static_cast<std::int32_t>(iterations);
  const std::string salted = salted_password(hash_, password_, salt, count);
  const ScramCredential credential = scram_credential(hash_, salted, salt, count);
  const std::string unsigned_final = fmt::format("c={},r={}", base64("n,,"), nonce);
  const std::string transcript = fmt::format("{},{},{}", first_bare_, server_first, unsigned_final);
  expected_final_ = "v=" + base64(hmac(hash_, credential.server_key, transcript));
  const std::string proof =
      exclusive_or(hmac(hash_, salted, "Client Key"), hmac(hash_, credential.stored_key, transcript));
  return fmt::format("{},p={}", unsigned_final, base64(proof));
}

Status ScramClient::verify(std::string_view server_final) const {
  if (!expected_final_.empty() && equal_secrets(fields_of(server_final, ',').front(), expected_final_)) return {};
  return config_text::wrong("the broker did not prove that it knows the SCRAM credential");
}

}  // namespace ordeal::security

#include "broker/security/sasl.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <array>

#include "broker/base/bytes.h"
#include "broker/base/config_text.h"

namespace ordeal::security {
namespace {

class PlainExchange final : public SaslExchange {
 public:
  explicit PlainExchange(const ConfigMap& passwords) : passwords_(&passwords) {}

  Result<Step> respond(std::string_view message) override {
    const std::vector<std::string_view> fields = fields_of(message, '\0');
    if (fields.size() != 3) return config_text::wrong("a PLAIN message must have three fields");
    const std::string_view user = fields[1];
    if (user.empty() || fields[2].empty()) return config_text::wrong("the user name or the password is empty");
    if (!fields[0].empty() && fields[0] != user)
      return config_text::wrong("the authorization id differs from the user name");
    const auto known = passwords_->find(user);
    const bool matches = equal_secrets(known == passwords_->end() ? "" : std::string_view(known->second), fields[2]);
    if (known == passwords_->end()) return unknown_user();
    if (!matches) return wrong_password(user);
    return Step{"", Identity{std::string(user), {}}};
  }

 private:
  const ConfigMap* passwords_;
};

}  // namespace

std::unique_ptr<SaslExchange> plain_exchange(const ConfigMap& passwords) {
  return std::make_unique<PlainExchange>(passwords);
}

std::unexpected<Error> unknown_user() { return fail(Errc::refused, "the user is unknown"); }

std::unexpected<Error> wrong_password(std::string_view user) {
  return fail(Errc::refused, fmt::format("the password of {} is wrong", user));
}

bool equal_secrets(std::string_view one, std::string_view other) {
  const auto digest = [](std::string_view secret) {
    std::array<std::uint8_t, SHA256_DIGEST_LENGTH> out{};
    SHA256(as_bytes(secret).data(), secret.size(), out.data());
    return out;
  };
  return CRYPTO_memcmp(digest(one).data(), digest(other).data(), SHA256_DIGEST_LENGTH) == 0;
}

std::vector<std::string_view> fields_of(std::string_view message, char separator) {
  std::vector<std::string_view> fields;
  for (std::size_t end = message.find(separator); end != std::string_view::npos; end = message.find(separator)) {
    fields.push_back(message.substr(0, end));
    message.remove_prefix(end + 1);
  }
  fields.push_back(message);
  return fields;
}

}  // namespace ordeal::security

// Feeds arbitrary bytes to the parsers of SASL messages, tokens, JAAS entries and principal mapping rules.
#include <cstddef>
#include <cstdint>
#include <tuple>

#include "broker/base/base64.h"
#include "broker/base/check.h"
#include "broker/security/jaas.h"
#include "broker/security/oauth_bearer.h"
#include "broker/security/principal_rules.h"
#include "broker/security/scram.h"

using namespace ordeal;
using namespace ordeal::security;

namespace {

// The public key is the generator of P-256.
const TokenValidator& validator() {
  static const auto made =
      TokenValidator::create({.files = {{std::string(kJwksUrl), R"({"keys": [{"kty": "EC", "crv": "P-256",
        "x": "axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY", "y": "T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"}]})"}}});
  ORDEAL_CHECK(made.has_value());
  return **made;
}

void never_logs_in(SaslExchange& exchange, const std::vector<std::string>& messages) {
  for (const std::string& message : messages) {
    const Result<SaslExchange::Step> step = exchange.respond(message);
    if (!step) return;
    ORDEAL_CHECK(!step->identity);
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer determines the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(as_text({data, size}));
  std::ignore = parse_jaas_options(text);
  std::ignore = parse_jaas_options("Module required " + text);
  for (const std::string& rules : {text, "RULE:" + text})
    if (const auto parsed = PrincipalRules::parse(rules)) std::ignore = parsed->user_of("CN=a,OU=b");

  const ConfigMap no_users;
  never_logs_in(*plain_exchange(no_users), {text});
  const auto anybody = [](ScramHash, const std::string&) { return ScramCredential{"salt", 4096, "stored", "server"}; };
  never_logs_in(*scram_exchange(ScramHash::sha256, "s", anybody), {text, text});
  never_logs_in(*scram_exchange(ScramHash::sha512, "s", anybody), {"n,,n=a,r=c", "c=biws,r=cs" + text});
  never_logs_in(*validator().exchange(0), {text});
  never_logs_in(*validator().exchange(0), {"n,,\1auth=Bearer eyJhbGciOiJFUzI1NiJ9." + text});
  std::string header;
  append_base64(header, as_bytes(R"({"alg":"ES256",)" + text));
  never_logs_in(*validator().exchange(0), {"n,,\1auth=Bearer " + header.substr(0, header.find('=')) + ".e30.AAAA"});
  for (const char* key : {R"({"kty":"RSA","e":"AQAB","n":")", R"({"kty":"EC","crv":"P-256","x":"AQAB","y":")"})
    std::ignore = TokenValidator::create({.files = {{std::string(kJwksUrl), R"({"keys":[)" + (key + text) + "\"}]}"}}});
  ScramClient client(ScramHash::sha256, "a", "b", "c");
  std::ignore = client.final_message(text);
  ORDEAL_CHECK(!client.verify(text));
  return 0;
}

// The settings of TLS, SASL, ACLs and quotas, with Kafka's names, types and defaults.
#include <array>

#include "broker/base/config_keys.h"

namespace ordeal::config_keys {
namespace {

using enum ConfigType;

struct SecurityKey {
  std::string_view name;
  ConfigType type = string;
  std::optional<std::string_view> fallback;
  std::string_view doc;
  std::int64_t min = kUnbounded;
  std::string_view allowed;
};

constexpr auto kOfBroker = std::to_array<SecurityKey>({
    {"authorizer.class.name", string, "",
     "The authorizer. With Kafka's StandardAuthorizer, every request is checked against the ACLs.", kUnbounded,
     "|org.apache.kafka.metadata.authorizer.StandardAuthorizer|kafka.security.authorizer.AclAuthorizer"},
    {"allow.everyone.if.no.acl.found", string, "",
     "With `true`, a resource without any ACL is open to every principal."},
    {"super.users", string, "", "The principals that ACLs do not restrict, separated by semicolons."},
    {"config.providers", list, "",
     "The providers of ${PROVIDER:PATH:KEY} variables. Only FileConfigProvider is supported."},
    {"connection.failed.authentication.delay.ms", int32, "100", "The delay before a failed login is reported.", 0},
    {"max.connection.creation.rate", int32, "2147483647", "The maximum number of new client connections per second.",
     0},
    {"max.connections.per.ip", int32, "2147483647", "The maximum number of client connections from one address.", 0},
    {"max.connections.per.ip.overrides", string, "", "Other limits for single hosts, each as host:count."},
    {"quota.window.num", int32, "11", "The number of windows over which quotas are averaged.", 1},
    {"quota.window.size.seconds", int32, "1", "The length of a quota window.", 1},
    {"security.inter.broker.protocol", string, "PLAINTEXT",
     "The protocol and the default name of the inter-broker listener.", kUnbounded,
     "PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL"},
    {"ordeal.authentication.timeout.ms", int32, "10000", "The time in which a connection must complete TLS and SASL.",
     1},
    {"ordeal.metrics.listener", string, "", "The host:port of /metrics and /health. They are off if this is empty."},
});

constexpr auto kPerListener = std::to_array<SecurityKey>({
    {"connections.max.reauth.ms", int64, "0",
     "How long a SASL session lasts without re-authentication; 0 means no limit."},
    {"sasl.enabled.mechanisms", list, "GSSAPI",
     "The accepted mechanisms: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER."},
    {"sasl.jaas.config",
     password,
     {},
     "The login module of a mechanism, with this broker's credentials and its user_NAME options."},
    {"sasl.mechanism.controller.protocol", string, "GSSAPI",
     "The mechanism with which nodes log in to the controller listener."},
    {"sasl.mechanism.inter.broker.protocol", string, "GSSAPI",
     "The mechanism with which brokers log in to the inter-broker listener."},
    {"sasl.oauthbearer.allow.unverified.audience", boolean, "false",
     "Accepts a token for any audience if none is expected."},
    {"sasl.oauthbearer.allow.unverified.issuer", boolean, "false",
     "If this is set to false, an issuer must be expected."},
    {"sasl.oauthbearer.clock.skew.seconds", int32, "30", "The tolerance for the time claims of a token."},
    {"sasl.oauthbearer.expected.audience", list, "",
     "A token must name one of these audiences, or none if this is empty."},
    {"sasl.oauthbearer.expected.issuer", string, {}, "If set, a token must name this issuer."},
    {"sasl.oauthbearer.jwks.endpoint.refresh.ms", int64, "3600000", "How often the signing keys are downloaded again."},
    {"sasl.oauthbearer.jwks.endpoint.url", string, {}, "The file, http or https URL of the keys that sign tokens."},
    {"sasl.oauthbearer.sub.claim.name", string, "sub", "The claim that names the user."},
    {"sasl.server.callback.handler.class",
     class_name,
     {},
     "Only Kafka's OAuthBearerValidatorCallbackHandler is accepted, and it is always in effect.",
     kUnbounded,
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"},
    {"sasl.server.max.receive.size", int32, "524288", "The maximum size of a request before login."},
    {"ssl.cipher.suites", list, "", "The cipher suites, by their IANA names. The default is OpenSSL's."},
    {"ssl.client.auth", string, "none", "Whether clients need a certificate.", kUnbounded, "required|requested|none"},
    {"ssl.enabled.protocols", list, "TLSv1.2,TLSv1.3", "The TLS versions: TLSv1.2, TLSv1.3 or both."},
    {"ssl.endpoint.identification.algorithm", string, "https",
     "If this is empty, the certificate of another broker need not name its address."},
    {"ssl.key.password", password, {}, "The password of the private key."},
    {"ssl.keystore.certificate.chain", password, {}, "The certificate chain, as PEM text."},
    {"ssl.keystore.key", password, {}, "The private key, as PEM text."},
    {"ssl.keystore.location", string, {}, "A PEM, PKCS#12 or JKS file with the private key and the certificate chain."},
    {"ssl.keystore.password", password, {}, "The password of the keystore."},
    {"ssl.keystore.type", string, "JKS", "The format of the keystore. It is detected from the content."},
    {"ssl.principal.mapping.rules", string, "DEFAULT",
     "The rules that map the subject of a client certificate to a user name."},
    {"ssl.protocol", string, "TLSv1.3", "With TLSv1.2, TLS 1.3 is disabled."},
    {"ssl.truststore.certificates", password, {}, "The trusted certificates, as PEM text."},
    {"ssl.truststore.location", string, {}, "A PEM, PKCS#12 or JKS file with the trusted certificates."},
    {"ssl.truststore.password", password, {}, "The password of the truststore."},
    {"ssl.truststore.type", string, "JKS", "The format of the truststore. It is detected from the content."},
});

ConfigKey to_key(const SecurityKey& row, ConfigUse use) {
  const bool of_authorizer = row.name == "super.users" || row.name == "allow.everyone.if.no.acl.found";
  constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
  return {row.name, row.type, row.fallback, row.min, kMax, row.allowed, row.doc, use, of_authorizer};
}

}  // namespace

void append_security_keys(std::vector<ConfigKey>& keys) {
  for (const SecurityKey& row : kOfBroker) keys.push_back(to_key(row, ConfigUse::works));
  for (const SecurityKey& row : kPerListener) keys.push_back(to_key(row, ConfigUse::security));
}

}  // namespace ordeal::config_keys

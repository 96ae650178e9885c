// The parsers and deciders of security, without connections.
#include <doctest/doctest.h>

#include "broker/base/base64.h"
#include "broker/security/acls.h"
#include "broker/security/jaas.h"
#include "broker/security/principal_rules.h"
#include "broker/security/quotas.h"
#include "broker/security/scram.h"
#include "broker/security/subnet.h"

namespace ordeal::security {
namespace {

using wire::AclPatternType;
using wire::AclPermission;

TEST_CASE("a JAAS entry has quoted and bare values, escapes and comments") {
  const auto options = parse_jaas_options(R"(a.Module /* c */ Required user="a \"b\"\n" n=7 e='' ; // end)");
  REQUIRE(options.has_value());
  CHECK(*options == ConfigMap{{"user", "a \"b\"\n"}, {"n", "7"}, {"e", ""}});
}

TEST_CASE("an invalid JAAS entry is rejected without being quoted") {
  for (const char* text : {"", "M sesame;", R"(M required p="sesame")", R"(M required p="sesame;)",
                           "M required sesame;", "M required; sesame required;"}) {
    CAPTURE(text);
    const auto options = parse_jaas_options(text);
    REQUIRE_FALSE(options.has_value());
    CHECK(options.error().text.contains("at character"));
    CHECK_FALSE(options.error().text.contains("sesame"));
  }
  CHECK(parse_jaas_options("a.Krb5LoginModule required;").error().text.contains("Kerberos"));
}

TEST_CASE("the first mapping rule that matches the entire subject applies") {
  const auto rules = PrincipalRules::parse(R"(RULE:^CN=(.*?),OU=Service$/$1/L, RULE:CN=(\w+),O=(\w+)/$1@$2/U)");
  REQUIRE(rules.has_value());
  CHECK(rules->user_of("CN=Billing,OU=Service").value_or("") == "billing");
  CHECK(rules->user_of("CN=a,O=b").value_or("") == "A@B");
  CHECK_FALSE(rules->user_of("CN=a,O=b,C=c").has_value());
  CHECK(PrincipalRules::parse("DEFAULT")->user_of("CN=a,O=b").value_or("") == "CN=a,O=b");
  CHECK(PrincipalRules::parse("DEFAULT,RULE:(/x/").error().text.contains("rule 2"));
}

TEST_CASE("SCRAM-SHA-256 produces the messages of RFC 7677") {
  const std::string salt(as_text(decode_base64("W22ZaJ0SNY7soEsUEjb6gQ==").value_or(Bytes{})));
  const auto find = [&](ScramHash hash, const std::string&) {
    return std::optional(scram_credential(hash, salted_password(hash, "pencil", salt, 4096), salt, 4096));
  };
  for (const std::string password : {"pencil", "pen"}) {
    const auto server = scram_exchange(ScramHash::sha256, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0", find);
    ScramClient client(ScramHash::sha256, "user", password, "rOprNGfwEbeRWgbNEkqO");
    const auto challenge = server->respond(client.first_message());
    REQUIRE(challenge.has_value());
    CHECK_FALSE(challenge->identity.has_value());
    const auto proof = client.final_message(challenge->challenge);
    REQUIRE(proof.has_value());
    const auto done = server->respond(*proof);
    REQUIRE(done.has_value() == (password == "pencil"));
    if (!done) continue;
    CHECK(proof->ends_with("p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
    CHECK(done->challenge == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    CHECK(client.verify(done->challenge).has_value());
    CHECK_FALSE(client.verify("v=AAAA").has_value());
  }
}

TEST_CASE("PLAIN needs the password, and does not let a user act as another") {
  const ConfigMap passwords{{"a", "p"}};
  const auto accepts = [&](std::string message) {
    std::ranges::replace(message, '|', '\0');
    return plain_exchange(passwords)->respond(message).has_value();
  };
  CHECK(accepts("|a|p"));
  CHECK(accepts("a|a|p"));
  for (const char* message : {"|a|q", "|a|", "|b|", "|b|p", "b|a|p", "a|p", "|a|p|", ""})
    CHECK_MESSAGE(!accepts(message), message);
}

TEST_CASE("a denial overrides a grant, and only a grant implies Describe") {
  const std::vector<wire::AclBinding> list{
      {Resource::topic, "pay", AclPatternType::prefixed, "User:*", "*", Operation::read, AclPermission::allow},
      {Resource::topic, "payroll", AclPatternType::literal, "User:a", "*", Operation::read, AclPermission::deny},
      {Resource::group, "*", AclPatternType::literal, "User:a", "10.0.0.1", Operation::all, AclPermission::allow},
  };
  const AclSet acls(list, false);
  const Requester a{"User:a", "10.0.0.1"};
  CHECK(acls.allows(a, Operation::read, Resource::topic, "payments"));
  CHECK_FALSE(acls.allows(a, Operation::write, Resource::topic, "payments"));
  CHECK_FALSE(acls.allows(a, Operation::read, Resource::topic, "pa"));
  CHECK_FALSE(acls.allows(a, Operation::read, Resource::topic, "payroll"));
  CHECK(acls.allows(a, Operation::describe, Resource::topic, "payroll"));
  CHECK(acls.allows(a, Operation::remove, Resource::group, "g"));
  CHECK_FALSE(acls.allows({"User:a", "10.0.0.2"}, Operation::read, Resource::group, "g"));
  const AclSet open(list, true);
  CHECK(open.allows(a, Operation::write, Resource::topic, "other"));
  CHECK_FALSE(open.allows(a, Operation::write, Resource::topic, "payments"));
}

TEST_CASE("the most specific quota applies, and a default quota is not shared") {
  const std::string key(kProducerByteRate);
  const Quotas quotas{{{"=a", "=c"}, {{key, 1}}}, {{"=a", ""}, {{key, 2}}}, {{"", "*"}, {{key, 3}}}};
  const auto quota = [&](const char* user, const char* client) {
    return find_quota(quotas, kProducerByteRate, user, client).value_or(Quota{});
  };
  CHECK(quota("a", "c").bytes_per_second == 1);
  CHECK(quota("a", "d").shared_by == QuotaEntity{"=a", ""});
  CHECK(quota("b", "d").shared_by == QuotaEntity{"", "=d"});
  CHECK_FALSE(find_quota(quotas, kConsumerByteRate, "a", "c").has_value());
  CHECK(find_quota(quotas, kProducerByteRate, "respelled", "d", "a").value_or(Quota{}).bytes_per_second == 2);
}

TEST_CASE("a subnet contains exactly the addresses of its family that have its prefix") {
  const auto contains = [](const char* subnet, const char* host) {
    return Subnet::parse(subnet).value_or(Subnet{}).contains(host);
  };
  for (const char* host : {"10.0.2.0", "10.0.3.255"}) CHECK(contains("10.0.2.7/23", host));
  for (const char* host : {"10.0.1.255", "10.0.4.0", "a00:207::"}) CHECK_FALSE(contains("10.0.2.7/23", host));
  CHECK(contains("0.0.0.0/0", "255.1.1.1"));
  CHECK(contains("::/127", "0:0:0:0:0:0:0:1"));
  CHECK_FALSE(contains("::/128", "0:0:0:0:0:0:0:1"));
  for (const char* text : {"10.0.0.0/33", "::/129", "10.0.0.0/", "10.0.0.0/-1", "10.0.0/8", "10.0.0.0/8/8", "/8"})
    CHECK_FALSE(Subnet::parse(text).has_value());
}

TEST_CASE("a client may use one window at once, and idle clients are forgotten") {
  Throttles throttles(10s);
  const Quota quota{kProducerByteRate, {"=a", ""}, 100};
  CHECK(throttles.charge(quota, 1000, Instant{100s}) == 0s);
  CHECK(throttles.charge(quota, 200, Instant{100s}) == 2s);
  CHECK(throttles.charge(quota, 100, Instant{103s}) == 0s);
  for (int client = 0; client < 1000; ++client)
    throttles.charge({kProducerByteRate, {"", std::to_string(client)}, 100}, 1, Instant{200s + client * 1s});
  CHECK(throttles.size() < 100);
}

}  // namespace
}  // namespace ordeal::security

// Logins, ACLs and quotas on the connections of a complete broker.
#include "broker/security/acls.h"
#include "broker/server/broker_world_test.h"
#include "broker/wire/record_batch.h"

namespace ordeal::server::testing {
namespace {

using security::Operation;
using security::Resource;
using wire::ErrorCode;

constexpr std::uint16_t kAdminPort = 9093;  // its clients are super users

class SecuredBroker : public BrokerWorld {
 public:
  explicit SecuredBroker(ConfigMap settings = {}) : BrokerWorld(secured(std::move(settings))) {
    REQUIRE(start_and_serve());
  }

  static env::Task<wire::SaslAuthenticateResponse> log_in(Wire* link, std::string user, std::string password = "p") {
    const wire::SaslHandshakeRequest handshake{"PLAIN"};
    CHECK((co_await link->call(1, handshake)).error_code == ErrorCode::none);
    const std::string message = '\0' + user + '\0' + password;
    const wire::SaslAuthenticateRequest request{Slice(nullptr, as_bytes(message))};
    co_return co_await link->call(2, request);
  }
  [[nodiscard]] env::Task<std::unique_ptr<Wire>> open_as(std::string user) const {
    auto link = co_await Wire::open(client);
    CHECK((co_await log_in(link.get(), user)).error_code == ErrorCode::none);
    co_return link;
  }
  [[nodiscard]] env::Task<> set_acl(Operation operation, wire::AclPermission permission) const {
    const auto admin = co_await Wire::open(client, kAdminPort);
    (void)co_await admin->auto_create("t");
    const wire::CreateAclsRequest request{
        {{Resource::topic, "t", wire::AclPatternType::literal, "User:a", "*", operation, permission}}};
    CHECK((co_await admin->call(3, request)).results.at(0).error_code == ErrorCode::none);
  }
  [[nodiscard]] Instant now() const { return client->scheduler.now(); }

 private:
  static ConfigMap secured(ConfigMap settings) {
    settings.insert({
        {"listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT"},
        {"sasl.enabled.mechanisms", "PLAIN"},
        {"listener.name.client.plain.sasl.jaas.config", "PlainLoginModule required user_a=p user_b=p;"},
        {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        {"super.users", "User:ANONYMOUS"},
        {"default.replication.factor", "1"},
    });
    return settings;
  }
};

wire::FetchRequest session_fetch() {
  wire::FetchRequest request;
  request.session_epoch = 0;
  request.topics.resize(1);
  request.topics[0].topic = "t";
  request.topics[0].partitions.resize(1);
  return request;
}

env::Task<> fail_to_log_in(const SecuredBroker* it) {
  auto link = co_await Wire::open(it->client);
  Instant began = it->now();
  const auto wrong = co_await SecuredBroker::log_in(link.get(), "a", "q");
  CHECK(wrong.error_code == ErrorCode::sasl_authentication_failed);
  CHECK(it->now() - began >= 100ms);
  CHECK_FALSE((co_await link->receive()).has_value());

  link = co_await Wire::open(it->client);
  CHECK((co_await SecuredBroker::log_in(link.get(), "stranger")).error_message == wrong.error_message);

  link = co_await Wire::open(it->client);
  co_await link->send(1, 9, wire::MetadataRequest{});
  CHECK_FALSE((co_await link->receive()).has_value());

  link = co_await Wire::open(it->client);
  began = it->now();
  co_await link->send_bytes(Bytes{0, 16, 0, 0});  // announces 1 MiB
  CHECK_FALSE((co_await link->receive()).has_value());
  CHECK(it->now() - began < 1s);

  link = co_await Wire::open(it->client);
  CHECK_FALSE((co_await link->receive()).has_value());
  CHECK(it->now() - began < 12s);
}

TEST_CASE("a wrong password, an early request, a large frame and silence each end a login") {
  SecuredBroker it;
  it.run(fail_to_log_in(&it));
}

env::Task<> exceed_connections(const SecuredBroker* it) {
  const auto first = co_await Wire::open(it->client);
  const auto second = co_await Wire::open(it->client);
  CHECK_FALSE((co_await second->receive()).has_value());
  CHECK((co_await SecuredBroker::log_in(first.get(), "a")).error_code == ErrorCode::none);
  first->close();
  co_await it->client->scheduler.sleep_for(1s);
  (void)co_await it->open_as("a");
}

TEST_CASE("connections count towards the limit of their address before they log in") {
  SecuredBroker it(ConfigMap{{"max.connections.per.ip", "1"}});
  it.run(exceed_connections(&it));
}

env::Task<> wait_for_admission(const SecuredBroker* it) {
  const Instant began = it->now();
  const std::shared_ptr<Wire> first = co_await it->open_as("a");
  it->client->scheduler.call_at(began + 1s, [first] { first->close(); });
  (void)co_await it->open_as("a");
  CHECK(it->now() >= began + 1s);
}

TEST_CASE("a connection waits for the limit of its listener, and for the creation rate") {
  for (const char* key : {"listener.name.client.max.connections", "listener.name.client.max.connection.creation.rate",
                          "max.connection.creation.rate"}) {
    SecuredBroker it(ConfigMap{{key, "1"}});
    it.run(wait_for_admission(&it));
  }
}

env::Task<> renew_sessions(const SecuredBroker* it) {
  const auto renewed = co_await it->open_as("a");
  const auto expired = co_await it->open_as("a");
  co_await it->client->scheduler.sleep_for(3s);
  CHECK((co_await SecuredBroker::log_in(renewed.get(), "a")).session_lifetime_ms > 4000);
  co_await it->client->scheduler.sleep_for(3s);
  CHECK((co_await renewed->call(9, wire::MetadataRequest{})).brokers.size() == 1);
  co_await expired->send(1, 9, wire::MetadataRequest{});
  CHECK_FALSE((co_await expired->receive()).has_value());
  CHECK((co_await SecuredBroker::log_in(renewed.get(), "b")).error_code == ErrorCode::sasl_authentication_failed);
  CHECK_FALSE((co_await renewed->receive()).has_value());
}

TEST_CASE("a session ends unless the same user re-authenticates") {
  SecuredBroker it(ConfigMap{{"connections.max.reauth.ms", "5000"}});
  it.run(renew_sessions(&it));
}

env::Task<> revoke_during_session(const SecuredBroker* it) {
  co_await it->set_acl(Operation::read, wire::AclPermission::allow);
  const auto link = co_await it->open_as("a");
  const auto full = co_await link->call(12, session_fetch());
  CHECK(full.responses.at(0).partitions.at(0).error_code == ErrorCode::none);
  REQUIRE(full.session_id != 0);
  co_await it->set_acl(Operation::read, wire::AclPermission::deny);
  wire::BatchBuilder batch;
  batch.append(0, std::nullopt, as_bytes("secret"));
  const auto admin = co_await Wire::open(it->client, kAdminPort);
  (void)co_await admin->call(9, produce_request("t", batch.build()));
  wire::FetchRequest incremental;
  incremental.session_id = full.session_id;
  incremental.session_epoch = 1;
  const auto later = co_await link->call(12, incremental);
  const auto& partition = later.responses.at(0).partitions.at(0);
  CHECK(partition.error_code == ErrorCode::topic_authorization_failed);
  CHECK(partition.records.value_or(Slice()).empty());
}

TEST_CASE("a denial applies to the partitions that a fetch session already has") {
  SecuredBroker it;
  it.run(revoke_during_session(&it));
}

env::Task<> exceed_quota(const SecuredBroker* it) {
  co_await it->set_acl(Operation::write, wire::AclPermission::allow);
  const auto admin = co_await Wire::open(it->client, kAdminPort);
  wire::AlterClientQuotasRequest quota;
  quota.entries.push_back({{{"user", "a"}}, {{"producer_byte_rate", 100, false}}});
  CHECK((co_await admin->call(1, quota)).entries.at(0).error_code == ErrorCode::none);
  const auto link = co_await it->open_as("a");
  const Instant began = it->now();
  const wire::ProduceRequest write = produce_request("t", Bytes(1500));
  const Duration pause = 1ms * (co_await link->call(9, write)).throttle_time_ms;
  CHECK(pause >= 5s);
  CHECK((co_await admin->call(9, write)).throttle_time_ms == 0);
  CHECK(it->now() - began < 1s);
  (void)co_await link->call(9, wire::MetadataRequest{});
  CHECK(it->now() - began >= pause);
}

TEST_CASE("a client above its quota gets its response at once, and is then muted") {
  SecuredBroker it;
  it.run(exceed_quota(&it));
}

}  // namespace
}  // namespace ordeal::server::testing

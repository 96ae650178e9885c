"""Apache Kafka's tools manage users, ACLs and quotas, and the Java client logs in with each mechanism."""

import dataclasses

import pytest
from pki import Issuer

from ordeal import Broker
from ordeal.credentials import properties_text

pytestmark = pytest.mark.long
OAUTH = "org.apache.kafka.common.security.oauthbearer"
pytestmark = pytest.mark.usefixtures("built")


def connecting(broker, file, settings):
    file.write_text(properties_text(settings))
    return "--bootstrap-server", broker.bootstrap, "--command-config", file


@pytest.mark.long
def test_a_user_gets_a_password_rights_and_a_quota_that_survive_a_restart(tools, tmp_path):
    broker = Broker(tls=True, users={"admin": "sesame"}, acls=True, topics={"orders": 1, "payroll": 1}, data=tmp_path / "data")
    user = ("--entity-type", "users", "--entity-name", "bob")
    with broker:
        as_admin = connecting(broker, tmp_path / "admin", broker.java_config)
        for config in ("SCRAM-SHA-256=[password=barley]", "SCRAM-SHA-512=[iterations=8192,password=barley]", "producer_byte_rate=1024"):
            tools.says("ConfigCommand", *as_admin, "--alter", *user, "--add-config", config)
        pattern = ("--topic", "ord", "--resource-pattern-type", "prefixed")
        tools.says("AclCommand", *as_admin, "--add", "--allow-principal", "User:bob", "--producer", *pattern)
    with broker:
        as_admin = connecting(broker, tmp_path / "admin", broker.java_config)
        described = tools.says("ConfigCommand", *as_admin, "--describe", *user)
        assert "SCRAM-SHA-512=iterations=8192" in described and "producer_byte_rate=1024" in described
        assert "operation=WRITE" in tools.says("AclCommand", *as_admin, "--list")
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            bob = dataclasses.replace(broker.credentials.client, mechanism=mechanism, user="bob", password="barley")
            as_bob = connecting(broker, tmp_path / "bob", bob.java())
            assert tools.says("TopicCommand", *as_bob, "--list").split() == ["orders"]
        assert "ClusterAuthorizationException" in tools.refuses("AclCommand", *as_bob, "--list")
        tools.says("AclCommand", *as_admin, "--remove", "--force", *pattern)
        assert tools.says("TopicCommand", *as_bob, "--list").split() == []


@pytest.mark.long
def test_java_logs_in_with_a_token_and_renews_its_session(tools, tmp_path, monkeypatch):
    issuer, token = Issuer(tmp_path / "key"), tmp_path / "token"
    token.write_text(issuer.token())
    (tmp_path / "keys").write_text(issuer.key_set)
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={token.as_uri()}")
    settings = {
        "listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": (tmp_path / "keys").as_uri(),
        "sasl.oauthbearer.expected.audience": "kafka",
        "connections.max.reauth.ms": 1000,
    }
    login = {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "OAUTHBEARER",
        "sasl.jaas.config": f"{OAUTH}.OAuthBearerLoginModule required;",
        "sasl.login.callback.handler.class": f"{OAUTH}.OAuthBearerLoginCallbackHandler",
        "sasl.oauthbearer.token.endpoint.url": token.as_uri(),
    }
    with Broker(settings=settings) as broker:
        load = ("--topic", "t", "--num-records", 50, "--record-size", 10, "--throughput", 10, "--print-metrics")
        printed = tools.says("ProducerPerformance", *connecting(broker, tmp_path / "client", login), *load)
    renewals = next(line for line in printed.splitlines() if "successful-reauthentication-total" in line)
    assert "50 records sent" in printed and float(renewals.split()[-1]) > 0

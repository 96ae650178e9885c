"""A setting that restricts access takes effect or prevents the start, however it is given."""

import base64
import contextlib
import socket
import subprocess
from dataclasses import replace

import pytest
from access import ACLS, CLUSTER, DENY, GROUP, acl, alter, is_served, may_create_topic
from harness import until
from pki import Authority, Issuer

from ordeal import Broker, OrdealError, paths
from ordeal.kafka import admin
from ordeal.kafka.connection import Connection
from ordeal.kafka.security import OAUTH, ClientSecurity, _authenticate, _exchange
from ordeal.ports import free_ports
from ordeal.throwaway.container import broker_of

pytestmark = pytest.mark.usefixtures("built")
PLUGINS = """alter.config.policy.class.name create.topic.policy.class.name client.quota.callback.class authorizer.class.name
principal.builder.class listener.name.client.principal.builder.class sasl.server.callback.handler.class ssl.engine.factory.class
sasl.oauthbearer.jwt.validator.class security.providers ssl.provider ssl.trustmanager.algorithm"""
SAMPLE = """process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
log.dirs=/data
ssl.secure.random.implementation=SHA1PRNG
"""


def at(broker):
    return admin.endpoints(broker.bootstrap)[0]


def protocol(name):
    return {"listener.security.protocol.map": f"CLIENT:{name},REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT"}


def image(settings):
    variables = {"listeners": f"CLIENT://127.0.0.1:{free_ports(1)[0]}"} | protocol("PLAINTEXT") | settings
    return broker_of({"KAFKA_" + key.upper().replace(".", "_"): str(value) for key, value in variables.items()})


def error_of_file(text):
    command = [paths.binary("ordeal-broker"), "--config", "/dev/stdin", "--check-config"]
    return subprocess.run(command, input=text, capture_output=True, text=True).stderr


def test_a_file_like_the_sample_of_kafka_is_accepted_only_for_a_single_controller():
    assert error_of_file(SAMPLE) == ""
    assert "is required" in error_of_file(SAMPLE.replace("servers=localhost", "servers=other"))


@pytest.mark.parametrize("key", PLUGINS.split())
def test_a_plugin_is_refused(key):
    assert key in error_of_file(f"{SAMPLE}{key}=org.example.Strict")
    for broker in (Broker(settings={key: "org.example.Strict"}), image({key: "org.example.Strict"})):
        with pytest.raises(OrdealError) as raised:
            broker.start()
        assert key in f"{raised.value.message} {raised.value.detail}"
    with Broker() as broker:
        assert alter(at(broker), key, "org.example.Strict") != 0


@pytest.mark.parametrize("way", ["set", "image", "change"])
@pytest.mark.parametrize(("key", "value"), [("max.connections.per.ip", 3), ("max.connections.per.ip.overrides", "localhost:3")])
def test_a_host_gets_only_its_connections(way, key, value):
    broker = image({key: value}) if way == "image" else Broker(settings={key: value} if way == "set" else {})
    with broker, contextlib.ExitStack() as held:
        assert way != "change" or alter(at(broker), key, value) == 0
        assert is_served(at(broker))
        for _ in range(6):
            held.enter_context(socket.create_connection(at(broker)))
        assert not is_served(at(broker))


def test_the_image_binds_the_host_of_each_listener():
    first, second = free_ports(2)
    listeners = f"CLIENT://127.0.0.1:{first},LOCAL://127.0.0.2:{second}"
    with image({"listeners": listeners, "listener.security.protocol.map": "CLIENT:PLAINTEXT,LOCAL:PLAINTEXT"}):
        assert [is_served((f"127.0.0.{n}", port)) for port in (first, second) for n in (1, 2)] == [True, False, False, True]


@pytest.mark.parametrize("users", [{}, {"alice": "p"}], ids=["SSL", "SASL_SSL"])
@pytest.mark.parametrize("prefix", ["", "listener.name.client."])
def test_a_required_certificate_prevails_over_generated_settings(users, prefix):
    with Broker(2, tls=True, users=users, settings={prefix + "ssl.client.auth": "required"}) as broker:
        client = broker.credentials.client
        assert is_served(at(broker), client) and not is_served(at(broker), replace(client, identity=""))


@pytest.mark.parametrize("prefix", ["", "listener.name.client."])
def test_the_enabled_mechanisms_prevail_over_generated_settings(prefix):
    with Broker(2, users={"alice": "p"}, settings={prefix + "sasl.enabled.mechanisms": "SCRAM-SHA-512"}) as broker:
        client = broker.credentials.client
        assert is_served(at(broker), client) and not is_served(at(broker), replace(client, mechanism="PLAIN"))


def mutual_tls(authority):
    stores = {"ssl.keystore.location": authority.issue("/CN=broker"), "ssl.truststore.location": authority.certificate}
    return protocol("SSL") | stores | {"ssl.client.auth": "required"}


def test_a_replaced_truststore_is_never_trusted_again(tmp_path):
    old, new = Authority(tmp_path / "old"), Authority(tmp_path / "new")
    clients = [ClientSecurity(True, str(old.certificate), str(authority.issue("/CN=a"))) for authority in (old, new)]
    broker = Broker(settings=mutual_tls(old), data=tmp_path / "data")
    with broker:
        assert alter(at(broker), "listener.name.typo.ssl.truststore.location", new.certificate, clients[0]) != 0
        assert alter(at(broker), "listener.name.client.ssl.truststore.location", new.certificate, clients[0]) == 0
    with broker:
        assert [is_served(at(broker), client) for client in clients] == [False, True]
    new.certificate.unlink()
    with broker:
        assert not is_served(at(broker), clients[0])


def test_names_in_the_spelling_of_release_0_2_still_match(tmp_path):
    authority = Authority(tmp_path / "ca")
    root, user = (ClientSecurity(True, str(authority.certificate), str(authority.issue(name))) for name in ("/street=a", "/title=b"))
    with Broker(settings=mutual_tls(authority) | ACLS | {"super.users": "User:ANONYMOUS;User:street=a"}) as broker:
        acl(at(broker), "User:*", root)
        until(lambda: may_create_topic(at(broker), user), 20, "the grant")
        acl(at(broker), "User:title=b", root, PermissionType=DENY)
        until(lambda: not may_create_topic(at(broker), user), 20, "the denial")


@pytest.mark.parametrize("unverified", [False, True])
def test_without_an_expected_audience_a_token_may_name_none(tmp_path, unverified):
    issuer, client = Issuer(tmp_path / "key"), ClientSecurity(mechanism=OAUTH, token_file=str(tmp_path / "token"))
    (tmp_path / "keys").write_text(issuer.key_set)
    oauth = {"sasl.oauthbearer.jwks.endpoint.url": (tmp_path / "keys").as_uri(), "sasl.oauthbearer.allow.unverified.audience": unverified}
    with Broker(settings=protocol("SASL_PLAINTEXT") | oauth | {"sasl.enabled.mechanisms": OAUTH}) as broker:
        for audience, expected in ((None, True), ("payroll", unverified)):
            (tmp_path / "token").write_text(issuer.token(aud=audience))
            assert is_served(at(broker), client) == expected


def test_scram_gives_an_unknown_user_a_stable_salt():
    def challenge(user):
        with contextlib.closing(Connection(socket.create_connection(at(broker)))) as link:
            _exchange(link, "SaslHandshake", 1, {"Mechanism": "SCRAM-SHA-256"})
            _, salt, iterations = _authenticate(link, f"n,,n={user},r=abc").split(",")
            return base64.b64decode(salt[2:]), iterations

    with Broker(users={"alice": "p"}) as broker:
        found = {challenge(user) for user in ("alice", "bob", "carol") * 2}
        assert len(found) == 3 and len({(len(salt), iterations) for salt, iterations in found}) == 1
        with pytest.raises(OrdealError, match="Invalid username or password"):
            ClientSecurity(mechanism="SCRAM-SHA-256", user="bob", password="p").dial(at(broker), 10)


def test_a_topic_that_a_pattern_subscriber_may_not_read_goes_to_the_other_member():
    members = {user: {"MemberId": user, "MemberEpoch": 0, "TopicPartitions": []} for user in ("root", "bob")}

    def partitions_of(user):
        request = {"GroupId": "g", "RebalanceTimeoutMs": 60000, "SubscribedTopicRegex": "t"} | members[user]
        response = admin.call(at(broker), "ConsumerGroupHeartbeat", 1, request, dial=replace(root, user=user).dial)
        if response["ErrorCode"] == 0:
            members[user] |= {"MemberEpoch": response["MemberEpoch"]} | response["Assignment"]
        return sum(len(topic["Partitions"]) for topic in members[user]["TopicPartitions"])

    with Broker(users=dict.fromkeys(members, "p"), acls=True, topics={"t": 4}) as broker:
        root = broker.credentials.client
        admin.call(at(broker), "FindCoordinator", 1, {"Key": "g"}, dial=root.dial)
        acl(at(broker), "User:bob", root)
        acl(at(broker), "User:bob", root, ResourceType=GROUP)
        until(lambda: list(map(partitions_of, members)) == [2, 2], 30, "an even assignment")
        acl(at(broker), "User:bob", root, Operation=3, PermissionType=DENY)
        until(lambda: list(map(partitions_of, members)) == [4, 0], 30, "the reassignment")


def test_a_node_that_loses_its_right_is_disconnected_from_the_controller_listener():
    with Broker(2, settings=ACLS | {"super.users": "", "allow.everyone.if.no.acl.found": "true"}) as broker:
        denial = {
            "ResourceType": CLUSTER,
            "ResourceName": "kafka-cluster",
            "Principal": "User:*",
            "Host": "*",
            "Operation": 9,
            "PermissionType": DENY,
        }
        with contextlib.suppress(OrdealError):  # the response may need the connection that the denial closes
            admin.call(at(broker), "CreateAcls", 3, {"Creations": [denial]}, 2)
        until(lambda: any("may not act as a node" in log.read_text() for log in broker.folder.glob("*.log")), 20, "the refusal")

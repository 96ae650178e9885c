"""Who gets in, and under which name. Apache Kafka runs the same cases as long tests, so it decides what is right."""

import contextlib
import json
import socket
import subprocess
import time

import pytest
from access import ACLS, acl, alter, is_served, may_create_topic
from harness import until
from pki import Authority, Issuer, openssl
from user_clusters import CLUSTER_ID, kafka

from ordeal import paths
from ordeal.kafka.security import OAUTH, OAUTH_CLASSES, ClientSecurity, jaas_entry
from ordeal.ports import free_ports
from ordeal.targets.kafka import kafka_files

PROTOCOLS = {
    "ADMIN": "PLAINTEXT",
    "CONTROLLER": "PLAINTEXT",
    "SIX": "SASL_PLAINTEXT",
    "TLS": "SSL",
    "STORES": "SSL",
    "TOKEN": "SASL_PLAINTEXT",
}
KEYS = {
    "plain": {},
    "short": {},
    "for-rs512": {"alg": "RS512"},
    "for-encryption": {"use": "enc"},
    "for-wrapping": {"key_ops": ["wrapKey"]},
    "broken": {"n": "!"},
}
SUBJECTS = {
    "/O=Shop/CN=a": "CN=a,O=Shop",
    "/": "",
    "/CN=b/emailAddress=b@c": "1.2.840.113549.1.9.1=#1603624063,CN=b",
    "/street=Main/DC=shop/UID=7": "UID=7,DC=shop,STREET=Main",
    "/serialNumber=42/title=x/CN=d": "CN=d,2.5.4.12=#0c0178,2.5.4.5=#13023432",
    '/CN=a=b#c,d;e<f>"': r"CN=a\=b\#c\,d\;e\<f\>\"",
    "/O=x/CN=  a b  ": r"CN=\ \ a b\ \ ,O=x",
    "/O=x/CN=a+OU=b": "CN=a+OU=b,O=x",
    "/CN=Zoë": "CN=Zoë",
}


class Node:
    def __init__(self, home):
        self.home, self.ca = home, Authority(home / "ca")
        self.at = {name: ("::1" if name == "SIX" else "127.0.0.1", port) for name, port in zip(PROTOCOLS, free_ports(6), strict=True)}
        self.admin = self.at["ADMIN"]
        self.issuers = {name: Issuer(home / name, 1024 if name == "short" else 2048) for name in KEYS}
        keys = [json.loads(self.issuers[name].key_set)["keys"][0] | fields for name, fields in KEYS.items()]
        (home / "keys").write_text(json.dumps({"keys": keys}))

    def settings(self):
        identity = self.ca.issue("/CN=broker")
        tls = {"keystore.type": "PEM", "keystore.location": identity, "truststore.type": "PEM", "truststore.location": self.ca.certificate}
        stores = {
            "keystore.type": "JKS",
            "keystore.location": self.home / "broker.jks",
            "keystore.password": "changeit",
            "key.password": "another",
        }
        self.export(identity, "broker.p12")
        source = "-srckeystore broker.p12 -srcstorepass changeit -srcalias 1"
        self.keytool(f"-importkeystore {source} -destkeystore broker.jks -deststoretype JKS -destkeypass another")
        self.pinned, self.imported = self.ca.issue("/CN=pinned"), Authority(self.home / "imported")
        self.export(self.pinned, "trust.p12")
        self.keytool("-importcert -noprompt -keystore trust.p12 -file imported/ca.pem")
        stores |= {"truststore.type": "PKCS12", "truststore.location": self.home / "trust.p12", "truststore.password": "changeit"}
        listeners = ",".join(f"{name}://{host.replace('::1', '[::1]')}:{port}" for name, (host, port) in self.at.items())
        return (
            ACLS
            | {f"listener.name.{name}.ssl.{key}": value for name, own in (("tls", tls), ("stores", stores)) for key, value in own.items()}
            | {
                "node.id": 1,
                "process.roles": "broker,controller",
                "log.dirs": self.home / "data",
                "listeners": listeners,
                "listener.security.protocol.map": ",".join(map(":".join, PROTOCOLS.items())),
                "inter.broker.listener.name": "ADMIN",
                "controller.listener.names": "CONTROLLER",
                "controller.quorum.bootstrap.servers": f"127.0.0.1:{self.at['CONTROLLER'][1]}",
                "ssl.client.auth": "required",
                "listener.name.six.sasl.enabled.mechanisms": "PLAIN",
                "listener.name.six.plain.sasl.jaas.config": jaas_entry("PLAIN", {"user_six": "p"}),
                "listener.name.token.sasl.enabled.mechanisms": OAUTH,
                "listener.name.token.oauthbearer.sasl.jaas.config": jaas_entry(OAUTH, {}),
                "listener.name.token.oauthbearer.sasl.server.callback.handler.class": OAUTH_CLASSES + "ValidatorCallbackHandler",
                "sasl.oauthbearer.jwks.endpoint.url": (self.home / "keys").as_uri(),
                "sasl.oauthbearer.expected.audience": "kafka",
                "sasl.oauthbearer.allow.unverified.issuer": "true",
            }
        )

    def export(self, identity, name):
        openssl(
            "pkcs12", "-export", "-in", identity, "-certfile", self.ca.certificate, "-out", self.home / name, "-passout", "pass:changeit"
        )

    def keytool(self, arguments):
        subprocess.run(["keytool", *arguments.split(), "-storepass", "changeit"], cwd=self.home, check=True, capture_output=True)

    def client(self, identity):
        return ClientSecurity(True, str(self.ca.certificate), str(identity))


@pytest.fixture(scope="module", params=["ordeal", pytest.param("kafka", marks=pytest.mark.long)])
def node(request, tmp_path_factory):
    made = Node(tmp_path_factory.mktemp("node"))
    file = made.home / "server.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in made.settings().items()))
    start = [paths.binary("ordeal-broker"), "--config", file]
    if request.param == "kafka":
        subprocess.run(kafka_files.format_command(kafka(), file, CLUSTER_ID, "--standalone"), check=True)
        options = [f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={(made.home / 'keys').as_uri()}", "-Djava.net.preferIPv4Stack=false"]
        start = [kafka().java, "-Xmx384m", "-XX:TieredStopAtLevel=1", *kafka().jvm_options, *options, "kafka.Kafka", file]
    with (made.home / "log").open("w") as log, subprocess.Popen(start, stdout=log, stderr=log) as child, contextlib.ExitStack() as end:
        end.callback(child.kill)
        until(lambda: child.poll() is not None or is_served(made.admin), 180, "the broker")
        assert child.poll() is None, (made.home / "log").read_text()[-3000:]
        yield made


@pytest.mark.parametrize(("subject", "name"), SUBJECTS.items())
def test_the_principal_of_a_certificate(node, subject, name):
    client = node.client(node.ca.issue(subject))
    assert not may_create_topic(node.at["TLS"], client)
    acl(node.admin, f"User:{name}")
    until(lambda: may_create_topic(node.at["TLS"], client), 20, f"the rights of {name}")


def test_an_ipv6_address_is_spelled_in_full(node):
    client = ClientSecurity(mechanism="PLAIN", user="six", password="p")
    assert not may_create_topic(node.at["SIX"], client)
    acl(node.admin, "User:six", Host="0:0:0:0:0:0:0:1")
    until(lambda: may_create_topic(node.at["SIX"], client), 20, "the rights of that host")


def test_a_truststore_does_not_trust_the_issuer_of_its_key(node):
    identities = (node.imported.issue("/CN=a"), node.pinned, node.ca.issue("/CN=b"), "")
    assert [is_served(node.at["STORES"], node.client(identity)) for identity in identities] == [True, True, False, False]


def accepts(node, token):
    (node.home / "token").write_text(token)
    return is_served(node.at["TOKEN"], ClientSecurity(mechanism=OAUTH, token_file=str(node.home / "token")))


def test_only_a_suitable_key_verifies_a_token(node):
    assert [name for name, issuer in node.issuers.items() if accepts(node, issuer.token())] == ["plain", "for-rs512"]


def test_the_claims_of_a_token(node):
    later = int(time.time()) + 6000
    valid = [{}, {"aud": ["shop", "kafka"]}, {"scope": ["a", "b"]}, {"scope": 1}, {"iss": "any"}, {"nbf": 1}]
    wrong = {
        "aud": ["shop", None, ["kafka", 1]],
        "iat": [None, "1", later],
        "nbf": ["1", later],
        "exp": [None, str(later)],
        "sub": [" ", 1],
        "scope": [" ", ["a", "a"]],
        "jti": [1],
    }
    cases = valid + [{name: value} for name, values in wrong.items() for value in values]
    assert [claims for claims in cases if accepts(node, node.issuers["plain"].token(**claims))] == valid


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("listener.name.tls.ssl.truststore.location", "/missing"),
        ("listener.name.stores.ssl.truststore.password", "wrong"),
        ("max.connections.per.ip.overrides", "localhost"),
        ("create.topic.policy.class.name", "org.example.RefuseAll"),
    ],
)
def test_an_invalid_change_is_refused(node, key, value):
    assert alter(node.admin, key, value) != 0
    assert is_served(node.at["TLS"], node.client(node.pinned))


def test_a_host_in_a_connection_limit_is_resolved(node):
    class FromOtherAddress(ClientSecurity):
        def dial(self, at, timeout_s):
            return self.secure(socket.create_connection(at, timeout_s, ("127.0.0.9", 0)), at)

    client = FromOtherAddress(True, str(node.ca.certificate), str(node.pinned))
    assert is_served(node.at["TLS"], client)
    assert alter(node.admin, "max.connections.per.ip.overrides", "127.9:0") == 0
    until(lambda: not is_served(node.at["TLS"], client), 20, "the limit")
    assert is_served(node.at["TLS"], node.client(node.pinned))

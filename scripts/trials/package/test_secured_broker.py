"""TLS, SASL and metrics of the real broker: what it accepts, and the cause that it gives for what it refuses."""

import dataclasses
import functools
import http.server
import json
import os
import re
import shutil
import socket
import subprocess
import threading
import time
import urllib.request

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from harness import ordeal, told, until
from pki import Authority, Issuer, openssl

from ordeal import Broker, OrdealError, paths
from ordeal.kafka import admin
from ordeal.kafka.connection import Connection
from ordeal.kafka.security import AUTHORIZER, ClientSecurity, _authenticate, _exchange
from ordeal.ports import free_ports
from ordeal.throwaway.container import broker_of

JWKS = "sasl.oauthbearer.jwks.endpoint.url"


@pytest.fixture(autouse=True)
def private_directory(built, monkeypatch, tmp_path):
    monkeypatch.setenv("TMPDIR", str(tmp_path))


def endpoint(broker):
    return admin.endpoints(broker.bootstrap)[0]


def logs(broker, text):
    until(lambda: text in (broker.folder / "node-1.log").read_text(), 20, f"the log line: {text}")


def write(config, count=1, topic="t"):
    reports = []
    producer = Producer(config)
    for _ in range(count):
        producer.produce(topic, b"v", on_delivery=lambda error, _: reports.append(error))
    producer.flush(30)
    assert reports == [None] * count


def metadata(broker, client):
    return admin.call(endpoint(broker), "Metadata", 7, {"Topics": None}, dial=client.dial)


def with_client_listener(protocol, settings):
    protocols = {"listener.security.protocol.map": f"CLIENT:{protocol},REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT"}
    return Broker(settings=protocols | settings)


def test_every_mechanism_works_and_wrong_logins_are_refused():
    with Broker(3, tls=True, users={"alice": 'se"c\\r=,ét', "bob": "other"}, topics={"t": 3}) as broker:
        client = broker.credentials.client
        for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
            write(broker.librdkafka_config | {"sasl.mechanism": mechanism, "sasl.username": "bob", "sasl.password": "other"})
            assert metadata(broker, dataclasses.replace(client, mechanism=mechanism))["Topics"]
            with pytest.raises(OrdealError, match="Invalid username or password"):
                metadata(broker, dataclasses.replace(client, mechanism=mechanism, password="wrong"))
        logs(broker, "the password of alice is wrong")
        with pytest.raises(OrdealError):
            metadata(broker, ClientSecurity())
        logs(broker, "this side uses TLS, but the peer does not")
        with pytest.raises(OrdealError):
            metadata(broker, dataclasses.replace(client, mechanism=""))
        logs(broker, "requires SASL")


def test_client_certificates_are_verified_and_mapped(tmp_path):
    authority, foreign = Authority(tmp_path / "ours"), Authority(tmp_path / "foreign")
    store = tmp_path / "broker.p12"
    openssl("pkcs12", "-export", "-in", authority.issue("/CN=broker"), "-out", store, "-passout", "pass:changeit")
    settings = {
        "ssl.keystore.location": store,
        "ssl.keystore.password": "changeit",
        "ssl.truststore.location": authority.certificate,
        "ssl.client.auth": "required",
        "ssl.principal.mapping.rules": "RULE:^CN=(.*),O=Shop$/$1/L",
        "authorizer.class.name": AUTHORIZER,
        "super.users": "User:ANONYMOUS;User:admin",
    }

    def describe_acls(identity):
        client = ClientSecurity(True, str(authority.certificate), str(identity))
        everything = dict.fromkeys(("ResourceTypeFilter", "PatternTypeFilter", "Operation", "PermissionType"), 1)
        return admin.call(endpoint(broker), "DescribeAcls", 1, everything, dial=client.dial)["ErrorCode"]

    with with_client_listener("SSL", settings) as broker:
        assert describe_acls(authority.issue("/O=Shop/CN=Admin")) == 0
        assert describe_acls(authority.issue("/O=Shop/CN=Guest")) == 31
        for identity, cause in (
            (authority.issue("/O=Shop/CN=Admin", days=-1), "expired"),
            (foreign.issue("/O=Shop/CN=Admin"), "issuer"),
            (authority.issue("/CN=Admin"), "no rule in ssl.principal.mapping.rules matches CN=Admin"),
            ("", "did not return a certificate"),
        ):
            with pytest.raises(OrdealError):
                describe_acls(identity)
            logs(broker, cause)


def test_a_certificate_is_replaced_without_a_restart(tmp_path):
    old, new = Authority(tmp_path / "old"), Authority(tmp_path / "new")
    store = shutil.copy(old.issue("/CN=broker"), tmp_path / "broker.pem")
    with with_client_listener("SSL", {"ssl.keystore.location": store}) as broker:
        before = Connection(ClientSecurity(True, str(old.certificate)).dial(endpoint(broker), 10))
        store.write_text("half written")
        logs(broker, "listener.reload_failed")
        assert metadata(broker, ClientSecurity(True, str(old.certificate)))["Brokers"]
        new.issue("/CN=broker", address="127.0.0.2").rename(store)
        logs(broker, "listener.reloaded")
        assert metadata(broker, ClientSecurity(True, str(new.certificate), verify_host=False))["Brokers"]
        with pytest.raises(OrdealError, match=r"not valid for '127\.0\.0\.1'"):
            metadata(broker, ClientSecurity(True, str(new.certificate)))
        assert _exchange(before, "Metadata", 7, {"Topics": None})["Brokers"]
        before.close()


@pytest.mark.parametrize(("content", "message"), [(b"\xfe\xed\xfe\xed" + bytes(40), "not a JKS store"), (b"", "broker.store")])
def test_an_unusable_keystore_prevents_the_start(tmp_path, content, message):
    (tmp_path / "broker.store").write_bytes(content)
    with pytest.raises(OrdealError) as raised:
        with_client_listener("SSL", {"ssl.keystore.location": tmp_path / "broker.store"}).start()
    assert message in f"{raised.value.message} {raised.value.detail}"


def token_error(broker, token):
    with socket.create_connection(endpoint(broker), 10) as sock:
        link = Connection(sock)
        _exchange(link, "SaslHandshake", 1, {"Mechanism": "OAUTHBEARER"})
        try:
            return _authenticate(link, f"n,,\1auth=Bearer {token}\1\1")
        except ValueError as error:
            return str(error)


def test_tokens_are_checked_against_a_key_set(tmp_path):
    issuer, forger = Issuer(tmp_path / "ours"), Issuer(tmp_path / "forged")
    (tmp_path / "keys").write_text(issuer.key_set)
    settings = {"sasl.enabled.mechanisms": "OAUTHBEARER", JWKS: (tmp_path / "keys").as_uri(), "sasl.oauthbearer.expected.audience": "kafka"}
    with with_client_listener("SASL_PLAINTEXT", settings) as broker:
        login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER"}
        write(broker.librdkafka_config | login | {"oauth_cb": lambda _: (issuer.token(), time.time() + 600, "alice")})
        for token, cause in (
            (issuer.token({"alg": "none"}), "algorithm 'none'"),
            (issuer.token({"alg": "HS256"}), "algorithm 'HS256'"),
            (forger.token({"kid": "ours"}), "signature is invalid"),
            (forger.token(), "unknown"),
            (issuer.token(exp=1), "expired"),
            (issuer.token(exp=None), "no exp"),
            (issuer.token(aud=["shop"]), "audience"),
            ("x", "not a JWT"),
            (issuer.token().partition(".")[0] + ".r=.r=", "not a signed JWT"),
        ):
            assert cause in token_error(broker, token)


@pytest.mark.long
def test_a_key_set_is_downloaded_again_for_an_unknown_key(tmp_path):
    old, new = Issuer(tmp_path / "old"), Issuer(tmp_path / "new")
    (tmp_path / "keys").write_text(old.key_set)
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        settings = {"sasl.enabled.mechanisms": "OAUTHBEARER", JWKS: f"http://127.0.0.1:{server.server_port}/keys"}
        with with_client_listener("SASL_PLAINTEXT", settings) as broker:
            assert token_error(broker, old.token(aud=None)) == ""
            (tmp_path / "keys").write_text(new.key_set)
            until(lambda: token_error(broker, new.token(aud=None)) == "", 30, "the new key")
            assert "unknown" in token_error(broker, old.token())
        server.shutdown()


def test_the_image_serves_several_listeners_with_their_own_protocols():
    first, second = free_ports(2)
    variables = {
        "KAFKA_LISTENERS": f"PLAINTEXT://:{first},TC-0://:{second}",
        "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://127.0.0.1:{first},TC-0://kafka:19092",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:SASL_PLAINTEXT,TC-0:PLAINTEXT",
        "KAFKA_LISTENER_NAME_PLAINTEXT_SASL_ENABLED_MECHANISMS": "PLAIN",
        "KAFKA_LISTENER_NAME_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG": 'PlainLoginModule required user_a="p";',
        "KAFKA_AUTHORIZER_CLASS_NAME": AUTHORIZER,
    }
    with broker_of(variables):
        login = ClientSecurity(mechanism="PLAIN", user="a", password="p")
        assert admin.discover_brokers([("127.0.0.1", first)], login.dial) == {1: ("127.0.0.1", first)}
        assert admin.discover_brokers([("127.0.0.1", second)]) == {1: ("kafka", 19092)}


@pytest.mark.parametrize("client", ["java", "librdkafka"])
def test_commands_read_the_properties_of_either_client(tmp_path, client):
    with Broker(tls=True, users={"alice": "sesame"}) as broker:
        file = broker.credentials.directory / f"{client}.properties"
        for command in (("broker", "--health", "--port", str(endpoint(broker)[1])), ("balance", "--bootstrap", broker.bootstrap)):
            done = ordeal(tmp_path, *command, "--client-config", str(file))
            assert done.returncode == 0, told(done)
        file.write_text(file.read_text().replace("sesame", "barley"))
        done = ordeal(tmp_path, "balance", "--bootstrap", broker.bootstrap, "--client-config", str(file))
        assert done.returncode == 3 and "Invalid username or password" in done.stderr and "barley" not in told(done), told(done)


def test_the_load_generator_logs_in_on_its_own_connections():
    with Broker(tls=True, users={"alice": "sesame"}, topics={"t": 2}) as broker:
        where = ["--bootstrap", broker.bootstrap, "--topic", "t", "--partitions", "2"]
        command = [paths.binary("ordeal-load"), "produce", *where, "--size", "100", "--seconds", "0.5", "--mb-max", "5", "--prebuilt"]
        done = subprocess.run(command, env=os.environ | broker.credentials.environment, capture_output=True, text=True)
        assert done.returncode == 0 and json.loads(done.stdout.splitlines()[-1])["acked"] > 0, told(done)


def scrape(url):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=10) as response:
        return response.read().decode()


def test_metrics_report_requests_and_the_lag_of_a_group():
    with Broker(3, metrics_port=0, topics={"t": 1}) as broker:
        write(broker.librdkafka_config, 10)
        consumer = Consumer(broker.librdkafka_config | {"group.id": 'g"1'})
        consumer.commit(offsets=[TopicPartition("t", 0, 3)], asynchronous=False)
        consumer.close()
        text = "".join(map(scrape, broker.metrics))
        assert re.findall(r'consumer_lag_records\{group="g\\"1",.*\} (\d+)', text) == ["7"]
        assert re.search(r'requests_total\{api="Produce"\} [1-9]', text)
        assert all(scrape(url.replace("metrics", "health")) for url in broker.metrics)


@pytest.mark.long
def test_promtool_accepts_the_metrics(tmp_path):
    """Installing the package would start a Prometheus server, so it is only unpacked."""
    subprocess.run("apt-get download prometheus && dpkg-deb --extract prometheus_*.deb .", shell=True, cwd=tmp_path, check=True)

    def accepts(text):
        return subprocess.run([tmp_path / "usr" / "bin" / "promtool", "check", "metrics"], input=text, text=True).returncode == 0

    with Broker(3, metrics_port=0, topics={"t": 1}) as broker:
        write(broker.librdkafka_config, 10)
        for text in map(scrape, broker.metrics):
            assert accepts(text) and not accepts(text.replace("requests_total", "requests"))

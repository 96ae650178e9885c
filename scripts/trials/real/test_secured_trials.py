"""Trials over TLS and SASL, and that their secrets stay out of the run directory."""

import http.server
import json
import re
import threading
from pathlib import Path

import apps
import pytest
from harness import UNTIL_CHECKED, ordeal, processes_of, row, start, told, until, until_driving, verdict
from pki import Issuer
from user_clusters import healed, write_plan

from ordeal import Broker, paths
from ordeal.kafka import admin

pytestmark = [pytest.mark.usefixtures("built"), pytest.mark.cpus(0.5)]
SECURITY_FAULTS = pytest.mark.cpus(2)  # after each of them, all clients repeat their TLS handshakes and logins at once


def passes(runs, *arguments):
    done = ordeal(runs, "run", "--rate", "500", *arguments)
    assert done.returncode == 0, told(done)
    assert row(verdict(runs), "lost-write")["status"] == "held"


def secrets_in(directory):
    passwords = [
        found for file in directory.rglob("librdkafka.properties") for found in re.findall("(?:password|secret)=(.*)", file.read_text())
    ]
    keys = [line for file in directory.glob("*.pem") for line in re.findall("BEGIN PRIVATE KEY-+\n.*\n(.*)", file.read_text())]
    assert keys and passwords
    return [secret.encode() for secret in (*passwords, *keys)]


@pytest.mark.parametrize("target", ["ordeal", pytest.param("kafka", marks=pytest.mark.long)])
def test_no_secret_reaches_the_run_directory_or_a_command_line(tmp_path, target):
    private, runs = tmp_path / "private", tmp_path / "runs"
    private.mkdir()
    plan = tmp_path / "plan.yaml"
    plan.write_text(json.dumps({"steps": [{"when": "1s", "do": "proc.kill", "on": "leader", "hold": "1s", "required": True}]}))
    arguments = (
        "--target",
        target,
        "--security",
        "sasl_ssl",
        "--plan",
        str(plan),
        *UNTIL_CHECKED,
        "--rate",
        "50",
        "--workload",
        "log",
        "--keep",
    )
    child = start(runs, "run", *arguments, TMPDIR=str(private))
    run = until_driving(runs)
    secrets = secrets_in(next(private.glob("ordeal-credentials-*")))
    texts = {pid: Path(f"/proc/{pid}/cmdline").read_bytes() for pid in processes_of(run)}
    planted = run / "nodes" / "1" / "planted.log"
    planted.write_bytes(b"login with " + secrets[0])
    output = child.communicate(timeout=300)
    assert child.returncode == 0, output
    texts |= {file: file.read_bytes() for file in run.rglob("*") if file.is_file()} | {"output": str(output).encode()}
    assert len(texts) > 20 and [name for name, text in texts.items() if any(secret in text for secret in secrets)] == [planted]
    assert not list(private.glob("ordeal-credentials-*"))


@pytest.mark.long
@pytest.mark.parametrize(
    ("security", "client", "workload"),
    [("ssl", "java", "eos"), ("sasl_plaintext", "native", "txn"), ("sasl_ssl", "python", "log"), ("ssl", "librdkafka", "group")],
)
def test_every_client_uses_the_protocol(tmp_path, security, client, workload):
    passes(tmp_path, "--security", security, "--client", client, "--workload", workload, "--time", "20s", "--seed", "3")


def secured_application(directory):
    file = "open(os.environ['ORDEAL_LIBRDKAFKA_PROPERTIES']).read().splitlines()"
    secured = f'**dict(line.split("=", 1) for line in {file}), "bootstrap.servers":'
    return apps.changed(directory, "transactional.py", ('"bootstrap.servers":', secured))


@pytest.mark.long
def test_an_application_gets_the_settings(tmp_path):
    apps.passes(tmp_path, secured_application(tmp_path), "exactly-once", "--security", "sasl_ssl")


@pytest.mark.long
@pytest.mark.parametrize(
    ("target", "security"), [*(("ordeal", one) for one in ("ssl", "sasl_plaintext", "sasl_ssl")), ("kafka", "sasl_ssl")]
)
def test_the_steps_of_an_application_reach_its_requests(tmp_path, target, security):
    chosen = ("--target", target, "--app-steps", "EndTxn:lost-response,Produce:kill-before,leader-failover")
    done = ordeal(tmp_path, "run", "--app", secured_application(tmp_path), "--promise", "exactly-once", "--security", security, *chosen)
    assert done.returncode == 0 and "3 of 3 steps" in done.stdout, told(done)


@pytest.mark.long
def test_an_external_cluster_needs_its_client_settings(tmp_path):
    with Broker(3, tls=True, users={"alice": "sesame"}, acls=True) as broker:
        target = ("--target", "external", "--bootstrap", broker.bootstrap)
        done = ordeal(tmp_path, "run", *target)
        assert done.returncode == 3 and "--client-config" in done.stderr, told(done)
        passes(tmp_path, *target, "--client-config", str(broker.credentials.directory / "java.properties"), "--time", "20s", "--seed", "3")


@pytest.mark.long
def test_records_that_a_cluster_deletes_without_cause_are_lost(tmp_path):
    with Broker(3) as broker:
        child = start(tmp_path, "run", "--target", "external", "--bootstrap", broker.bootstrap, "--time", "20s", "--workload", "log")
        until_driving(tmp_path)
        brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
        (topic,) = [one for one in admin.call(brokers[1], "Metadata", 7, {"Topics": None})["Topics"] if not one["IsInternal"]]
        first = topic["Partitions"][0]
        request = {
            "Topics": [{"Name": topic["Name"], "Partitions": [{"PartitionIndex": first["PartitionIndex"], "Offset": 1}]}],
            "TimeoutMs": 5000,
        }

        def deleted():
            return admin.call(brokers[first["LeaderId"]], "DeleteRecords", 1, request)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0

        until(deleted, 15, "the deletion")
        output = child.communicate(timeout=300)
    assert child.returncode == 1 and row(verdict(tmp_path), "lost-write")["status"] == "violated", output


def test_faults_on_single_messages_are_rejected_by_name(tmp_path):
    step = {"when": "1s", "do": "net.message", "params": {"api": "Produce", "action": "drop"}, "hold": "1s", "required": True}
    (tmp_path / "plan.yaml").write_text(json.dumps({"steps": [step]}))
    done = ordeal(tmp_path, "run", "--security", "ssl", "--plan", str(tmp_path / "plan.yaml"))
    assert done.returncode == 64 and "net.message" in done.stderr and "--security" in done.stderr, told(done)


@pytest.mark.long
@pytest.mark.parametrize(
    ("target", "client"), [("kafka", "librdkafka"), *(("ordeal", client) for client in ("librdkafka", "java", "python", "native"))]
)
@SECURITY_FAULTS
def test_the_security_faults_take_effect(tmp_path, target, client):
    # On a busy machine, the steps can take so long that random faults would supersede them.
    plan = tmp_path / "plan.yaml"
    plan.write_text((paths.ROOT / "faults/plan/plans/security.yaml").read_text().partition("\nrandom:")[0])
    passes(tmp_path, "--target", target, "--client", client, "--plan", str(plan), "--rate", "1000", *UNTIL_CHECKED)
    assert healed(tmp_path).keys() >= {"rotate", "write", "quota", "token"}


@pytest.mark.long
@SECURITY_FAULTS
def test_the_security_plan_passes_with_its_random_faults(tmp_path):
    passes(tmp_path, "--plan", "security", "--time", "60s")
    assert "rotate" in healed(tmp_path)


@pytest.mark.long
@pytest.mark.parametrize(
    ("verb", "params", "setting"),
    [
        ("acl.revoke", {}, "super.users=User:ordeal;User:client"),
        ("token.expire", {}, "sasl.oauthbearer.clock.skew.seconds=3600"),
        ("quota.lower", {"bytes_per_s": 20000}, "quota.window.size.seconds=86400"),
    ],
)
def test_a_fault_that_the_brokers_ignore_gives_no_pass(tmp_path, verb, params, setting):
    plan = write_plan(tmp_path, [{"id": "ignored", "when": "1s", "do": verb, "params": params, "hold": "1s", "required": True}])
    done = ordeal(tmp_path, "run", *plan, "--time", "4s", "--rate", "300", "--set", setting)
    assert done.returncode == 2 and "ignored did not take effect" in done.stdout, told(done)


@pytest.mark.long
def test_a_certificate_that_the_brokers_do_not_load_gives_no_pass(tmp_path):
    plan = write_plan(tmp_path, [{"id": "ignored", "when": "8s", "do": "tls.rotate", "hold": "0s", "required": True}])
    child = start(tmp_path, "run", *plan, "--time", "10s", "--rate", "300", TMPDIR=str(tmp_path))
    until_driving(tmp_path)
    (spare,) = tmp_path.glob("ordeal-credentials-*/spare.pem")
    spare.write_text("-----BEGIN CERTIFICATE-----" + spare.read_text().rpartition("-----BEGIN CERTIFICATE-----")[2])  # without its key
    output = child.communicate(timeout=300)
    assert child.returncode == 2 and "ignored did not take effect" in verdict(tmp_path)["sentence"], output


@pytest.mark.long
def test_an_application_gets_tokens_from_the_token_endpoint(tmp_path):
    steps = [{"id": "token", "when": "2s", "do": "token.expire", "hold": "1s", "required": True}, *apps.HALFWAY[:2]]
    apps.passes(tmp_path, secured_application(tmp_path), "exactly-once", steps=steps, time="30s")


@pytest.mark.long
@pytest.mark.parametrize("dialect", ["java", "librdkafka"])
def test_tokens_for_an_external_cluster_come_from_its_identity_provider(tmp_path, dialect):
    issuer = Issuer(tmp_path / "key")
    (tmp_path / "keys").write_text(issuer.key_set)

    class Provider(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            form = self.rfile.read(int(self.headers["Content-Length"]))
            known = self.headers["Authorization"] == "Basic aWQ6c2VzYW1l" and form == b"grant_type=client_credentials&scope=kafka"
            self.send_response(200 if known else 401)
            self.end_headers()
            self.wfile.write(json.dumps({"access_token": issuer.token(), "expires_in": 8}).encode())

    provider = http.server.HTTPServer(("127.0.0.1", 0), Provider)
    threading.Thread(target=provider.serve_forever, daemon=True).start()
    login = {
        "java": 'sasl.jaas.config=Module required clientId="id" clientSecret="sesame" scope="kafka" extension_cluster="a";',
        "librdkafka": "sasl.oauthbearer.client.id=id\nsasl.oauthbearer.client.secret=sesame\nsasl.oauthbearer.scope=kafka",
    }[dialect]
    url, file = f"http://127.0.0.1:{provider.server_port}/token", tmp_path / "client.properties"
    text = f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url={url}\n{login}\n"
    settings = {
        "listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": (tmp_path / "keys").as_uri(),
        "sasl.oauthbearer.expected.audience": "kafka",
    }
    with Broker(settings=settings) as broker:
        target = ("--target", "external", "--bootstrap", broker.bootstrap, "--client-config", str(file), "--plan", "none", "--time", "5s")
        file.write_text(text.replace("sesame", "barley"))
        done = ordeal(tmp_path, "run", *target)
        assert done.returncode == 3 and "Unauthorized" in done.stderr and "barley" not in told(done), told(done)
        file.write_text(text)
        passes(tmp_path, *target, "--workload", "log", "--client", dialect, "--rf", "1", "--min-isr", "1")
    provider.shutdown()


@pytest.mark.long
@pytest.mark.parametrize("client", ["librdkafka", "python", "java"])
@SECURITY_FAULTS
def test_a_pipeline_stays_exactly_once_while_it_may_not_write(tmp_path, client):
    """librdkafka rejects records for a topic whose metadata it was denied, and would commit the transaction without them."""
    times = ["2s", *({"after": f"s{n}", "delay": "5s"} for n in range(3))]
    steps = [
        {"id": f"s{n}", "when": when, "do": "acl.revoke", "params": {"operation": kind}, "hold": "3s", "required": True}
        for n, (when, kind) in enumerate(zip(times, ["all", "write"] * 2, strict=True))
    ]
    passes(tmp_path, *write_plan(tmp_path, steps, min_faults=4), "--workload", "eos", "--client", client, *UNTIL_CHECKED)

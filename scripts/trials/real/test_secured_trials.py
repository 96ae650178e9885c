"""Trials over TLS and SASL, and that their secrets stay out of the run directory."""

import json
import re
from pathlib import Path

import apps
import pytest
from harness import ordeal, processes_of, row, start, told, until, until_driving, verdict

from ordeal import Broker, paths
from ordeal.kafka import admin


@pytest.fixture(autouse=True)
def built(monkeypatch):
    monkeypatch.setenv("ORDEAL_BIN", str(paths.binary("ordeal-broker").parent))


def passes(runs, *arguments):
    done = ordeal(runs, "run", "--rate", "500", *arguments)
    assert done.returncode == 0, told(done)
    assert row(verdict(runs), "lost-write")["status"] == "held"


def secrets_in(directory):
    password = re.search("sasl.password=(.*)", (directory / "librdkafka.properties").read_text())[1]
    keys = [line for file in directory.glob("*.pem") for line in re.findall("BEGIN PRIVATE KEY-+\n.*\n(.*)", file.read_text())]
    assert keys
    return [secret.encode() for secret in (password, *keys)]


@pytest.mark.parametrize("target", ["ordeal", pytest.param("kafka", marks=pytest.mark.long)])
def test_no_secret_reaches_the_run_directory_or_a_command_line(tmp_path, target):
    private, runs = tmp_path / "private", tmp_path / "runs"
    private.mkdir()
    plan = tmp_path / "plan.yaml"
    plan.write_text(json.dumps({"steps": [{"when": "1s", "do": "proc.kill", "on": "leader", "hold": "1s", "required": True}]}))
    arguments = ("--target", target, "--security", "sasl_ssl", "--plan", str(plan), "--time", "5s", "--workload", "log", "--keep")
    child = start(runs, "run", *arguments, TMPDIR=str(private))
    run = until_driving(runs)
    secrets = secrets_in(next(private.glob("ordeal-credentials-*")))
    texts = {pid: Path(f"/proc/{pid}/cmdline").read_bytes() for pid in processes_of(run)}
    output = child.communicate(timeout=300)
    assert child.returncode == 0, output
    texts |= {file: file.read_bytes() for file in run.rglob("*") if file.is_file()} | {"output": str(output).encode()}
    assert len(texts) > 20 and not [name for name, text in texts.items() if any(secret in text for secret in secrets)]
    assert not list(private.glob("ordeal-credentials-*"))


@pytest.mark.long
@pytest.mark.parametrize(
    ("security", "client", "workload"),
    [("ssl", "java", "eos"), ("sasl_plaintext", "native", "txn"), ("sasl_ssl", "python", "log"), ("ssl", "librdkafka", "group")],
)
def test_every_client_uses_the_protocol(tmp_path, security, client, workload):
    passes(tmp_path, "--security", security, "--client", client, "--workload", workload, "--time", "20s", "--seed", "3")


@pytest.mark.long
def test_an_application_gets_the_settings(tmp_path):
    file = "open(os.environ['ORDEAL_LIBRDKAFKA_PROPERTIES']).read().splitlines()"
    secured = f'**dict(line.split("=", 1) for line in {file}), "bootstrap.servers":'
    command = apps.changed(tmp_path, "transactional.py", ('"bootstrap.servers":', secured))
    apps.passes(tmp_path, command, "exactly-once", "--security", "sasl_ssl")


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
            "Topics": [{"Name": topic["Name"], "Partitions": [{"PartitionIndex": first["PartitionIndex"], "Offset": 10}]}],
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
    assert done.returncode == 64 and "net.message" in done.stderr and "TLS" in done.stderr, told(done)

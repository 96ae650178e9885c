"""Starts a broker from a production-like Kafka configuration, as Linux and Windows save it, and tests librdkafka's AlterConfigs."""

import subprocess
from pathlib import Path

import pytest
from harness import ROOT, until

from ordeal import paths
from ordeal.ports import free_ports

FILE = ROOT / "broker" / "base" / "testdata" / "production.properties"


def windows(text: str) -> bytes:
    return b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode()


@pytest.fixture(params=[str.encode, windows], ids=["linux", "windows"])
def bootstrap(request, tmp_path: Path):
    text = FILE.read_text().replace("/var/lib/kafka/data", str(tmp_path / "data"))
    ports = free_ports(3)
    for old, new in zip(("9092", "9093", "9094"), ports, strict=True):
        text = text.replace(f"127.0.0.1:{old}", f"127.0.0.1:{new}")
    (tmp_path / "data").mkdir()
    (tmp_path / "server.properties").write_bytes(request.param(text))
    command = ["setpriv", "--pdeathsig", "KILL", str(paths.binary("ordeal-broker")), "--config", str(tmp_path / "server.properties")]
    log = tmp_path / "log"
    with open(log, "wb") as out:
        child = subprocess.Popen(command, stdout=out, stderr=out)
    until(lambda: "ordeal-broker ready" in log.read_text() or child.poll() is not None, 60, "the broker ready")
    assert child.poll() is None, log.read_text()
    named = next(line for line in log.read_text().splitlines() if "have no effect on this broker" in line)
    assert "num.network.threads" in named and "num.partitions" not in named
    yield f"127.0.0.1:{ports[0]}"
    child.terminate()
    assert child.wait(40) == 0, log.read_text()


def test_the_broker_serves_with_the_settings_of_the_file(bootstrap):
    from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

    admin = AdminClient({"bootstrap.servers": bootstrap})
    admin.create_topics([NewTopic("t", 1, 1, config={"retention.ms": "7"})])["t"].result(60)
    topic = ConfigResource(ConfigResource.Type.TOPIC, "t")

    def settings() -> dict:
        return {name: entry.value for name, entry in admin.describe_configs([topic])[topic].result(60).items()}

    found = settings()
    assert (found["cleanup.policy"], found["min.cleanable.dirty.ratio"], found["retention.ms"]) == ("compact,delete", "0.5", "7")
    changed = ConfigResource(ConfigResource.Type.TOPIC, "t", set_config={"segment.ms": "90000"})
    admin.alter_configs([changed])[changed].result(60)
    found = settings()
    assert found["segment.ms"] == "90000"
    assert found["retention.ms"] == str(72 * 3600 * 1000), "a setting that the request omits reverts to its default"

"""Three clients that share no code in one group: Apache Kafka's Java client, librdkafka (confluent-kafka) and franz-go. Whoever
joined first shares out the partitions for all, so each has to understand what the others say of themselves."""

import base64
import json
import os
import shutil
import subprocess
import threading
from pathlib import Path

import pytest
from harness import until
from test_adapters import Adapter, consumer_config

from ordeal import paths
from ordeal.config import clients
from ordeal.terminal import Terminal

GO = Path(__file__).resolve().parent / "go"
PARTITIONS = 6
BUILD_S = 900  # the first time it downloads the libraries and compiles them


class Member:
    """What one member owns and has read. `run` is its own thread, until stop() is set."""

    def __init__(self):
        self.owned, self.values = set(), []
        self.stopping = threading.Event()
        self.trouble: BaseException | None = None

    def start(self) -> "Member":
        def guarded():
            try:
                self.run()
            except BaseException as error:  # the test says it, not a thread's last words
                self.trouble = error

        self.thread = threading.Thread(target=guarded, daemon=True)
        self.thread.start()
        return self

    def changed(self, kind: str, partitions: set) -> None:
        self.owned = self.owned | partitions if kind == "assigned" else self.owned - partitions

    def leave(self) -> None:
        self.stopping.set()
        self.thread.join(60)
        assert self.trouble is None and not self.thread.is_alive(), self.trouble


class Adapted(Member):
    """Behind the adapter protocol, as trials drive it."""

    def __init__(self, kind: str, cluster, group: str, topic: str, more: dict | None = None):
        super().__init__()
        clients.make_ready(kind, "", Terminal())
        self.adapter, self.topic = Adapter(clients.workload(kind, "")["adapter_argv"]), topic
        config = consumer_config(cluster) | {"group.id": group, "group.protocol": "classic", "auto.offset.reset": "earliest", "session.timeout.ms": "6000",
                                             "heartbeat.interval.ms": "500", "max.poll.interval.ms": "60000", "default.api.timeout.ms": "30000",
                                             "partition.assignment.strategy": "org.apache.kafka.clients.consumer.RangeAssignor"}
        config = {key: value for key, value in (config | (more or {})).items() if value is not None}
        self.adapter.ask("ready", "consumer", id=1, config=config)
        self.adapter.ask("ready", "subscribe", id=1, topics=[topic])

    def run(self) -> None:
        while not self.stopping.is_set():
            polled = self.adapter.ask("polled", "poll", id=1, timeout_ms=100, max=500)
            for told in polled["rebalances"]:
                self.changed(told["kind"], {p["partition"] for p in told["partitions"]})
            if not polled["records"]:
                continue
            after = {r["partition"]: r["offset"] + 1 for r in polled["records"]}
            done = self.adapter.ask("committed", "commit_offsets", id=1, offsets=[{"topic": self.topic, "partition": p, "offset": o} for p, o in after.items()])
            assert "error" not in done, done
            self.values += [base64.b64decode(r["value"]).decode() for r in polled["records"]]
        self.adapter.ask("left", "leave", id=1)
        self.adapter.end()


class Franz(Member):
    def __init__(self, program: Path, cluster, group: str, topic: str):
        super().__init__()
        self.child = subprocess.Popen([str(program), cluster.bootstrap, group, topic], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def run(self) -> None:
        for line in self.child.stdout:
            said = json.loads(line)
            assert said["kind"] != "error", said
            if said["kind"] == "read":
                self.values += said["values"]
            else:
                self.changed(said["kind"], set(said.get("partitions", [])))

    def leave(self) -> None:
        self.child.stdin.close()
        assert self.child.wait(60) == 0
        super().leave()


def built_with_go(name: str, *words: str) -> Path:
    """Go's own client fetches the module once, by go.sum."""
    program = paths.BUILD / "adapters" / name
    go = shutil.which("go")
    assert go, "there is no Go here"
    done = subprocess.run([go, "build", "-buildvcs=false", *words, "-o", str(program), "."], cwd=GO, capture_output=True, text=True, timeout=BUILD_S, env={**os.environ, "GOFLAGS": "-mod=readonly"})
    assert done.returncode == 0, done.stdout + done.stderr
    return program


@pytest.fixture(scope="module")
def franz() -> Path:
    return built_with_go("franz-member")


def write(cluster, topic: str, numbers: range) -> None:
    from confluent_kafka import Producer

    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    for i in numbers:
        producer.produce(topic, str(i).encode(), partition=i % PARTITIONS)
    assert producer.flush(60) == 0


@pytest.mark.long
@pytest.mark.parametrize("first", ("java", "python", "franz"))
def test_java_python_and_go_share_a_group_whoever_leads_it(cluster, franz, first):
    from confluent_kafka.admin import AdminClient, NewTopic

    topic = f"mixed-{first}"
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    admin.create_topics([NewTopic(topic, PARTITIONS, 3)])[topic].result(60)
    members: dict[str, Member] = {}
    for kind in sorted(("java", "python", "franz"), key=lambda kind: kind != first):
        members[kind] = (Franz(franz, cluster, topic, topic) if kind == "franz" else Adapted(kind, cluster, topic, topic)).start()
        until(lambda kind=kind: members[kind].owned, 60, f"{kind} has partitions")

    def shared(count: int) -> bool:
        for member in members.values():
            assert member.trouble is None, member.trouble
        owned = [partition for member in members.values() for partition in member.owned]
        return sorted(owned) == list(range(PARTITIONS)) and all(len(member.owned) == PARTITIONS // count for member in members.values())

    def read() -> list[int]:
        return sorted(int(value) for member in everybody for value in member.values)

    everybody = list(members.values())
    until(lambda: shared(3), 60, "each has two partitions")
    write(cluster, topic, range(600))
    until(lambda: len(read()) >= 600, 60, "everything is read")
    members.pop(first).leave()
    until(lambda: shared(2), 60, "the two that are left have three each")
    write(cluster, topic, range(600, 660))
    until(lambda: len(read()) >= 660, 60, "the rest is read")
    assert read() == list(range(660)), "each record once, also those that were handed over"
    for member in members.values():
        member.leave()

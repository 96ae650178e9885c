"""Kafka's tools for consumer groups, and its reader of __consumer_offsets: what they show of groups of ours, what they change, and what
they are refused."""

import json
import re

import pytest
from cluster import Cluster
from harness import until

GROUP = "consumer.group.ConsumerGroupCommand"


@pytest.fixture(scope="module")
def grouped(tools, tmp_path_factory):
    """A cluster with a group that has read everything and gone."""
    cluster = Cluster(tmp_path_factory.mktemp("grouptools"), settings={"offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0})
    cluster.start()
    from confluent_kafka import Producer
    from confluent_kafka.admin import AdminClient, NewTopic

    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})  # named: the answer ends with it
    admin.create_topics([NewTopic("read", 2, 3)])["read"].result(60)
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    for i in range(100):
        producer.produce("read", str(i).encode(), partition=i % 2)
    assert producer.flush(60) == 0
    read(cluster, "g", 100)
    yield cluster
    cluster.stop()


def read(cluster, group: str, count: int):
    from confluent_kafka import Consumer

    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe(["read"])
    got = []
    until(lambda: got.extend(m for m in consumer.consume(50, 0.5) if not m.error()) or len(got) == count, 60, f"{count} records read")
    consumer.commit(asynchronous=False)
    consumer.close()


def rows(said: str) -> dict:
    """By partition: current offset, log end, lag."""
    return {int(p): (int(at), int(end), int(lag)) for p, at, end, lag in re.findall(r"^\S+\s+read\s+(\d+)\s+(\d+)\s+(\d+)\s+(\d+)", said, re.MULTILINE)}


@pytest.mark.long
def test_groups_are_listed_and_described(tools, grouped):
    at = ("--bootstrap-server", grouped.bootstrap)
    assert "g" in tools.says(GROUP, *at, "--list").split()
    assert re.search(r"^g\s+Empty", tools.says(GROUP, *at, "--list", "--state"), re.MULTILINE)
    said = tools.run(GROUP, *at, "--describe", "--group", "g").stdout
    assert rows(said) == {0: (50, 50, 0), 1: (50, 50, 0)}, said
    assert re.search(r"^g\s.*Empty\s+0", tools.says(GROUP, *at, "--describe", "--group", "g", "--state"), re.MULTILINE)


@pytest.mark.long
def test_offsets_are_reset_and_deleted_and_the_group_with_them(tools, grouped):
    at = ("--bootstrap-server", grouped.bootstrap)
    read(grouped, "changed", 100)
    tools.says(GROUP, *at, "--reset-offsets", "--group", "changed", "--topic", "read:0", "--to-offset", 20, "--execute")
    said = tools.run(GROUP, *at, "--describe", "--group", "changed").stdout
    assert rows(said) == {0: (20, 50, 30), 1: (50, 50, 0)}, said
    tools.says(GROUP, *at, "--delete-offsets", "--group", "changed", "--topic", "read:1")
    assert rows(tools.run(GROUP, *at, "--describe", "--group", "changed").stdout) == {0: (20, 50, 30)}
    assert "successful" in tools.says(GROUP, *at, "--delete", "--group", "changed")
    assert "changed" not in tools.says(GROUP, *at, "--list").split()


@pytest.mark.long
def test_the_log_of_offsets_is_read_by_kafka(tools, grouped):
    """Keys and values in Kafka's own schemas: its decoder says what was committed, and which members there were."""
    log = next((grouped.folder / "n1").glob("__consumer_offsets-0/*.log"))

    def said():
        return tools.says("DumpLogSegments", "--files", log, "--offsets-decoder")

    text = until(lambda: '"topic":"read"' in (out := said()) and out, 60, "the commits in the log")
    keys = [json.loads(found) for found in re.findall(r"key: (\{.*?\}) payload:", text)]
    commits = [key["data"] for key in keys if "topic" in key["data"]]
    assert {"group": "g", "topic": "read", "partition": 0} in commits
    assert '"offset":50' in text and '"protocolType":"consumer"' in text and '"generation":1' in text


@pytest.mark.long
def test_a_consumer_group_is_described_and_its_records_are_read_by_kafka(tools, grouped):
    from confluent_kafka import Consumer

    at = ("--bootstrap-server", grouped.bootstrap)
    read(grouped, "new", 100)
    member = {"bootstrap.servers": grouped.bootstrap, "group.id": "new"}
    old, new = Consumer(member), Consumer(member | {"group.protocol": "consumer", "group.remote.assignor": "range"})
    old.subscribe(["read"])
    until(lambda: old.poll(0.1) or old.assignment(), 60, "the classic member has partitions")
    new.subscribe(["read"])
    until(lambda: old.poll(0.1) or new.poll(0.1) or len(old.assignment()) == len(new.assignment()) == 1, 60, "they share")
    assert re.search(r"^new\s+Consumer", tools.says(GROUP, *at, "--list", "--type"), re.MULTILINE)
    assert re.search(r"^new\s.*range\s+Stable\s+2", tools.says(GROUP, *at, "--describe", "--group", "new", "--state"), re.MULTILINE)
    assert rows(tools.says(GROUP, *at, "--describe", "--group", "new")) == {0: (50, 50, 0), 1: (50, 50, 0)}
    log = next((grouped.folder / "n1").glob("__consumer_offsets-0/*.log"))
    text = tools.says("DumpLogSegments", "--files", log, "--offsets-decoder")
    for field in ('"serverAssignor":"range"', '"supportedProtocols":[{"name":"range"', '"assignmentEpochs":[', '"assignmentTimestamp":', '"metadataHash":'):
        assert field in text
    assert "Error" not in text
    old.close()
    new.close()

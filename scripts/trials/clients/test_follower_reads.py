"""The Java client, librdkafka and franz-go read from the replica in their rack, and continue if it lags, leaves or dies (KIP-392)."""

import re
import time

import placed
import pytest
from cluster import Cluster
from harness import until
from proxy import Link
from test_mixed_group import Adapted, Franz, franz  # noqa: F401  a fixture

from ordeal.tail import Tail

TOPICS = ("java", "python", "franz")
SETTINGS = {
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "offsets.topic.num.partitions": 1,
    "group.initial.rebalance.delay.ms": 0,
}


def add_setting(cluster, node, line):
    with (cluster.folder / f"n{node}.properties").open("a") as properties:
        properties.write(line + "\n")


def behind_a_link(cluster, node, listener):
    listeners = re.search(r"^listeners=(.*)$", (cluster.folder / f"n{node}.properties").read_text(), re.M)[1]
    port = re.search(rf"{listener}://127.0.0.1:(\d+)", listeners)[1]
    link = Link(int(port))
    advertised = [one.replace(f":{port}", f":{link.address[1]}") for one in listeners.split(",") if not one.startswith("CONTROLLER")]
    add_setting(cluster, node, "advertised.listeners=" + ",".join(advertised))
    return link


@pytest.fixture
def racked(tmp_path, request, monkeypatch):
    """Provides a cluster with racks that is not started yet."""
    monkeypatch.setenv("RACK", "r4")
    cluster = Cluster(tmp_path, 4, SETTINGS | getattr(request, "param", {}), voters=3)
    add_setting(cluster, 1, f"ordeal.trace.file={tmp_path}/trace.jsonl")
    yield cluster
    cluster.stop()


class Readers:
    """One of each client in rack r4, each with a topic that broker 1 leads."""

    def __init__(self, cluster, program, replicas):
        self.cluster, self.written = cluster, []
        for topic in TOPICS:
            placed.create(cluster, topic, [replicas])
        near = {"client.rack": "r4", "metadata.max.age.ms": "1000"}
        self.members = [
            Franz(program, cluster, kind, kind) if kind == "franz" else Adapted(kind, cluster, kind, kind, near) for kind in TOPICS
        ]
        self.trace = Tail(cluster.folder / "trace.jsonl")
        for member in self.members:
            member.start()

    def write_more(self):
        more = [str(len(self.written) + n) for n in range(200)]
        self.written.extend(more)
        for topic in TOPICS:
            placed.write(self.cluster, topic, more)

    def read_more(self):
        self.write_more()
        readers = self.members
        until(lambda: all(len(member.values) >= len(self.written) or member.trouble for member in readers), 60, "all have read all")
        assert [member.values for member in readers] == [self.written] * len(readers), [member.trouble for member in readers]

    def are_sent_there(self):
        sent = set()
        until(
            lambda: sent.update(e["topic"] for e in self.trace.read() if e["k"] == "partition.reader_sent") or sent == set(TOPICS),
            60,
            "the leader sends each client to broker 4",
        )

    def leave(self):
        for member in self.members:
            member.leave()


def move(cluster, topics, brokers):
    placed.admin_client(cluster).move({(topic, 0): brokers for topic in topics})
    until(lambda: not placed.admin_client(cluster).moving(), 30, "the reassignments are complete")


@pytest.mark.long
def test_readers_lose_and_repeat_nothing_when_their_follower_leaves_or_dies(racked, franz):  # noqa: F811
    readers = Readers(racked.start(), franz, [1, 2, 4])
    readers.are_sent_there()
    readers.read_more()
    move(racked, TOPICS, [1, 2, 3])
    readers.read_more()
    readers.trace.read()
    move(racked, TOPICS, [1, 2, 4])
    readers.are_sent_there()
    readers.read_more()
    racked.kill_node(4)
    readers.read_more()
    racked.start_node(4)
    readers.read_more()
    readers.leave()


@pytest.mark.long
@pytest.mark.parametrize("racked", [{"min.insync.replicas": 1, "replica.lag.time.max.ms": 2000}], indirect=True, ids=["short lag"])
def test_readers_lose_and_repeat_nothing_when_their_follower_is_partitioned(racked, franz):  # noqa: F811
    to_leader, to_follower = behind_a_link(racked, 1, "REPLICATION"), behind_a_link(racked, 4, "CLIENT")
    readers = Readers(racked.start(), franz, [1, 4])
    readers.are_sent_there()
    move(racked, ["__consumer_offsets"], [2, 3])  # so that neither network partition affects it
    readers.read_more()
    with to_follower.cut():
        readers.write_more()
        time.sleep(2)
    readers.read_more()
    with to_leader.cut():
        readers.read_more()  # the follower does not have these records
        readers.trace.read()
    readers.are_sent_there()
    readers.read_more()
    readers.leave()
    to_leader.close()
    to_follower.close()

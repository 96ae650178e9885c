"""The Java client, librdkafka and franz-go read from the replica in their rack, and go on when it leaves or dies (KIP-392)."""

import placed
import pytest
from cluster import Cluster
from harness import until
from test_mixed_group import Adapted, Franz, franz  # noqa: F401  a fixture

from ordeal.tail import Tail


@pytest.fixture
def racked(tmp_path):
    settings = {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector", "offsets.topic.num.partitions": 1}
    cluster = Cluster(tmp_path, 4, settings | {"group.initial.rebalance.delay.ms": 0}, voters=3)
    with (tmp_path / "n1.properties").open("a") as properties:
        properties.write(f"ordeal.trace.file={tmp_path}/trace.jsonl\n")
    yield cluster.start()
    cluster.stop()


@pytest.mark.slow
def test_readers_lose_and_repeat_nothing_when_their_follower_leaves_or_dies(racked, franz, monkeypatch):  # noqa: F811
    monkeypatch.setenv("RACK", "r4")
    topics, written = ("java", "python", "franz"), []
    for topic in topics:
        placed.create(racked, topic, [[1, 2, 4]])
    near = {"client.rack": "r4", "metadata.max.age.ms": "1000"}
    members = [Franz(franz, racked, kind, kind) if kind == "franz" else Adapted(kind, racked, kind, kind, near) for kind in topics]
    trace = Tail(racked.folder / "trace.jsonl")

    def all_read_more(readers=members):
        more = [str(len(written) + n) for n in range(200)]
        written.extend(more)
        for topic in topics:
            placed.write(racked, topic, more)
        until(lambda: all(len(member.values) >= len(written) or member.trouble for member in readers), 60, "all have read all")
        assert [member.values for member in readers] == [written] * len(readers), [member.trouble for member in readers]

    def all_are_sent_there():
        sent = set()
        until(
            lambda: sent.update(e["topic"] for e in trace.read() if e["k"] == "partition.reader_sent") or sent == set(topics),
            60,
            "the leader sends each client to broker 4",
        )

    def move_to(brokers):
        placed.asked(racked).move({(topic, 0): brokers for topic in topics})
        until(lambda: not placed.asked(racked).moving(), 30, "the moves are over")

    for member in members:
        member.start()
    all_are_sent_there()
    all_read_more()
    move_to([1, 2, 3])
    all_read_more()
    trace.read()
    move_to([1, 2, 4])
    all_are_sent_there()
    all_read_more()
    racked.kill_node(4)
    all_read_more(members[:2])  # franz-go 1.16 waits for a dead follower, and asks no other broker
    racked.start_node(4)
    all_read_more()
    for member in members:
        member.leave()

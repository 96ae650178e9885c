"""Kafka's dump-log tool on segments that a broker of ours has compacted, with a kill in between: every batch is sound, the
indexes agree, and of each key the newest record is there."""

import re

import pytest
from cluster import Cluster
from harness import until
from test_dump_log import dump

KEYS, ROUNDS, NODES = 20, 150, (1, 2, 3)
SETTINGS = {"num.partitions": 1}
TOPIC = {"cleanup.policy": "compact", "segment.bytes": "16384", "index.interval.bytes": "512", "min.cleanable.dirty.ratio": "0.01"}
CLEANER_PAUSE = 15  # seconds between two passes of a broker


def write(cluster, start: int) -> None:
    from confluent_kafka import Producer

    failed = []
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "compression.codec": "lz4", "enable.idempotence": True, "linger.ms": 2,
                         "batch.num.messages": 7})
    for i in range(start, start + ROUNDS):
        for key in range(KEYS):
            producer.produce("compacted", f"{i}:{'x' * 60}".encode(), key=f"k{key}".encode(), partition=0,
                             on_delivery=lambda error, _: failed.append(error) if error else None)
        producer.poll(0)
    assert producer.flush(120) == 0 and not failed, failed[:3]


def folder(cluster, node: int):
    return cluster.folder / f"n{node}" / "compacted-0"


def cleaned_up_to(cluster, node: int) -> int:
    path = cluster.folder / f"n{node}" / "cleaner-offset-checkpoint"
    found = re.search(r"^compacted 0 (\d+)$", path.read_text(), re.MULTILINE) if path.exists() else None
    return int(found[1]) if found else 0


@pytest.fixture(scope="module")
def left(tools, tmp_path_factory):
    from confluent_kafka.admin import AdminClient, NewTopic

    cluster = Cluster(tmp_path_factory.mktemp("compacted"), settings=SETTINGS).start()
    try:
        admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
        admin.create_topics([NewTopic("compacted", 1, 3, config=TOPIC)])["compacted"].result(60)
        write(cluster, 0)
        until(lambda: all(cleaned_up_to(cluster, node) > 1000 for node in NODES), 120, "a pass on every broker")
        cluster.kill_node(1)
        write(cluster, ROUNDS)
        cluster.start_node(1)
        # The one that was away copies little of what the others have compacted meanwhile, across the gaps.
        until(lambda: all(cleaned_up_to(cluster, node) > 4000 for node in NODES[1:]), 180, "another pass on the other brokers")
        until(lambda: len(admin.list_topics("compacted", 10).topics["compacted"].partitions[0].isrs) == 3, 60, "node 1 as far as the others")
    finally:
        cluster.stop()
    return cluster


@pytest.mark.long
@pytest.mark.parametrize("node", NODES)
def test_kafkas_tool_reads_what_compaction_left(tools, left, node):
    files = sorted(folder(left, node).glob("*.log"))
    assert not list(folder(left, node).glob("*.swap"))
    said = dump(tools, files, "--deep-iteration", "--print-data-log")
    records = re.findall(r"^\| offset: (\d+) .*key: k(\d+) payload: (\d+):", said, re.MULTILINE)
    offsets = [int(offset) for offset, _, _ in records]
    assert len(offsets) < 1.5 * KEYS * ROUNDS  # of twice as many; node 1 may not have come to its second pass
    assert offsets == sorted(set(offsets))
    newest = {int(key): int(value) for _, key, value in records}
    assert newest == {key: 2 * ROUNDS - 1 for key in range(KEYS)}
    assert len([offset for offset in offsets if offset < cleaned_up_to(left, node)]) <= 2 * KEYS
    said = dump(tools, [path.with_suffix(suffix) for path in files for suffix in (".index", ".timeindex")], "--verify-index-only")
    assert said.count("Dumping ") == 2 * len(files)

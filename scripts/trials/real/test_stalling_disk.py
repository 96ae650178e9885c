"""When a real broker's disk stalls under one partition, the broker continues its other work and is not considered dead."""

import ctypes.util
import os
import subprocess
import sys
from pathlib import Path

import pytest
from cluster import Cluster
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from harness import until

HERE = Path(__file__).resolve().parent
may_mount = os.geteuid() == 0 and os.path.exists("/dev/fuse") and ctypes.util.find_library("fuse3")


@pytest.fixture
def stalling(tmp_path):
    """Starts three brokers. The first uses a file system that stalls `stalled-0` while the control file exists."""
    cluster = Cluster(tmp_path, settings={"log.segment.bytes": 20000})
    directory, behind, control = tmp_path / "n1", tmp_path / "behind", tmp_path / "stall"
    behind.mkdir()
    for node in (1, 2, 3):
        with open(tmp_path / f"n{node}.properties", "a") as properties:
            properties.write(f"ordeal.trace.file={tmp_path}/n{node}.trace\n")
    command = [sys.executable, str(HERE / "stalling_files.py"), str(behind), str(directory), str(control), "/stalled-0"]
    mount = subprocess.Popen(command, start_new_session=True)
    try:
        until(lambda: os.path.ismount(directory) or mount.poll() is not None, 20, "the file system is mounted")
        assert mount.poll() is None
        yield cluster.start(), control
    finally:
        control.unlink(missing_ok=True)
        cluster.stop()
        subprocess.run(["umount", "-l", str(directory)], check=False)
        mount.wait(20)


def write(producer: Producer, topic: str, count: int) -> list:
    """Writes that many records, and returns the error of each, or None if it was acknowledged."""
    errors = []
    for i in range(count):
        producer.produce(topic, f"{i}".encode() * 100, on_delivery=lambda error, _: errors.append(error))
        producer.flush(0.001)
    assert producer.flush(30) == 0
    return errors


@pytest.mark.long
@pytest.mark.skipif(not may_mount, reason="needs root, /dev/fuse and libfuse3")
def test_a_disk_that_stalls_under_one_partition(stalling):
    cluster, control = stalling
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    for made in admin.create_topics([NewTopic(name, 1, 3) for name in ("stalled", "calm")]).values():
        made.result(30)

    def leaders() -> dict:
        topics = admin.list_topics(timeout=10).topics
        return {name: topics[name].partitions[0].leader for name in ("stalled", "calm")}

    # Idempotence would delay the records after the stalled one. The producer still uses acks=all.
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all", "linger.ms": 0})
    assert write(producer, "calm", 20) == write(producer, "stalled", 20) == [None] * 20
    before = leaders()
    control.touch()
    waiting = []
    producer.produce("stalled", b"patience", on_delivery=lambda error, _: waiting.append(error))
    other = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all", "linger.ms": 0})
    written = 0
    # This takes over two seconds. A broker loses its leaderships after 0.4 s of silence, and its session after 1.5 s.
    for _ in range(25):
        assert write(other, "calm", 10) == [None] * 10
        written += 10
        producer.poll(0.1)
    assert waiting == []  # the disk really stalled
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "none", "enable.auto.commit": False})
    consumer.assign([TopicPartition("calm", 0, 0)])
    assert len(consumer.consume(20 + written, 20)) == 20 + written
    consumer.close()
    assert leaders() == before
    control.unlink()
    assert producer.flush(30) == 0
    assert waiting == [None]
    trace = [line for node in (1, 2, 3) for line in (cluster.folder / f"n{node}.trace").read_text().splitlines()]
    assert any("partition.leader" in line for line in trace)
    assert not [line for line in trace if "controller.suspects" in line]

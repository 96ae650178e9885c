"""A cluster of commit 7ce1db7 is rolled to this version, broker by broker, while it serves."""

import subprocess
import threading

import placed
import pytest
from cluster import Cluster
from harness import ROOT, until

from ordeal import paths
from ordeal.balance.cluster import BROKER
from ordeal.errors import OrdealError
from ordeal.kafka.admin import call

RELEASED = "7ce1db7"
UNSUPPORTED_VERSION = 35


def joins(cluster):
    member = {"GroupId": "g", "MemberId": "m", "RebalanceTimeoutMs": 1000, "SubscribedTopicNames": ["t"], "TopicPartitions": []}
    return call(("127.0.0.1", cluster.client_ports[0]), "ConsumerGroupHeartbeat", 1, member)


def shares(cluster):
    member = {"GroupId": "s", "MemberId": "m", "SubscribedTopicNames": ["t"]}
    return call(("127.0.0.1", cluster.client_ports[0]), "ShareGroupHeartbeat", 1, member)


@pytest.fixture(scope="module")
def released():
    """Builds the broker of the released commit from the history of this clone."""
    tree = paths.BUILD / f"released-{RELEASED}"
    if not (tree / "CMakeLists.txt").exists():
        archive = subprocess.run(["git", "archive", RELEASED], cwd=ROOT, capture_output=True)
        if archive.returncode:
            pytest.skip(f"this clone has no commit {RELEASED}")
        tree.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
    configure = ("--preset", "dev", "-DBUILD_TESTING=OFF", "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O0")  # the quickest to build
    for arguments in (configure, ("--build", "build/dev", "-j2", "--target", "ordeal-broker")):
        done = subprocess.run(["cmake", *arguments], cwd=tree, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
    return tree / "build" / "dev" / "bin" / "ordeal-broker"


@pytest.mark.timeout(1800)
@pytest.mark.cpus(2)
@pytest.mark.ci
def test_nothing_new_is_written_until_every_broker_is_new(released, tmp_path):
    cluster = Cluster(tmp_path, 4, {"ordeal.metadata.log.max.entries": 8}, voters=3)
    written, failures, stop = [], [], threading.Event()

    def keep_writing():
        try:
            while not stop.is_set():
                more = [str(len(written) + n) for n in range(50)]
                placed.write(cluster, "t", more)
                written.extend(more)
        except AssertionError as failure:
            failures.append(failure)

    def starts(node):
        return cluster.log(node).read_text().count("ordeal-broker ready")

    def restart(node):
        before, had = starts(node), len(written)
        assert cluster.stop_node(node) == 0
        cluster.start_node(node)
        until(lambda: starts(node) > before, 30, f"broker {node} serves again")
        until(lambda: len(written) > had + 200 or failures, 60, "writes go on")

    writer = threading.Thread(target=keep_writing)
    try:
        for node in (1, 2, 3, 4):
            cluster.start_node(node, released)
        until(lambda: all(map(starts, (1, 2, 3, 4))), 30, "the released brokers serve")
        placed.create(cluster, "t", [[1, 2, 3]])
        writer.start()
        for node in (1, 2, 3):
            restart(node)
        admin_client = placed.AdminCluster([("127.0.0.1", cluster.client_ports[0])])
        with pytest.raises(OrdealError, match=r"upgrade and start, or unregister: 4$"):
            admin_client.move({("t", 0): [1, 2, 4]})
        admin_client.layout()
        with pytest.raises(OrdealError, match=r"upgrade and start, or unregister: 4$"):
            admin_client.change(BROKER, "1", {"leader.replication.throttled.rate": "1"})
        assert "once every broker has been upgraded" in joins(cluster)["ErrorMessage"]
        assert "once every broker has been upgraded" in shares(cluster)["ErrorMessage"]
        assert cluster.stop_node(4) == 0
        for n in range(12):  # so that the released broker is sent a snapshot of the metadata
            placed.create(cluster, f"u{n}", [[1, 2]])
        before = starts(4)
        cluster.start_node(4, released)
        until(lambda: starts(4) > before, 30, "the released broker reads what new ones wrote")
        restart(4)
        admin_client.move({("t", 0): [4, 2, 3]})
        until(lambda: placed.holders(cluster, "t-0") == [2, 3, 4], 30, "the replica has moved")
        until(lambda: joins(cluster)["ErrorCode"] != UNSUPPORTED_VERSION, 30, "the consumer protocol is served")
        assert shares(cluster)["ErrorCode"] != UNSUPPORTED_VERSION
        stop.set()
        writer.join()
        assert not failures
        assert placed.read(cluster, "t") == written
    finally:
        stop.set()
        cluster.stop()

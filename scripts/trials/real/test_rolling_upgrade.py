"""A cluster of a released commit is rolled to this version, broker by broker, while it serves."""

import contextlib
import subprocess
import threading

import placed
import pytest
import streams_members
from cluster import Cluster
from harness import ROOT, until

from ordeal import paths
from ordeal.balance.cluster import BROKER
from ordeal.errors import OrdealError
from ordeal.kafka.admin import call
from ordeal.locks import locked

UNSUPPORTED_VERSION = 35
UNOPTIMIZED = "-DCMAKE_BUILD_TYPE=None"  # the first release would optimize every source, and CI waits for its build
# What Clang 22 needs to build the later releases.
MORE_STEPS = "-DCMAKE_CXX_FLAGS=-fconstexpr-steps=100000000"  # with the headers of GCC 16, a table of CRC-32C exceeds the default
ANY_LEVEL = "-Xclang=-fno-validate-pch"  # one precompiled header serves several optimization levels
OPTIONS = {"7ce1db7": UNOPTIMIZED, "274856e6": MORE_STEPS, "5228d27d": MORE_STEPS, "ead52a54": f"{MORE_STEPS} {ANY_LEVEL}"}


def joins(cluster):
    member = {"GroupId": "g", "MemberId": "m", "RebalanceTimeoutMs": 1000, "SubscribedTopicNames": ["t"], "TopicPartitions": []}
    return call(("127.0.0.1", cluster.client_ports[0]), "ConsumerGroupHeartbeat", 1, member)


def shares(cluster):
    member = {"GroupId": "s", "MemberId": "m", "SubscribedTopicNames": ["t"]}
    return call(("127.0.0.1", cluster.client_ports[0]), "ShareGroupHeartbeat", 1, member)


def streams(cluster):
    return streams_members.heartbeat(("127.0.0.1", cluster.client_ports[0]), group="counts")


def released_broker(commit):
    """Builds the broker of the released commit from the history of this clone, in a directory that all clones share."""
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True)
    if archive.returncode:
        pytest.skip(f"this clone has no commit {commit}")
    configure = ("--preset", "dev", "-DBUILD_TESTING=OFF")
    configure += ("-DCMAKE_C_COMPILER=clang-22", "-DCMAKE_CXX_COMPILER=clang++-22")  # these releases build only with Clang
    with locked(tree := paths.cache_dir() / "released" / commit):
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)  # the files keep their times, so nothing is rebuilt
        for arguments in ((*configure, OPTIONS[commit]), ("--build", "build/dev", "-j2", "--target", "ordeal-broker")):
            done = subprocess.run(["cmake", *arguments], cwd=tree, capture_output=True, text=True)
            assert done.returncode == 0, done.stdout + done.stderr
    return tree / "build" / "dev" / "bin" / "ordeal-broker"


def start(cluster, nodes, program=None):
    def starts(node):
        return cluster.log(node).read_text().count("ordeal-broker ready") if cluster.log(node).exists() else 0

    before = {node: starts(node) for node in nodes}
    for node in nodes:
        cluster.start_node(node, program)
    until(lambda: all(starts(node) > before[node] for node in nodes), 30, f"the brokers {nodes} serve")


@contextlib.contextmanager
def under_load(cluster, released):
    """Starts the released brokers, and yields a function that upgrades one. Every write must succeed and be in the log once."""
    written, failures, stop = [], [], threading.Event()

    def keep_writing():
        try:
            while not stop.is_set():
                more = [str(len(written) + n) for n in range(50)]
                placed.write(cluster, "t", more)
                written.extend(more)
        except AssertionError as failure:
            failures.append(failure)

    def restart(node):
        had = len(written)
        assert cluster.stop_node(node) == 0
        start(cluster, [node])
        until(lambda: len(written) > had + 200 or failures, 60, "writes go on")

    writer = threading.Thread(target=keep_writing)
    try:
        start(cluster, range(1, cluster.nodes + 1), released)
        placed.create(cluster, "t", [[1, 2, 3]])
        writer.start()
        until(lambda: written or failures, 60, "the released brokers store records")
        yield restart
        stop.set()
        writer.join()
        assert not failures
        assert placed.read(cluster, "t") == written
    finally:
        stop.set()
        cluster.stop()


@pytest.mark.timeout(1800)
@pytest.mark.cpus(2)
@pytest.mark.long
@pytest.mark.parametrize("commit", ["274856e6", "5228d27d", "ead52a54"])
def test_no_write_fails_or_is_lost_during_an_upgrade(commit, tmp_path):
    released = released_broker(commit)
    cluster = Cluster(tmp_path, 3, {"ordeal.metadata.log.max.entries": 8})
    with under_load(cluster, released) as restart:
        for node in (1, 2):
            restart(node)
        assert streams(cluster)["ErrorCode"] == UNSUPPORTED_VERSION
        restart(3)
        until(lambda: streams(cluster)["ErrorCode"] != UNSUPPORTED_VERSION, 30, "streams groups are served")


@pytest.mark.timeout(1800)
@pytest.mark.cpus(2)
@pytest.mark.ci
def test_nothing_new_is_written_until_every_broker_is_new(tmp_path):
    released = released_broker("7ce1db7")
    cluster = Cluster(tmp_path, 4, {"ordeal.metadata.log.max.entries": 8}, voters=3)
    with under_load(cluster, released) as restart:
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
        assert "once every broker has been upgraded" in streams(cluster)["ErrorMessage"]
        assert cluster.stop_node(4) == 0
        for n in range(12):  # so that the released broker is sent a snapshot of the metadata
            placed.create(cluster, f"u{n}", [[1, 2]])
        start(cluster, [4], released)
        restart(4)
        admin_client.move({("t", 0): [4, 2, 3]})
        until(lambda: placed.holders(cluster, "t-0") == [2, 3, 4], 30, "the replica has moved")
        until(lambda: joins(cluster)["ErrorCode"] != UNSUPPORTED_VERSION, 30, "the consumer protocol is served")
        assert UNSUPPORTED_VERSION not in (shares(cluster)["ErrorCode"], streams(cluster)["ErrorCode"])

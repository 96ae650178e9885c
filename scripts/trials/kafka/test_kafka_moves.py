"""Tests reassignments and follower reads on Apache Kafka."""

import json
import sys

import placed
import pytest
from harness import ordeal, told, until

from ordeal import paths
from ordeal.balance import execution
from ordeal.balance.cluster import Cluster
from ordeal.conform.cluster import Started
from ordeal.kafka.admin import call
from ordeal.terminal import Terminal


@pytest.mark.long
def test_reassignments_and_follower_reads_lose_nothing_on_kafka(tmp_path):
    """Uses the Java client, because librdkafka occasionally does lose writes here (docs/broker/reassignment.md)."""
    arguments = ("--target", "kafka", "--client", "java", "--plan", "moves", "--time", "30s", "--rate", "500", "--seed", "3")
    done = ordeal(tmp_path, "run", *arguments, timeout_s=900)
    assert done.returncode == 0, told(done)
    assert placed.moved_safely(tmp_path), told(done)


@pytest.mark.long
def test_balance_evens_out_a_kafka_cluster_and_empties_a_broker(tmp_path):
    with Started("kafka", 3, {}, tmp_path / "cluster", Terminal()) as kafka:
        admin = Cluster(list(kafka.brokers.values()), kafka.running.dial)
        until(lambda: len(admin.layout().racks) == 3, 90, "all brokers serve")
        topic = {"Name": "t", "NumPartitions": -1, "ReplicationFactor": -1}
        topic["Assignments"] = [{"PartitionIndex": n, "BrokerIds": [1, 2]} for n in range(6)]
        call(kafka.brokers[1], "CreateTopics", 5, {"Topics": [topic], "timeoutMs": 30_000}, dial=kafka.running.dial)
        until(lambda: len(admin.layout().replicas) == 6, 30, "the topic is known")

        def balance(name, *arguments):
            argv = [sys.executable, "-m", "ordeal", "balance", "--bootstrap", kafka.target.bootstrap(), "--execute", *arguments]
            log, env = str(tmp_path / f"{name}.log"), {"PYTHONPATH": str(paths.ROOT / "scripts")}
            kafka.running.nemesis.call("spawn", id=name, kind="client", host="harness", argv=argv, env=env, stdout=log, stderr=log)
            assert kafka.running.nemesis.call("wait", 190, id=name, timeout_ms=180_000).get("code") == 0, (
                tmp_path / f"{name}.log"
            ).read_text()

        balance("even", "--throttle", "10M")
        until(lambda: placed.spread(admin.layout()) == ({1: 4, 2: 4, 3: 4}, {1: 2, 2: 2, 3: 2}), 30, "replicas and leaders are even")
        until(lambda: not admin.topics_with((execution.SOURCES, execution.NEWCOMERS)), 30, "the throttle is lifted")
        balance("drain", "--drain", "1")
        until(lambda: placed.spread(admin.layout()) == ({2: 6, 3: 6}, {2: 3, 3: 3}), 30, "broker 1 is empty")


@pytest.mark.long
def test_the_reassignment_benchmark_measures_both_brokers(tmp_path):
    done = ordeal(tmp_path, "bench", "moves", "--quick", "--preset", "dev", "--json", timeout_s=900)
    assert done.returncode == 0, told(done)
    rows = {row["key"]: row for row in json.loads(done.stdout.strip().splitlines()[-1])["figures"]["rows"]}
    for key in ("move", "cpu", "throttled.rate"):
        assert rows[key]["ours"]["median"] > 0 and rows[key]["theirs"]["median"] > 0, rows[key]
        assert not rows[key]["remarks"], rows[key]

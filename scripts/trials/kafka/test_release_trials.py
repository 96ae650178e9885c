"""Trials of older Kafka releases, with ZooKeeper or dedicated controllers, and of upgrades."""

import json

import pytest
from harness import events, ordeal, row, told, verdict

DEPOSED_LEADER = """
cluster: {config: {zookeeper.session.timeout.ms: 4000, auto.leader.rebalance.enable: false}}
workload: {name: log, rate: 200, partitions: 2}
steps:
  - {id: deposed, when: 2s, do: net.partition, on: {from: leader(t/0), to: zookeeper}, params: {shape: link}, required: true,
     until: {event: partition.leader, where: {partition: 0, leader_epoch: '>0'}, timeout: 30s}}
"""


def passes(runs, *arguments):
    done = ordeal(runs, "run", "--target", "kafka", "--seed", "3", *arguments, timeout_s=900)
    assert done.returncode == 0, told(done)
    assert row(verdict(runs), "lost-write")["status"] == "held"


def survives_a_deposed_leader(runs, *arguments):
    (runs / "plan.yaml").write_text(DEPOSED_LEADER)
    passes(runs, "--plan", str(runs / "plan.yaml"), "--time", "12s", *arguments)
    trace = [json.loads(line) for line in (runs / "latest" / "nodes" / "zookeeper" / "trace.jsonl").read_text().splitlines()]
    leaders = [event["n"] for event in trace if event["k"] == "partition.leader" and event["partition"] == 0]
    targets = next(event["targets"] for event in events(runs) if event["event"] == "fault.begin")
    assert {f"n{leaders[0]}", "n91"} <= set(targets) and len(set(leaders)) > 1
    assert json.loads((runs / "latest" / "trial.json").read_text())["read_back"]["topics"]["t"]["min.insync.replicas"] == "2"


@pytest.mark.long
def test_a_leader_that_loses_zookeeper_is_replaced(tmp_path):
    """From protocol version 2.7, this release can serve a deposed leader's uncommitted records (KAFKA-14704)."""
    survives_a_deposed_leader(tmp_path, "--kafka-version", "2.8.2", "--set", "inter.broker.protocol.version=2.6")


@pytest.mark.long
@pytest.mark.usefixtures("java_8")
def test_the_oldest_release_runs_with_an_ensemble(tmp_path):
    survives_a_deposed_leader(tmp_path, "--kafka-version", "0.11.0.0", "--metadata-nodes", "3")


@pytest.mark.long
def test_a_dedicated_controller_is_killed(tmp_path):
    (tmp_path / "plan.yaml").write_text("{workload: {rate: 200}, steps: [{when: 3s, do: proc.kill, on: controller, hold: 1s}]}")
    passes(tmp_path, "--kafka-version", "3.9.1", "--metadata-nodes", "1", "--plan", str(tmp_path / "plan.yaml"), "--time", "8s")
    assert [event["targets"] for event in events(tmp_path) if event["event"] == "fault.begin"] == [["n91"]]


@pytest.mark.long
def test_a_cluster_is_upgraded_and_rolled_back(tmp_path):
    (tmp_path / "plan.yaml").write_text("{workload: {rate: 200}, steps: [{when: 2s, do: node.upgrade, on: leader(t/0), hold: 5s}]}")
    passes(tmp_path, "--kafka-version", "2.8.2", "--upgrade-to", "3.9.1", "--plan", str(tmp_path / "plan.yaml"), "--time", "30s")
    (node,) = next(event["targets"] for event in events(tmp_path) if event["event"] == "fault.begin")
    log = (tmp_path / "latest" / "nodes" / node[1:] / "broker.log").read_text()
    assert [line.split("Kafka version: ")[1][:5] for line in log.splitlines() if "Kafka version: " in line] == ["2.8.2", "3.9.1", "2.8.2"]


@pytest.mark.long
@pytest.mark.usefixtures("java_8")
def test_a_published_bug_fails_its_release_and_not_the_next(tmp_path):
    done = ordeal(tmp_path, "corpus", "--kafka", "--bug", "KAFKA-7164", "--trials", "1", timeout_s=900)
    assert done.returncode == 0 and "1 of 1 bug reproduced" in done.stdout, told(done)

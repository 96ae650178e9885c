"""Corrupts the logs of one broker, which must repair them from the other replicas."""

import pytest
from cluster import Cluster
from harness import ROOT, ordeal, row, told, until, verdict

from ordeal.kafka import admin

pytestmark = pytest.mark.cpus(0.5)


def test_a_batch_that_was_just_verified_is_verified_again_after_its_file_changes(tmp_path):
    cluster = Cluster(tmp_path, nodes=1).start()
    (broker,) = admin.endpoints(cluster.bootstrap)
    write = {
        "Acks": -1,
        "TimeoutMs": 30000,
        "TopicData": [{"Name": "t", "PartitionData": [{"Records": {"Records": [{"Value": "x" * 100_000}]}}]}],
    }

    def fetch():
        request = {"Topics": [{"Topic": "t", "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]}
        return admin.call(broker, "Fetch", 12, request)["Responses"][0]["Partitions"][0]

    try:
        admin.call(broker, "CreateTopics", 7, {"timeoutMs": 30000, "Topics": [{"Name": "t", "NumPartitions": 1, "ReplicationFactor": 1}]})
        until(lambda: admin.call(broker, "Produce", 9, write)["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0, 60, "the write")
        cluster.stop()
        cluster.log(1).unlink()  # start() looks for a line in it
        cluster.start()  # the batch is then no longer recent
        assert until(lambda: fetch()["Records"], 60, "the batch is served")[0]["Sound"]
        with next(tmp_path.glob("**/t-0/*.log")).open("r+b") as segment:
            segment.seek(50_000)
            segment.write(b"y")
        assert fetch()["ErrorCode"] != 0
    finally:
        cluster.stop()


@pytest.mark.long
def test_a_broker_repairs_its_corrupt_logs_and_no_record_is_lost(tmp_path):
    done = ordeal(tmp_path, "run", "--plan", "corruption", "--rate", "300")
    assert done.returncode == 0, told(done)
    traces = [trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl")]
    corrupted = [trace for trace in traces if '"partition.corrupt"' in trace]
    assert len(corrupted) == 1, told(done)
    assert '"partition.repaired"' in corrupted[0], told(done)


@pytest.mark.long
def test_a_rolled_back_leader_that_returns_first_loses_no_record(tmp_path):
    done = ordeal(tmp_path, "run", "--plan", str(ROOT / "docs/examples/rolled-back-leader.yaml"))
    assert done.returncode == 0, told(done)
    assert any('"partition.behind_follower"' in trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl"))


@pytest.mark.long
def test_a_loss_is_a_violation_if_only_the_last_in_sync_replica_was_corrupt(tmp_path):
    done = ordeal(tmp_path, "run", "--plan", str(ROOT / "docs/examples/lagging-follower.yaml"))
    assert done.returncode == 1 and row(verdict(tmp_path), "lost-write")["status"] == "violated", told(done)


@pytest.mark.long
def test_a_leader_that_waits_for_the_eligible_replica_prevents_that_loss(tmp_path):
    plan = str(ROOT / "docs/examples/lagging-follower.yaml")
    done = ordeal(tmp_path, "run", "--plan", plan, "--set", "ordeal.eligible.replica.wait.ms=60000")
    assert done.returncode == 0, told(done)
    assert any('"partition.behind_follower"' in trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl"))


@pytest.mark.long
def test_the_last_known_leader_yields_to_a_follower_with_the_records_that_it_lost(tmp_path):
    done = ordeal(tmp_path, "run", "--plan", str(ROOT / "docs/examples/last-known-leader.yaml"), "--durability", "page-cache")
    assert done.returncode == 0 and row(verdict(tmp_path), "lost-write")["status"] == "held", told(done)
    assert any('"partition.behind_follower"' in trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl"))

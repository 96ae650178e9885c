"""Corrupts the logs of one broker, which must repair them from the other replicas."""

import pytest
from harness import ROOT, ordeal, row, told, verdict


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

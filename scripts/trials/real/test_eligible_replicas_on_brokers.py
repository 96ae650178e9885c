"""A round of the default trial gives partitions eligible leader replicas, and the check notices if they lack committed records."""

import pytest
from harness import ordeal, told, verdict

from ordeal.situations.replication import observations


def trial(directory, round_name, *options):
    (directory / "p.yaml").write_text(f"situations: [replication]\nrounds: [{round_name}]\nworkload: {{rate: 100}}")
    return ordeal(directory, "run", "--plan", str(directory / "p.yaml"), "--seed", "1", *options)


@pytest.mark.ci
def test_the_eligible_replicas_of_a_correct_broker_are_inspected_and_complete(tmp_path):
    done = trial(tmp_path, "successive-failures", "--time", "12s")
    statuses = {one["name"]: one["status"] for one in verdict(tmp_path)["situations"]}
    assert (done.returncode, statuses["elr-inspected"]) == (0, "held"), told(done)


def test_a_commit_below_the_minimum_isr_leaves_an_eligible_replica_incomplete(tmp_path):
    done = trial(tmp_path, "successive-failures", "--time", "60s", "--fail-fast", "--mutate", "isr.hw_below_min_isr")
    assert done.returncode == 1 and "incomplete-elr" in {one["property"] for one in verdict(tmp_path)["violations"]}, told(done)
    derived = observations.check_all(tmp_path / "latest").values()
    assert "incomplete-elr" in {finding.property for findings, _ in derived for finding in findings}


@pytest.mark.ci
def test_a_trial_without_an_eligible_replica_lists_the_check_as_not_reached(tmp_path):
    done = trial(tmp_path, "idle", "--time", "3s")
    row = next(one for one in verdict(tmp_path)["situations"] if one["name"] == "elr-inspected")
    assert (done.returncode, row["status"]) == (0, "not-reached") and "listed no eligible leader replica" in row["why"], told(done)

"""With every client, each guarantee that a trial of our broker or of an external cluster reports as upheld can fail."""

import time

import planted
import pytest
from cluster import Cluster
from harness import ROOT, ordeal, told

from ordeal.config import workloads

pytestmark = [pytest.mark.long, pytest.mark.cpus(0.5)]
EACH_CLIENT = pytest.mark.parametrize(("workload", "client"), planted.MATRIX)


@EACH_CLIENT
def test_planted_violations_fail_a_trial_of_our_broker(tmp_path, workload, client):
    planted.audit_trial(tmp_path, workload, client, "--seed", "7")


@EACH_CLIENT
def test_planted_violations_fail_a_trial_of_an_external_cluster(tmp_path, workload, client):
    cluster = Cluster(tmp_path / "cluster", settings=workloads.SHARES).start()
    try:
        planted.audit_trial(tmp_path, workload, client, "--seed", "3", "--target", "external", "--bootstrap", cluster.bootstrap)
    finally:
        cluster.stop()


@pytest.mark.parametrize("plan", ["power --durability page-cache", "everything"], ids=["power", "everything"])
def test_no_plant_passes_without_an_allowance_if_the_broker_has_no_traces(tmp_path, plan):
    target = ("--target", str(ROOT / "scripts" / "trials" / "watched_target.py"))
    done = ordeal(tmp_path, "run", *target, "--plan", *plan.split(), "--time", "30s", "--rate", "300")
    assert done.returncode in (0, 2), told(done)
    assert "corrupt-value" in planted.detected_in(tmp_path / "latest", "--plants", "2", "--seed", str(int(time.time())))

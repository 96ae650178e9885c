"""With every client, each guarantee that a trial of our broker or of an external cluster reports as upheld can fail."""

import planted
import pytest
from cluster import Cluster

from ordeal.config import workloads

pytestmark = [pytest.mark.long, pytest.mark.parametrize(("workload", "client"), planted.MATRIX)]


def test_planted_violations_fail_a_trial_of_our_broker(tmp_path, workload, client):
    planted.audit_trial(tmp_path, workload, client, "--seed", "7")


def test_planted_violations_fail_a_trial_of_an_external_cluster(tmp_path, workload, client):
    cluster = Cluster(tmp_path / "cluster", settings=workloads.SHARES).start()
    try:
        planted.audit_trial(tmp_path, workload, client, "--seed", "3", "--target", "external", "--bootstrap", cluster.bootstrap)
    finally:
        cluster.stop()

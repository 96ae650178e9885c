"""With every client, each guarantee that a trial of Apache Kafka reports as upheld can fail."""

import planted
import pytest

pytestmark = pytest.mark.cpus(1.5)


@pytest.mark.long
@pytest.mark.parametrize(("workload", "client"), planted.MATRIX)
def test_planted_violations_fail_a_trial_of_kafka(tmp_path, workload, client):
    """The audit needs a trial that passes. With later releases, these faults make the txn workload meet KAFKA-20734."""
    release = ("--kafka-version", "4.1.0") * (workload == "txn")
    planted.audit_trial(tmp_path, workload, client, "--seed", "7", "--target", "kafka", *release)

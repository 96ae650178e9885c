"""With every client, each guarantee that a trial of Apache Kafka reports as upheld can fail."""

import planted
import pytest

pytestmark = pytest.mark.cpus(1.5)


@pytest.mark.long
@pytest.mark.parametrize(("workload", "client"), planted.MATRIX)
def test_planted_violations_fail_a_trial_of_kafka(tmp_path, workload, client):
    """The audit needs a trial that passes. Where `mixed` has several brokers down at once, it meets Kafka's known defects."""
    planted.audit_trial(tmp_path, workload, client, "--seed", "7", "--target", "kafka", plan="partitions")

"""Changes the voters, partitions and brokers of an Apache Kafka cluster."""

import administration
import pytest
from harness import ordeal, told


@pytest.mark.long
def test_voters_partitions_and_brokers_of_kafka_change_under_load(tmp_path):
    administration.check_trial(tmp_path, "45s", "--target", "kafka", "--workload", "log")


@pytest.mark.long
def test_a_wiped_kafka_broker_is_formatted_and_catches_up(tmp_path):
    (tmp_path / "plan.yaml").write_text(
        "{loss: minority, steps: [{when: 3s, do: node.amnesia, on: leader(t/0), hold: 0s, required: true}]}"
    )
    done = ordeal(
        tmp_path, "run", "--target", "kafka", "--plan", str(tmp_path / "plan.yaml"), "--workload", "log", "--time", "10s", "--rate", "300"
    )
    assert done.returncode == 0, told(done)

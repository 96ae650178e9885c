"""Changes the voters, partitions and brokers of an Apache Kafka cluster."""

import administration
import pytest


@pytest.mark.long
def test_voters_partitions_and_brokers_of_kafka_change_under_load(tmp_path):
    administration.check_trial(tmp_path, "45s", "--target", "kafka", "--workload", "log")

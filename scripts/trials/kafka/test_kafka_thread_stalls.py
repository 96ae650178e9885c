"""Apache Kafka passes while the threads of its brokers are stalled."""

import pytest
from harness import ordeal, told

from ordeal.jvm import records


@pytest.mark.long
def test_kafka_passes_with_stalled_threads(tmp_path):
    arguments = ("--target", "kafka", "--plan", "broker-threads", "--time", "25s", "--rate", "300", "--workload", "log")
    done = ordeal(tmp_path, "run", *arguments, timeout_s=900)
    assert done.returncode == 0, told(done)
    assert {stall.host for stall in records.stalls_of(tmp_path / "latest")} == {"n1", "n2", "n3"}

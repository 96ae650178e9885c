"""Replicas move and consumers read in their racks on Apache Kafka too."""

import pytest
from harness import events, ordeal, told


@pytest.mark.long
def test_moves_and_reads_from_followers_lose_nothing_on_kafka(tmp_path):
    """With the Java client: librdkafka now and then does lose writes there (docs/replicas.md)."""
    words = ("--target", "kafka", "--client", "java", "--plan", "moves", "--time", "30s", "--rate", "500", "--seed", "3")
    done = ordeal(tmp_path, "run", *words, timeout_s=900)
    assert done.returncode == 0, told(done)
    assert any(e.get("kind") == "partition.move" and e["event"] == "fault.heal" and e["verified"] for e in events(tmp_path)), told(done)

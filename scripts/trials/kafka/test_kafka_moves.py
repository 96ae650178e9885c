"""Replicas move and consumers read in their racks on Apache Kafka too."""

import pytest
from harness import events, ordeal, told


@pytest.mark.long
def test_moves_and_reads_from_followers_lose_nothing_on_kafka(tmp_path):
    done = ordeal(tmp_path, "run", "--target", "kafka", "--plan", "moves", "--time", "30s", "--rate", "1000", "--seed", "3", timeout_s=900)
    assert done.returncode == 0, told(done)
    assert any(e.get("kind") == "partition.move" and e["event"] == "fault.heal" and e["verified"] for e in events(tmp_path)), told(done)

"""Corrupts the logs of one broker, which must repair them from the other replicas."""

import pytest
from harness import ordeal, told


@pytest.mark.long
def test_a_broker_repairs_its_corrupt_logs_and_no_record_is_lost(tmp_path):
    done = ordeal(tmp_path, "run", "--plan", "corruption", "--rate", "300")
    assert done.returncode == 0, told(done)
    traces = [trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl")]
    corrupted = [trace for trace in traces if '"partition.corrupt"' in trace]
    assert len(corrupted) == 1, told(done)
    assert '"partition.repaired"' in corrupted[0], told(done)

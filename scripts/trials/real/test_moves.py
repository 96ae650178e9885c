"""Trials in which replicas move and consumers read in their racks."""

import pytest
from harness import events, ordeal, told


def moved(runs):
    return [e for e in events(runs) if e.get("kind") == "partition.move" and e["event"] == "fault.heal" and e["verified"]]


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        ("--time", "10s"),
        pytest.param(("--time", "20s", "--client", "java", "--rate", "1000"), marks=pytest.mark.long),
        pytest.param(("--time", "20s", "--workload", "full", "--nodes", "3"), marks=pytest.mark.long),
    ],
    ids=" ".join,
)
def test_moves_and_reads_from_followers_lose_nothing(tmp_path, words):
    done = ordeal(tmp_path, "run", "--plan", "moves", "--seed", "3", *words)
    assert done.returncode == 0, told(done)
    assert moved(tmp_path), told(done)
    assert any("partition.reader_sent" in trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl"))

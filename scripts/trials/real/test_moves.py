"""Runs trials with reassignments and follower reads."""

import placed
import pytest
from harness import ordeal, told


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments",
    [
        ("--time", "10s", "--rate", "300"),
        pytest.param(("--time", "20s", "--workload", "log", "--client", "java", "--rate", "1000"), marks=pytest.mark.long),
        pytest.param(("--time", "20s", "--workload", "full", "--nodes", "3"), marks=pytest.mark.long),
    ],
    ids=" ".join,
)
def test_reassignments_and_follower_reads_lose_nothing(tmp_path, arguments):
    done = ordeal(tmp_path, "run", "--plan", "moves", "--seed", "3", *arguments)
    assert done.returncode == 0, told(done)
    assert (placed.moved_safely if "log" in arguments else placed.moved)(tmp_path), told(done)
    assert any("partition.reader_sent" in trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl"))


@pytest.mark.long
def test_a_reassignment_that_drops_an_in_sync_replica_is_reported(tmp_path):
    done = ordeal(tmp_path, "run", "--scenario", "move.ends_without_target", "--mutate", "move.ends_without_target")
    assert done.returncode == 1 and "unsafe-move" in done.stdout, told(done)

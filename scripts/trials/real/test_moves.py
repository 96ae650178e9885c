"""Trials in which replicas move and consumers read in their racks."""

import placed
import pytest
from harness import ordeal, told


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        ("--time", "10s"),
        pytest.param(("--time", "20s", "--workload", "log", "--client", "java", "--rate", "1000"), marks=pytest.mark.long),
        pytest.param(("--time", "20s", "--workload", "full", "--nodes", "3"), marks=pytest.mark.long),
    ],
    ids=" ".join,
)
def test_moves_and_reads_from_followers_lose_nothing(tmp_path, words):
    done = ordeal(tmp_path, "run", "--plan", "moves", "--seed", "3", *words)
    assert done.returncode == 0, told(done)
    assert (placed.moved_safely if "log" in words else placed.moved)(tmp_path), told(done)
    assert any("partition.reader_sent" in trace.read_text() for trace in (tmp_path / "latest").glob("nodes/*/trace.jsonl"))


@pytest.mark.long
def test_a_move_that_gives_up_a_replica_in_sync_is_named(tmp_path):
    done = ordeal(tmp_path, "run", "--scenario", "move.ends_without_target", "--mutate", "move.ends_without_target")
    assert done.returncode == 1 and "unsafe-move" in done.stdout, told(done)

"""Runs a trial on a file system that cannot report which pages are cached, so that the broker does every read off its run queue."""

import tempfile
from pathlib import Path

import pytest
from harness import UNTIL_CHECKED, ordeal, told, verdict
from user_clusters import write_plan


@pytest.mark.long
def test_brokers_on_tmpfs_keep_up(tmp_path):
    plan = write_plan(tmp_path, [{"when": {"operations": 600}, "do": "proc.restart", "on": "n1", "hold": "100ms"}])
    with tempfile.TemporaryDirectory(dir="/dev/shm") as directory:
        done = ordeal(Path(directory), "run", "--workload", "log", *plan, *UNTIL_CHECKED, "--rate", "300", "--seed", "1")
        assert done.returncode == 0, told(done)
        assert verdict(Path(directory))["counts"]["sends_ok"] > 300

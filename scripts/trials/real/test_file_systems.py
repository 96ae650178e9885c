"""Runs a trial on a file system that cannot report which pages are cached, so that the broker does every read off its run queue."""

import tempfile
from pathlib import Path

from harness import ordeal, told, verdict


def test_brokers_on_tmpfs_keep_up():
    with tempfile.TemporaryDirectory(dir="/dev/shm") as directory:
        done = ordeal(Path(directory), "run", "--workload", "log", "--plan", "none", "--time", "3s", "--rate", "300", "--seed", "1")
        assert done.returncode == 0, told(done)
        assert verdict(Path(directory))["counts"]["sends_ok"] > 300

"""A trial on a file system that cannot tell what is in memory, so that the broker reads everything beside its run queue."""

import tempfile
from pathlib import Path

from harness import ordeal, told, verdict


def test_brokers_on_tmpfs_keep_up():
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        done = ordeal(Path(folder), "run", "--workload", "log", "--plan", "none", "--time", "3s", "--rate", "300", "--seed", "1")
        assert done.returncode == 0, told(done)
        assert verdict(Path(folder))["counts"]["sends_ok"] > 300

"""Runs the shortest trial in which ordeal-workload creates topics, drives clients and audits the logs."""

from harness import UNTIL_CHECKED, ordeal, row, told, verdict


def test_the_writes_of_the_clients_are_audited(tmp_path):
    done = ordeal(tmp_path, "run", "--workload", "log", "--plan", "none", *UNTIL_CHECKED, "--rate", "50")
    assert done.returncode == 0, told(done)
    assert row(verdict(tmp_path), "lost-write")["status"] == "held"

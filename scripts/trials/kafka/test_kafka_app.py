"""Runs the example applications against Apache Kafka."""

import apps
import pytest
from harness import ordeal, told, verdict

pytestmark = pytest.mark.long
KAFKA = ("--target", "kafka")


def test_transactions_are_exactly_once_on_kafka(tmp_path):
    apps.passes(tmp_path, apps.python("transactional.py"), "exactly-once", *KAFKA)


def test_committing_first_loses_on_kafka(tmp_path):
    command = apps.python("loop.py", "--commit-first")
    apps.fails(tmp_path, command, "at-least-once", "app-lost-input", "owned the partition", *KAFKA, settle_s=2)


def test_the_steps_find_only_the_mistake_on_kafka(tmp_path):
    command = apps.changed(tmp_path, "loop.py", (", on_delivery=delivered", ""))
    done = ordeal(tmp_path, "run", *KAFKA, "--app", command, "--promise", "at-least-once", timeout_s=900)
    assert done.returncode == 1, told(done)
    steps = verdict(tmp_path)["app_steps"]
    rejected_writes = ["Produce:permanent-error", "Produce:invalid-record", "Produce:too-large"]
    assert [row["name"] for row in steps if row["violated"]] == rejected_writes, told(done)
    assert {"leader-failover", "coordinator-loading", "outage"} <= {row["name"] for row in steps if row["reached"]}, steps

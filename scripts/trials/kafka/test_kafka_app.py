"""Runs the example applications against Apache Kafka."""

import apps
import pytest

pytestmark = pytest.mark.long
KAFKA = ("--target", "kafka")


def test_transactions_are_exactly_once_on_kafka(tmp_path):
    apps.passes(tmp_path, apps.python("transactional.py"), "exactly-once", *KAFKA)


def test_committing_first_loses_on_kafka(tmp_path):
    command = apps.python("loop.py", "--commit-first")
    apps.fails(tmp_path, command, "at-least-once", "app-lost-input", "owned the partition", *KAFKA, settle_s=2)

"""The Java and Go example applications uphold their documented guarantees, and the faulty variants fail with a cause."""

import apps
import pytest
import yaml

pytestmark = pytest.mark.long


def test_streams_with_exactly_once_v2_is_exactly_once(tmp_path):
    apps.passes(tmp_path, apps.java("Streams", "exactly_once_v2"), "exactly-once")


def test_streams_with_at_least_once_loses_nothing_and_duplicates(tmp_path):
    found = apps.passes(tmp_path, apps.java("Streams", "at_least_once"), "at-least-once")
    assert found["doubled"] > 0 and found["kept"] == ["at-least-once"]


def test_a_join_with_a_filter_and_two_outputs_is_exactly_once(tmp_path):
    declared = yaml.safe_load((apps.EXAMPLES / "java" / "join.yaml").read_text())["app"]
    del declared["command"], declared["promise"]
    found = apps.passes(tmp_path, apps.java("Join", "exactly_once_v2"), "exactly-once", steps=apps.HALFWAY[:2], time="5s", **declared)
    assert 1.05 < found["outputs"] / found["inputs"] < 1.15


def test_the_java_loop_loses_nothing(tmp_path):
    apps.passes(tmp_path, apps.java("Loop"), "at-least-once")


def test_the_java_loop_loses_when_it_commits_first(tmp_path):
    apps.fails(tmp_path, apps.java("Loop", "--commit-first"), "at-least-once", "app-lost-input", "committed before the output", settle_s=2)


def test_the_go_service_is_exactly_once(tmp_path):
    apps.passes(tmp_path, apps.go(), "exactly-once")


def test_the_go_service_is_not_when_it_reads_uncommitted(tmp_path):
    apps.fails(tmp_path, apps.go("-uncommitted"), "exactly-once", "app-aborted-input", "isolation.level", steps=[], time="2s")

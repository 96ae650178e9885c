"""Runs the commands of the guide "Test a fix" and of the draft reports in docs/examples/fixes on Apache Kafka."""

import re
from xml.etree import ElementTree

import pytest
from manual import DOCS, FAIL, PASS, Reader

pytestmark = pytest.mark.long
COMPARISON_S = 1500
# The JUnit tests that fail without the fix, and what their messages say.
FAILURES = {
    "skipped-epoch": {"leaderThatSkipsAnEpochWaitsForEveryFollower": "B has truncated ==> expected: <3> but was: <4>"},
    "remote-snapshot": {
        "replicaRecognizesARetry": "appended a second time",
        "replicaRejectsAGap": "OutOfOrderSequenceException to be thrown, but nothing was thrown",
        "replicaRejectsAnEarlierProducerEpoch": "InvalidProducerEpochException to be thrown, but nothing was thrown",
    },
    "KAFKA-20734": {"markerWaitsUntilThePartitionHasALeader": "gets no marker"},
}


def in_clone(page, directory):
    reader = Reader(page, directory)
    reader.copy_examples()
    return reader


def junit_results(reader):
    """Returns each test's message, which is empty if it passed."""
    (report,) = (reader.directory / "docs/examples/fixes/target/surefire-reports").glob("TEST-*.xml")
    cases = ElementTree.parse(report).iter("testcase")
    return {
        case.get("name"): "".join(f"{one.tag}: {one.get('message')}" for one in case if one.tag in ("failure", "error", "skipped"))
        for case in cases
    }


def one_pair(reader, line):
    """A single pair shows that the command works, but decides nothing."""
    output = reader.run(f"{line} --trials 1", PASS, COMPARISON_S)
    (pair,) = re.findall(r"^  pair 1 .*", output, re.MULTILINE)
    assert "of 1 trial of A and 0 of 1 of B" in output, output
    return pair


def test_the_guide_confirms_the_fix_of_skipped_epoch(tmp_path):
    reader = in_clone("guides/compare.md", tmp_path)
    (rule,) = re.findall(r"^RULE.*^ENDRULE", reader.text, re.DOTALL | re.MULTILINE)
    assert rule in (DOCS / "examples" / "fixes" / "skipped-epoch.btm").read_text()
    fail, compare, *_ = reader.commands()
    assert "known defect skipped-epoch" in reader.run(fail, FAIL)
    assert reader.lost_writes()["status"] == "violated"
    assert re.search(r"B IS BETTER  B fixes .*lost-write", reader.run(compare, PASS, COMPARISON_S))


def test_the_guide_starts_from_a_failure(tmp_path):
    reader = in_clone("guides/compare.md", tmp_path)
    reader.run(reader.commands()[0], FAIL)
    assert re.search("A FAIL .* B PASS", one_pair(reader, reader.command_with("--case")))


@pytest.mark.usefixtures("java_8")
def test_the_guide_compares_two_releases(tmp_path):
    reader = Reader("guides/compare.md", tmp_path)
    assert re.search("A FAIL .* B PASS", one_pair(reader, reader.command_with("kafka.missed_leader_epoch")))


@pytest.mark.parametrize("defect", FAILURES)
def test_the_junit_tests_of_a_report_fail_without_its_rule_and_pass_with_it(tmp_path, defect):
    reader = in_clone(f"examples/fixes/{defect}.md", tmp_path)
    unpatched, patched, _ = reader.commands()
    for _ in range(5):
        reader.run(unpatched, FAIL)
        results = junit_results(reader)
        failed = {name: message for name, message in results.items() if message}
        assert failed.keys() == FAILURES[defect].keys() < results.keys(), results
        assert all(message.startswith("failure: ") and FAILURES[defect][name] in message for name, message in failed.items()), failed
    reader.run(patched, PASS)
    assert junit_results(reader) == dict.fromkeys(results, "")


@pytest.mark.parametrize("defect", FAILURES)
def test_the_patched_release_passes_the_trial_of_a_report(tmp_path, defect):
    """test_kafka_trials.py and test_kafka_situations.py check that the release alone fails."""
    reader = in_clone(f"examples/fixes/{defect}.md", tmp_path)
    assert "B PASS" in one_pair(reader, reader.command_with("ordeal compare"))

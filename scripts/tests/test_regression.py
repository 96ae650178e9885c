"""The regression suite for leader epochs: its table, what a trial's outcome means, how trials share clusters, and its reports."""

import json
from xml.etree import ElementTree

import pytest
from test_cli import ordeal
from tree import ROOT

from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION
from ordeal.reports import regression as pages
from ordeal.targets.kafka.kafka_properties import for_zookeeper
from ordeal.trial import options
from ordeal.validation import kafka_bugs, regression, regression_trials
from ordeal.validation.replication_bugs import BUGS

PASSED = {"exit": PASS, "excluded": "", "checked": ["lost-write"], "allowed": []}


def test_the_suite_has_every_scenario_of_replication():
    files = {f"kafka.{file.stem}" for file in (ROOT / "faults" / "scenario" / "kafka").glob("*.yaml")}
    assert {bug.scenario for bug in BUGS} == files - {"kafka.retried_batches"}
    published = {bug.id for bug in kafka_bugs.BUGS} - {"KAFKA-5494", "KAFKA-14402"}  # of producers and transactions
    assert published <= {bug.id for bug in BUGS} and len({bug.id for bug in BUGS}) == len(BUGS)


def test_the_suite_has_every_mutation_of_replication_that_real_processes_show():
    recorded = json.loads((ROOT / "docs" / "corpus.json").read_text())["bugs"]
    shown = {bug["name"] for bug in recorded if bug["group"] == "A" and bug.get("real", {}).get("caught")}
    assert shown and shown <= {bug.mutation for bug in BUGS}


def test_the_guide_lists_every_bug_with_its_scenario():
    lines = (ROOT / "docs" / "guides" / "leader-epochs.md").read_text().splitlines()
    for bug in BUGS:
        (line,) = (line for line in lines if line.startswith(f"| {', '.join(bug.names)} |"))
        assert f"`{bug.scenario.removeprefix('kafka.')}`" in line and (not bug.mutation or f"`{bug.mutation}`" in line)


@pytest.mark.parametrize(
    ("row", "code", "reason"),
    [
        (PASSED, PASS, ""),
        (PASSED | {"checked": ["duplicate"]}, UNKNOWN, "lost-write is not guaranteed"),
        (PASSED | {"allowed": ["lost-write"]}, UNKNOWN, "lost-write is not guaranteed"),
        (PASSED | {"excluded": "timed out"}, UNKNOWN, "timed out"),
        (PASSED | {"exit": UNKNOWN, "sentence": "no audit"}, UNKNOWN, "no audit"),
        (PASSED | {"exit": VIOLATION, "sentence": "a duplicate", "excluded": "timed out"}, VIOLATION, "a duplicate"),
        ({"exit": HARNESS, "error": "no start"}, HARNESS, "no start"),
    ],
)
def test_a_trial_passes_only_if_it_reached_its_state_and_checked_the_property(row, code, reason):
    found, sentence = regression_trials.conclusion(row, "lost-write")
    assert found == code and sentence.startswith(reason)


def trial(code, violated=()):
    return {"exit": code, "violated": list(violated), "sentence": "missed" * (code == UNKNOWN), "run": f"/run-{code}", "took_s": 1}


@pytest.mark.parametrize(
    ("trials", "code", "reason"),
    [
        ([trial(PASS), trial(PASS)], PASS, "2 of 2 trials"),
        ([trial(PASS), trial(UNKNOWN)], UNKNOWN, "missed; 1 of 2 trials"),
        ([trial(UNKNOWN), trial(VIOLATION, ["lost-write"])], VIOLATION, "lost-write; 1 of 2 trials"),
        ([trial(PASS)], UNKNOWN, "the campaign ended before all of its trials had run"),
    ],
)
def test_a_bug_passes_only_if_all_of_its_trials_pass(trials, code, reason):
    row = regression.row_of(BUGS[0], "command", "", trials, wanted=2)
    assert (row["exit"], row["reason"]) == (code, reason)


def test_an_attempt_has_the_specification_of_its_command():
    command = "./ordeal run --scenario kafka.zombie_follower"
    assert regression_trials.Case("", options.of_command(command), 7).spec_of(2) == options.of_command(f"{command} --seed 9")


def test_only_scenarios_with_the_same_cluster_and_no_lasting_fault_share_it():
    names = (
        "zombie_follower diverging_fetch pending_isr_expansion late_truncation_response stale_broker_epoch uncommitted_read_from_follower"
    )
    cases = [regression_trials.Case(name, options.of_command(f"./ordeal run --scenario kafka.{name}"), 1) for name in names.split()]

    def clusters(cases, may_share):
        return [[case.name for case in job.work.args[0]] for job in regression_trials.jobs_for(cases, may_share)]

    assert clusters(cases, True) == [names.split()[:2], names.split()[2:4], names.split()[4:5], names.split()[5:]]
    assert clusters(cases, False) == [[name] for name in names.split()]
    assert list(map(len, clusters([cases[0]] * 7, True))) == [4, 3]


@pytest.mark.parametrize(
    ("codes", "counts"), [([PASS, None], ("0", "0", "1")), ([VIOLATION, UNKNOWN, HARNESS], ("1", "2", "0")), ([None], ("0", "1", "1"))]
)
def test_junit_is_green_only_if_something_passed_and_nothing_else_happened(tmp_path, codes, counts):
    rows = [regression.row_of(bug, "command", "<needs> KRaft" * (code is None), [trial(code)], 1) for bug, code in zip(BUGS, codes)]
    document = regression.describe(rows, "broker", "command") | {"took_s": 1}
    page = pages.write_all(tmp_path, document)
    suite = ElementTree.parse(tmp_path / "junit.xml").find("testsuite")
    assert (suite.get("failures"), suite.get("errors"), suite.get("skipped")) == counts
    assert (document["exit"] == PASS) == (counts[:2] == ("0", "0"))
    assert BUGS[0].summary in page.read_text() and "<needs>" not in page.read_text()


def test_a_session_timeout_is_translated_for_zookeeper():
    kraft = {"broker.session.timeout.ms": "3000", "broker.heartbeat.interval.ms": "500", "a": "1"}
    assert for_zookeeper(kraft) == {"zookeeper.session.timeout.ms": "3000", "a": "1"}
    assert for_zookeeper(kraft | {"zookeeper.session.timeout.ms": "9"}) == {"zookeeper.session.timeout.ms": "9", "a": "1"}


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["ordeal", "--bug", "KIP-297"], "did you mean"),
        (["ordeal", "--kafka"], "--kafka cannot be combined"),
        ([""], "is empty"),
        (["no-such-build"], "is not a file, directory"),
    ],
)
def test_bad_usage_is_rejected_before_anything_runs(tmp_path, words, message):
    done = ordeal("corpus", "--against", *words, runs=tmp_path)
    assert done.returncode == 64 and message in done.stderr and not list(tmp_path.glob("*-regression"))

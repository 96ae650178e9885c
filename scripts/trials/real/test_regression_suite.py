"""The regression suite for leader epochs on Ordeal's broker."""

import json
from xml.etree import ElementTree

import pytest
from harness import ordeal, told

from ordeal.validation.replication_bugs import BUGS


def suite(runs, against, *more):
    done = ordeal(runs, "corpus", "--against", against, "--out", str(runs / "suite"), *more, timeout_s=900)
    assert (runs / "suite" / "regression.json").is_file(), told(done)
    return done, {row["id"]: row for row in json.loads((runs / "suite" / "regression.json").read_text())["bugs"]}


def test_a_mutation_fails_in_the_row_of_its_bug_and_not_in_another(tmp_path):
    done, rows = suite(tmp_path, "--mutate repl.truncate_to_hw", "--bug", "KIP-101")
    assert done.returncode == 1 and "+ repl.truncate_to_hw violates a guarantee in the scenario of KAFKA-1211\n" in done.stdout, told(done)
    assert "lost-write" in rows["KAFKA-1211"]["reason"] and rows["KAFKA-3919"]["exit"] == 0
    cases = ElementTree.parse(tmp_path / "suite" / "junit.xml").iterfind("testsuite/testcase")
    assert {case.get("name"): [result.tag for result in case] for case in cases} == {"KAFKA-1211": ["failure"], "KAFKA-3919": []}


@pytest.mark.ci
def test_a_scenario_that_misses_its_state_is_retried_and_never_passes(tmp_path):
    """Its script takes longer than the time limit."""
    done, rows = suite(tmp_path, "--time 1s", "--bug", "KAFKA-15665")
    assert done.returncode == 2 and "had not finished" in rows["KAFKA-15665"]["reason"], told(done)
    assert [trial["attempts"] for trial in rows["KAFKA-15665"]["trials"]] == [3]


def test_a_suite_that_can_test_nothing_does_not_pass(tmp_path):
    done, rows = suite(tmp_path, "--testbed loopback", "--bug", "KAFKA-14139")
    assert done.returncode == 2 and rows["KAFKA-14139"]["exit"] is None and "disk.wipe" in rows["KAFKA-14139"]["reason"], told(done)


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.parametrize(("testbed", "untested"), [("namespaces", []), ("loopback", ["KAFKA-14139", "KIP-966"])])
def test_the_broker_passes(tmp_path, testbed, untested):
    done, rows = suite(tmp_path, f"--testbed {testbed}")
    assert done.returncode == 0 and [name for name, row in rows.items() if row["exit"] != 0] == untested, told(done)


@pytest.mark.long
@pytest.mark.parametrize("bug", [bug for bug in BUGS if bug.mutation], ids=lambda bug: bug.mutation)
def test_each_mutation_fails_its_scenario(tmp_path, bug):
    done, rows = suite(tmp_path, f"--mutate {bug.mutation}", "--bug", bug.mutation)
    assert done.returncode == 1 and rows[bug.id]["trials"][0]["violated"], told(done)

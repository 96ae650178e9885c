"""Baseline files, the sources of rules, and the list of findings."""

import argparse

import pytest

from ordeal.defects import baseline, sources
from ordeal.defects.explanation import Explainer, Explanation
from ordeal.defects.finding import Circumstance, Finding
from ordeal.situations import catalog
from ordeal.trial import finding_list


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_baseline_is_read_as_editors_save_it(encoding, tmp_path):
    (file := tmp_path / "b.txt").write_text("# known\r\n\r\n  duplicate.*  # issue 7\r\nfetch/wait@4\r\nduplicate.*", encoding, newline="")
    assert baseline.read(str(file)) == ["duplicate.*", "fetch/wait@4"]


@pytest.mark.parametrize("line", ["lost-write, duplicate", "- lost-write", '{"findings": []}', "fetch/\0"])
def test_a_malformed_entry_is_rejected_with_its_line(line, tmp_path):
    (file := tmp_path / "b.txt").write_text(f"duplicate\n{line}\n")
    with pytest.raises(argparse.ArgumentTypeError, match=r"b\.txt:2: "):
        baseline.read(str(file))


@pytest.mark.parametrize(
    ("entry", "name", "is_listed"),
    [
        ("duplicate", "duplicate", True),
        ("duplicate", "duplicate.retried-batches", False),
        ("duplicate.*", "duplicate.retried-batches", True),
        ("duplicate.*", "duplicate", False),
        ("*.probe-log", "wrong-log-content.probe-log", True),
        ("*", "fetch/wait@4", False),
        ("fetch/wait", "fetch/wait@4", True),
        ("fetch/wait", "fetch/wait-long@4", False),
        ("fetch/wait@4", "fetch/wait@5", False),
        ("*/wait", "fetch/wait@5", True),
    ],
)
def test_an_entry_covers_only_its_names(entry, name, is_listed):
    assert baseline.lists([entry], name) == is_listed


def test_an_entry_is_gone_only_if_it_was_tested_and_nothing_of_it_has_failed():
    entries = ["a/fixed", "a/partly", "a/untested"]
    assert baseline.gone(entries, ["a/fixed@1", "a/partly@1"], ["a/partly@2"]) == ["a/fixed"]
    assert baseline.text_of(["b.*"], ["b.one", "c", "a"]).splitlines()[1:] == ["b.*", "a", "c"]


def test_a_rule_that_is_broken_in_several_places_is_listed_for_all_situations():
    assert baseline.generalized(["a.x", "a", "b.x", "c"]) == ["a.*", "a", "b.x", "c"]


def test_another_broker_does_not_get_the_name_of_a_defect_of_kafka(tmp_path):
    late = Finding("hanging-transaction", "", situation="late-write", circumstance=Circumstance.WRITE_AFTER_MARKER)
    assert Explainer(tmp_path, "").explain(late).resembles == "KAFKA-14402"
    assert Explainer(tmp_path, "other").explain(late) == Explanation()
    assert Explainer(tmp_path, "other", ["KAFKA-14402"]).explain(late).accepted_by
    assert Explainer(tmp_path, "other", expected=["*.late-write"]).explain(late) == Explanation(accepted_by=baseline.REASON)
    assert not Explainer(tmp_path, "other", expected=["hanging-transaction"]).explain(late).accepted_by


def test_each_source_is_for_a_situation_that_exists():
    assert {*sources.OF_SITUATIONS, *sources.OF_LATE_REQUESTS} <= catalog.DESCRIPTIONS.keys()
    assert sources.source_of("hanging-transaction", "late-write") == "KIP-890"
    assert sources.source_of("fenced-commit", "replaced-static-member") == "KIP-345"


def test_many_findings_are_listed_by_their_rule():
    def finding(violated, situation):
        example = {"property": violated, "situation": situation, "text": f"seen in {situation}", "needs": []}
        return {"status": "violated", "defect": "", "source": "KIP-98", "examples": [example]}

    found = [finding("duplicate", ""), finding("duplicate", "a"), finding("zombie-write", "b"), finding("duplicate", "c")]
    assert finding_list.lines({"findings": found[:3]}) == []
    assert finding_list.lines({"findings": found}) == [
        "- duplicate (KIP-98), in a, the workload, c: seen in a",
        "- zombie-write (KIP-98), in b: seen in b",
    ]

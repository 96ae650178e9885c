"""The page about transactions, and what `--fail-fast` may end a trial for."""

import json
from types import SimpleNamespace

import pytest
from test_check_operations import EXAMPLES, check

from ordeal.reports import cycles
from ordeal.trial import failfast

STEP = {"from": "T1", "to": "T2", "relation": "rw", "key": "x", "text": "T1 read [] of key <b>x</b>"}


def test_the_page_has_a_ring_and_a_sentence_for_each_edge(tmp_path):
    page = tmp_path / "page.html"
    done = check(EXAMPLES / "transactions.edn", "--model", "list-append", "--report", page)
    assert done.returncode == 1, done.stdout + done.stderr
    assert done.stdout.startswith("FAIL  not strict-serializable: G2-item")
    text = page.read_text()
    assert text.count('marker-end="url(#tip)"') == 2
    assert "T2 read [1] from key savings, which does not include 2, so it precedes T3, which appended 2." in text
    assert "http" not in text.replace("http-equiv", "")


def test_text_of_a_history_cannot_become_markup(tmp_path):
    steps = [STEP, STEP | {"from": "T2", "to": "<i>"}]
    found = {"verdict": "fail", "profile": "serializable", "sentence": "so it was", "counts": {"transactions": 2, "committed": 2, "unanswered": 0, "dependencies": 2},
             "anomalies": [{"name": "G2-item", "status": "violated", "count": 1, "witnesses": [{"steps": steps, "text": [], "transactions": [{"text": "<script>"}]}]}]}
    text = cycles.render(tmp_path / "page.html", json.loads(json.dumps(found)), "<h>", "./ordeal check").read_text()
    assert "<b>x" not in text and "<i>" not in text and text.count("<script>") == 1


@pytest.mark.parametrize("acks, settings, sure", [(-1, {}, True), (1, {}, False), (-1, {failfast.UNCLEAN: "true"}, False)])
def test_only_what_no_fault_excuses_ends_a_trial_early(acks, settings, sure):
    assert ("real-time-order" in failfast.promised(SimpleNamespace(acks=acks, settings=settings))) == sure

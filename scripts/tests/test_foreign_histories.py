"""Checks histories in other tools' formats (scripts/tests/histories) with `ordeal-check --model`, against their known verdicts."""

import json
import subprocess
from pathlib import Path

import pytest

from ordeal import paths

HISTORIES = Path(__file__).parent / "histories"
PASS, FAIL = 0, 1


def check_history(name: str, *arguments: str) -> tuple[int, dict]:
    command = [str(paths.binary("ordeal-check")), str(HISTORIES / name), *arguments, "--json"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.returncode in (0, 1, 2), done.stderr
    return done.returncode, json.loads(done.stdout)


def violated(found: dict) -> list[str]:
    return [anomaly["name"] for anomaly in found["anomalies"] if anomaly["status"] == "violated"]


@pytest.mark.parametrize(
    "name, arguments, broken",
    [
        ("kafka-lost.edn", "--model kafka", ["lost-write", "int-poll-skip"]),
        ("kafka-skipped.edn", "--model kafka", ["lost-write", "poll-skip"]),
        ("kafka-send-order.edn", "--model kafka", ["nonmonotonic-send"]),
        ("kafka-unanswered-offset.edn", "--model kafka", []),
        ("transactions-without-f.edn", "--model list-append --profile serializable", ["G1c"]),
    ],
)
def test_transactional_histories_of_other_tools(name, arguments, broken):
    code, found = check_history(name, *arguments.split())
    assert violated(found) == broken
    assert code == (FAIL if broken else PASS), found["sentence"]


@pytest.mark.parametrize(
    "name, arguments, expected",
    [
        ("log-key-as-text.jsonl", "--model log", PASS),
        ("log-gap.jsonl", "--model log", FAIL),
        ("register-keyless-read.edn", "--model register --semantics knossos", PASS),
        ("register-nil-read.edn", "--model register --semantics jepsen", PASS),
        ("register-nil-read.edn", "--model register", PASS),
        ("register-nil-read.edn", "--model register --semantics nil-reads=nil", FAIL),
        ("register-java-object.edn", "--model register", PASS),
        ("register-error-text.txt", "--model register", PASS),
        ("cas-many-unanswered.edn", "--model cas-register", FAIL),
    ],
)
def test_single_object_histories_of_other_tools(name, arguments, expected):
    code, found = check_history(name, *arguments.split())
    assert code == expected, found["sentence"]


def test_the_verdict_names_the_convention_without_which_it_would_be_the_opposite():
    for rule in ("nil-reads=anything", "nil-reads=nil"):
        assert check_history("register-nil-read.edn", "--model", "register", "--semantics", rule)[1]["decided_by"] == rule
    assert "decided_by" not in check_history("register-java-object.edn", "--model", "register")[1]

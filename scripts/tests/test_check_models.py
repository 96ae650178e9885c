"""`ordeal check` without --model: each of Jepsen's models from a file, a pipe and a test's directory."""

import gzip
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from tree import ROOT

from ordeal import paths

PASS, FAIL, UNKNOWN, REJECTED, USAGE = 0, 1, 2, 3, 64
SET = ROOT / "docs" / "examples" / "set.edn"
TRANSFER = {"from": 0, "to": 1, "amount": 2}

# Per model: correct operations as function, argument and result, and then a wrong result of the last one.
CASES = {
    "set": ([("add", 1, 1), ("read", None, [1])], []),
    "counter": ([("add", 2, 2), ("read", None, 2)], 1),
    "bank": ([("read", None, {0: 5, 1: 5}), ("transfer", TRANSFER, TRANSFER), ("read", None, {0: 3, 1: 7})], {0: 3, 1: 5}),
    "unique-ids": ([("generate", None, "a"), ("generate", None, "b")], "a"),
    "kv": ([("put", "a", "a"), ("append", "b", "b"), ("get", None, "ab")], "b"),
    "multi-register": (
        [("txn", [["write", "x", 1]], [["write", "x", 1]]), ("txn", [["read", "x", None]], [["read", "x", 1]])],
        [["read", "x", 2]],
    ),
    "rw-register": ([("txn", [["w", "x", 1]], [["w", "x", 1]]), ("txn", [["r", "x", None]], [["r", "x", 1]])], [["r", "x", None]]),
    "long-fork": (
        [("write", [["w", key, 1]], [["w", key, 1]]) for key in (0, 1)]
        + [("read", [["r", 0, None], ["r", 1, None]], [["r", 0, 1], ["r", 1, seen]]) for seen in (None, 1)],
        [["r", 0, None], ["r", 1, 1]],
    ),
}


def jsonl(operations: list[tuple], **fields: object) -> str:
    return "".join(
        json.dumps({"type": kind, "f": function, "value": value, **fields}) + "\n"
        for function, argument, result in operations
        for kind, value in (("invoke", argument), ("ok", result))
    )


def faulty(model: str) -> list[tuple]:
    operations, wrong = CASES[model]
    return [*operations[:-1], (*operations[-1][:2], wrong)]


def checker(text: str, *options: str) -> subprocess.CompletedProcess:
    command = [str(paths.binary("ordeal-check")), "-", *options]
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=60)


def ordeal(*arguments: object) -> subprocess.CompletedProcess:
    environment = os.environ | {"PYTHONPATH": str(ROOT / "scripts"), "ORDEAL_BIN": str(paths.binary("ordeal-check").parent)}
    command = [sys.executable, "-m", "ordeal", "check", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, env=environment, timeout=60)


@pytest.mark.parametrize("fields", [{"process": 0}, {}, {"process": 0, "key": "k"}], ids=["plain", "unnamed", "keyed"])
@pytest.mark.parametrize("model", CASES)
def test_each_model_is_recognized_and_finds_its_violation(model: str, fields: dict) -> None:
    for operations, expected in ((CASES[model][0], PASS), (faulty(model), FAIL)):
        done = checker(jsonl(operations, **fields), "--json")
        assert done.returncode == expected, done.stdout + done.stderr
        assert (json.loads(done.stdout)["model"], json.loads(done.stdout)["recognized"]) == (model, True)


@pytest.mark.parametrize("model", CASES)
def test_keys_share_no_state(model: str) -> None:
    text = "".join(jsonl(CASES[model][0], process=0, key=key) for key in "ab")
    assert checker(text, "--model", model).returncode == PASS


@pytest.mark.parametrize("model", CASES)
def test_an_empty_history_is_unknown_and_a_foreign_one_is_refused(model: str) -> None:
    assert checker("", "--model", model).returncode == UNKNOWN
    done = checker(jsonl([("push", 1, 1)], process=0), "--model", model)
    assert done.returncode in (REJECTED, USAGE) and ":1: " in done.stderr


@pytest.mark.parametrize(
    "operations, options, code, message",
    [
        ([("enqueue", 1, 1)], [], USAGE, "choose --model queue or --model fifo"),
        ([("push", 1, 1), ("pop", None, 1)], [], USAGE, "no model has the functions pop, push"),
        ([("send", [["send", 1, 1]], [["send", 1, [0, 1]]])], [], REJECTED, "no process, which the model kafka needs"),
        (CASES["set"][0], ["--model=auto", "--profile=serializable"], USAGE, "choose one of: eventual, linearizable"),
        (CASES["multi-register"][0], ["--model=auto", "--profile=serializable"], USAGE, "only strict-serializable"),
        (CASES["bank"][0], ["--model=bank", "--initial=:all"], USAGE, "needs a total or a map of balances"),
    ],
)
def test_a_refusal_names_the_cause(operations: list[tuple], options: list[str], code: int, message: str) -> None:
    done = checker(jsonl(operations), *options)
    assert done.returncode == code and message in done.stderr, done.stdout + done.stderr


def test_operations_are_told_from_a_trial_by_their_own_fields() -> None:
    events = [{"value": {"t": 1}, "f": "generate", "type": kind, "process": 0} for kind in ("invoke", "ok") * 2]
    for text in ("\n".join(map(json.dumps, events)), json.dumps(events, indent=2)):
        assert "duplicate-id" in checker(text).stdout


def test_an_export_preserves_final_reads_and_the_absence_of_processes(tmp_path: Path) -> None:
    stale = jsonl([("add", 1, 1), ("read", None, 0)])
    assert checker(stale).returncode == FAIL
    copy = tmp_path / "copy.edn"
    assert checker(stale + jsonl([("read", None, 1)], **{"final?": True}), "--export", str(copy)).returncode == PASS
    assert "process" not in copy.read_text() and checker(copy.read_text()).returncode == PASS


def test_the_directory_of_a_jepsen_test_is_checked_and_never_overwritten(tmp_path: Path) -> None:
    (tmp_path / "test.jepsen").write_bytes(b"JEPSEN")
    assert "test.jepsen is not supported" in ordeal(tmp_path).stderr
    history = tmp_path / "history.edn.gz"
    history.write_bytes(gzip.compress(SET.read_bytes()))
    done = ordeal(tmp_path)
    assert done.returncode == FAIL and "the model set was recognized" in done.stdout
    assert ordeal(tmp_path, "--report", history).returncode == USAGE
    assert gzip.decompress(history.read_bytes()) == SET.read_bytes()


def test_the_report_shows_the_witness(tmp_path: Path) -> None:
    page = tmp_path / "page.html"
    assert ordeal(SET, "--report", page).returncode == FAIL
    assert "final read in line 8 lacks 2" in page.read_text() and "line 3, process 1: add 2" in page.read_text()
    history = tmp_path / "h.jsonl"
    for model, expected in (("long-fork", "T3 precedes"), ("kv", "cannot be followed by get")):
        history.write_text(jsonl(faulty(model), process=0))
        assert ordeal(history, "--report", page).returncode == FAIL
        assert expected in page.read_text()

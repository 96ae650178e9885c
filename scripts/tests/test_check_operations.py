"""`./ordeal check FILE --model M` with the real checker: the examples that the documentation shows, damage, and other judges."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from tree import ROOT

from ordeal import paths

EXAMPLES = ROOT / "docs" / "examples"


def check(*words: object) -> subprocess.CompletedProcess:
    environment = {**os.environ, "PYTHONPATH": f"{ROOT / 'scripts'}:{ROOT}", "ORDEAL_BIN": str(paths.build_dir("dev") / "bin"), "NO_COLOR": "1"}
    return subprocess.run([sys.executable, "-m", "ordeal", "check", *map(str, words)], capture_output=True, text=True, env=environment, timeout=120)


def test_the_example_of_the_help_is_a_stale_read():
    done = check(EXAMPLES / "register-stale.jsonl", "--model", "register")
    assert done.returncode == 1, done.stdout + done.stderr
    assert done.stdout.startswith("FAIL  not linearizable (register)")
    assert "then read → 1 (line 9) is impossible" in done.stdout


def test_a_jepsen_history_passes_and_json_says_so():
    done = check(EXAMPLES / "cas-register.edn", "--model", "cas-register", "--json")
    found = json.loads(done.stdout)
    assert done.returncode == 0
    assert (found["verdict"], found["counts"]["objects"], found["counts"]["info"]) == ("pass", 1, 1)


def test_transactions_are_judged_by_a_profile():
    """Write skew: a right of snapshot isolation, and no right of a serializable database."""
    skew = EXAMPLES / "transactions.edn"
    done = check(skew, "--model", "list-append", "--profile", "serializable")
    assert done.returncode == 1, done.stdout + done.stderr
    assert done.stdout.startswith("FAIL  not serializable: G2-item")
    assert "T2 read [1] from key savings, which does not include 2, so it precedes T3, which appended 2" in done.stdout
    found = json.loads(check(skew, "--model", "list-append", "--profile", "snapshot-isolation", "--json").stdout)
    assert (found["verdict"], found["anomalies"][0]["status"]) == ("pass", "allowed")
    assert check(skew, "--model", "list-append", "--profile", "kafka-read-committed").returncode == 64


def test_an_exported_history_gets_the_same_verdict(tmp_path):
    copy = tmp_path / "copy.edn"
    assert check(EXAMPLES / "register-stale.jsonl", "--model", "register", "--export", copy).returncode == 1
    assert check(copy, "--model", "register", "--semantics", "order=times").returncode == 1


def test_the_page_draws_what_has_no_order(tmp_path):
    page = tmp_path / "page.html"
    done = check(EXAMPLES / "register-stale.jsonl", "--model", "register", "--report", page)
    assert done.returncode == 1 and "page.html" in done.stdout
    text = page.read_text()
    assert "read → 1 in line 9 cannot be placed in any order" in text
    assert text.count('<rect class="done"') == 2 and text.count('<rect class="blocked"') == 1


def test_damage_is_refused_with_its_place(tmp_path):
    cut = tmp_path / "cut.edn"
    cut.write_text("".join((EXAMPLES / "cas-register.edn").read_text().splitlines(keepends=True)[:5]))
    done = check(cut, "--model", "cas-register")
    assert done.returncode == 3
    assert "cut.edn:2:1: this bracket is not closed: the history is truncated" in done.stderr


@pytest.mark.parametrize("words", [
    ["--model", "stack"], ["--model", "register", "--semantics", "etcd"], ["--model", "mutex"], ["--model", "register", "--initial", "["],
    ["--promise", "durable"], ["--model", "set"], ["--model", "register", "--promise", "durable"],
], ids=" ".join)
def test_bad_usage_says_what_there_is(words):
    done = check(EXAMPLES / "cas-register.edn", *words)
    assert done.returncode == 64, done.stdout + done.stderr
    assert done.stderr and "Traceback" not in done.stderr


needs_go = pytest.mark.skipif(not shutil.which("go") and not Path("/usr/local/go/bin/go").is_file(), reason="there is no Go")


@needs_go
@pytest.mark.long
def test_etcd_logs_that_porcupine_brings_have_the_verdicts_that_its_tests_expect(tmp_path):
    """102 logs of real Jepsen tests of etcd. A failed cas had compared there, and a timed out read is said to have failed."""
    from ordeal.bench import judges
    from ordeal.terminal import Terminal

    judges.build_porcupine(Terminal())  # fetches the module
    logs = judges.recorded()
    expected = dict(re.findall(r"checkJepsen\(t, (\d+), (true|false)\)", (logs.parent.parent / "porcupine_test.go").read_text()))
    assert len(expected) > 100
    for number, linearizable in expected.items():
        log = logs / f"etcd_{int(number):03}.log"
        wanted = 2 if log.stat().st_size == 0 else 0 if linearizable == "true" else 1  # one is empty, which proves nothing
        done = subprocess.run([paths.binary("ordeal-check"), log, "--model", "cas-register", "--semantics", "failed-cas=compared,nil-reads=nil"], capture_output=True, text=True)
        assert done.returncode == wanted, f"{log}\n{done.stdout}{done.stderr}"


@needs_go
@pytest.mark.long
def test_porcupine_agrees_about_the_logs_that_it_brings():
    """Each side reads them by itself, so a mistake in reading would show too."""
    from ordeal.bench import judges
    from ordeal.terminal import Terminal

    program = judges.build_porcupine(Terminal())
    rows = judges.figures("dev", True, f"--recorded={judges.recorded()}")
    judges.beside(program, rows, 10, Terminal())
    assert judges.contradictions(rows) == []
    assert sum(rows[0]["theirs"]["verdicts"].get(word, 0) for word in ("pass", "fail")) == rows[0]["histories"] == 102


@needs_go
@pytest.mark.long
def test_porcupine_agrees_about_every_history(tmp_path):
    """Some 900 histories of registers, half of them broken, with unanswered operations; few values and unique ones."""
    from ordeal.bench import judges
    from ordeal.terminal import Terminal

    rows = judges.figures("dev", False, f"--write={tmp_path}", "--only-written")
    judges.beside(judges.build_porcupine(Terminal()), rows, 2, Terminal())
    assert judges.contradictions(rows) == []
    decided = sum(row["theirs"]["verdicts"].get(word, 0) for row in rows for word in ("pass", "fail"))
    assert decided > 800

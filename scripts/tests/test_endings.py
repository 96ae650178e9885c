"""How the Python side ends when something is wrong with the harness itself: with 3, never with a code that is a verdict."""

import importlib
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from tree import ROOT

from ordeal import __main__, cli
from ordeal.errors import HARNESS, INTERRUPTED, USAGE, OrdealError
from ordeal.simulation import simulator
from ordeal.terminal import Terminal
from ordeal.trial import verdict


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (RuntimeError("a mistake"), HARNESS),
        (MemoryError(), HARNESS),
        (BrokenPipeError(), HARNESS),
        (SystemExit("words"), HARNESS),
        (SystemExit(USAGE), USAGE),
        (SystemExit(), 0),
        (KeyboardInterrupt(), INTERRUPTED),
    ],
    ids=repr,
)
def test_what_nobody_caught_is_a_failure_of_the_harness(monkeypatch: pytest.MonkeyPatch, error: BaseException, code: int) -> None:
    def main(words: list[str]) -> int:
        raise error

    monkeypatch.setattr(cli, "main", main)
    assert __main__.ended(["run"]) == code


def test_a_part_of_the_harness_that_is_missing_is_a_failure_of_the_harness(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "ordeal.cli", None)
    assert __main__.ended(["run"]) == HARNESS


@pytest.mark.parametrize(("error", "traced"), [(KeyError("phases"), True), (PermissionError(13, "Permission denied", "runs"), False)])
def test_a_command_that_fails_says_so_to_people_and_machines(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], error: Exception, traced: bool
) -> None:
    def main(arguments: object, terminal: Terminal) -> int:
        raise error

    monkeypatch.setattr(importlib.import_module("ordeal.commands.doctor"), "main", main)
    assert cli.main(["doctor", "--json"]) == HARNESS
    said = capsys.readouterr()
    assert json.loads(said.out)["exit"] == HARNESS
    assert ("Traceback" in said.err) == traced and str(error.args[-1]) in said.err


def test_output_that_cannot_be_written_is_a_failure_of_the_harness() -> None:
    command = [sys.executable, "-m", "ordeal", "--version"]
    with open("/dev/full", "w") as full:
        done = subprocess.run(
            command, stdout=full, stderr=subprocess.PIPE, text=True, env={**os.environ, "PYTHONPATH": str(ROOT / "scripts")}
        )
    assert done.returncode == HARNESS, done.stderr


def pretended(folder: Path, name: str, text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    program = folder / name
    program.write_text(f"#!/bin/sh\n{text}\n")
    program.chmod(0o755)
    monkeypatch.setenv("ORDEAL_BIN", str(folder))


def test_a_checker_that_fails_with_1_has_not_judged_although_an_earlier_verdict_is_there(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    pretended(tmp_path, "ordeal-check", "exit 1", monkeypatch)
    earlier = json.dumps({"verdict": "fail"})
    (tmp_path / "verdict.json").write_text(earlier)
    with pytest.raises(OrdealError, match="no verdict") as caught:
        verdict.judge(tmp_path)
    assert caught.value.code == HARNESS
    assert (tmp_path / "verdict.json").read_text() == earlier


def test_a_simulator_that_fails_with_1_has_found_nothing_unless_a_world_says_so(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pretended(tmp_path, "ordeal-sim", """echo '{"seed": 7, "outcome": "'$3'"}'; exit 1""", monkeypatch)
    assert simulator.world(["--seed", "7", "fail"])["exit"] == 1
    with pytest.raises(OrdealError) as caught:
        simulator.world(["--seed", "7", "pass"])
    assert caught.value.code == HARNESS


def test_a_page_that_cannot_be_drawn_hides_no_verdict(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    verdict.draw(tmp_path, Terminal())  # an empty folder
    assert "could not be rendered" in capsys.readouterr().out

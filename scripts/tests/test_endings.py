"""A failure of the harness itself exits with code 3, never with the exit code of a verdict."""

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
def test_an_uncaught_exception_is_a_harness_failure(monkeypatch: pytest.MonkeyPatch, error: BaseException, code: int) -> None:
    def main(arguments: list[str]) -> int:
        raise error

    monkeypatch.setattr(cli, "main", main)
    assert __main__.ended(["run"]) == code


def test_a_missing_component_is_a_harness_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "ordeal.cli", None)
    assert __main__.ended(["run"]) == HARNESS


@pytest.mark.parametrize(("error", "traced"), [(KeyError("phases"), True), (PermissionError(13, "Permission denied", "runs"), False)])
def test_a_failed_command_reports_its_error_as_text_and_as_json(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], error: Exception, traced: bool
) -> None:
    def main(arguments: object, terminal: Terminal) -> int:
        raise error

    monkeypatch.setattr(importlib.import_module("ordeal.commands.doctor"), "main", main)
    assert cli.main(["doctor", "--json"]) == HARNESS
    output = capsys.readouterr()
    assert json.loads(output.out)["exit"] == HARNESS
    assert ("Traceback" in output.err) == traced and str(error.args[-1]) in output.err


def test_output_that_cannot_be_written_is_a_failure_of_the_harness() -> None:
    command = [sys.executable, "-m", "ordeal", "--version"]
    with open("/dev/full", "w") as full:
        done = subprocess.run(
            command, stdout=full, stderr=subprocess.PIPE, text=True, env={**os.environ, "PYTHONPATH": str(ROOT / "scripts")}
        )
    assert done.returncode == HARNESS, done.stderr


def fake_program(directory: Path, name: str, text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    program = directory / name
    program.write_text(f"#!/bin/sh\n{text}\n")
    program.chmod(0o755)
    monkeypatch.setenv("ORDEAL_BIN", str(directory))


def test_a_checker_that_fails_with_1_gives_no_verdict_although_an_earlier_one_exists(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_program(tmp_path, "ordeal-check", "exit 1", monkeypatch)
    earlier = json.dumps({"verdict": "fail"})
    (tmp_path / "verdict.json").write_text(earlier)
    with pytest.raises(OrdealError, match="no verdict") as caught:
        verdict.judge(tmp_path)
    assert caught.value.code == HARNESS
    assert (tmp_path / "verdict.json").read_text() == earlier


def test_a_simulator_that_fails_with_1_found_nothing_unless_a_result_shows_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    fake_program(tmp_path, "ordeal-sim", """echo '{"seed": 7, "outcome": "'$3'"}'; exit 1""", monkeypatch)
    assert simulator.world(["--seed", "7", "fail"])["exit"] == 1
    with pytest.raises(OrdealError) as caught:
        simulator.world(["--seed", "7", "pass"])
    assert caught.value.code == HARNESS


def test_a_report_that_cannot_be_rendered_hides_no_verdict(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    verdict.draw(tmp_path, Terminal())  # an empty directory
    assert "could not be rendered" in capsys.readouterr().out

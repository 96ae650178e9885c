"""Runs the commands of the tutorial and the guides as they are written, in an empty directory with `ordeal` on the PATH."""

import os
import re
import shlex
import shutil
import subprocess

import pytest
from harness import ROOT, TRIAL_TIMEOUT_S, command, environment, row, told, verdict

DOCS = ROOT / "docs"
PASS, FAIL = 0, 1


class Reader:
    """A user who follows one page."""

    def __init__(self, page, directory):
        self.text = (DOCS / page).read_text()
        self.directory = directory
        self.runs = directory / "runs"
        launcher = directory / "bin" / "ordeal"
        launcher.parent.mkdir()
        launcher.write_text(f'#!/bin/sh\nexec {shlex.join(command())} "$@"\n')
        launcher.chmod(0o755)
        self.environment = environment(self.runs, PATH=f"{launcher.parent}:{os.environ['PATH']}")
        for name, content in re.findall(r"Save this as `(.+?)`:\n\n```\w*\n(.*?)```", self.text, re.DOTALL):
            (directory / name).write_text(content)

    def commands(self):
        blocks = re.findall(r"^```(\w*)\n(.*?)^```", self.text, re.DOTALL | re.MULTILINE)
        return [line for language, block in blocks if language in ("", "bash") for line in block.splitlines()]

    def run(self, line, expected):
        done = subprocess.run(
            ["bash", "-c", line], cwd=self.directory, env=self.environment, capture_output=True, text=True, timeout=TRIAL_TIMEOUT_S
        )
        assert done.returncode == expected, f"{line}\n{told(done)}"
        return done.stdout

    def lost_writes(self):
        return row(verdict(self.runs), "lost-write")


@pytest.mark.long
def test_the_tutorial_loses_writes_and_reports_them(tmp_path):
    reader = Reader("start/tutorial.md", tmp_path)
    _, lose, read, check, _, _ = reader.commands()
    reader.run(lose, FAIL)
    lost = reader.lost_writes()
    assert lost["status"] == "violated"
    assert row(verdict(reader.runs), "settings")["status"] == "violated"
    assert "FAIL" in reader.run(read, 0)
    assert (reader.runs / "latest" / "report.html").is_file()
    reader.run(check, PASS)
    assert (reader.lost_writes()["status"], reader.lost_writes()["count"]) == ("allowed", lost["count"])


@pytest.mark.long
def test_the_tutorial_from_start_to_end(tmp_path):
    reader = Reader("start/tutorial.md", tmp_path)
    expected = [(PASS, "held"), (FAIL, "violated"), (0, "violated"), (PASS, "allowed"), (FAIL, "violated"), (PASS, "held")]
    for line, (code, status) in zip(reader.commands(), expected, strict=True):
        reader.run(line, code)
        assert reader.lost_writes()["status"] == status, line


def test_the_guide_to_histories(tmp_path):
    reader = Reader("guides/history.md", tmp_path)
    shutil.copy(DOCS / "examples" / "transactions.edn", tmp_path)
    register, transactions = reader.commands()
    reader.run(register, FAIL)
    assert (tmp_path / "history.html").is_file()
    reader.run(transactions, FAIL)


@pytest.mark.long
def test_the_guide_to_fault_plans(tmp_path):
    reader = Reader("guides/fault-plan.md", tmp_path)
    (trial,) = reader.commands()
    reader.run(trial, PASS)
    assert verdict(reader.runs)["counts"]["faults_acted"] == 2
    reader.run("ordeal sim --plan churn.yaml --seeds 2", PASS)


@pytest.mark.long
def test_the_guide_to_simulation(tmp_path):
    """Leaves out the sweep of a thousand seeds, the two timed searches and the trial of Apache Kafka."""
    reader = Reader("guides/simulation.md", tmp_path)
    _, _, _, search, replay, trace, shrink, shrunk, scripted, _ = reader.commands()
    stored = re.search(r"next: .* replay (\S+)", reader.run(search, FAIL))[1]
    for line, code in ((replay, FAIL), (trace, FAIL), (shrink, 0), (shrunk, FAIL), (scripted, PASS)):
        reader.run(line.replace("found/seed-N", stored), code)

"""The fault thread.stall on real JVMs: its agent and injector without a cluster, and then whole trials."""

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import apps
import pytest
from harness import ROOT, events, ordeal, row, told, until, verdict

from ordeal import targets
from ordeal.commands import run
from ordeal.injection.delegate import Fault, Missed, Superseded
from ordeal.jvm import injector, records
from ordeal.terminal import Terminal
from ordeal.toolchain import java
from ordeal.trial import options

RACER = ROOT / "scripts" / "trials" / "programs" / "Racer.java"
SUBJECT = "faults/jvm"  # the runner selects a test by the directories that it names
WAIT_S = 120
ATTEMPTS = 4  # to find the race of the Java producer, which one trial can miss


def fault(name: str = "f", **params: object) -> Fault:
    return Fault(name, "thread.stall", params, ["c1"], [])


@pytest.fixture
def run_directory(tmp_path: Path) -> Path:
    return tmp_path / "a run"  # the space must survive JAVA_TOOL_OPTIONS


@pytest.fixture
def stalls(run_directory: Path) -> injector.ThreadStalls:
    spec = options.resolve(run.parser().parse_args(["--plan", "client-threads"]))
    made = injector.ThreadStalls(targets.find(spec.target)(spec), Terminal())
    made.attach(None, run_directory)
    return made


@contextlib.contextmanager
def racer(stalls: injector.ThreadStalls, mode: str) -> Iterator[subprocess.Popen[str]]:
    command, env = [java.find("this test", "a JDK"), str(RACER), mode], os.environ | stalls.environment("c1", {})
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env) as child:
        try:
            assert child.stdout.readline() == "started\n"
            yield child
        finally:
            child.kill()


def operations(run_directory: Path) -> set[str]:
    return {stall.point.partition(", before ")[2] for stall in records.stalls_of(run_directory)}


@pytest.mark.ci
def test_stalls_reach_every_kind_of_point_and_leave_a_correct_program_correct(stalls, run_directory):
    kinds = {
        "a synchronized block",
        "the synchronized Racer$Counter.set",
        "ReentrantLock.lock",
        "a write of the volatile Racer$Counter.updates",
    }
    with racer(stalls, "safe") as child:
        assert "stalled at Racer.update(Racer.java:" in stalls.begin(fault(by="2ms", one_in=2))
        until(lambda: kinds <= operations(run_directory), WAIT_S, "every kind of point has stalled")
        assert child.communicate("", WAIT_S)[0] == "complete\n"  # the threads are interrupted while the fault is active
    last_read = "the synchronized Racer$Counter.get"  # the only point of the main thread
    racing = {stall.thread for stall in records.stalls_of(run_directory) if stall.thread != "main" or not stall.point.endswith(last_read)}
    assert racing <= {'first "racer"', "second racer"}


def test_stalls_expose_a_race_and_end_with_the_heal(stalls, run_directory):
    def stalls_in_race() -> int:
        return sum(stall.point.endswith("Counter.set") for stall in records.stalls_of(run_directory))

    with racer(stalls, "racy") as child:
        stalls.begin(fault(one_in=3))
        with pytest.raises(Superseded):
            stalls.begin(fault("overlapping"))
        until(lambda: stalls_in_race() >= 10, WAIT_S, "the race has had ten chances")
        assert " stalls at " in stalls.heal(fault())
        (log,) = run_directory.glob(f"{records.DIRECTORY}/c1/{records.LOGS}")
        until(lambda: '"event":"heal"' in log.read_text(), WAIT_S, "the agent has confirmed the heal")
        assert child.communicate("", WAIT_S)[0] == "lost\n"


def test_a_fault_without_a_stall_is_missed(stalls, run_directory, monkeypatch):
    with pytest.raises(Missed, match="no JVM has loaded the agent on c1"):
        stalls.begin(fault())
    monkeypatch.setattr(injector, "FIRST_STALL_S", 0.3)
    with racer(stalls, "safe"), pytest.raises(Missed, match="no thread reached a selected point"):
        stalls.begin(fault(one_in=10**9))
    assert (run_directory / records.DIRECTORY / "c1" / injector.ORDER).read_text() == ""


def test_only_the_targets_get_the_agent_and_they_keep_their_options(stalls):
    assert stalls.environment("n1", {}) == {}
    assert stalls.environment("c1", {"JAVA_TOOL_OPTIONS": "-Dmine=1"})["JAVA_TOOL_OPTIONS"].startswith('-Dmine=1 "-javaagent:')


@pytest.mark.long
@pytest.mark.cpus(1.5)
def test_the_race_of_the_java_producer_is_found_and_blamed_on_the_client(tmp_path):
    for _ in range(ATTEMPTS):
        done = ordeal(tmp_path, "run", "--plan", "client-threads")
        if done.returncode != 0:
            break
    assert done.returncode == 1, told(done)
    found = verdict(tmp_path)
    assert "which is a defect of the client" in found["sentence"], told(done)
    points = [stall["point"] for violation in found["violations"] for stall in violation.get("stalls", ())]
    assert any("TransactionManager.nextRequest" in point for point in points), told(done)
    assert "TransactionManager.nextRequest" in (tmp_path / "latest" / "report.html").read_text()
    allowed = ordeal(tmp_path, "check", "latest", "--promise", "declared")
    assert allowed.returncode == 0, told(allowed)
    assert row(verdict(tmp_path), found["violations"][0]["property"])["by_client"] > 0


@pytest.mark.long
def test_a_correct_java_application_passes_the_step(tmp_path):
    done = ordeal(tmp_path, "run", "--app", apps.java("Loop"), "--promise", "at-least-once", "--app-steps", "thread-stall")
    assert done.returncode == 0, told(done)
    assert [event["kind"] for event in events(tmp_path) if event["event"] == "fault.heal"] == ["thread.stall"]
    assert {stall.host for stall in records.stalls_of(tmp_path / "latest")} == {"c101", "c102"}


@pytest.mark.long
def test_an_application_without_a_jvm_is_rejected_after_its_warm_up(tmp_path):
    done = ordeal(tmp_path, "run", "--app", apps.python("loop.py"), "--app-steps", "thread-stall")
    assert done.returncode == 64 and "no instance has loaded Ordeal's Java agent" in done.stderr, told(done)

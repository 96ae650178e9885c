"""The copies of an application: how they divide the steps, when they are started, and how their evidence gives one verdict."""

import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from types import SimpleNamespace

import pytest
from app_recording import Recording, violated
from test_app_verdicts import cluster_results, run_directory

from ordeal import capacity
from ordeal.app.checking.assessment import Assessment, Recorded, combine
from ordeal.app.declared.declaration import App
from ordeal.app.recorded import stored
from ordeal.app.recorded.evidence import Sharing, StepRun
from ordeal.app.running import copy_count, copy_phases, live_check, pacing, process_tree
from ordeal.app.running.step_board import Board
from ordeal.commands import run
from ordeal.config.addresses import LOOPBACK
from ordeal.trial import options

SECOND = "app/copies/2"


def recorded(*outputs):
    recording = Recording(3)
    recording.assign(1)
    recording.output(*outputs)
    recording.commit(3)
    return recording


def correct():
    return recorded(0, 1, 2)


def losing():
    return recorded(0, 2)


def test_each_step_is_claimed_by_exactly_one_copy(tmp_path):
    names = [f"step-{number}" for number in range(300)]
    boards = [Board(tmp_path / "steps.jsonl", copy) for copy in range(1, 9)]
    with ThreadPoolExecutor(len(boards)) as pool:
        claimed = list(pool.map(lambda board: list(filter(board.claim, names)), boards))
    assert sorted(name for some in claimed for name in some) == sorted(names)
    assert all(board.claim(name) for board, some in zip(boards, claimed) for name in some)


def test_a_violation_in_any_copy_fails_and_names_its_directory():
    steps = [StepRun("kill", "it is killed", "", 1, 10**6)]
    found = Assessment([correct().checked("at-least-once"), losing().checked("at-least-once", name=SECOND, steps=steps)], False)
    assert found.verdict == "fail" and found.counts()["inputs"] == 6
    (episode,) = found.episodes(found.violated[0])
    assert episode["copy"] == SECOND and SECOND in " ".join(episode["story"]) and episode["story"][-1].endswith("--app-steps kill")
    assert [(row["name"], row["violated"], row["copy"]) for row in found.step_rows()] == [("kill", True, SECOND)]


def test_equal_ids_in_different_copies_are_different_inputs():
    copies = [losing().checked("at-least-once"), losing().checked("at-least-once", name=SECOND)]
    assert violated(Assessment(copies, False)) == {"app-lost-input": 2}


def test_a_loss_in_one_copy_and_a_duplicate_in_another_leave_no_guarantee():
    copies = [losing().checked(), recorded(0, 1, 1, 2).checked(name=SECOND)]
    assert Assessment(copies[:1], False).verdict == "pass"
    assert Assessment(copies, False).verdict == "fail"


def test_a_fault_in_one_copy_suffices():
    hit = correct()
    hit.fault("proc.kill", "c101", 50)
    assert Assessment([correct().checked("at-least-once")], True).verdict == "unknown"
    assert Assessment([correct().checked("at-least-once"), hit.checked("at-least-once", name=SECOND)], True).verdict == "pass"


@pytest.mark.parametrize(
    ("first", "second", "copies_from_ms", "verdict"),
    [(correct, correct, 0, "pass"), (correct, losing, 10**6, "unknown"), (losing, correct, 0, "unknown"), (losing, correct, 10**6, "fail")],
)
def test_if_copies_may_share_state_only_an_anomaly_before_their_start_is_a_violation(first, second, copies_from_ms, verdict):
    sharing = Sharing("SIGN", copies_from_ms)
    found = Assessment([first().checked("at-least-once", sharing=sharing), second().checked("at-least-once", name=SECOND)], False)
    assert found.verdict == verdict and ("SIGN" in found.sentence()) == (verdict == "unknown")


@pytest.mark.parametrize(
    ("processed", "skipped"),
    [(range(200), 0), (range(150, 200), 150), ([*range(10), *range(100, 200)], 90), ([*range(11), *range(100, 200)], 0)],
)
def test_a_copy_has_skipped_its_first_inputs_if_at_most_a_tenth_of_them_have_an_output(processed, skipped):
    recording = Recording(200)
    recording.output(*processed)
    recording.commit(200)
    assert copy_phases.skipped_at_start(recording.evidence()) == skipped


@pytest.mark.parametrize(
    ("second", "cluster", "verdict"),
    [(correct, "pass", "pass"), (correct, "unknown", "unknown"), (correct, "fail", "unknown"), (losing, "fail", "unknown")],
)
def test_the_cluster_of_another_copy_must_pass_and_its_failure_is_not_blamed_on_the_application(tmp_path, second, cluster, verdict):
    run_directory(tmp_path, correct(), aborted=False)
    first = Recorded(stored.read(tmp_path), *cluster_results())
    other = Recorded(replace(second().evidence(), aborted=False), *cluster_results(cluster))
    found, _ = combine(tmp_path, first, {SECOND: other}, "at-least-once")
    assert found["verdict"] == verdict and (SECOND in found["sentence"]) == (verdict == "unknown")


@pytest.mark.parametrize(
    ("promise", "late_outputs", "alarm"),
    [("at-least-once", (), "1 input lost, seen after the step kill"), ("at-least-once", (1,), ""), ("at-most-once", (), ""), ("", (), "")],
)
def test_the_live_check_reports_only_a_lasting_violation_of_the_requested_guarantee(monkeypatch, promise, late_outputs, alarm):
    monkeypatch.setattr(live_check, "LAG_S", 0)
    recording = losing()
    recording.app.promise = promise
    check = live_check.LiveCheck(recording.collector, recording.logs)
    check.examine("kill")
    recording.output(*late_outputs)
    assert check.confirmed() == alarm


@pytest.mark.parametrize(("late_outputs", "alarm"), [((2,), "1 input lost, seen after the step kill"), ((1, 2), ""), ((), "")])
def test_the_live_check_reports_a_loss_that_only_the_outputs_after_the_recovery_prove(monkeypatch, late_outputs, alarm):
    monkeypatch.setattr(live_check, "LAG_S", 0)
    recording = Recording(3, promise="at-least-once")
    recording.output(0)
    recording.commit(3)
    check = live_check.LiveCheck(recording.collector, recording.logs)
    check.examine("kill")
    recording.output(*late_outputs)
    assert check.confirmed() == alarm


@pytest.mark.parametrize(
    ("resume", "joins", "transactional", "has_alarm"),
    [("", False, True, False), ("offsets", False, True, True), ("", True, True, True), ("", False, False, True)],
)
def test_separate_commits_raise_no_alarm_if_the_application_may_resume_from_checkpoints(
    monkeypatch, resume, joins, transactional, has_alarm
):
    monkeypatch.setattr(live_check, "LAG_S", 0)
    recording = Recording(3, promise="exactly-once", resume=resume)
    if joins:
        recording.assign(1)
    recording.output(0, 1, 2, producer=1, transactional=transactional)
    if transactional:
        recording.end(1)
    recording.commit(3)
    check = live_check.LiveCheck(recording.collector, recording.logs)
    check.examine("kill")
    assert ("committed separately" in check.confirmed()) == has_alarm


@pytest.mark.parametrize(
    ("arguments", "obstacle"),
    [("", ""), ("--time 1m", "--time"), ("--target kafka", "--target kafka"), ("--app-sink file:/var/dump", "that Ordeal does not start")],
)
def test_some_trials_can_have_only_one_copy(arguments, obstacle):
    found = copy_count.obstacle_in(options.resolve(run.parser().parse_args(["--app", "a", "--app-set", "copies=2", *arguments.split()])))
    assert obstacle in found and bool(found) == bool(obstacle)


@pytest.mark.parametrize(
    ("used_s", "spare_s", "slowdown", "copies"), [(5, 100, 1, 5), (5, 15, 1, 5), (5, 11, 1, 4), (4, 0, 1, 3), (4, 0, 5, 1), (1, 19, 1, 8)]
)
def test_the_copies_fill_the_cpu_time_that_other_programs_leave(monkeypatch, used_s, spare_s, slowdown, copies):
    """The warm-up takes 10 s on two CPUs."""
    monkeypatch.setattr(copy_count, "time", SimpleNamespace(monotonic=iter((0, 10)).__next__, process_time=int))
    monkeypatch.setattr(capacity, "spare_cpu_s", iter((0, spare_s)).__next__)
    monkeypatch.setattr(capacity, "cpus", lambda: 2)
    monkeypatch.setattr(process_tree, "below", lambda _: [process_tree.Process(1, used_s, 1)])
    assert copy_count.Load().copies_for(1, 91, slowdown) == copies


@pytest.mark.parametrize(("processed", "rate"), [(50, pacing.FIRST_RATE), (51, 300)])
def test_a_copy_that_starts_slowly_gets_few_inputs_until_it_has_caught_up(processed, rate):
    recording = Recording(100, rate=300)
    recording.output(processed - 1)
    assert pacing.limited_rate(recording.app, recording.logs, recording.collector.records(recording.logs), 50) == rate


def sign_of(tmp_path, statement, **declared):
    """Runs the statement in a grandchild of this process, as a shell would start it."""
    for name in ("cwd", "run/app/shared"):
        (tmp_path / name).mkdir(parents=True)
    spec = replace(options.resolve(run.parser().parse_args(["--app", "a"])), testbed=LOOPBACK, subnet="127.79.1")
    since_ns, script = time.time_ns() - 10**9, f"import socket; kept = {statement}; print(flush=True); input()"
    argv = ["sh", "-c", '"$@"; true', "sh", sys.executable, "-c", script]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(argv, cwd=tmp_path / "cwd", **pipes) as shell:
        assert shell.stdout.readline()
        return copy_count.sign_of_outside_state(
            App(folder=str(tmp_path / "cwd"), **declared), spec, tmp_path / "run", [shell.pid], since_ns
        )


@pytest.mark.parametrize(
    ("statement", "declared", "sign"),
    [
        ("open('../hidden.db', 'a')", {}, "hidden.db"),
        ("open('checkpoint', 'w').close()", {}, "checkpoint has changed"),
        ("open('/dev/null', 'w'), open('/etc/passwd'), open('../run/app/shared/db', 'w')", {}, ""),
        ("None", {"resume": "checkpoints"}, "commits no offsets"),
        ("open('../run/app/shared/db', 'w').close()", {"resume": "checkpoints"}, ""),
        ("(s := socket.create_server(('127.0.0.1', 0)), socket.create_connection(s.getsockname()), s.accept())", {}, ""),
    ],
)
def test_state_outside_of_the_trial_is_noticed_before_a_copy_is_started(tmp_path, statement, declared, sign):
    found = sign_of(tmp_path, statement, **declared)
    assert sign in found and bool(found) == bool(sign)


@pytest.mark.parametrize(("host", "is_sign"), [("127.0.0.1", True), ("127.79.1.11", False)])
def test_on_loopback_a_connection_to_another_program_is_a_sign_of_state(tmp_path, host, is_sign):
    with socket.create_server((host, 0)) as server:
        assert ("has a connection to" in sign_of(tmp_path, f"socket.create_connection({server.getsockname()})")) == is_sign

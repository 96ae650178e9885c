"""Stalls that a restart has ended, and the calm period at the end of a trial."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from app_recording import DECLARED, ID, Recording, explanation, violated

from ordeal.app.declared import steps
from ordeal.app.recorded import stored
from ordeal.app.recorded.evidence import Absence, Calm, Diversion, LastActivity, Stall, StepRun
from ordeal.app.running import stalls, step_runner
from ordeal.app.running.progress import Progress

ACTIVITY = LastActivity(1, "Produce", 1500, ["boom"], [("app-in", 0)])


def test_a_stall_that_a_restart_has_ended_belongs_to_the_step_in_which_it_began(tmp_path):
    recording = Recording(3)
    recording.output(0)
    began_ms, recording.now = recording.now, recording.now + 80_000
    stall = Stall(recording.now, 66.0, (ID(1), ID(2)), (), (ACTIVITY._replace(log=("boom",), stalled=(("app-in", 0),)),))
    recording.output(1, 2)
    recording.commit(3)
    runs = [StepRun("first", "", "", 1000, began_ms), StepRun("guilty", "", "", began_ms + 10, began_ms + 19_000)]
    runs.append(StepRun("later", "", "", began_ms + 19_000, recording.now))
    found = recording.assess("at-least-once", stalls=[stall], steps=runs, calm=Calm(recording.now, 5.0, True, False, ()))
    assert violated(found) == {"app-recovery": 2}
    assert all(text in explanation(found) for text in ("Step guilty", "had no output", "restarted it", "liveness", "ends with: boom"))
    (tmp_path / "app").mkdir()
    stored.write(found.evidence, tmp_path)
    assert (stored.read(tmp_path).stalls, stored.read(tmp_path).calm) == ([stall], found.evidence.calm)


@pytest.mark.parametrize(
    ("last", "is_named"),
    [
        ({}, True),
        ({"request": ""}, False),
        ({"request": "JoinGroup"}, False),
        ({"request_ms": 60_000}, False),
        ({"fetch_ms": 60_000}, False),
        ({"heartbeat_ms": 60_000}, False),
    ],
)
def test_an_absent_instance_has_stopped_consuming_if_it_has_not_tried_to_rejoin(last, is_named):
    recording = Recording(2)
    recording.output(0, 1)
    recording.commit(2)
    absence, activity = Absence(1, "billing", 0, 1, 2000, 68_000), ACTIVITY._replace(**last)
    found = explanation(recording.assess("at-least-once", members_checked=True, absences=[absence], last_activities=[activity]))
    assert "no longer a member" in found and ("Cause: instance 1 has stopped consuming" in found) == is_named


@pytest.mark.parametrize(
    ("calm", "verdict", "shown"),
    [
        (Calm(1, 5, True, False, ()), "pass", "upheld"),
        (Calm(1, 126, False, False, ()), "unknown", "no calm period"),
        (Calm(1, 126, False, False, (Absence(2, "", 0, 0, 1000, 9000, 3),)), "fail", "1 instance did not recover"),
    ],
)
def test_a_pass_needs_a_calm_period(calm, verdict, shown):
    recording = Recording(2)
    recording.output(0, 1)
    recording.commit(2)
    found = recording.assess("at-least-once", calm=calm)
    assert found.verdict == verdict and shown in found.sentence()


@pytest.mark.parametrize(
    ("early", "late", "has_waited", "verdict"),
    [
        (0, 20, True, "fail"),
        (0, 3, True, "fail"),
        (0, 2, True, "pass"),
        (0, 20, False, "unknown"),
        (4, 9, True, "pass"),
        (4, 11, True, "fail"),
    ],
)
def test_dead_letters_of_the_calm_period_are_compared_with_the_warm_up(early, late, has_waited, verdict):
    recording = Recording(outputs=[replace(DECLARED, alternatives=["errors"])])
    for serial in range(40):
        if serial == 20:
            from_ms = recording.now + 1
        recording.input(serial)
        recording.output(serial, topic="errors" if serial < early or 20 <= serial < 20 + late else "app-out")
    recording.commit(40)
    found = recording.assess("at-least-once", faults_from_ms=from_ms, calm=Calm(from_ms, 126, not has_waited, has_waited, ()))
    assert found.verdict == verdict and violated(found) == ({"app-output-recovery": late} if verdict == "fail" else {})


@pytest.mark.parametrize(("diverted", "expected"), [(20, {"app-output-recovery": 20}), (2, {})])
def test_a_diversion_that_a_restart_has_ended_belongs_to_its_step(diverted, expected):
    recording, starts_ms = Recording(outputs=[replace(DECLARED, alternatives=["errors"])]), []
    for serial in range(60):
        starts_ms += [recording.now + 1] * (serial % 20 == 0)
        recording.input(serial)
        recording.output(serial, topic="errors" if 20 <= serial < 20 + diverted else "app-out")
    recording.commit(60)
    _, began_ms, ended_ms = starts_ms
    runs = [StepRun("guilty", "", "", began_ms, ended_ms), StepRun("kill", "", "", ended_ms + 2000, recording.now)]
    periods = {"diversion": Diversion(began_ms, ended_ms, 121), "calm": Calm(ended_ms, 5, True, False, ())}
    found = recording.assess("at-least-once", faults_from_ms=began_ms, steps=runs, **periods)
    assert violated(found) == expected and (found.verdict == "pass" or "Step guilty" in explanation(found))


def test_steps_that_are_left_out_raise_no_doubt_unless_nothing_of_a_pattern_remains():
    assert steps.included(["-outage"]) == [steps.ALL] and steps.is_left_out("Produce:delay", ["all", "-delay"])
    runs = [StepRun("kill", ""), StepRun("outage", "", step_runner.LEFT_OUT)]
    assert not step_runner.doubts_of(runs, ["-outage"], has_own_time=False)
    assert "left out" in step_runner.doubts_of(runs, ["outage", "-outage"], has_own_time=False)[0]


@pytest.mark.parametrize(("backlog", "processed", "is_catching_up"), [(31, 1, True), (30, 1, False), (100, 0, False)])
def test_only_an_application_that_works_on_a_backlog_is_catching_up(monkeypatch, backlog, processed, is_catching_up):
    recording = Recording(backlog + processed, rate=10)
    monkeypatch.setattr(stalls, "time", clock := SimpleNamespace(monotonic=lambda: 0))
    detector = stalls.StallDetector(Progress(recording.collector, recording.logs), None)
    clock.monotonic = lambda: stalls.POLL_S
    detector.poll()
    recording.output(*range(processed))
    clock.monotonic = lambda: 2 * stalls.POLL_S
    assert not detector.poll() and detector.is_catching_up == is_catching_up

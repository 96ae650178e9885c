"""A cause that only the times tie to the records is reported if its step leads to the violation alone."""

from dataclasses import replace

import pytest
from app_recording import ID, Recording
from test_app import spec_of

from ordeal.app.recorded import stored
from ordeal.app.recorded.evidence import Repetition, StepRun
from ordeal.app.running import repetition

STEP, LOST = "Fetch:permanent-error", "app-lost-input"


def episode(fault="Fetch failed with X", missed="", **more):
    """An input is lost in the second of two steps."""
    recording = Recording(0)
    recording.assign(1)
    recording.fault("proc.pause", "c102", 50)
    began_ms = recording.now = recording.now + 20_000
    for serial in range(3):
        recording.input(serial)
    recording.output(0, 2)
    recording.fault("app.request", "c101", 50, fault)
    recording.commit(3)
    runs = [StepRun("pause", "", "", 1000, began_ms), StepRun(STEP, "its own fault", missed, began_ms, recording.now)]
    found = recording.assess("at-least-once", acks=[-1], steps=runs, **more)
    return found.episodes(found.violated[0])[0]


@pytest.mark.parametrize(
    ("again", "is_confirmed", "advice"),
    [
        (None, False, ""),
        (Repetition(STEP, [LOST]), True, "led to the same violation"),
        (Repetition(STEP, ["app-doubled-output"]), False, "it is not confirmed"),
        (Repetition(STEP, [], "it did not start"), False, "had no result: it did not start"),
        (Repetition("pause", [LOST]), False, ""),
    ],
)
def test_a_suspected_cause_needs_the_same_violation_from_its_step_alone(again, is_confirmed, advice):
    found = episode(repetition=again)
    assert (found["step"], found["confirmed"], bool(found["cause"])) == (STEP, is_confirmed, is_confirmed)
    assert any(line.startswith("Cause: ") for line in found["story"]) == is_confirmed
    assert advice in found["story"][-2] and found["story"][-2].startswith("Repeat") == bool(advice)


@pytest.mark.parametrize(("hit", "is_fact"), [({"app.request": [ID(1)]}, True), ({}, False)])
def test_a_failed_write_that_had_the_record_needs_no_repetition(tmp_path, hit, is_fact):
    found = episode("Produce failed with X", hit_inputs=hit)
    assert bool(found["cause"]) == is_fact
    assert repetition.suspected_step(spec_of(tmp_path, "{command: a}"), {"violations": [found]}) == STEP * (not is_fact)


@pytest.mark.parametrize(
    ("section", "arguments", "is_repeated"),
    [
        ("{command: a}", "--time 30s", False),
        ("{command: a}", "--fail-fast", False),
        ("{command: a, services: {db: 'localhost:5432'}}", "", False),
        ("{command: a, services: {db: {command: b, port: 5432}}, sink: {command: psql -h db}}", "", True),
        ("{command: a}", "--app-sink file:rows.txt", False),
        ("{command: a}", "--app-sink file:{shared_dir}/rows.txt", True),
        ("{command: a}", "--app-sink http", True),
        ("{command: a}", "--app-feed file:lines.txt", False),
        ("{command: a}", "--app-feed stdin", True),
    ],
)
def test_no_step_is_repeated_beyond_a_time_limit_or_on_a_users_own_data(tmp_path, section, arguments, is_repeated):
    spec = spec_of(tmp_path, section, *arguments.split())
    assert bool(repetition.suspected_step(spec, {"violations": [episode()]})) == is_repeated


def test_a_repetition_is_stored_with_the_evidence(tmp_path):
    (tmp_path / "app").mkdir()
    stored.write(replace(Recording(1).evidence(), repetition=Repetition(STEP, [LOST])), tmp_path)
    assert stored.read(tmp_path).repetition == Repetition(STEP, (LOST,))


@pytest.mark.parametrize(("missed", "shown"), [("", "its own fault"), ("no request", "it began, but was not reached (no request)")])
def test_a_step_that_was_not_reached_is_not_described_as_if_it_had_been(missed, shown):
    assert f"Step {STEP}: {shown}." in episode(missed=missed)["story"]

"""A cause that only the times tie to the records is reported if its step leads to the violation alone."""

import json
import os
from dataclasses import replace

import pytest
from app_recording import ID, Recording
from test_app import spec_of

from ordeal.app.declared.declaration import App
from ordeal.app.recorded import stored
from ordeal.app.recorded.evidence import Repetition, StepRun
from ordeal.app.running import outside_state, repetition
from ordeal.config.addresses import LOOPBACK, NAMESPACES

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
        ("{command: a}", "--app-feed file:{shared_dir}/lines.txt", True),
        ("{command: a}", "--app-feed file:{shared_dir}/../../../lines.txt", False),
        ("{command: a}", "--app-feed file:my_shared_dir/lines.txt", False),
        ("{command: a}", "--app-feed file:/data/{shared_dir}", False),
    ],
)
def test_no_step_is_repeated_beyond_a_time_limit_or_on_a_users_own_data(tmp_path, section, arguments, is_repeated):
    spec = spec_of(tmp_path, section, *arguments.split())
    spec.testbed = NAMESPACES
    assert bool(repetition.suspected_step(spec, {"violations": [episode()]})) == is_repeated


@pytest.mark.parametrize(
    ("command", "is_repeated"),
    [
        ("psql mydb", False),
        ("psql db", False),  # a database of that name, on the user's server
        ("psql -c 'select id from db'", False),
        ("psql -h db.example.com", False),
        ("psql -h db -h other", False),
        ("psql -h db mydb", True),
        ("psql --host=db -Atc 'select id from bills; select 1'", True),
        ("psql postgresql://me@db:5432/bills", True),
        ("psql postgresql://db@other/db", False),
        ("curl http://{service_db}/rows", True),
        ("curl $ORDEAL_SERVICE_DB/rows", True),
        ("curl http://{service_db}/rows http://other/rows", False),
        ("psql -h db; psql mydb", False),
        ("cat {shared_dir}/rows | psql mydb", False),
        ("cat {shared_dir}/rows\npsql mydb", False),
        ('cat {shared_dir}/rows "$(psql mydb)"', False),
        ("cat {shared_dir}/rows /data/rows", False),
        ("cat {shared_dir}/rows $ROWS", False),
        ("cat {shared_dir}/rows plan.yaml", False),  # a file in the application's directory
        ("cat {shared_dir}/rows *.txt", False),
        ("cat {shared_dir}.old/rows", False),
        ("cat state_dir.txt", False),
        ("cat '{shared_dir}/rows", False),
        ('sqlite3 "${ORDEAL_STATE_DIR}/bills.db" "select * from bills"', True),
    ],
)
def test_a_sink_is_contained_only_if_it_addresses_the_trial_and_nothing_else(tmp_path, command, is_repeated):
    spec = spec_of(tmp_path, "{command: a, services: {db: {command: b, port: 5432}}}", "--app-sink", f"command:{command}")
    spec.testbed = NAMESPACES
    assert bool(repetition.suspected_step(spec, {"violations": [episode()]})) == is_repeated


@pytest.mark.parametrize(("command", "is_repeated"), [("psql -h db", False), ("curl {service_db}", True)])
def test_the_name_of_a_service_is_not_its_host_on_loopback(tmp_path, command, is_repeated):
    spec = spec_of(tmp_path, "{command: a, services: {db: {command: b, port: 5432}}}", "--app-sink", f"command:{command}")
    spec.testbed = LOOPBACK
    assert bool(repetition.suspected_step(spec, {"violations": [episode()]})) == is_repeated


@pytest.mark.parametrize(
    ("declared", "written", "is_found"),
    [
        ({}, "app/offsets.json", True),
        ({}, "app/state/rocksdb/000001.sst", True),
        ({}, "app/__pycache__/loop.pyc", False),
        ({}, "app/run/app/instance-1/state/seen", False),
        ({}, "elsewhere/seen", False),
        ({"command": "a --state=ROOT/elsewhere"}, "elsewhere/seen", True),
        ({"command": "a ../elsewhere/seen"}, "elsewhere/seen", True),
        ({"command": "a {state_dir}ROOT/elsewhere http:/ROOT/elsewhere"}, "elsewhere/seen", False),
        ({"env": {"URL": "jdbc:sqlite:ROOT/elsewhere/seen"}}, "elsewhere/seen", True),
        ({"env": {"INHERITED": None}}, "elsewhere/seen", True),
        ({"config": "app.properties"}, "elsewhere/seen", True),
        ({"service_commands": {"db": "postgres -D ROOT/elsewhere"}}, "elsewhere/seen", True),
        ({"group": "g"}, "streams/g/0_0/.checkpoint", True),
        ({"group": "other"}, "streams/g/0_0/.checkpoint", False),
    ],
)
def test_a_file_that_changed_outside_of_the_trial_may_be_state(tmp_path, monkeypatch, declared, written, is_found):
    monkeypatch.setenv("INHERITED", f"{tmp_path}/elsewhere")
    monkeypatch.setattr(outside_state, "STREAMS_STATE", tmp_path / "streams")
    app = App(**json.loads(json.dumps(declared).replace("ROOT", str(tmp_path))), folder=str(tmp_path / "app"))
    files = {"app/app.properties": f"state.dir={tmp_path}/elsewhere", "app/output.txt": "ordeal trial t-1 · 3 brokers", written: ""}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        os.utime(tmp_path / name, ns=(0, 999 if name == "app/app.properties" else 1000))
    assert outside_state.changed_file(app, tmp_path / "app" / "run", "t-1", 1000) == (tmp_path / written if is_found else None)
    assert outside_state.changed_file(app, tmp_path / "app" / "run", "t-1", 1001) is None


@pytest.mark.parametrize(("others", "is_confirmed"), [([], True), (["app-doubled-output"], True), ([LOST], False)])
def test_an_anomaly_that_the_repetition_also_has_without_its_step_confirms_nothing(others, is_confirmed):
    violations = [{"property": LOST, "step": STEP}, *({"property": name, "step": None} for name in others)]
    again = repetition.result(STEP, {"verdict": "fail", "sentence": "", "violations": violations})
    found = episode(repetition=again)
    assert (found["status"], found["confirmed"], bool(found["cause"])) == ("violated", is_confirmed, is_confirmed)
    assert ("outside of the step" in found["story"][-2]) != is_confirmed


def test_a_repetition_is_stored_with_the_evidence(tmp_path):
    (tmp_path / "app").mkdir()
    stored.write(replace(Recording(1).evidence(), repetition=Repetition(STEP, [LOST])), tmp_path)
    assert stored.read(tmp_path).repetition == Repetition(STEP, (LOST,))


@pytest.mark.parametrize(("missed", "shown"), [("", "its own fault"), ("no request", "it began, but was not reached (no request)")])
def test_a_step_that_was_not_reached_is_not_described_as_if_it_had_been(missed, shown):
    assert f"Step {STEP}: {shown}." in episode(missed=missed)["story"]

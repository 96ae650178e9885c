"""No value from a file becomes a path outside the run, and only what Ordeal made is deleted or overwritten."""

import json
import os
import shutil
import subprocess

import pytest
from test_cli import ordeal
from tree import ROOT

from ordeal import Broker, OrdealError, confinement, runs
from ordeal.commands import replay, shrink
from ordeal.config import clients
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal


@pytest.fixture(autouse=True)
def runs_dir(tmp_path, monkeypatch):
    """The directory is nested deeply, so that a path that escapes from it stays within the test's directory."""
    monkeypatch.setenv("ORDEAL_RUNS", str(tmp_path / "a" / "b" / "runs"))
    monkeypatch.setenv("ORDEAL_CACHE", str(tmp_path / "a" / "b" / "cache"))
    return tmp_path / "a" / "b" / "runs"


def plant(file, text="mine"):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    return file


@pytest.mark.parametrize("name", ["log-7", "night run", "Läufe", "v1..2", ".hidden"])
def test_an_ordinary_name_is_unchanged(name):
    assert confinement.directory_name(name) == name


def test_any_other_name_becomes_a_distinct_directory(runs_dir):
    names = ["x/../../../notes", "a/b", "a_b", "..", ".", "/", "a\0b", "a\nb", "\udcff", "ä" * 300, "ä" * 301]
    made = [make(name) for name in names for make in (runs.of_soak, lambda name: runs.create(name, None))]
    assert sorted(made) == sorted(runs_dir.iterdir())


def test_a_soak_keeps_a_directory_of_the_user(runs_dir):
    mine = plant(runs_dir / "soak-default" / "seed-1" / "history" / "notes.txt")
    done = ordeal("soak", "--trials", "1", runs=runs_dir, ORDEAL_FAKE="broker-never-starts")  # The trial ends immediately.
    assert (runs_dir / "soak-default" / "seed-1.2" / "plan.yaml").is_file(), done.stderr
    assert mine.read_text() == "mine"


@pytest.mark.long
def test_a_soak_deletes_only_its_own_trials(runs_dir):
    soak = runs_dir / "soak-default"
    foreign = plant(soak / "seed-1" / "history" / "notes.txt")
    for _ in range(2):
        done = ordeal("soak", "--trials", "1", "--time", "1s", runs=runs_dir)
        assert done.returncode == 0, done.stdout + done.stderr
        (soak / "ledger.jsonl").unlink()
        assert sorted(entry.name for entry in soak.iterdir()) == ["junit.xml", "seed-1", "seed-1.2", "soak.json"]
    assert foreign.read_text() == "mine"

    notes = plant(soak / "seed-1.2" / "notes.txt")
    assert runs.vacate(soak / "seed-1") == soak / "seed-1.3"
    assert list(notes.parent.iterdir()) == [notes]


def test_links_are_not_followed_when_a_run_is_deleted(tmp_path):
    outside = plant(tmp_path / "elsewhere" / "data" / "notes.txt")
    trial = plant(tmp_path / "run" / "trial.json", json.dumps({"spec": {}}))
    (trial.parent / "nodes").mkdir()
    for link in ("nodes/1", "history"):
        (trial.parent / link).symlink_to(tmp_path / "elsewhere")
    (tmp_path / "linked").symlink_to(trial.parent)
    runs.drop_node_data(trial.parent)
    assert runs.vacate(tmp_path / "linked").name == "linked.2" and trial.exists()
    assert runs.vacate(trial.parent) == trial.parent
    assert outside.read_text() == "mine"


def test_latest_is_replaced_only_if_it_is_a_link(runs_dir, capsys):
    mine = plant(runs_dir / "latest")
    runs.point_latest(runs.create("log-1", None))
    assert mine.read_text() == "mine" and "is not a link" in capsys.readouterr().err


def test_out_must_not_be_a_file(tmp_path):
    with pytest.raises(OrdealError, match="is not a directory"):
        runs.create("log-1", str(plant(tmp_path / "notes")))


def test_a_plan_cannot_move_a_brokers_data(tmp_path, runs_dir):
    plan = plant(tmp_path / "plan.yaml", json.dumps({"cluster": {"config": {"log.dirs": str(tmp_path / "notes")}}, "steps": []}))
    done = ordeal("run", "--plan", str(plan), "--time", "1s", runs=runs_dir)
    assert done.returncode == 64 and "log.dirs" in done.stderr and "outside the run" in done.stderr, done.stderr


@pytest.mark.parametrize(
    "settings",
    [
        {"log.dir": "data, ../../other"},
        {"metadata.log.dir": " /other"},
        {"ordeal.trace.file": "/other"},
        {"log.dirs": "\\u002fother"},
        {"log.dirs=/other #": ""},
        {"broker.rack": "r\nlog.dirs=/other"},
    ],
)
def test_no_spelling_of_a_setting_leaves_the_run(settings):
    with pytest.raises(OrdealError, match=r"^plan p: the broker setting"):
        confinement.check_broker_settings(settings, "plan p")


def test_settings_that_stay_inside_are_accepted():
    confinement.check_broker_settings({"metadata.log.dir": "meta", "num.recovery.threads.per.data.dir": 2, "broker.rack": "/a\n"}, "plan p")


def test_a_stored_trial_cannot_leave_the_run(tmp_path):
    shutil.unpack_archive(ROOT / "scripts" / "trials" / "released-7ce1db7" / "real.tar.xz", tmp_path)
    file = tmp_path / "run" / "trial.json"
    trial = json.loads(file.read_text())
    assert replay.load_spec(str(file.parent)).seed == trial["seed"]
    for change in ({"settings": {"log.dirs": "/other"}}, {"partitions": "1\nlog.dirs=/other"}):
        file.write_text(json.dumps(trial | {"spec": trial["spec"] | change}))
        with pytest.raises(OrdealError, match=r"trial\.json: the broker setting"):
            replay.load_spec(str(file.parent))


def test_a_version_cannot_leave_the_cache(tmp_path):
    with pytest.raises(OrdealError, match="is not a version"):
        clients.Java().folder("4.1.0/../../../notes")
    with pytest.raises(OrdealError, match="is not a version"):
        kafka_files.from_maven("../../notes", Terminal())
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("option", ["--export", "--report"])
def test_a_history_is_not_overwritten_by_its_own_check(tmp_path, option):
    history = plant(tmp_path / "history.jsonl")
    os.link(history, tmp_path / "same")
    done = ordeal("check", str(history), "--model", "register", option, str(tmp_path / "same"))
    assert done.returncode == 64 and "would overwrite the input" in done.stderr, done.stderr


def test_shrink_keeps_a_scenario_of_the_user(tmp_path):
    plant(tmp_path / "shrunk.yaml", "# lost-write is violated\n# Shrunk from seed-4 (seed 4) in 3 tries.\n")
    assert shrink._default_target(tmp_path).name == "shrunk.yaml"
    plant(tmp_path / "shrunk.yaml", "name: mine\n")
    assert shrink._default_target(tmp_path).name == "shrunk.2.yaml"


@pytest.mark.parametrize("name", ["node-1.log", "node-1.properties"])
def test_the_throwaway_broker_keeps_files_of_the_user(tmp_path, name):
    mine = plant(tmp_path / name)
    with pytest.raises(OrdealError, match="would be overwritten"), Broker(data=tmp_path):
        pass
    assert mine.read_text() == "mine"


def test_the_image_script_keeps_a_dockerfile_of_the_user(tmp_path):
    mine = plant(tmp_path / "Dockerfile")
    done = subprocess.run([ROOT / "compose" / "make-base.sh", "--broker-only", tmp_path], capture_output=True, text=True)
    assert done.returncode == 64 and mine.read_text() == "mine", done.stderr

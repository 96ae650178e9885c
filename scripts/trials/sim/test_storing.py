"""The real simulator and checker write only inside the run, and delete only what an earlier run wrote."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from harness import ROOT, ordeal, told

from ordeal import paths


def scenario(directory, name):
    """Its expectation is never met, so the run is stored."""
    file = directory / "scenario.yaml"
    workload = {"rate": 10, "topics": [{"name": "t", "partitions": 1, "replication": 1}]}
    file.write_text(json.dumps({"name": name, "cluster": {"nodes": 1}, "workload": workload, "script": [{"expect": "1 == 2"}]}))
    return str(file)


def store(file, out):
    done = subprocess.run([paths.binary("ordeal-sim"), "--scenario", file, "--out", out, "--json"], capture_output=True, text=True)
    assert done.returncode == 2, told(done)
    return Path(json.loads(done.stdout)["folder"])


def plant(file):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("mine")
    return file


@pytest.mark.parametrize("name", ["../../notes", "team/bug 7", "x" + "ä" * 200], ids=["parent", "slash", "long"])
def test_any_scenario_name_is_stored_inside_the_run(tmp_path, name):
    notes, out = plant(tmp_path / "a" / "notes-1" / "notes.txt"), tmp_path / "a" / "b" / "out"
    done = ordeal(tmp_path, "sim", "--scenario", scenario(tmp_path, name), "--out", str(out))
    assert done.returncode == 2, told(done)
    (trial,) = tmp_path.rglob("trial.json")
    assert trial.parent.parent == out and json.loads(trial.read_text())["name"] == name
    assert notes.read_text() == "mine"


def test_only_the_results_of_an_earlier_run_are_replaced(tmp_path):
    out, file = tmp_path / "out", scenario(tmp_path, "bug")
    foreign = plant(out / "bug-1" / "history" / "notes.txt")
    (out / "bug-1.2").symlink_to(tmp_path / "empty")
    (tmp_path / "empty").mkdir()
    stored = store(file, out)
    assert stored == out / "bug-1.3"
    notes, stale = plant(stored / "shrunk.yaml"), plant(stored / "report.html")
    assert store(file, out) == stored
    assert foreign.read_text() == notes.read_text() == "mine" and not stale.exists() and not list((tmp_path / "empty").iterdir())


def test_check_and_report_do_not_write_through_the_links_of_an_archive(tmp_path):
    shutil.unpack_archive(ROOT / "scripts" / "trials" / "released-7ce1db7" / "real.tar.xz", tmp_path)
    run, notes = tmp_path / "run", plant(tmp_path / "notes.txt")
    for name in ("report.html", "junit.xml", "summary.md", "aggregates.json", "verdict.json.new", "verdict.json.new1"):
        (run / name).unlink(missing_ok=True)
        (run / name).symlink_to(notes)
    done = ordeal(tmp_path, "check", str(run))
    assert done.returncode == 0 and "PASS" in (run / "summary.md").read_text(), told(done)
    assert notes.read_text() == "mine"

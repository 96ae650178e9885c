"""A run folder with its brokers' data, a Python target and an adapter, all of commit 7ce1db7, work today."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from cluster import Cluster
from harness import ordeal, told, verdict


@pytest.fixture
def released(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[1] / "released-7ce1db7" / "real.tar.xz", tmp_path / "released")
    return tmp_path / "released"


def test_a_run_folder_is_drawn_and_judged_as_then(released, tmp_path):
    run = released / "run"
    then = json.loads((run / "verdict.json").read_text())
    done = ordeal(tmp_path, "report", str(run))
    assert done.returncode == 0 and 'data-verdict="pass"' in (run / "report.html").read_text(), told(done)
    now = json.loads(ordeal(tmp_path, "check", str(run), "--json").stdout)["verdict"]
    assert (now["verdict"], now["counts"]) == ("pass", then["counts"])
    # That commit reported these as held, although the run has no rejected write, abort, takeover or second member.
    unchecked = {"aborted-read", "aborted-transaction-read", "zombie-write", "double-ownership", "fenced-commit"}
    assert {row["name"] for row in now["properties"] if not row["checked"]} == unchecked
    expected = [(row["name"], "unknown" if row["name"] in unchecked else row["status"]) for row in then["properties"]]
    assert [(row["name"], row["status"]) for row in now["properties"]] == expected


def test_brokers_serve_what_they_stored_then(released, tmp_path):
    cluster = Cluster(tmp_path / "cluster", settings={"cluster.id": "eos-3", "log.retention.ms": -1})
    for node in (1, 2, 3):
        (released / "run" / "nodes" / str(node) / "data").replace(cluster.folder / f"n{node}")
    stored = json.loads((released / "run" / "verdict.json").read_text())["counts"]["pipeline"]
    try:
        cluster.start()
        for topic, count in (("t", stored["inputs"]), ("t-out", stored["outputs"])):
            read = ["kcat", "-b", cluster.bootstrap, "-C", "-q", "-t", topic, "-c", str(count), "-f", "%o\n"]
            assert len(set(subprocess.check_output(read, timeout=60).split())) == count > 50
    finally:
        cluster.stop()


@pytest.mark.long
def test_a_target_and_an_adapter_hold_a_trial(released, tmp_path):
    adapter = [sys.executable, "-u", str(released / "adapter" / "adapter.py")]
    plan = tmp_path / "plan.yaml"
    plan.write_text(json.dumps({"name": "released", "steps": [], "workload": {"name": "eos", "client": "python", "adapter_argv": adapter}}))
    done = ordeal(tmp_path, "run", "--target", str(released / "target.py"), "--plan", str(plan), "--time", "10s", "--rate", "100")
    assert done.returncode == 0, told(done)
    assert json.loads((tmp_path / "latest" / "clients" / "c1" / "workload.json").read_text())["adapter_argv"] == adapter
    assert verdict(tmp_path)["counts"]["pipeline"]["outputs"] > 100

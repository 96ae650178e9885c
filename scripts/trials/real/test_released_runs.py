"""The run directories, broker data, plans, Python targets and adapters of the commits 7ce1db7 and 274856e6 work today."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from cluster import Cluster
from harness import ordeal, told, verdict
from test_other_targets import FOREIGN

from ordeal import paths


@pytest.fixture
def released(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[1] / "released-7ce1db7" / "real.tar.xz", tmp_path / "released")
    return tmp_path / "released"


@pytest.fixture
def second_release(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[1] / "released-274856e6" / "real.tar.xz", tmp_path / "released")
    return tmp_path / "released"


def records_in(cluster, topic, count):
    read = ["kcat", "-b", cluster.bootstrap, "-C", "-q", "-t", topic, "-c", str(count), "-f", "%p:%o\n"]
    return len(set(subprocess.check_output(read, timeout=60).split()))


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
            assert records_in(cluster, topic, count) == count > 50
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


@pytest.mark.parametrize("name", ["moves", "share", "app"])
def test_a_run_of_the_second_release_gets_the_same_verdict(second_release, tmp_path, name):
    run = second_release / name
    then = json.loads((run / "verdict.json").read_text())
    done = ordeal(tmp_path, "report", str(run))
    assert done.returncode == 0 and 'data-verdict="pass"' in (run / "report.html").read_text(), told(done)
    now = json.loads(ordeal(tmp_path, "check", str(run), "--json").stdout)["verdict"]
    assert now["verdict"] == "pass"
    assert all(now["counts"][key] == then["counts"][key] > 0 for key in ("operations", "sends_ok", "audited", "faults_acted"))
    assert then["counts"].get("app", {}).items() <= now["counts"].get("app", {}).items()


def test_a_simulation_of_the_second_release_reproduces_its_violation(second_release, tmp_path):
    again = json.loads(ordeal(tmp_path, "replay", str(second_release / "simulation"), "--json").stdout)
    assert again["exit"] == 1 and again["violations"][0]["property"] == "aborted-transaction-read"


@pytest.mark.parametrize(("name", "cluster_id", "nodes"), [("moves", "group-3", 4), ("share", "share-3", 3)])
def test_brokers_serve_the_data_of_the_second_release(second_release, tmp_path, name, cluster_id, nodes):
    """The first run has a reassignment and a KIP-848 group, and the second a share group: metadata levels 2 to 4."""
    cluster = Cluster(tmp_path / "cluster", nodes, {"cluster.id": cluster_id, "log.retention.ms": -1})
    for node in range(1, nodes + 1):
        (second_release / name / "nodes" / str(node) / "data").replace(cluster.folder / f"n{node}")
    count = json.loads((second_release / name / "verdict.json").read_text())["counts"]["audited"]
    try:
        assert records_in(cluster.start(), "t", count) == count > 50
    finally:
        cluster.stop()


@pytest.mark.long
def test_a_plan_a_scenario_and_a_target_of_the_second_release_run(second_release, tmp_path):
    done = ordeal(tmp_path, "run", "--plan", str(second_release / "plan.yaml"), "--time", "15s", "--rate", "300", "--seed", "3")
    assert done.returncode == 0, told(done)
    done = ordeal(tmp_path, "run", "--scenario", str(second_release / "scenario.yaml"), "--mutate", "move.ends_without_target")
    assert done.returncode == 1 and "unsafe-move" in done.stdout, told(done)
    broker = FOREIGN.format(program=paths.binary("ordeal-broker"))
    done = ordeal(
        tmp_path,
        "run",
        "--target",
        str(second_release / "target.py"),
        "--time",
        "25s",
        "--rate",
        "300",
        "--seed",
        "5",
        ORDEAL_BROKER=broker,
    )
    assert done.returncode == 0, told(done)

"""Faults of power, disks and clocks in the containers of a user's Compose project."""

import json
from pathlib import Path

import pytest
from compose_files import compose_file
from harness import UNTIL_CHECKED, ordeal, row, start, told, until, verdict
from user_clusters import LIGHT, healed, kill_during_fault, one_after_another, write_plan

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("compose")]
HARMLESS = {
    "clock.jump": {"offset": "-90s"},
    "clock.drift": {"ppm": 100000},
    "clock.strobe": {"offset": "5s"},
    "disk.slow": {"by": "20ms", "op": "write"},
    "disk.stall": {"op": "write"},
    "disk.eio": {},
    "node.power_cut": {},
    "node.crash": {},
    "disk.full": {},
}
DESTRUCTIVE = {"node.rollback": {"by": "1s"}, "node.amnesia": {}, "disk.truncate": {"path": ".log"}, "disk.bitflip": {"path": ".log"}}
ALL_LOSE_POWER = [{"id": "cut", "when": "4s", "do": "node.power_cut", "on": "all", "hold": "1s", "required": True}]


def mounts_in(directory):
    return [line for line in Path("/proc/self/mounts").read_text().splitlines() if str(directory) in line]


def test_every_fault_reaches_the_disk_or_clock_of_a_container(image, tmp_path):
    plan = write_plan(tmp_path, one_after_another(HARMLESS | DESTRUCTIVE, on="host(kafka-2)", hold="2s"), loss="minority")
    arguments = ("run", *compose_file(tmp_path, image), *plan, *UNTIL_CHECKED, *LIGHT, "--keep")
    done = ordeal(tmp_path, *arguments)
    assert done.returncode == 64 and "--allow-data-loss" in done.stderr, told(done)
    done = ordeal(tmp_path, *arguments, "--allow-data-loss", timeout_s=600)
    assert done.returncode == 0, told(done)
    assert healed(tmp_path).keys() == {*HARMLESS, *DESTRUCTIVE}
    assert any((tmp_path / "latest" / "nodes" / "2" / "data").rglob("*.log")) and not mounts_in(tmp_path)


@pytest.mark.parametrize(("flush", "code"), [({}, 1), ({"log.flush.interval.messages": 1}, 0)])
def test_apache_kafka_loses_records_in_a_power_cut_unless_it_syncs(kafka, tmp_path, flush, code):
    target = compose_file(tmp_path, kafka, settings=flush)
    done = ordeal(
        tmp_path, "run", *target, *write_plan(tmp_path, ALL_LOSE_POWER), "--promise", "durable", "--time", "10s", *LIGHT, timeout_s=900
    )
    assert done.returncode == code and bool(row(verdict(tmp_path), "lost-write")["violated"]) == bool(code), told(done)
    assert "unsynced bytes dropped" in healed(tmp_path)["cut"]


def test_apache_kafka_is_restarted_after_its_disk_has_failed(kafka, tmp_path):
    """Kafka does not always notice a single failed operation."""
    steps = one_after_another({"clock.jump": {"offset": "60s"}, "disk.eio": {"path": ".log", "count": 100}}, on="host(kafka-1)", hold="8s")
    done = ordeal(tmp_path, "run", *compose_file(tmp_path, kafka), *write_plan(tmp_path, steps), "--time", "25s", *LIGHT, timeout_s=900)
    assert done.returncode == 0 and "had exited" in healed(tmp_path)["disk.eio"], told(done)


def test_a_directory_of_the_user_is_only_read(image, tmp_path):
    target = compose_file(tmp_path, image, settings={"log.dirs": "/data"})
    project = json.loads(Path(target[-1]).read_text())
    for name, service in project["services"].items():
        (tmp_path / name).mkdir()
        (tmp_path / name).chmod(0o777)
        service["volumes"] = [f"./{name}:/data"]
    Path(target[-1]).write_text(json.dumps(project | {"version": "3.8"}))
    plan = write_plan(tmp_path, one_after_another({"node.amnesia": {}}, on="host(kafka-1)"), loss="minority")
    done = ordeal(tmp_path, "run", *target, *plan, "--time", "8s", "--allow-data-loss", *LIGHT)
    assert done.returncode == 0, told(done)
    assert not any((tmp_path / "kafka-1").iterdir())


def test_a_killed_harness_leaves_no_mount(image, tmp_path):
    plan = write_plan(tmp_path, one_after_another({"disk.stall": {"op": "write"}}, hold="5m"))
    kill_during_fault(start(tmp_path, "run", *compose_file(tmp_path, image), *plan, "--time", "5m", *LIGHT), tmp_path)
    until(lambda: not mounts_in(tmp_path), 60, "the removal of the mounts")
    assert "removed projects" in ordeal(tmp_path, "clean").stdout

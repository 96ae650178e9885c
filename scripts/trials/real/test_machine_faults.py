"""Trials with faults of power, disks, links, clocks, resources and administration."""

import json
import os
import re
import signal
import subprocess
from pathlib import Path

import apps
import pytest
from harness import events, ordeal, processes_of, row, start, told, until, until_driving, verdict

pytestmark = pytest.mark.cpus(0.5)
ALL_LOSE_POWER = "{time: 5s, workload: {name: log, rate: 500}, steps: [{when: 2s, do: node.power_cut, on: all, hold: 0s, required: true}]}"
TARGET = """
from ordeal.targets.ordeal import OrdealBroker

class Changed(OrdealBroker):
    {}

TARGET = Changed
"""
# Only the topic's segments lose their fsync, because a broker with a corrupt metadata store would refuse to start.
NO_FSYNC = """
#include <fnmatch.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd) {
  char link[64], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0 && fnmatch("*/t-*/*.log", path, 0) == 0) return 0;
  return syscall(SYS_fsync, fd);
}
int fdatasync(int fd) { return fsync(fd); }
"""


def run_plan(runs, text, *words, **environment):
    (runs / "plan.yaml").write_text(text)
    return ordeal(runs, "run", "--plan", str(runs / "plan.yaml"), *words, **environment)


def changed_target(runs, method):
    (runs / "changed.py").write_text(TARGET.format(method))
    return "--target", str(runs / "changed.py")


@pytest.mark.parametrize("technique", ["", pytest.param("fuse", marks=pytest.mark.long)])
def test_the_verdict_counts_what_a_power_failure_loses_from_the_page_cache(tmp_path, technique):
    done = run_plan(tmp_path, ALL_LOSE_POWER, "--durability", "page-cache", "--keep", ORDEAL_DISKS=technique)
    assert done.returncode == 0, told(done)
    found = verdict(tmp_path)
    assert row(found, "lost-write")["status"] == "allowed"
    assert re.search(r"acknowledged writes were lost when .* log.flush.interval.messages=1 would prevent this", found["sentence"])
    assert json.loads((tmp_path / "latest" / "trial.json").read_text())["disks"]
    assert (tmp_path / "latest" / "nodes" / "1" / "data" / "meta.properties").is_file()
    assert ordeal(tmp_path, "check", "latest", "--promise", "durable").returncode == 1


@pytest.mark.long
def test_a_broker_whose_fsync_does_nothing_fails_with_default_settings(tmp_path):
    library = tmp_path / "nosync.so"
    subprocess.run(["gcc", "-shared", "-fPIC", "-x", "c", "-", "-o", library], input=NO_FSYNC, text=True, check=True)
    method = f"def node(self, run, n): return super().node(run, n) | {{'env': {{'LD_PRELOAD': '{library}'}}}}"
    done = run_plan(tmp_path, ALL_LOSE_POWER, *changed_target(tmp_path, method))
    assert done.returncode == 1 and row(verdict(tmp_path), "lost-write")["status"] == "violated", told(done)
    assert run_plan(tmp_path, ALL_LOSE_POWER).returncode == 0


def test_a_data_directory_outside_the_run_is_rejected(tmp_path):
    (tmp_path / "mine").mkdir()
    method = f"def data(self, run, n): return run / '{tmp_path / 'mine'}'"
    done = run_plan(tmp_path, ALL_LOSE_POWER, *changed_target(tmp_path, method))
    assert done.returncode == 64 and "disk faults cannot use" in done.stderr, told(done)


@pytest.mark.long
def test_power_cuts_of_a_directory_that_the_broker_does_not_use_do_not_count(tmp_path):
    done = run_plan(tmp_path, ALL_LOSE_POWER, *changed_target(tmp_path, "def data(self, run, n): return run / 'nodes' / str(n) / 'unused'"))
    assert done.returncode == 2, told(done)
    assert any("has stored nothing" in event.get("why", "") for event in events(tmp_path))


@pytest.mark.long
@pytest.mark.parametrize("plan", ["power", "disks", "links", "gray-links", "clocks", "resources", "admin", "everything"])
def test_a_built_in_plan_passes(tmp_path, plan):
    done = ordeal(tmp_path, "run", "--plan", plan, "--time", "90s", "--rate", "1000", "--seed", "41")
    assert done.returncode == 0, told(done)
    assert not [event for event in events(tmp_path) if event["event"] == "fault.failed"]


@pytest.mark.long
def test_an_application_gets_power_link_and_clock_faults(tmp_path):
    faults = {"node.power_cut": {}, "net.loss": {"percent": 10}, "net.delay": {"by": "100ms"}, "clock.jump": {"offset": "-1h"}}
    steps = [
        {"when": f"{1 + 4 * n}s", "do": verb, "on": "one(app)", "params": params, "hold": "2s", "required": True}
        for n, (verb, params) in enumerate(faults.items())
    ]
    apps.passes(tmp_path, apps.python("transactional.py"), "exactly-once", steps=steps, time="20s")
    assert "stored nothing in ORDEAL_STATE_DIR" in (tmp_path / "latest" / "trial.json").read_text()


@pytest.mark.long
def test_an_application_is_checked_while_the_clocks_of_brokers_differ(tmp_path):
    jumps = [
        {"when": "0s", "do": "clock.jump", "on": node, "params": {"offset": offset}, "hold": "23s", "required": True}
        for node, offset in (("n1", "-3s"), ("n2", "3s"))
    ]
    steps = [*jumps, *apps.HALFWAY]
    apps.passes(tmp_path, apps.python("transactional.py"), "exactly-once", steps=steps)
    apps.fails(tmp_path, apps.python("loop.py", "--commit-first"), "at-least-once", "app-lost-input", "", steps=steps, settle_s=2)


@pytest.mark.long
@pytest.mark.parametrize(
    ("steps", "why"),
    [
        ("{do: proc.pause, on: clients, hold: 5s}, {when: 1s, do: clients.pause, hold: 1s, required: true}", "no producer is sending"),
        (
            "{do: proc.pause, on: n2, hold: 5s}, {when: 1s, do: disk.slow, on: all, params: {by: 1ms}, hold: 2s, required: true}",
            "seen on n2",
        ),
    ],
)
def test_a_fault_does_not_count_unless_it_affects_every_target(tmp_path, steps, why):
    done = run_plan(tmp_path, f"{{time: 7s, workload: {{name: log, rate: 500}}, steps: [{steps}]}}")
    assert done.returncode == 2, told(done)
    assert any(why in event.get("why", "") for event in events(tmp_path))


@pytest.mark.long
def test_the_benchmark_of_faults_measures_each_facility(tmp_path):
    done = ordeal(tmp_path, "bench", "faults", "--quick", "--preset", "dev", "--out", str(tmp_path / "found.json"))
    assert done.returncode == 0, told(done)
    found = json.loads((tmp_path / "found.json").read_text())["figures"]
    assert set(found) == {"plain", "links", "mount", "fuse"} and all(one["mb_per_s"]["median"] > 0 for one in found.values())


@pytest.mark.long
def test_a_broker_that_exits_late_is_restarted_although_the_next_fault_has_no_effect(tmp_path):
    """A broker may exit some time after a disk fault has healed. The test kills it in its place, during a fault that matches no file."""
    steps = [
        "{when: 1s, do: disk.slow, on: n2, params: {by: 10ms}, hold: 1s, required: true}",
        "{id: unmatched, when: 3s, do: disk.eio, on: n2, params: {path: no-such-file}, hold: 3s}",
    ]
    (tmp_path / "plan.yaml").write_text(f"{{time: 8s, workload: {{name: log, rate: 200}}, steps: [{', '.join(steps)}]}}")
    with start(tmp_path, "run", "--plan", str(tmp_path / "plan.yaml")) as trial:
        journal = until_driving(tmp_path) / "faults.jsonl"
        until(lambda: '"event":"fault.invoke","id":"unmatched"' in journal.read_text(), 60, "the second fault begins")
        (broker,) = (
            pid
            for pid in processes_of(tmp_path)
            if re.search(rb"^\S*ordeal-broker\0.*/nodes/2/", Path(f"/proc/{pid}/cmdline").read_bytes())
        )
        os.kill(broker, signal.SIGKILL)
        output = trial.communicate(timeout=300)[0]
    assert trial.returncode == 0, output
    assert sum(e["event"] == "node.start" and e["id"] == "n2" for e in events(tmp_path)) == 2

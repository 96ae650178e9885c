"""The files that commit 7ce1db7 read and stored still have the same meaning. They come from that commit and never change."""

import json
import shutil
from pathlib import Path

import pytest
from harness import ordeal, told

RELEASED = Path(__file__).parents[1] / "released-7ce1db7"
NAMED = {"repl.truncate_to_hw": "lost-write", "grp.accept_old_generation_commit": "fenced-commit", "disk.skip_crc": "corrupt-value"}


@pytest.mark.ci
@pytest.mark.parametrize("bug", NAMED)
def test_a_scenario_shows_its_violation_with_the_bug_and_none_without(tmp_path, bug):
    arguments = ("sim", "--scenario", str(RELEASED / f"{bug}.yaml"))
    off, on = ordeal(tmp_path, *arguments), ordeal(tmp_path, *arguments, "--mutate", bug, "--json")
    assert off.returncode == 0, told(off)
    assert on.returncode == 1 and json.loads(on.stdout.splitlines()[0])["named"] == NAMED[bug], told(on)


@pytest.mark.ci
@pytest.mark.parametrize(("plan", "kind"), [("zombie-leader", "net."), ("disks", "disk.")])
def test_a_plan_is_simulated(tmp_path, plan, kind):
    done = ordeal(tmp_path, "sim", "--seeds", "1", "--first", "1", "--plan", str(RELEASED / f"{plan}.yaml"), "--json")
    assert done.returncode == 0, told(done)
    assert any(name.startswith(kind) for name in json.loads(done.stdout.splitlines()[0])["fault_kinds"])


def test_a_stored_simulation_is_rendered_and_reproduces_its_violation(tmp_path):
    stored = shutil.copytree(RELEASED / "world", tmp_path / "world")
    done = ordeal(tmp_path, "report", str(stored))
    assert done.returncode == 0 and 'data-verdict="fail"' in (stored / "report.html").read_text(), told(done)
    again = json.loads(ordeal(tmp_path, "replay", str(stored), "--json").stdout)  # the digest differs, as in any other build
    assert again["exit"] == 1 and again["violations"][0]["property"] == "aborted-transaction-read"

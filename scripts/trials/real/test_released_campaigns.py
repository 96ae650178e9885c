"""The inventories and ledgers of the commit 5228d27d, and the plans that hunts of the commit ead52a54 wrote, keep their meaning.

Only Python writes these formats, so each commit's Python has written its files, with the programs of a later commit. The ledgers'
directory was renamed to /srv/runs, and their stored runs are left out. hosts.json is what that commit read from hosts.yaml. The shrunk
plans are the first candidates for the failed runs in real.tar.xz, and the other plans are those of a hunt's first five trials.
"""

import dataclasses
import json
import shutil
from pathlib import Path

import pytest
import yaml
from harness import ordeal, told

from ordeal.targets.ssh import inventory
from ordeal.trial import options, preflight

CAMPAIGNS, HUNT = Path(__file__).parents[1] / "released-5228d27d", Path(__file__).parents[1] / "released-ead52a54" / "hunt.tar.xz"


def test_an_inventory_names_the_same_hosts_and_commands():
    hosts = inventory.read(str(CAMPAIGNS / "hosts.yaml"))
    assert list(map(dataclasses.asdict, hosts)) == json.loads((CAMPAIGNS / "hosts.json").read_text())


@pytest.mark.parametrize(
    ("shards", "expected"),
    [
        ("simulations", {"exit": 1, "runs": 4, "passed": 3, "failed": 1, "missing": 0}),
        ("simulations/1", {"exit": 2, "runs": 2, "passed": 2, "missing_seeds": [3, 4]}),
        ("trials", {"exit": 2, "runs": 1, "unknown": 1, "missing": 0}),
    ],
)
def test_the_ledgers_of_a_soak_test_are_merged(tmp_path, shards, expected):
    done = ordeal(tmp_path, "merge", str(CAMPAIGNS / shards), "--json")
    assert expected.items() <= json.loads(done.stdout).items(), told(done)


def test_the_ledgers_of_simulations_show_their_trend(tmp_path):
    (commit,) = json.loads(ordeal(tmp_path, "trends", str(CAMPAIGNS / "simulations"), "--json").stdout)["commits"]
    assert (commit["commit"], commit["simulations"]["passed"], commit["findings"]) == ("5228d27d6a90", 3, {"aborted-transaction-read": 1})


@pytest.mark.parametrize("name", ["shrunk-defect", *(f"trial-{number}" for number in range(1, 6))])
def test_a_plan_of_a_hunt_selects_its_rounds_situations_and_settings(tmp_path, name):
    shutil.unpack_archive(HUNT, tmp_path)
    then = yaml.safe_load((file := tmp_path / f"{name}.yaml").read_text())
    preflight.check_plan(spec := options.of_command(f"./ordeal run --plan {file}"), file, watched=False)
    assert (spec.rounds, spec.situations, f"{spec.time_s:g}s") == (then["rounds"], then["situations"], then["time"])
    assert then.get("cluster", {}).get("config", {}).items() <= spec.settings.items()


def test_a_shrunk_plan_of_an_application_selects_its_step(tmp_path):
    shutil.unpack_archive(HUNT, tmp_path)
    file = tmp_path / "shrunk-steps.yaml"
    file.write_text(file.read_text().replace("/srv/runs", str(tmp_path)))
    spec = options.of_command(f"./ordeal run --app 'python loop.py --commit-first' --promise at-least-once --plan {file}")
    assert (spec.app["steps"], spec.app["folder"], spec.time_s) == (["Produce:kill-before"], str(tmp_path), 7)

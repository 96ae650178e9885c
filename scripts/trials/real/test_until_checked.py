"""Tests how `--until-checked` ends a trial."""

import json

import pytest
from harness import UNTIL_CHECKED, events, ordeal, row, told, verdict
from user_clusters import write_plan

LOG = ("run", "--workload", "log", "--rate", "50")


def test_a_trial_waits_for_its_steps_and_enough_random_faults(tmp_path):
    pause = {"do": "proc.pause", "on": "n1"}
    random = {"start": "3s", "every": "1s", "hold": "100ms", "choose": [pause]}
    plan = write_plan(tmp_path, [pause | {"when": "7s", "on": "n2", "hold": "1s", "id": "late"}], random=random, min_faults=3)
    done = ordeal(tmp_path, *LOG, *plan, *UNTIL_CHECKED, "poll-skip")
    assert done.returncode == 0 and "sufficient, and the plan is done" in done.stdout, told(done)
    healed = [event["id"] for event in events(tmp_path) if event["event"] == "fault.heal"]
    assert "late" in healed and len(healed) >= 3 and row(verdict(tmp_path), "poll-skip")["status"] == "held"
    trial = json.loads((tmp_path / "latest" / "trial.json").read_text())
    assert trial["time_s"] < trial["spec"]["time_s"] and not (tmp_path / "latest" / "sample").exists()


@pytest.mark.parametrize("name", ["aborted-read", "double-lock"])
@pytest.mark.ci
def test_a_property_without_evidence_makes_the_verdict_unknown(tmp_path, name):
    done = ordeal(tmp_path, *LOG, "--plan", "none", "--time", "3s", "--until-checked", f"lost-write,{name}")
    assert done.returncode == 2 and "ended while waiting for" in done.stdout, told(done)
    assert ordeal(tmp_path, "check", "latest").returncode == 2
    assert f"{name} was not checked" in verdict(tmp_path)["sentence"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["lost-writes"], "no property 'lost-writes'"),
        (["--scenario", "repl.truncate_to_hw"], "does not apply to a scenario"),
        (["--app", "true"], "not supported with --app"),
    ],
)
def test_bad_usage_starts_nothing(tmp_path, arguments, message):
    done = ordeal(tmp_path, "run", "--until-checked", *arguments)
    assert done.returncode == 64 and message in done.stderr and not list(tmp_path.iterdir()), told(done)

"""`ordeal compare` and `ordeal bisect` on real processes."""

import json

import pytest
from harness import ordeal, told

from ordeal import paths

BUG = "fetch.lso_inclusive"
FAULTY = f"--mutate {BUG}"


def run(runs, *arguments):
    done = ordeal(runs, *arguments, "--json", timeout_s=1200)
    found = json.loads(done.stdout)
    assert found["exit"] == done.returncode and "error" not in found, told(done)
    return found


@pytest.mark.long
def test_two_binaries_get_the_same_faults(tmp_path):
    binary = tmp_path / "other build"
    binary.write_text(f'#!/bin/sh\ntouch "$0.used"\nexec {paths.binary("ordeal-broker")} "$@"\n')
    binary.chmod(0o755)
    (tmp_path / "plan.yaml").write_text("steps: [{when: 1s, do: proc.pause, on: all, hold: 1s, required: true}]")
    common = ("--plan", str(tmp_path / "plan.yaml"), "--workload", "log", "--time", "4s", "--rate", "300", "--nodes", "1")
    found = run(tmp_path, "compare", "default", str(binary), *common, "--trials", "1")
    assert (found["result"], found["exit"], found["counted"]) == ("same", 0, 1), found
    assert binary.with_suffix(".used").exists()
    assert [side["availability"]["proc.pause"]["faults"] for side in found["sides"].values()] == [1, 1]


@pytest.mark.long
def test_a_planted_bug_fails_a_comparison_with_default_settings(tmp_path):
    found = run(tmp_path, "compare", "default", FAULTY, "--scenario", BUG)
    assert (found["result"], found["exit"], found["sides"]["A"]["failed"]) == ("worse", 1, 0), found


@pytest.mark.long
def test_a_scenario_that_never_reaches_its_situation_counts_for_neither_side(tmp_path):
    (tmp_path / "never.yaml").write_text("script: [send: {topic: t}, {wait: down(n2), within: 300ms, message: n2 dies}]")
    found = run(tmp_path, "compare", "default", "default", "--scenario", str(tmp_path / "never.yaml"), "--trials", "1")
    assert (found["exit"], found["counted"]) == (125, 0) and "n2 dies" in found["notes"][0], found


@pytest.mark.long
def test_bisect_finds_the_first_fixed_build(tmp_path):
    found = run(tmp_path, "bisect", FAULTY, "default", "ordeal", "--scenario", BUG)
    assert (found["first"], found["result"], found["exit"]) == (["default"], "better", 0), found

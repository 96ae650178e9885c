"""`ordeal compare` and `ordeal bisect` on real processes."""

import json
from pathlib import Path

import pytest
from harness import ordeal, told

from ordeal import paths
from ordeal.hunt import drafts, symptoms
from ordeal.hunt.shrinking import Result

BUG = "fetch.lso_inclusive"
FAULTY = f"--mutate {BUG}"


def run(runs, *arguments):
    done = ordeal(runs, *arguments, "--json", timeout_s=1200)
    found = json.loads(done.stdout)
    assert found["exit"] == done.returncode and "error" not in found, told(done)
    return found


def build_with_bug_in(program, directory):
    """Returns the broker of that build."""
    for name, options in (("ordeal-broker", f"--set ordeal.mutations={BUG}"), ("ordeal-sim", FAULTY)):
        (directory / name).write_text(f'#!/bin/sh\nexec {paths.binary(name)} "$@" {options * (name == program)}\n')
        (directory / name).chmod(0o755)
    return str(directory / "ordeal-broker")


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
    found = run(tmp_path, "compare", "default", FAULTY, "--scenario", BUG, "--testbed", "namespaces")
    assert (found["result"], found["exit"], found["sides"]["A"]["failed"], found["unit"]) == ("worse", 1, 0, "trial"), found


@pytest.mark.parametrize(("order", "code", "conclusion"), [(1, 0, "B fixes "), (-1, 1, "B introduces ")])
@pytest.mark.ci
def test_simulations_decide_between_two_mutations(tmp_path, order, code, conclusion):
    bug = "repl.truncate_to_hw"
    found = run(tmp_path, "compare", *[f"--mutate {bug}", "default"][::order], "--scenario", bug, "--seed", "1")
    assert (found["unit"], found["exit"]) == ("simulation", code), found
    assert found["conclusion"].startswith(conclusion) and "lost-write" in found["conclusion"]
    trials = [json.loads(file.read_text())["world"] for file in Path(found["directory"]).glob("b-*/trial.json")]
    assert trials == ["real"] * (code == 0)


@pytest.mark.long
def test_a_bug_that_only_the_real_broker_of_b_has_fails_although_simulations_decide_for_b(tmp_path):
    found = run(tmp_path, "compare", FAULTY, build_with_bug_in("ordeal-broker", tmp_path), "--scenario", BUG)
    assert (found["exit"], found["unit"], found["result"]) == (1, "simulation", "better") and found["trial_of_b"]["violated"], found


@pytest.mark.long
def test_equal_simulations_decide_nothing_and_the_plan_is_that_of_a_default_trial(tmp_path):
    done = ordeal(tmp_path, "compare", "default", FAULTY, "--trials", "1", "--json", timeout_s=1200)
    found = json.loads(done.stdout)
    assert found["unit"] == "trial" and "1 pair showed no clear difference" in done.stderr, told(done)
    assert json.loads(Path(found["pairs"][0]["A"]["run"], "trial.json").read_text())["plan"] == "situations"


@pytest.mark.long
@pytest.mark.parametrize("is_finding", [False, True])
def test_a_failed_trial_or_its_finding_is_the_case(tmp_path, is_finding):
    faulty, failed = "--mutate grp.expire_staged", tmp_path / "failed"
    (tmp_path / "plan.yaml").write_text("{situations: [expiry-of-staged-offset], rounds: [crash]}")
    done = ordeal(tmp_path, "run", *faulty.split(), "--plan", str(tmp_path / "plan.yaml"), "--fail-fast", "--out", str(failed))
    assert done.returncode == 1, told(done)
    case = drafts.write(Result(next(iter(symptoms.of(failed))), failed), tmp_path / "finding").parent if is_finding else failed
    done = ordeal(tmp_path, "compare", faulty, "default", "--case", str(case), "--trials", "1")
    (line,) = (line for line in done.stdout.splitlines() if line.startswith("  pair "))
    assert done.returncode == 0 and "A FAIL committed-offset-regression · B PASS" in line, told(done)
    assert "brokers up" not in done.stdout


@pytest.mark.long
def test_a_scenario_that_never_reaches_its_situation_counts_for_neither_side(tmp_path):
    (tmp_path / "never.yaml").write_text("script: [send: {topic: t}, {wait: down(n2), within: 300ms, message: n2 dies}]")
    found = run(tmp_path, "compare", "default", "default", "--scenario", str(tmp_path / "never.yaml"), "--trials", "1")
    assert (found["exit"], found["counted"]) == (125, 0) and "n2 dies" in found["notes"][0], found


@pytest.mark.long
def test_bisect_finds_the_first_fixed_build(tmp_path):
    found = run(tmp_path, "bisect", FAULTY, "default", "ordeal", "--scenario", BUG)
    assert (found["first"], found["result"], found["exit"]) == (["default"], "better", 0), found


@pytest.mark.long
def test_a_failed_simulation_of_b_counts_even_if_its_trials_pass(tmp_path):
    """B's simulator has a bug that its broker lacks, and one pair cannot decide."""
    found = run(tmp_path, "compare", "default", build_with_bug_in("ordeal-sim", tmp_path), "--scenario", BUG, "--trials", "1")
    assert (found["exit"], found["unit"], found["sides"]["B"]["failed"]) == (1, "trial", 0), found
    assert found["conclusion"].startswith("B failed a simulation.")


@pytest.mark.long
def test_the_scenario_of_kip_101_fails_every_trial_of_its_faulty_build(tmp_path):
    bug = "repl.truncate_to_hw"
    found = run(tmp_path, "compare", f"--mutate {bug}", "default", "--scenario", bug, "--testbed", "namespaces")
    assert (found["result"], found["exit"], found["sides"]["A"]["failed"]) == ("better", 0, found["counted"]), found

"""A scenario runs on real processes as it does in a simulation, or is rejected with the unsupported feature."""

import json

import pytest
from harness import ROOT, events, ordeal, row, told, verdict

PORTABLE_SCENARIO = str(ROOT / "scripts/trials/every_world.yaml")


def written(directory, text):
    (directory / "mine.yaml").write_text(text)
    return "--scenario", str(directory / "mine.yaml")


@pytest.mark.long
@pytest.mark.parametrize("client", ["native", pytest.param("librdkafka", marks=pytest.mark.long)])
def test_one_script_runs_in_a_simulation_and_on_real_processes(tmp_path, client):
    for arguments in (["sim"], ["run", "--client", client]):
        done = ordeal(tmp_path, *arguments, "--scenario", PORTABLE_SCENARIO)
        assert done.returncode == 0, told(done)
    healed = [one["kind"] for one in events(tmp_path) if one["event"] == "fault.heal" and one["verified"]]
    assert healed == ["net.message", "net.partition", "net.partition", "proc.kill", "net.reset"]
    assert row(verdict(tmp_path), "lost-commit")["status"] == "held"


@pytest.mark.long
def test_a_plan_waits_for_conditions(tmp_path):
    done = ordeal(tmp_path, "run", "--plan", str(ROOT / "scripts/trials/conditions.yaml"))
    assert done.returncode == 0, told(done)
    acted = [(one["event"], one["id"]) for one in events(tmp_path) if one["event"] in ("fault.begin", "fault.heal")]
    assert [step for event, step in acted if event == "fault.begin"] == ["cut", "out", "pause"]
    assert acted.index(("fault.heal", "cut")) < acted.index(("fault.begin", "pause"))


def test_a_known_bug_is_reproduced_by_its_script(tmp_path):
    done = ordeal(tmp_path, "corpus", "--real", "--bug", "fetch.lso_inclusive", "--json")
    real = json.loads(done.stdout)["real"]
    assert real["caught"] and "--scenario fetch.lso_inclusive" in real["again"], told(done)


@pytest.mark.long
@pytest.mark.parametrize(
    ("step", "more", "why"),
    [
        ("{wait: down(n2), within: 300ms, say: n2 dies}", [], "mine.yaml:1:32: wait: timed out waiting for: n2 dies"),
        pytest.param("{run: 1h}", ["--time", "2s"], "the script had not finished", marks=pytest.mark.long),
    ],
)
def test_a_script_that_does_not_end_is_unknown_also_when_checked_or_replayed(tmp_path, step, more, why):
    scenario = written(tmp_path, f"script: [run: 1s, {{pause: n1}}, {step}]")
    for arguments in (["run", *scenario, *more], ["check", "latest"], ["replay", "latest"]):
        done = ordeal(tmp_path, *arguments)
        assert done.returncode == 2 and why in verdict(tmp_path)["sentence"], told(done)
        (tmp_path / "mine.yaml").unlink(missing_ok=True)


@pytest.mark.parametrize(
    ("text", "more", "code", "message"),
    [
        ("script: [voters: {add: n1}, wait: ran() > 0]", [], 64, "needs ran()"),
        (
            "script: [wait: raft_term(n1) > 1]",
            ["--target", "kafka"],
            64,
            "mine.yaml:1:10: raft_term(): only Ordeal's own broker reports this",
        ),
        ("plan: {steps: [{do: net.message, params: {action: damage}}]}", [], 64, "messages cannot be corrupted on real processes"),
        (
            "plan: {steps: [{do: proc.kill, on: n1, when: {condition: ran() > 0}}]}",
            [],
            64,
            "step s1: ran(): this is only observable in a simulation",
        ),
        ("script: [kil: n1]", [], 64, "mine.yaml:1:10"),
        ("workload: {rat: 1}", [], 64, "rat"),
        ("script: [run: 1s]", ["--nodes", "5"], 64, "--nodes: this is set by the scenario"),
        ("script: [run: 1s]", ["--target", "compose"], 64, "--target ordeal-containers"),
        ("script: [send: {topic: other}]", [], 3, "mine.yaml:1:10: send: other-0 is not a partition"),
    ],
)
def test_an_unsupported_scenario_is_reported_and_gets_no_verdict(tmp_path, text, more, code, message):
    done = ordeal(tmp_path, "run", *written(tmp_path, text), *more)
    assert done.returncode == code and message in done.stdout + done.stderr, told(done)
    assert not list(tmp_path.glob("*/verdict.json"))
    assert code == 3 or not list(tmp_path.glob("*/faults.jsonl"))


@pytest.mark.parametrize(
    ("target", "message"),
    [
        pytest.param("kafka", "step s1: elr(): only Ordeal's own broker reports this", marks=pytest.mark.ci),
        ("compose", "conditions are not supported with --target compose"),
    ],
)
def test_a_plan_whose_condition_cannot_be_observed_is_rejected(tmp_path, target, message):
    (tmp_path / "mine.yaml").write_text("steps: [{do: proc.kill, on: n1, until: {condition: size(elr(t/0)) > 0}}]")
    done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "mine.yaml"), "--target", target)
    assert done.returncode == 64 and message in done.stdout + done.stderr and not list(tmp_path.glob("*/faults.jsonl")), told(done)


@pytest.mark.long
def test_a_scenario_with_a_plan_and_a_pipeline(tmp_path):
    text = "{time: 6s, workload: {eos: {}}, plan: {min_faults: 1, steps: [{when: 2s, do: proc.kill, on: 'followers(t/0)[0]', hold: 1s}]}}"
    done = ordeal(tmp_path, "run", *written(tmp_path, text))
    assert done.returncode == 0 and verdict(tmp_path)["counts"]["pipeline"]["inputs_done"] > 0, told(done)

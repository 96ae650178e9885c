"""A simulation applies the settings of its plan or rejects them, and does not pass without a fault unless that was requested."""

import json
import subprocess

import administration
import pytest
from harness import ordeal, told

from ordeal import paths
from ordeal.config import plans

KILL = "steps: [{when: 1s, do: proc.kill, on: n1, hold: 1s, required: True}]\n"
SHORT = ("--plain", "--time", "3s", "--seeds", "1")


def simulator(tmp_path, text, *arguments, option="--plan"):
    (tmp_path / "p.yaml").write_text(text)
    command = [paths.binary("ordeal-sim"), option, "p.yaml", *arguments, "--json"]
    return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)


def test_the_settings_of_a_plan_are_applied_and_the_command_line_overrides_them(tmp_path):
    text = KILL + "seed: 9\ntime: 7s\ncluster: {nodes: 5, rf: 4, min_isr: 3, durability: page-cache, config: {num.partitions: 2}}\n"
    text += "workload: {name: eos, order: at-least-once, protocol: consumer, partitions: 3, rate: 20, acks: 1}"
    world = json.loads(simulator(tmp_path, text, "--show-world").stdout)
    assert (world["seed"], world["time"], world["cluster"]["nodes"]) == (9, "7s", 5)
    assert world["cluster"]["set"] == {"min.insync.replicas": "3", "num.partitions": "2", "log.flush.interval.messages": str(2**63 - 1)}
    load = world["workload"]
    assert (load["rate"], load["acks"], load["idempotence"]) == (20, 1, False)
    assert load["eos"] == {"order": "at-least-once", "protocol": "consumer"}
    assert {(topic["partitions"], topic["replication"]) for topic in load["topics"]} == {(3, 4)}
    world = json.loads(simulator(tmp_path, text, "--show-world", "--seed", "2", "--nodes", "4", "--set", "num.partitions=8").stdout)
    assert (world["seed"], world["cluster"]["nodes"], world["cluster"]["set"]["num.partitions"]) == (2, 4, "8")


@pytest.mark.long
def test_a_simulation_adds_partitions_and_removes_a_broker(tmp_path):
    (tmp_path / "p.yaml").write_text(administration.PLAN)
    done = ordeal(
        tmp_path, "sim", "5", "--plan", str(tmp_path / "p.yaml"), "--plain", "--time", "8s", "--keep", "--out", str(tmp_path / "o")
    )
    assert done.returncode == 0, told(done)
    run = next((tmp_path / "o").rglob("faults.jsonl")).parent
    administration.check_removal(run)
    assert json.loads((run / "verdict.json").read_text())["counts"]["partitions_drained"] == 4


def test_every_built_in_plan_but_those_of_programs_situations_and_zookeeper_can_be_simulated():
    for name in set(plans.names()) - {"app", "app-commits", "app-steps", "client-threads", "search", "situations", "zookeeper"}:
        done = subprocess.run([paths.binary("ordeal-sim"), "--plan", name, "--show-world"], capture_output=True, text=True)
        assert done.returncode == 0, told(done)


@pytest.mark.parametrize(
    ("option", "text", "arguments", "message"),
    [
        ("--plan", "app: {command: x}", (), "p.yaml:1:1: app: it is not supported in a simulation"),
        ("--plan", "situations: [all]", (), "p.yaml:1:1: situations: it is not supported in a simulation"),
        ("--plan", "promises: durable", (), "p.yaml:1:1: promises: it is not supported in a simulation"),
        ("--plan", "workload:\n  client: java", (), "p.yaml:2:3: workload.client: it is not supported in a simulation"),
        ("--plan", "workload:\n  name: full", (), "p.yaml:2:3: workload.name: the simulator has no workload 'full'"),
        ("--plan", "workload:\n  rat: 5", (), "p.yaml:2:3: workload: unknown field 'rat' (did you mean rate?)"),
        ("--plan", "workload: {name: eos,\n  batch_max: 0}", (), "p.yaml:2:3: workload: eos: batch_max must be between"),
        ("--plan", "cluster: {config: {\n  num.partition: 1}}", (), "p.yaml:2:3: "),
        ("--plan", "cluster:\n  rf: 4", (), "p.yaml:2:3: cluster.rf: the cluster has only 3 brokers"),
        ("--plan", "random: {every: 1ms, hold: 0s, choose: [{do: clients.pause}]}", ("--time", "24h"), "more than 100,000 steps"),
        ("--scenario", "workload:\n  rat: 5", (), "p.yaml:2:3: workload: unknown field 'rat' (did you mean rate?)"),
        ("--scenario", "script: [run: 1s]", ("--nodes", "5"), "--nodes has no effect with --scenario"),
    ],
)
def test_settings_that_a_simulation_would_ignore_are_rejected(tmp_path, option, text, arguments, message):
    done = simulator(tmp_path, text, *arguments, option=option)
    assert done.returncode == 64 and message in done.stderr and done.stderr.count("\n") == 1, told(done)


@pytest.mark.parametrize(
    ("option", "text", "arguments", "code", "has_faults"),
    [
        ("--plan", KILL, SHORT, 0, True),
        ("--plan", "name: defaults", SHORT, 0, True),
        ("--plan", "steps: [{when: 1h, do: proc.kill, on: n1}]", SHORT, 2, False),
        ("--plan", "min_faults: 0", SHORT, 0, False),
        ("--scenario", "{time: 3s, plan: {random: {start: 1s, choose: [{do: proc.kill, on: n1, hold: 1s}]}}}", (), 0, True),
        ("--scenario", "{time: 2s, plan: {steps: [{when: 1h, do: proc.kill, on: n1}]}}", (), 2, False),
    ],
)
def test_a_simulation_without_a_fault_passes_only_on_request(tmp_path, option, text, arguments, code, has_faults):
    done = simulator(tmp_path, text, *arguments, option=option)
    assert (done.returncode, json.loads(done.stdout)["faults"] > 0) == (code, has_faults), told(done)


def test_a_generated_simulation_that_is_too_short_for_a_fault_is_unknown():
    done = subprocess.run([paths.binary("ordeal-sim"), "--seed", "1", "--time", "150ms", "--focus", "A"], capture_output=True, text=True)
    assert done.returncode == 2 and "0 faults took effect, but the plan requires at least 1" in done.stdout, told(done)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("1", "--plan", "{}"), "p.yaml:2:10: steps[0].do: 'proc.kil' is unknown"),
        (("--nodes", "8", "--seeds", "1"), "ordeal: --nodes must be from 1 to 7"),
    ],
)
def test_sim_reports_the_cause_of_a_usage_error(tmp_path, arguments, message):
    (tmp_path / "p.yaml").write_text("steps:\n  - {do: proc.kil, on: n1}\n")
    done = ordeal(tmp_path, "sim", *(argument.format(tmp_path / "p.yaml") for argument in arguments))
    assert done.returncode == 64 and message in done.stderr, told(done)

"""A trial runs with exactly what its plan states, or the plan is rejected with its file, line and cause."""

import json
import os
import re

import pytest
from test_cli import trial

from ordeal import layout, paths
from ordeal.commands import run
from ordeal.config import plans
from ordeal.errors import USAGE, OrdealError
from ordeal.targets.ordeal import OrdealBroker
from ordeal.trial import options, preflight

KILL = "steps: [{when: 1h, do: proc.kill, on: n1}]\n"


@pytest.fixture
def resolve(tmp_path, monkeypatch):
    """Returns a function that resolves a plan, and checks it with the real programs as a trial does before it starts."""
    assert paths.binary("ordeal-workload")
    monkeypatch.chdir(tmp_path)

    def resolved(content, *arguments, option="--plan"):
        (tmp_path / "p.yaml").write_bytes(content if isinstance(content, bytes) else content.encode())
        spec = options.resolve(run.parser().parse_args([option, "p.yaml", *arguments]))
        (tmp_path / "stored.yaml").write_text(spec.plan_text)
        preflight.check_plan(spec, tmp_path / "stored.yaml", watched=False)
        preflight.check_workload(spec, layout.write_workload(spec, "r", 1, tmp_path, "127.0.0.1:9092"))
        return spec

    return resolved


def faults_of(text):
    fields = plans.parse(text.encode(), "plan").fields
    return fields["steps"], fields.get("random")


def test_settings_reach_the_trial_as_stated(resolve):
    spec = resolve(
        'time: 1m30s\nworkload: {idempotence: "false", producers: 010, librdkafka: {a: 1.10}}\n'
        "cluster: {nodes: 5, config: {min.insync.replicas: 3, log.cleaner.min.cleanable.ratio: 0.50}}"
    )
    assert (spec.time_s, spec.nodes, spec.min_isr, spec.idempotence, spec.producers) == (90, 5, 3, False, 10)
    assert spec.settings["log.cleaner.min.cleanable.ratio"] == "0.50" and spec.workload_extra == {"librdkafka": {"a": "1.10"}}


def test_a_program_gets_its_texts_as_written_also_from_the_stored_plan(resolve):
    spec = resolve("app: {command: true, group: 007, ordered: No, instances: 3, env: {A: 1.10, B: 01234, C: NO, D: 12:30, E: , F: 😀}}")
    assert spec.app["env"] == {"A": "1.10", "B": "01234", "C": "NO", "D": "12:30", "E": None, "F": "😀"}
    assert [spec.app[key] for key in ("command", "group", "ordered", "instances")] == ["true", "007", False, 3]
    assert options.resolve(run.parser().parse_args(["--plan", "stored.yaml"])).app == spec.app


@pytest.mark.parametrize(
    ("text", "arguments", "default", "min_faults"),
    [
        ("app: {command: x}", (), "app-steps", 1),
        ("name: x", ("--app", "x"), "app-steps", 1),
        ("name: x", ("--app", "x", "--app-oracle", "baseline"), "app", 1),
        ("cluster: {nodes: 5}", (), "mixed", 2),
        ("min_faults: 4", (), "mixed", 4),
        ("name: x", ("--target", "external"), "clients", 2),
        ("app: {command: x}\nmin_faults: 0", (), "none", 0),
        ("steps: []", (), "none", 0),
    ],
)
def test_a_plan_without_faults_gets_the_default_ones_unless_it_requests_none(resolve, text, arguments, default, min_faults):
    spec = resolve(text, *arguments)
    assert faults_of(spec.plan_text) == faults_of(plans.read(default).text) and spec.min_faults == min_faults


def test_trial_json_requires_a_fault_of_a_plan_whose_steps_come_too_late(tmp_path):
    (tmp_path / "late.yaml").write_text(KILL)
    trial(tmp_path, "--plan", str(tmp_path / "late.yaml"))
    assert json.loads((tmp_path / "latest" / "trial.json").read_text())["min_faults"] == 1


def test_a_plan_is_read_from_a_pipe_and_as_utf_16():
    read_end, write_end = os.pipe()
    os.write(write_end, "name: café\r\n".encode("utf-16"))
    os.close(write_end)
    with open(read_end) as pipe:
        assert plans.read(f"/dev/fd/{pipe.fileno()}").text == "name: café\n"


@pytest.mark.parametrize(
    ("content", "arguments", "message"),
    [
        ("cluster:\n  node: 5", (), "p.yaml:2:3: cluster: unknown key 'node' (did you mean nodes?)"),
        (b"name: x\n# caf\xe9", (), "p.yaml:2: the file is not UTF-8"),
        ("workload:\n  rat: 5", (), "p.yaml:2:3: the workload log has no field 'rat'; did you mean rate?"),
        ("workload: {name: eos,\n  crash_evry_s: 5}", (), "p.yaml:2:3: the workload eos has no field 'crash_evry_s'; did you mean crash_"),
        ("workload: {name: eos,\n  batch_max: many}", (), "p.yaml:2:3: workload: eos: batch_max must be a number"),
        ("workload: {name: full,\n  batch_max: 0}", (), "p.yaml:2:3: workload: eos: batch_max must be between"),
        ("workload:\n  linger_ms: 0.5", (), "p.yaml:2:3: workload: linger_ms must be an integer"),
        ("workload:\n  name: eso", (), "p.yaml:2:3: workload.name: 'eso' is unknown; did you mean eos?"),
        ("workload:\n  eos: {}", (), "p.yaml:2:3: workload.eos: the workload is log; write `name: eos`"),
        ("workload:\n  workers: 3", (), "p.yaml:2:3: workload.workers: the workload log has no workers"),
        ("workload: {client: native,\n  librdkafka: {a: b}}", (), "p.yaml:2:3: workload.librdkafka: the client is native"),
        ("promises: durabel", (), "p.yaml:1:1: promises: 'durabel' is unknown; did you mean durable?"),
        ("cluster:\n  rf: 4", (), "p.yaml:2:3: cluster.rf: --rf 4: there are 3 brokers"),
        ("app:\n  comand: x", (), "p.yaml:2:3: app: there is no field 'comand'; did you mean command?"),
        ("app: {command: x, env: {\n  A: [1]}}", (), "p.yaml:2:3: app.env.A: a string"),
        ("app: {command: x, sink: {command: y,\n  topic: z}}", (), "p.yaml:2:3: app.sink.topic: a sink has no topic"),
        ("random: {every: 1ms, hold: 0s, choose: [{do: proc.pause, on: n1}]}", ("--time", "24h"), "plan p: random: more than 100,000"),
        (KILL, ("--set", "a=1\nb=2"), "--set: a setting cannot contain a line break"),
    ],
)
def test_a_mistake_is_one_sentence_with_its_position(resolve, content, arguments, message):
    with pytest.raises(OrdealError, match=f"^{re.escape(message)}[^\n]*$") as caught:
        resolve(content, *arguments)
    assert caught.value.code == USAGE


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("workload:\n  rat: 1", "p.yaml:2:3: workload: unknown field 'rat'"),
        ("cluster: {set: {\n  min.insync.replicas: many}}", "p.yaml:2:3: min.insync.replicas: an integer"),
    ],
)
def test_a_mistake_in_a_scenario_has_its_position(resolve, text, message):
    with pytest.raises(OrdealError, match=re.escape(message)):
        resolve(text, option="--scenario")


def test_a_rejected_broker_setting_has_its_position(resolve, tmp_path):
    spec = resolve("cluster:\n  config:\n    log.segment.byte: 1")
    with pytest.raises(OrdealError) as caught:
        preflight.prepare_brokers(spec, OrdealBroker(spec), tmp_path)
    assert caught.value.detail.startswith("p.yaml:3:5: ") and "did you mean 'log.segment.bytes'" in caught.value.detail


@pytest.mark.parametrize(("path", "message"), [("/dev/zero", "larger than the limit of 1 MiB"), ("/", "cannot be read: Is a directory")])
def test_a_file_that_is_not_a_plan_is_rejected(path, message):
    with pytest.raises(OrdealError, match=message):
        plans.read(path)


def test_every_client_host_of_the_log_workload_has_a_producer(resolve):
    assert resolve("workload: {name: log, producers: 1}").clients == 1
    with pytest.raises(OrdealError, match="each of the 2 client hosts needs a producer"):
        resolve("workload: {name: log, producers: 1, clients: 2}")

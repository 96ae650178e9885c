"""Tests how a user's application is declared, matched and checked, on synthetic logs."""

import base64
import json
import socket
import venv
from dataclasses import replace

import pytest
from app_recording import DECLARED, ID, Recording, explanation, violated

from ordeal.app.checking.assessment import Assessment
from ordeal.app.checking.copy_checks import CheckedCopy
from ordeal.app.checking.disruptions import Disruptions
from ordeal.app.declared import matching
from ordeal.app.declared.declaration import SINK, App, Destination, Source
from ordeal.app.declared.flags import ALIASES
from ordeal.app.declared.user_code import Hooks
from ordeal.app.logs import Batch, Record
from ordeal.app.recorded import stored
from ordeal.app.running.drain import Drain
from ordeal.app.running.pacing import Pacer
from ordeal.app.running.topic_feed import TopicFeed
from ordeal.app.running.warmup import Warmup
from ordeal.commands import run
from ordeal.errors import USAGE, OrdealError
from ordeal.trial import options


def test_transactions_with_an_aborted_attempt_are_exactly_once():
    recording = Recording(4)
    recording.transaction([0, 1], 2)
    recording.transaction([2, 3], 4, "abort")
    recording.transaction([2, 3], 4, producer=2)
    assert recording.assess("exactly-once").verdict == "pass"
    assert recording.assess().upheld == ["exactly-once", "at-least-once", "at-most-once"]


def test_a_loss_is_reported_with_its_time_its_fault_and_its_cause():
    recording = Recording(3)
    recording.commit(2)
    moment = recording.now * 10**6
    recording.commit(3)
    recording.output(2)
    kill = {"id": "r1", "kind": "proc.kill", "targets": "c102", "verified": True, "begin_ns": moment + 10**7, "heal_ns": moment + 10**9}
    found = recording.assess("at-least-once", [kill])
    assert violated(found) == {"app-lost-input": 2}
    for text in ("the group committed offset 2 at 00:01.500", "instance 2 killed at 00:01.510", "offsets are committed before the output"):
        assert text in explanation(found)
    assert recording.assess("at-most-once").verdict == "pass"


def test_continuing_after_an_abort_is_reported_as_the_cause_of_a_loss():
    recording = Recording(3)
    recording.transaction([0, 1], 2, "abort")
    recording.transaction([2], 3)
    assert "continued without writing it again" in explanation(recording.assess("exactly-once"))


def test_duplicates_violate_only_the_guarantees_that_forbid_them():
    recording = Recording(3)
    recording.output(0, 2, 1, 2, producer=1)  # the write of 1 failed, and both were retried
    recording.commit(3)
    assert recording.assess("at-least-once").verdict == "pass"
    assert violated(recording.assess("exactly-once")) == {"app-doubled-output": 1, "app-output-without-commit": 3}
    assert "strongest guarantee that the application upheld is at-least-once," in recording.assess().sentence()


def test_loss_together_with_duplicates_violates_every_guarantee():
    recording = Recording(3)
    recording.output(0, 0, 2)
    recording.commit(3)
    assert violated(recording.assess()) == {"app-lost-input": 1, "app-doubled-output": 1}


def test_offsets_outside_of_the_transaction_are_not_exactly_once_although_nothing_is_duplicated():
    recording = Recording(1)
    recording.output(0, producer=1, transactional=True)
    recording.end(1, "commit")
    recording.commit(1)
    assert "its offset was committed outside" in explanation(recording.assess("exactly-once"))


def test_committing_the_last_offset_instead_of_the_next_is_found():
    recording = Recording(2)
    recording.transaction([0, 1], 1)
    assert violated(recording.assess("exactly-once")) == {"app-output-without-commit": 1}


def test_an_output_of_an_aborted_input_names_the_isolation_level():
    recording = Recording(1)
    recording.input(0, aborted=True)
    recording.output(0, aborted_input=True, producer=1, transactional=True)
    recording.transaction([0], 3)
    assert "isolation.level" in explanation(recording.assess("exactly-once"))
    assert recording.assess("at-least-once").verdict == "pass"


def test_order_is_checked_but_a_zombie_that_committed_first_may_write_late():
    recording = Recording(3)
    recording.commit(3)
    recording.output(1, 2, producer=2)
    recording.output(0, producer=1)
    assert violated(recording.assess("at-least-once")) == {"app-key-order": 2}
    assert recording.assess("at-least-once", ordered=False).verdict == "pass"
    assert recording.assess("at-most-once").verdict == "pass"
    alone = Recording(2)
    alone.output(1, 0, producer=1)
    alone.commit(2)
    assert "sent them in this order" in explanation(alone.assess("at-most-once"))


def test_effectively_once_is_checked_in_the_sink():
    recording = Recording(2, outputs=[DECLARED, replace(DECLARED, topic=SINK, command="rows")])
    recording.output(0, 1, 1)
    recording.commit(2)
    recording.rows = [b"%d" % ID(0), b"%d" % ID(1)]
    assert recording.assess().promise == "effectively-once"
    recording.rows.append(recording.rows[0])
    assert violated(recording.assess("effectively-once")) == {"app-doubled-in-sink": 1}


def test_filters_and_several_outputs_follow_the_expectation():
    recording = Recording(3, outputs=[replace(DECLARED, expect="2 if amount else 0")])
    recording.output(1, 1, 2, 2)
    recording.commit(3)
    assert recording.assess().upheld == ["at-least-once", "at-most-once"]
    recording.output(0)
    assert "although none is expected" in recording.assess().sentence()


def test_a_join_needs_an_output_only_when_all_its_parts_were_written():
    recording = Recording(3, inputs=[Source(), Source("right")], joined=True)
    recording.commit(0, "right")
    recording.input(0, "right")
    recording.input(1, "right")
    recording.output(1)
    recording.commit(3)
    recording.commit(2, "right")
    assert violated(recording.assess("at-least-once")) == {"app-lost-input": 1}


@pytest.mark.parametrize("why", ["open", "unmatched", "held back", "filter", "cluster"])
def test_undecidable_evidence_is_unknown(why):
    recording = Recording(2, outputs=[replace(DECLARED, expect="(0, 1)" if why == "filter" else "1")])
    recording.output(0 if why == "held back" else 1)
    if why == "open":
        recording.output(0, producer=1, transactional=True)
    if why == "unmatched":
        recording.batch("app-out", None, b"something else")
    recording.commit(2)
    found = recording.assess("at-least-once", cluster_doubts=["the cluster lost records"] * (why == "cluster"))
    assert (found.verdict, violated(found)) == ("unknown", {})


def test_no_output_is_required_before_the_first_commit():
    recording = Recording(4)
    recording.logs.commits.clear()
    recording.output(2, 3)
    recording.commit(3)
    recording.commit(4)
    assert recording.assess("at-least-once").verdict == "pass"


@pytest.mark.parametrize(("unhealthy", "verdict"), [("", "fail"), ("n1 is down", "unknown")])
def test_an_application_that_only_repeats_itself_has_not_recovered(unhealthy, verdict):
    recording = Recording(2)
    drain, now = Drain(recording.app, 0), 0
    while not drain.is_finished(recording.evidence(), set(), now):
        recording.output(0)
        now += 10
    assert now == recording.app.patience_s + 10
    drain.conclude(evidence := recording.evidence(), unhealthy)
    assert recording.assess("at-least-once", recovery=evidence.recovery, doubts=evidence.doubts).verdict == verdict


def test_an_application_of_several_stages_gets_the_full_recovery_timeout_for_missing_outputs():
    recording = Recording(1)
    recording.commit(1)
    drain = Drain(recording.app, 0)
    assert not drain.is_finished(recording.evidence(), set(), 0)
    assert drain.is_finished(recording.evidence(), set(), 2)
    recording.commit(5, "repartition")
    assert not drain.is_finished(recording.evidence(), set(), 2)


def test_periodic_commits_are_reported():
    recording = Recording(12)
    recording.output(0, 0, *range(1, 12))
    for offset in range(1, 13):
        recording.now += 4900
        recording.commit(offset)
    assert "every 5.0 s, which suggests automatic commits" in explanation(recording.assess("at-most-once"))


def test_evidence_is_read_as_it_was_written_and_corruption_is_reported(tmp_path):
    recording = Recording(3)
    recording.output(0, 0, 2)
    recording.commit(3)
    (tmp_path / "app").mkdir()
    stored.write(replace(recording.evidence(), settle_s=1), tmp_path)
    assert violated(Assessment([CheckedCopy(stored.read(tmp_path), Disruptions({}, []))], False)) == violated(recording.assess())
    (tmp_path / "app" / "evidence.json").write_text('{"schema": 1, "inputs": [3]}')
    with pytest.raises(OrdealError, match=r"evidence\.json cannot be read"):
        stored.read(tmp_path)


def warmup_recording(outputs_of):
    recording = Recording(1100, group="", outputs=[Destination()])
    for serial in range(1100):
        recording.output(*[serial] * outputs_of(serial))
    recording.commit(1100)
    return recording, Warmup(recording.collector)


def test_undeclared_settings_are_inferred():
    recording, warmup = warmup_recording(lambda serial: 3 if serial < 50 else 2)  # the first rebalance repeated some
    assert warmup.poll(recording.logs, 10**9, False)
    assert (recording.app.group, recording.app.outputs[0].match, recording.app.outputs[0].expect) == ("g", "json:order", "2")
    assert len(warmup.proposed) == 2


def test_numbers_of_outputs_that_no_content_decides_are_watched_to_the_end_or_must_be_declared():
    recording, warmup = warmup_recording(lambda serial: serial % 3 % 2)
    assert not warmup.poll(recording.logs, 10**9, False)
    assert warmup.poll(recording.logs, 10**9, True) and recording.app.outputs[0].expect == "(0, 1)"
    recording, warmup = warmup_recording(lambda serial: 1 + serial % 3 % 2)
    with pytest.raises(OrdealError, match="666 inputs have 1, 334 inputs have 2"):
        warmup.poll(recording.logs, 10**9, True)


@pytest.mark.parametrize(
    ("how", "key", "value", "headers"),
    [
        ("key", b"%d" % ID(5), None, {}),
        ("key", ID(5).to_bytes(8), None, {}),
        ("value", None, b"\xffORDER-%d at 1798239355000" % ID(5), {}),
        ("header:from", None, None, {"from": b"%d" % ID(5)}),
        ("json:a.b", None, b'{"a": {"b": "%d"}, "c": %d}' % (ID(5), ID(6)), {}),
        (r"regex:of=(\d+)", None, b"after=%d of=%d" % (ID(4), ID(5)), {}),
        ("python:mine.py", None, (b"%d" % ID(5))[::-1], {}),
    ],
)
def test_each_match_method_finds_the_input_id(tmp_path, how, key, value, headers):
    (tmp_path / "mine.py").write_text("def match(record):\n    return record.value[::-1]\n")
    match = matching.matcher(how, Hooks(tmp_path))
    assert match(Record(Batch("t"), 0, key, value, sum(headers.items(), ()))) == [ID(5)]
    assert match(Record(Batch("t"), 0, b"k", b"[" * 100_000 + b"%d" % (ID(5) + 1))) is None


def test_the_feed_has_every_amount_and_some_aborted_inputs(tmp_path):
    TopicFeed(App(rate=101), tmp_path / "feed").keep_ahead(0)
    rows = [json.loads(line) for line in (tmp_path / "feed").read_text().splitlines()]
    values = [json.loads(base64.b64decode(row["value"])) for row in rows if not row["aborted"]]
    assert {value["amount"] for value in values[:1000]} == set(range(1000))
    assert sum(row["aborted"] for row in rows) == 9


def spec_of(tmp_path, section, *arguments):
    (tmp_path / "plan.yaml").write_text(f"app: {section}")
    return options.resolve(run.parser().parse_args(["--plan", str(tmp_path / "plan.yaml"), *arguments]))


def test_an_alias_means_the_same_as_the_released_key(tmp_path):
    (tmp_path / "sub").mkdir()
    values = {"folder": "sub", "promise": "at-most-once", "spare": 3, "aborted": False, "start_s": 4, "settle_s": 5, "patience_s": 6}
    released = spec_of(tmp_path, json.dumps(values), "--app", "a").app
    assert spec_of(tmp_path, json.dumps({alias: values[key] for alias, key in ALIASES.items()}), "--app", "a").app == released
    assert (released["folder"], released["patience_s"]) == (str(tmp_path / "sub"), 6)


def test_the_command_line_overrides_the_plan_and_other_guarantee_sets_apply_to_the_cluster(tmp_path):
    spec = spec_of(tmp_path, "{command: a, rate: 5, promise: at-most-once}", "--rate", "9", "--app-match", "key", "--promise", "durable")
    app = App.of(spec.app)
    assert (app.rate, app.promise, app.folder, app.inputs[0].key) == (9, "at-most-once", str(tmp_path), "{id}")
    assert (spec.promises, spec.rate) == ("durable", 30)
    assert spec_of(tmp_path, "{command: a}", "--promise", "exactly-once").promises == "declared"
    assert options.resolve(run.parser().parse_args(["--promise", "exactly-once"])).promises == "exactly-once"


def test_any_key_can_be_set_on_the_command_line(tmp_path):
    settings = ("start_timeout_s=7", "ordered=false", "env.B=2", "group=12", "services.db=localhost:5432")
    app = App.of(spec_of(tmp_path, "{command: a, start_s: 1, env: {A: x}}", *(f"--app-set={one}" for one in settings)).app)
    assert (app.start_s, app.ordered, app.env, app.group) == (7, False, {"A": "x", "B": "2"}, "12")
    assert app.services == {"db": "127.0.0.1:5432"}
    for setting, message in (("keys", "KEY=VALUE is expected"), ("kyes=3", "did you mean keys"), ("keys=many", "an integer")):
        with pytest.raises(OrdealError, match=message):
            spec_of(tmp_path, "{command: a}", "--app-set", setting)


def test_only_a_default_rate_adapts_and_only_default_faults_reach_the_services(tmp_path):
    section = "{command: a, services: {cache: 'localhost:25', db: {command: b, port: 1}}}"
    spec = spec_of(tmp_path, section, "--app-oracle", "baseline")  # the plan is then `app`
    assert spec.app["adaptive_rate"] and [step["on"] for step in json.loads(spec.plan_text)["steps"]][-1] == "c202"
    spec = spec_of(tmp_path, section + "\nsteps: []", "--rate", "5")
    assert not spec.app["adaptive_rate"] and not spec.faults


def test_hooks_can_use_the_libraries_of_another_interpreter(tmp_path):
    venv.create(tmp_path / "own")
    (next(tmp_path.glob("own/lib/*/site-packages")) / "codec.py").write_text("def decode(data): return int(data[::-1])")
    (tmp_path / "hooks.py").write_text("import codec\ndef match(r): print('noise'); return codec.decode(r.value) if r.value else codec")
    with pytest.raises(OrdealError, match="No module named 'codec'") as missing:
        matching.matcher("python:hooks.py", Hooks(tmp_path))
    assert "--app-python" in missing.value.hint
    match = matching.matcher("python:hooks.py", Hooks(tmp_path, "own/bin/python"))
    with pytest.raises(OrdealError, match="the result contains a module"):
        match(Record(Batch("t"), 0, None, None))
    assert match(Record(Batch("t"), 0, None, (b"%d" % ID(5))[::-1])) == [ID(5)]


@pytest.mark.parametrize(("per_second", "rate"), [(5, 2), (20, 20)])
def test_the_rate_is_lowered_only_for_an_application_that_falls_behind(per_second, rate):
    recording = Recording(100, rate=20)
    pacer = Pacer(recording.app, 0)
    for second in range(10):
        for serial in range(20):
            recording.input(100 + 20 * second + serial)
        recording.output((second + 1) * per_second)
        now = pacer.rate(recording.logs, recording.collector.records(recording.logs), second)
    assert now == 1  # until the backlog is gone
    assert recording.app.rate == rate and not pacer.is_undecided and bool(pacer.proposed) == (rate < 20)


def test_an_application_that_waits_for_full_batches_is_not_starved():
    recording = Recording(100, rate=20)
    pacer = Pacer(recording.app, 0)

    def rates(*times):
        return [pacer.rate(recording.logs, recording.collector.records(recording.logs), now) for now in times]

    assert rates(1, 21) == [1, 20]
    recording.output(5)
    assert rates(22, 33, 40) == [1, 20, 20] and not pacer.is_undecided


def test_a_built_in_bootstrap_host_needs_no_address_on_this_machine(tmp_path, monkeypatch):
    def unknown(_):
        raise socket.gaierror("unknown")

    monkeypatch.setattr(socket, "gethostbyname", unknown)
    app = App.of(spec_of(tmp_path, "{command: a, bootstrap: 'kafka:9092'}").app)
    assert app.bootstrap == app.hosts["kafka"] + ":9092"


@pytest.mark.parametrize(
    ("section", "message"),
    [
        ("7", "app: a mapping is expected"),
        ("{}", "no application was specified"),
        ("{command: a, instance: 2}", "did you mean instances"),
        ("{command: a, instances: two}", "app.instances: an integer"),
        ("{command: a, folder: nowhere}", "is not a directory"),
        ("{command: a, directory: nowhere}", r"plan.yaml:1:\d+: app.directory: .* is not a directory"),
        ("{command: a, recovery_timeout_s: 0}", "app.recovery_timeout_s must be at least 1"),
        ("{command: a, recovery_timeout_s: soon}", "app.recovery_timeout_s: an integer"),
        ("{command: a, recovery_timeout_s: 5, patience_s: 5}", "another name for patience_s"),
        ("{command: a, outputs: [{guarantee: at-most-once}]}", "there is no field 'guarantee'"),
        ("{command: a, inputs: 3}", "app.inputs: a list"),
        ("{command: a, inputs: [{value: {id: 1}}]}", r"app.inputs\[0\].value: a string"),
        ("{command: a, inputs: [{python: bad.py}]}", "bad.py:2: KeyError"),
        ("{command: a, inputs: [{python: pairs.py}]}", "as headers, where a dict is expected"),
        ("{command: a, outputs: [app-in]}", "listed twice"),
        ("{command: a, outputs: [{match: body}]}", "match 'body' is not valid"),
        ("{command: a, outputs: [{match: 'regex:('}]}", "regex:"),
        ("{command: a, outputs: [{match: 'python:none.py'}]}", "FileNotFoundError"),
        ("{command: a, outputs: [{expect: price > 3}]}", "NameError"),
        ("{command: a, outputs: [{expect: key}]}", "not a number of outputs"),
        ("{command: a, promise: effectively-once}", "app.sink"),
        ("{command: a, services: {db: 5432}}", "app.services.db: HOST:PORT"),
        ("{command: a, services: {db: {command: b}}}", "app.services.db: .* needs a `command` and a `port`"),
        ("{command: a, services: {db: {command: b, prot: 1}}}", "did you mean port"),
        ("{command: a, services: {sink: 'localhost:1'}, sink: {http: true}}", "name of the HTTP sink"),
        ("{command: a, service_commands: {}}", "there is no field"),
        ("{command: a, sink: {http: true, command: b}}", "either the command"),
        ("{command: a, hosts: {'a b': 1.2.3.4}}", "app.hosts must map"),
        ("{command: a, hosts: {db: localhost}}", "app.hosts must map"),
        ("{command: a, oracle: twin}", "the only oracle is baseline"),
        ("{command: a, liveness: '8080/health'}", "app.liveness: .* use command:COMMAND or http:PORT/PATH"),
        ("{command: a, steps: [-outrage]}", "did you mean outage"),
        ("{command: a, infers_order: true}", "there is no field"),
        ("{command: a, oracle: baseline, poison: 5}", "cannot be combined"),
        ("{command: a, oracle: baseline, sink: {command: b}, services: {db: 'localhost:1'}}", "rows of the baseline"),
        ("{command: a, outputs: [{match: none, expect: 2}]}", "the only expectation is window"),
        ("{command: a, outputs: [{match: none, expect: window, state: {v: latest}}]}", "a count or a sum"),
        ("{command: a, poison: 1}", "at least 2"),
        ("{command: a, python: no-such-python, inputs: [{python: bad.py}]}", "no-such-python cannot be started"),
        ("{command: a, python: 'true', inputs: [{python: bad.py}]}", "did not respond"),
        ("{command: a, python: python3, inputs: [{python: bad.py}]}", "bad.py:2: KeyError"),
        ("{command: a, python: python3, outputs: [{match: 'python:bad.py'}]}", r"has no function match\(\)"),
    ],
)
def test_a_wrong_declaration_is_rejected_with_its_key(tmp_path, section, message):
    (tmp_path / "bad.py").write_text("def make(input):\n    return {}['x']\n")
    (tmp_path / "pairs.py").write_text("def make(input):\n    return {'value': 'v', 'headers': [('a', 'b')]}\n")
    with pytest.raises(OrdealError, match=message) as refused:
        spec_of(tmp_path, section)
    assert refused.value.code == USAGE


@pytest.mark.parametrize("arguments", [("--promise", "at-least-once"), ("--app-match", "key")])
def test_application_options_require_an_application(arguments):
    with pytest.raises(OrdealError, match="requires an application"):
        options.resolve(run.parser().parse_args(arguments))

"""Tests how a user's program is declared, matched and judged, on logs that are written here."""

import base64
import json
from dataclasses import replace

import pytest
from app_world import DECLARED, ID, World, broken, story

from ordeal.app import inputs, matching
from ordeal.app.declaration import SINK, App, Destination, Source
from ordeal.app.drain import Drain
from ordeal.app.evidence import Evidence
from ordeal.app.happenings import Happenings
from ordeal.app.judge import Judgement
from ordeal.app.logs import Batch, Record
from ordeal.app.quiet import Quiet
from ordeal.commands import run
from ordeal.errors import USAGE, OrdealError
from ordeal.trial import options


def test_transactions_with_an_aborted_attempt_are_exactly_once():
    world = World(4)
    world.transaction([0, 1], 2)
    world.transaction([2, 3], 4, "abort")
    world.transaction([2, 3], 4, producer=2)
    assert world.judge("exactly-once").verdict == "pass"
    assert world.judge().kept == ["exactly-once", "at-least-once", "at-most-once"]


def test_a_loss_is_told_with_its_moment_its_fault_and_its_cause():
    world = World(3)
    world.commit(2)
    moment = world.now * 10**6
    world.commit(3)
    world.output(2)
    kill = {"id": "r1", "kind": "proc.kill", "targets": "c102", "verified": True, "begin_ns": moment + 10**7, "heal_ns": moment + 10**9}
    found = world.judge("at-least-once", [kill])
    assert broken(found) == {"app-lost-input": 2}
    for words in ("the group committed 2 at 00:01.500", "instance 2 killed at 00:01.510", "offsets are committed before the output"):
        assert words in story(found)
    assert world.judge("at-most-once").verdict == "pass"


def test_going_on_after_an_abort_loses_and_says_so():
    world = World(3)
    world.transaction([0, 1], 2, "abort")
    world.transaction([2], 3)
    assert "went on without writing it again" in story(world.judge("exactly-once"))


def test_repetitions_break_only_the_promises_that_forbid_them():
    world = World(3)
    world.output(0, 2, 1, 2, producer=1)  # the write of 1 failed, and both were done again
    world.commit(3)
    assert world.judge("at-least-once").verdict == "pass"
    assert broken(world.judge("exactly-once")) == {"app-doubled-output": 1, "app-output-without-commit": 3}
    assert "strongest promise that the program kept is at-least-once," in world.judge().sentence()


def test_who_loses_and_doubles_keeps_no_promise():
    world = World(3)
    world.output(0, 0, 2)
    world.commit(3)
    assert broken(world.judge()) == {"app-lost-input": 1, "app-doubled-output": 1}


def test_offsets_outside_of_the_transaction_are_not_exactly_once_although_nothing_is_doubled():
    world = World(1)
    world.output(0, producer=1, transactional=True)
    world.end(1, "commit")
    world.commit(1)
    assert "its offset was committed outside" in story(world.judge("exactly-once"))


def test_committing_the_last_offset_instead_of_the_next_is_found():
    world = World(2)
    world.transaction([0, 1], 1)
    assert broken(world.judge("exactly-once")) == {"app-output-without-commit": 1}


def test_an_output_of_an_aborted_input_names_the_isolation_level():
    world = World(1)
    world.input(0, aborted=True)
    world.output(0, aborted_input=True, producer=1, transactional=True)
    world.transaction([0], 3)
    assert "isolation.level" in story(world.judge("exactly-once"))
    assert world.judge("at-least-once").verdict == "pass"


def test_order_is_judged_and_a_zombie_that_committed_first_is_excused():
    world = World(3)
    world.commit(3)
    world.output(1, 2, producer=2)
    world.output(0, producer=1)
    assert broken(world.judge("at-least-once")) == {"app-key-order": 2}
    assert world.judge("at-least-once", ordered=False).verdict == "pass"
    assert world.judge("at-most-once").verdict == "pass"
    alone = World(2)
    alone.output(1, 0, producer=1)
    alone.commit(2)
    assert "handed them over in this order" in story(alone.judge("at-most-once"))


def test_effectively_once_is_judged_in_the_sink():
    world = World(2, outputs=[DECLARED, replace(DECLARED, topic=SINK, command="rows")])
    world.output(0, 1, 1)
    world.commit(2)
    world.rows = [b"%d" % ID(0), b"%d" % ID(1)]
    assert world.judge().promise == "effectively-once"
    world.rows.append(world.rows[0])
    assert broken(world.judge("effectively-once")) == {"app-doubled-in-sink": 1}


def test_filters_and_several_outputs_go_by_the_expectation():
    world = World(3, outputs=[replace(DECLARED, expect="2 if amount else 0")])
    world.output(1, 1, 2, 2)
    world.commit(3)
    assert world.judge().kept == ["at-least-once", "at-most-once"]
    world.output(0)
    assert "although none is expected" in world.judge().sentence()


def test_a_join_owes_an_output_only_when_all_its_parts_are_there():
    world = World(3, inputs=[Source(), Source("right")], joined=True)
    world.commit(0, "right")
    world.input(0, "right")
    world.input(1, "right")
    world.output(1)
    world.commit(3)
    world.commit(2, "right")
    assert broken(world.judge("at-least-once")) == {"app-lost-input": 1}


@pytest.mark.parametrize("why", ["open", "unmatched", "held back", "filter", "cluster"])
def test_what_cannot_be_decided_is_unknown(why):
    world = World(2, outputs=[replace(DECLARED, expect="(0, 1)" if why == "filter" else "1")])
    world.output(0 if why == "held back" else 1)
    if why == "open":
        world.output(0, producer=1, transactional=True)
    if why == "unmatched":
        world.batch("app-out", None, b"something else")
    world.commit(2)
    found = world.judge("at-least-once", cluster_doubts=["the cluster lost records"] * (why == "cluster"))
    assert (found.verdict, broken(found)) == ("unknown", {})


def test_nothing_is_owed_before_the_first_commit():
    world = World(4)
    world.logs.commits.clear()
    world.output(2, 3)
    world.commit(3)
    world.commit(4)
    assert world.judge("at-least-once").verdict == "pass"


@pytest.mark.parametrize(("unhealed", "verdict"), [("", "fail"), ("n1 is down", "unknown")])
def test_a_program_that_only_repeats_itself_has_not_recovered(unhealed, verdict):
    world = World(2)
    drain, now = Drain(world.app, 0), 0
    while not drain.over(world.evidence(), set(), now):
        world.output(0)
        now += 10
    assert now == world.app.patience_s + 10
    drain.conclude(evidence := world.evidence(), unhealed)
    assert world.judge("at-least-once", recovery=evidence.recovery, doubts=evidence.doubts).verdict == verdict


def test_a_program_of_several_steps_gets_all_its_patience_for_missing_outputs():
    world = World(1)
    world.commit(1)
    drain = Drain(world.app, 0)
    assert not drain.over(world.evidence(), set(), 0)
    assert drain.over(world.evidence(), set(), 2)
    world.commit(5, "repartition")
    assert not drain.over(world.evidence(), set(), 2)


def test_commits_by_the_clock_are_named():
    world = World(12)
    world.output(0, 0, *range(1, 12))
    for offset in range(1, 13):
        world.now += 4900
        world.commit(offset)
    assert "every 5.0 s, as automatic commits" in story(world.judge("at-most-once"))


def test_evidence_is_read_as_it_was_written_and_damage_is_named(tmp_path):
    world = World(3)
    world.output(0, 0, 2)
    world.commit(3)
    (tmp_path / "app").mkdir()
    replace(world.evidence(), settle_s=1).write(tmp_path)
    assert broken(Judgement(Evidence.read(tmp_path), Happenings({}, []), False)) == broken(world.judge())
    (tmp_path / "app" / "evidence.json").write_text('{"schema": 1, "inputs": [3]}')
    with pytest.raises(OrdealError, match=r"evidence\.json cannot be read"):
        Evidence.read(tmp_path)


def quiet_world(outputs_of):
    world = World(1100, group="", outputs=[Destination()])
    for serial in range(1100):
        world.output(*[serial] * outputs_of(serial))
    world.commit(1100)
    return world, Quiet(world.collector)


def test_what_is_not_declared_is_proposed():
    world, quiet = quiet_world(lambda serial: 3 if serial < 50 else 2)  # the first rebalance repeated some
    assert quiet.look(world.logs, 10**9, False)
    assert (world.app.group, world.app.outputs[0].match, world.app.outputs[0].expect) == ("g", "json:order", "2")
    assert len(quiet.proposed) == 2


def test_a_filter_is_watched_to_the_end_and_varying_numbers_must_be_declared():
    world, quiet = quiet_world(lambda serial: serial % 2)
    assert not quiet.look(world.logs, 10**9, False)
    assert quiet.look(world.logs, 10**9, True) and world.app.outputs[0].expect == "(0, 1)"
    world, quiet = quiet_world(lambda serial: 1 + serial % 2)
    with pytest.raises(OrdealError, match="500 have 1, 500 have 2"):
        quiet.look(world.logs, 10**9, True)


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
def test_each_way_of_naming_an_input(tmp_path, how, key, value, headers):
    (tmp_path / "mine.py").write_text("def match(record):\n    return record.value[::-1]\n")
    match = matching.matcher(how, tmp_path)
    assert match(Record(Batch("t"), 0, key, value, headers)) == [ID(5)]
    assert match(Record(Batch("t"), 0, b"k", b"[" * 100_000 + b"%d" % (ID(5) + 1))) is None


def test_the_feed_has_every_amount_and_some_aborted_inputs(tmp_path):
    inputs.Feed(App(rate=101), tmp_path / "feed").keep_ahead(0)
    rows = [json.loads(line) for line in (tmp_path / "feed").read_text().splitlines()]
    values = [json.loads(base64.b64decode(row["value"])) for row in rows if not row["aborted"]]
    assert {value["amount"] for value in values[:1000]} == set(range(1000))
    assert sum(row["aborted"] for row in rows) == 9


def spec_of(tmp_path, section, *words):
    (tmp_path / "plan.yaml").write_text(f"app: {section}")
    return options.resolve(run.parser().parse_args(["--plan", str(tmp_path / "plan.yaml"), *words]))


def test_the_command_line_wins_and_released_promises_stay_the_clusters(tmp_path):
    spec = spec_of(tmp_path, "{command: a, rate: 5, promise: at-most-once}", "--rate", "9", "--app-match", "key", "--promise", "durable")
    app = App.of(spec.app)
    assert (app.rate, app.promise, app.folder, app.inputs[0].key) == (9, "at-most-once", str(tmp_path), "{id}")
    assert (spec.promises, spec.rate) == ("durable", 30)
    assert spec_of(tmp_path, "{command: a}", "--promise", "exactly-once").promises == "declared"
    assert options.resolve(run.parser().parse_args(["--promise", "exactly-once"])).promises == "exactly-once"


@pytest.mark.parametrize(
    ("section", "said"),
    [
        ("7", "app: a mapping is expected"),
        ("{}", "which program"),
        ("{command: a, instance: 2}", "did you mean instances"),
        ("{command: a, instances: two}", "app.instances: a whole number"),
        ("{command: a, folder: nowhere}", "is no folder"),
        ("{command: a, inputs: 3}", "app.inputs: a list"),
        ("{command: a, inputs: [{value: {id: 1}}]}", r"app.inputs\[0\].value: a text"),
        ("{command: a, inputs: [{python: bad.py}]}", "bad.py:2: KeyError"),
        ("{command: a, inputs: [{python: pairs.py}]}", "as headers, where a dict belongs"),
        ("{command: a, outputs: [app-in]}", "named twice"),
        ("{command: a, outputs: [{match: body}]}", "match 'body' is none of"),
        ("{command: a, outputs: [{match: 'regex:('}]}", "regex:"),
        ("{command: a, outputs: [{match: 'python:none.py'}]}", "FileNotFoundError"),
        ("{command: a, outputs: [{expect: price > 3}]}", "NameError"),
        ("{command: a, outputs: [{expect: key}]}", "no number of outputs"),
        ("{command: a, promise: effectively-once}", "app.sink"),
        ("{command: a, services: {db: 5432}}", "app.services.db: HOST:PORT"),
    ],
)
def test_a_wrong_declaration_is_refused_by_its_place(tmp_path, section, said):
    (tmp_path / "bad.py").write_text("def make(input):\n    return {}['x']\n")
    (tmp_path / "pairs.py").write_text("def make(input):\n    return {'value': 'v', 'headers': [('a', 'b')]}\n")
    with pytest.raises(OrdealError, match=said) as refused:
        spec_of(tmp_path, section)
    assert refused.value.code == USAGE


@pytest.mark.parametrize("words", [("--promise", "at-least-once"), ("--app-match", "key")])
def test_what_is_about_a_program_needs_one(words):
    with pytest.raises(OrdealError, match="about a program of yours"):
        options.resolve(run.parser().parse_args(words))

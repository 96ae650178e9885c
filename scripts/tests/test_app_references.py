"""Plants violations in outputs that name no input, which are checked against totals per key or against a baseline."""

import json
import time
import uuid
from collections import Counter

import pytest
from app_recording import ID, Recording, explanation, violated

from ordeal.app.declared.declaration import SINK, Destination
from ordeal.app.recorded import stored
from ordeal.app.recorded.baseline import Baseline, Outputs
from ordeal.app.running.collector import indexed
from ordeal.app.running.warmup import Warmup
from ordeal.errors import OrdealError

TXN = {"producer": 1, "transactional": True}
INPUTS, FAULT = 400, 300


def with_inputs(destination, **declared):
    recording = Recording(outputs=[destination], keys=2, **declared)
    for serial in range(INPUTS):
        recording.input(serial, key=recording.app.fields_of(ID(serial)).key.encode())
    return recording


def process(recording, render, serials=range(INPUTS), forget_at=None):
    """Runs an application that keeps a count and a sum per key, in one transaction. `render` returns an output or None."""
    counts, sums = Counter(), Counter()
    for serial in serials:
        if serial == forget_at:
            counts.clear(), sums.clear()
        one = recording.app.fields_of(ID(serial))
        counts[one.key] += 1
        sums[one.key] += one.amount
        if (value := render(one, counts[one.key], sums[one.key])) is not None:
            recording.batch("app-out", one.key.encode(), json.dumps(value).encode(), **TXN)
    recording.commit(INPUTS, **TXN)
    recording.end(1)
    return sums


def warm_up(recording):
    warmup = Warmup(recording.collector)
    assert warmup.poll(recording.logs, 10**9, True)
    return " ".join(warmup.proposed)


LOST, REPEATED = [*range(FAULT), *range(FAULT + 4, INPUTS)], [*range(FAULT + 4), *range(FAULT, INPUTS)]
RENDERINGS = {
    "every count": (lambda one, count, total: {"seen": count, "at": 5}, "seen in app-out is a count per key"),
    "cached sums": (lambda one, count, total: total if one.n % 3 == 1 or one.id >= ID(INPUTS - 2) else None, "is a sum per key"),
}


@pytest.mark.parametrize("name", RENDERINGS)
@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ({}, set()),
        ({"serials": LOST}, {"app-state-lost"}),
        ({"forget_at": FAULT}, {"app-state-lost"}),
        ({"serials": REPEATED}, {"app-state-duplicated"}),
    ],
)
def test_running_totals_are_inferred_and_checked(name, fault, expected):
    recording = with_inputs(Destination(match="none"))
    process(recording, RENDERINGS[name][0], **fault)
    assert RENDERINGS[name][1] in warm_up(recording)
    found = recording.assess("exactly-once")
    assert set(violated(found)) == expected and found.verdict == ("fail" if expected else "pass")
    assert recording.assess("at-least-once").verdict == ("fail" if "app-state-lost" in expected else "pass")
    assert recording.assess("at-most-once").verdict == ("fail" if "app-state-duplicated" in expected else "pass")
    assert ("has lost state" in explanation(found)) if "forget_at" in fault else True


def test_a_wrong_total_in_a_sink_names_the_inputs_that_it_omits(tmp_path):
    recording = with_inputs(Destination(topic=SINK, command="rows", match="none"))
    sums = process(recording, lambda *_: None, LOST)
    recording.rows = [f"{key}|{total}".encode() for key, total in sums.items()]
    assert "the column 2 in the sink is a sum per key" in warm_up(recording)
    found = recording.assess("effectively-once")
    assert violated(found) == {"app-state-lost": 2}
    assert any(f"from {ID(first)} to {ID(first + 2)}" in explanation(found) for first in (FAULT, FAULT + 1))
    (tmp_path / "app").mkdir()
    stored.write(found.evidence, tmp_path)
    assert stored.read(tmp_path) == found.evidence


def test_a_total_that_is_only_late_is_not_wrong():
    recording = with_inputs(Destination(match="none"))
    process(recording, RENDERINGS["every count"][0], range(INPUTS - 2))
    warm_up(recording)
    assert recording.assess("at-least-once").verdict == "unknown"


@pytest.mark.parametrize(
    ("serials", "verdict"), [(range(INPUTS), "pass"), ([n for n in range(INPUTS) if n not in (FAULT, FAULT + 2)], "fail")]
)
def test_a_total_must_include_the_inputs_that_certainly_count(serials, verdict):
    recording = with_inputs(Destination(match="none"))
    recording.input(FAULT, key=recording.app.fields_of(ID(FAULT)).key.encode())  # it is in the log twice
    process(recording, RENDERINGS["every count"][0], serials)
    warm_up(recording)
    found = recording.assess("at-least-once")
    assert found.verdict == verdict and ("the state of 1 key was not checked" in str(found.notes())) == (verdict == "pass")


def test_a_repeated_total_is_a_duplicate():
    recording = with_inputs(Destination(match="none"))
    process(recording, RENDERINGS["every count"][0])
    recording.batch("app-out", b"k4", b'{"seen": 20}', **TXN)
    recording.end(1)
    warm_up(recording)
    assert "app-doubled-output" in violated(recording.assess("exactly-once"))


@pytest.mark.parametrize(("stale", "verdict"), [(False, "pass"), (True, "fail")])
def test_the_latest_value_must_not_be_overwritten_by_an_older_one(stale, verdict):
    recording = with_inputs(Destination(topic=SINK, command="rows", match="none", state={"last": "latest"}))
    process(recording, lambda *_: None)
    every = [recording.app.fields_of(ID(serial)) for serial in range(INPUTS)]
    table = {one.key: one.amount for one in every + [every[FAULT]] * stale}
    recording.rows = [json.dumps({"key": key, "last": amount}).encode() for key, amount in table.items()]
    warm_up(recording)
    assert recording.assess("effectively-once").verdict == verdict


@pytest.mark.parametrize(
    ("serials", "expected"), [(range(INPUTS), {}), (LOST, {"app-state-lost": 2}), (REPEATED, {"app-state-duplicated": 2})]
)
def test_the_totals_of_windows_add_up(serials, expected):
    recording, pending = with_inputs(Destination(match="none")), Counter()
    recording.collector.markers_from_ms = recording.now - 3000

    def window(one, *_):
        pending[one.key] += 1
        return pending.pop(one.key) if one.n % 5 == 4 else None

    process(recording, window, serials)
    assert "count per key and window" in warm_up(recording)
    found = recording.assess("exactly-once")
    assert violated(found) == expected and found.verdict == ("fail" if expected else "pass")


def test_outputs_that_are_no_totals_are_rejected_with_an_example():
    recording = with_inputs(Destination(match="none"))
    process(recording, lambda one, *_: one.amount + 1)
    with pytest.raises(OrdealError, match=r"not a count or a sum per key: k\d+ has 20 inputs with the sum"):
        warm_up(recording)


def with_baseline(render, ignore=(), **fault):
    first, second = (with_inputs(Destination(), oracle="baseline", ignore=list(ignore)) for _ in range(2))
    process(first, render)
    warm_up(first)
    outputs = Outputs.of(first.app, first.evidence(), 0, indexed(first.collector.records(first.logs), 0))
    second.collector.baseline = Baseline(first.app, INPUTS, 50, [outputs], [])
    second.app.outputs[0].match = first.app.outputs[0].match
    process(second, render, **fault)
    return second


def stamps():
    return {"at": time.time_ns(), "on": time.strftime("%Y-%m-%dT%H:%M:%S.") + str(time.time_ns())[-6:], "trace": str(uuid.uuid4())}


@pytest.mark.parametrize("named", [True, False])
@pytest.mark.parametrize(
    ("fault", "expected"), [({}, set()), ({"serials": LOST}, {"app-lost-input"}), ({"serials": REPEATED}, {"app-doubled-output"})]
)
def test_a_filter_needs_no_declaration_with_a_baseline(named, fault, expected):
    def render(one, *_):
        return {"price": one.amount * 2, **stamps(), **({"order": one.id} if named else {})} if one.amount > 300 else None

    found = with_baseline(render, **fault).assess("exactly-once")
    assert set(violated(found)) == expected and found.verdict == ("fail" if expected else "pass")


@pytest.mark.parametrize("named", [True, False])
def test_any_lost_state_differs_from_the_baseline(named):
    recording = with_baseline(lambda one, count, total: [round(total / count, 2), one.id * named], forget_at=FAULT)
    found = recording.assess("exactly-once")
    assert set(violated(found)) == {"app-state-wrong"} and "but the baseline has" in explanation(found)
    assert recording.assess("at-least-once").verdict == "unknown"


def test_a_value_that_the_baseline_has_only_for_another_input_is_wrong():
    def recorded(values):
        recording = Recording(len(values), outputs=[Destination(match="header:id")], oracle="baseline")
        for serial, value in enumerate(values):
            recording.batch("app-out", b"k", value, [("id", b"%d" % ID(serial))], **TXN)
        recording.commit(len(values), **TXN)
        recording.end(1)
        return recording

    first, second = recorded([b"a", b"ab", b"abc"]), recorded([b"a", b"ab", b"a"])
    outputs = Outputs.of(first.app, first.evidence(), 0, indexed(first.collector.records(first.logs), 0))
    second.collector.baseline = Baseline(first.app, 3, 0, [outputs], [])
    assert violated(second.assess("exactly-once")) == {"app-state-wrong": 1}


def test_an_application_that_is_not_deterministic_is_rejected_unless_the_field_is_ignored():
    def render(one, *_):
        return {"price": one.amount, "by": {"host": uuid.uuid4().hex}}

    with pytest.raises(OrdealError, match=r"not deterministic.*host"):
        warm_up(with_baseline(render))
    recording = with_baseline(render, ignore=["by.host"])
    warm_up(recording)
    assert recording.assess("exactly-once").verdict == "pass"

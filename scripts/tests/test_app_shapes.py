"""Plants violations in the logs of applications with state, windows, dead-letter topics or checkpoints of their own."""

import json
import struct
from dataclasses import replace

import pytest
from app_recording import DECLARED, ID, Recording, explanation, violated

from ordeal.app import inputs
from ordeal.app.declared.declaration import Destination
from ordeal.app.recorded import stored
from ordeal.app.recorded.state import States
from ordeal.app.running import alternatives, startup
from ordeal.app.running.warmup import Warmup
from ordeal.errors import OrdealError

TXN = {"producer": 1, "transactional": True}
AMOUNTS = [inputs.Fields.of(ID(serial), 1).amount for serial in range(8)]


def with_values(values, how="count", **declared):
    """Each input gets one output with that running value, in one transaction."""
    recording = Recording(len(values), outputs=[replace(DECLARED, state={"total": how} if how else {})], **declared)
    for serial, value in enumerate(values):
        if value is not None:
            recording.batch("app-out", b"k", json.dumps({"order": ID(serial), "total": value}).encode(), **TXN)
    recording.commit(len(values), **TXN)
    recording.end(1)
    return recording


def states(recording):
    return States(recording.app, recording.evidence(), recording.collector.records(recording.logs))


def assess(recording, promise):
    return recording.assess(promise, states=states(recording).check())


@pytest.mark.parametrize(
    ("values", "verdicts"),
    [
        ([1, 2, 3, 4], {"exactly-once": {}, "at-least-once": {}, "at-most-once": {}}),
        ([1, 2, 1, 2], {"exactly-once": {"app-state-lost": 2}, "at-least-once": {"app-state-lost": 2}, "at-most-once": {}}),
        ([1, 2, 3, 5], {"exactly-once": {"app-state-duplicated": 1}, "at-least-once": {}, "at-most-once": {"app-state-duplicated": 1}}),
        ([1, 3, 1, 4], {"": {"app-state-lost": 1, "app-state-duplicated": 1}}),
        ([1, 2, "3", 4], {"exactly-once": {"app-state-wrong": 1}}),
    ],
)
def test_a_wrong_count_violates_the_guarantees_that_exclude_it(values, verdicts):
    for promise, expected in verdicts.items():
        assessment = assess(with_values(values), promise)
        assert violated(assessment) == expected and assessment.verdict == ("fail" if expected else "pass")


def test_a_value_that_is_wrong_in_no_direction_gives_no_pass():
    assert assess(with_values([1, 2, "3", 4]), "at-least-once").verdict == "unknown"


def test_state_that_is_checked_only_at_the_start_gives_no_pass():
    recording = with_values([1, 2, 3, 1])
    recording.input(2)  # it is in the log twice, so the later counts are not known
    recording.commit(5, **TXN)
    recording.end(1)
    assessment = assess(recording, "at-least-once")
    assert assessment.verdict == "unknown" and "up to the last input" in assessment.sentence()


def test_a_wrong_sum_names_the_inputs_that_it_omits():
    sums = [sum(AMOUNTS[: n + 1]) for n in range(4)] + [sum(AMOUNTS[:2]) + AMOUNTS[4]]
    text = explanation(assess(with_values(sums, "sum"), "exactly-once"))
    assert f"from {ID(2)} to {ID(3)}" in text and "has lost state" in text


def test_a_function_is_the_reference(tmp_path):
    (tmp_path / "top.py").write_text("def fold(value, one): return max(value or 0, one.amount)")
    highest = [max(AMOUNTS[: n + 1]) for n in range(6)]
    assert assess(with_values(highest, "python:top.py", folder=str(tmp_path)), "exactly-once").verdict == "pass"
    wrong = with_values([*highest[:3], AMOUNTS[3]], "python:top.py", folder=str(tmp_path))
    assert violated(assess(wrong, "exactly-once")) == {"app-state-wrong": 1}


@pytest.mark.parametrize(
    ("values", "found"),
    [
        ([1, 2, 3, 4], {"total": "count"}),
        ([None, None, 1, 2, 3], {"total": "count"}),
        ([None, 2, None, 4, 5], {"total": "count"}),
        ([sum(AMOUNTS[: n + 1]) for n in range(5)], {"total": "sum"}),
        ([0, 1, 2, 3], {}),
        (AMOUNTS, {}),
        ([1, 2], {}),
    ],
)
def test_running_values_are_inferred(values, found):
    assert states(with_values(values, how="")).infer(0) == found


@pytest.mark.parametrize(("moved", "inferred"), [("producer", True), ("rebalance", True), ("", False)])
def test_a_count_is_inferred_although_it_is_lost_when_its_partition_moves(moved, inferred):
    recording = Recording(6)
    for serial, value in enumerate([1, 2, 3, 1, 2, 3]):
        producer = 2 if moved == "producer" and serial >= 3 else 1
        recording.batch("app-out", b"k", json.dumps({"order": ID(serial), "total": value}).encode(), producer=producer)
        if (moved, serial) == ("rebalance", 2):
            recording.assign(2)
    recording.commit(6)
    assert Warmup(recording.collector).poll(recording.logs, 10**9, True)
    assert violated(assess(recording, "at-least-once")) == ({"app-state-lost": 3} if inferred else {})


@pytest.mark.parametrize(("serials", "ends"), [((1100,), False), ((1100, 1150), False), ((1100, 1150, 1199), True)])
def test_the_warm_up_outlasts_a_backlog_that_a_cache_has_coalesced(serials, ends):
    recording = with_values([serial + 1 if serial in serials else None for serial in range(1200)], how="")
    recording.app.outputs[0].expect = "last"
    assert Warmup(recording.collector).poll(recording.logs, 10**9, False) == ends
    assert recording.app.outputs[0].state == ({"total": "count"} if ends else {})


def test_a_whole_value_may_be_a_long():
    recording = Recording(3, outputs=[Destination(match="header:id", expect="1")])
    for serial in range(3):
        recording.batch("app-out", b"k", struct.pack(">q", serial + 1), [("id", b"%d" % ID(serial))])
    assert states(recording).infer(0) == {".": "count"}


def test_a_declared_value_that_is_wrong_without_faults_is_a_usage_error():
    recording = with_values([5] * 30)
    with pytest.raises(OrdealError, match=r"total is not the declared count.*has 5 instead of 1"):
        Warmup(recording.collector).poll(recording.logs, 10**9, True)


@pytest.mark.parametrize(("topic", "hint"), [("g-totals-changelog", "start_timeout_s"), ("bills", "--app-output")])
def test_only_a_topic_that_is_not_internal_is_suggested_as_the_output(topic, hint):
    recording = Recording(3)
    recording.output(0, 1, 2, topic=topic)
    with pytest.raises(OrdealError, match=topic) as error:
        Warmup(recording.collector).poll(recording.logs, 10**9, True)
    assert hint in error.value.hint


def test_only_the_last_input_of_a_key_needs_an_output():
    for values, expected in (([None, 2, None, 4], "pass"), ([None, 2, 3, None], "unknown")):
        recording = with_values(values)
        recording.app.outputs[0].expect, recording.collector.markers_from_ms = "last", 1
        assert assess(recording, "at-least-once").verdict == expected


def test_state_that_nothing_checks_is_reported():
    assert any("keeps state (a sign)" in note for note in with_values([7, 7], how="").assess(sign_of_state="a sign").notes())


def test_wrong_values_are_stored_with_the_run(tmp_path):
    (tmp_path / "app").mkdir()
    evidence = assess(with_values([1, 1]), "exactly-once").evidence
    stored.write(evidence, tmp_path)
    assert stored.read(tmp_path) == evidence


def with_windows(*windows, inputs_before=6, markers=3):
    recording = Recording(inputs_before, outputs=[Destination(match="value", expect="window")])
    recording.collector.markers_from_ms = recording.now + 1
    for serial in range(inputs_before, inputs_before + markers):
        recording.input(serial)
    recording.commit(inputs_before + markers)
    for window in windows:
        recording.batch("app-out", b"k", json.dumps(list(map(ID, window))).encode())
    return recording


@pytest.mark.parametrize(
    ("windows", "verdict"),
    [
        ([(0, 1, 2), (3, 4, 5, 6)], "pass"),
        ([(0, 1, 2), (4, 5, 6)], "fail"),
        ([(0, 1, 2), (6, 7)], "fail"),
        ([(0, 1, 2)], "unknown"),  # the second window may still be open
    ],
)
def test_every_input_before_the_markers_must_be_in_a_window(windows, verdict):
    assert with_windows(*windows).assess("at-least-once").verdict == verdict


def test_a_window_is_not_taken_for_a_filter():
    recording = with_windows(*(range(n, n + 5) for n in range(0, 40, 5)), inputs_before=50)
    recording.app.outputs[0].expect = ""
    assert Warmup(recording.collector).poll(recording.logs, 10**9, True) and recording.app.outputs[0].expect == "window"


def with_checkpoints(*serials):
    """Inputs 4 and 5 are markers."""
    recording = Recording(4, resume="checkpoints")
    recording.collector.markers_from_ms = recording.now + 1
    recording.input(4), recording.input(5)
    recording.output(*serials[:2], **TXN)
    recording.fault("proc.kill", "c101", 100)
    recording.output(*serials[2:], **TXN)
    recording.end(1)
    recording.commit(1)
    return recording


@pytest.mark.parametrize(
    ("serials", "expected"),
    [((0, 1, 2, 3, 4, 5), {}), ((0, 1, 3, 4, 5), {"app-lost-input": 1}), ((0, 1, 1, 2, 3, 4, 5), {"app-doubled-output": 1})],
)
def test_with_checkpoints_only_the_outputs_count(serials, expected):
    assessment = with_checkpoints(*serials).assess("exactly-once", wants_faults=True)
    assert violated(assessment) == expected and assessment.verdict == ("fail" if expected else "pass")
    assert not expected or explanation(assessment)


def test_a_gap_is_no_loss_until_a_marker_has_its_output():
    assessment = with_checkpoints(0, 1, 3).assess("at-least-once")
    assert assessment.verdict == "unknown" and "may not have caught up" in assessment.sentence()


def test_the_kill_of_a_stalled_instance_tests_its_checkpoints():
    recording = with_checkpoints(0, 1, 2, 3, 4, 5)
    stall = recording.faults[0]
    stall.update(kind="net.partition", heal_ns=10**11)
    kill = stall | {"id": "late", "kind": "proc.kill", "begin_ns": 10**10}
    assert recording.assess("exactly-once", [kill], wants_faults=True).verdict == "pass"


def test_checkpoints_are_not_tested_without_a_kill():
    recording = with_checkpoints(0, 1, 2, 3, 4, 5)
    recording.faults[0]["kind"] = "proc.pause"
    assessment = recording.assess("exactly-once", wants_faults=True)
    assert assessment.verdict == "unknown" and "no instance was killed" in assessment.sentence()


@pytest.mark.parametrize(("elsewhere", "verdict"), [(range(1, 7), "pass"), (range(8), "fail"), (range(1, 6), "fail"), ((), "fail")])
def test_a_dead_letter_topic_holds_the_missing_inputs_but_an_audit_log_does_not_excuse_them(elsewhere, verdict):
    recording = Recording(8)
    recording.output(0, 7)
    recording.output(*elsewhere, topic="other")
    recording.commit(8)
    alternatives.infer(recording.collector, recording.logs, set(), 0)
    assert recording.assess("at-least-once").verdict == verdict


@pytest.mark.parametrize(
    ("output", "exits", "connected", "cause"),
    [
        ("SASL authentication error", 0, True, "mentions TLS or SASL"),
        ("\tsasl.mechanism = GSSAPI", 0, False, "never connected"),
        ("Traceback", 2, True, "exited 2 times"),
        ("", 0, True, "has connected"),
    ],
)
def test_a_silent_start_is_diagnosed(output, exits, connected, cause):
    assert cause in startup.diagnose(output, exits, connected, secured=False)[0]

"""Order, state, dead-letter topics and values are inferred only by a test that could have refuted them."""

import json
import random

import pytest
from app_recording import ID, Recording, explanation, violated

from ordeal.app import inputs
from ordeal.app.recorded import values
from ordeal.app.recorded.state import States
from ordeal.app.running import alternatives, intercepted
from ordeal.app.running.pacing import Pacer
from ordeal.kafka import batches
from ordeal.kafka.primitives import of_bytes

WARMUP = 1100


def row_of(assessment, name):
    return next(assessment.row(result) for result in assessment.results if result.of.name == name)


def with_outputs(*outputs):
    """Each output has the serial number of its input, a key and a partition."""
    recording = Recording(4)
    for serial, key, partition in outputs:
        recording.batch("app-out", key, b"%d" % ID(serial), partition=partition)
    recording.commit(4)
    return recording


@pytest.mark.parametrize("key", [None, b"k"])
def test_a_repetition_in_another_partition_is_no_reordering(key):
    found = with_outputs((0, key, 0), (1, key, 1), (2, key, 0), (3, key, 1), (1, key, 0), (2, key, 1)).assess("at-least-once")
    assert found.verdict == "pass" and "spread over partitions" in row_of(found, "app-key-order")["why"]


@pytest.mark.parametrize(("keys", "verdict"), [((b"a", b"a"), "fail"), ((None, None), "fail"), ((b"a", b"b"), "pass")])
def test_only_outputs_with_the_same_key_have_an_order(keys, verdict):
    assert with_outputs((0, b"x", 0), (2, keys[0], 0), (1, keys[1], 0), (3, b"y", 1)).assess("at-least-once").verdict == verdict


@pytest.mark.parametrize(("is_early", "infers_order", "verdict"), [(True, True, "pass"), (True, False, "fail"), (False, True, "fail")])
def test_a_reordering_before_the_first_fault_refutes_an_order_that_was_not_requested(is_early, infers_order, verdict):
    recording = Recording(2)
    actions = [lambda: recording.output(1, 0, producer=7), lambda: recording.fault("proc.kill", "n1", 50)]
    for action in actions[:: 1 if is_early else -1]:
        action()
    recording.commit(2)
    found = recording.assess("at-least-once", infers_order=infers_order)
    assert found.verdict == verdict and any("order is not required" in note for note in found.notes()) == (verdict == "pass")


@pytest.mark.parametrize(("counted_from", "inferred"), [(0, {}), (3, {"n": "count"})])
def test_a_copy_of_the_inputs_own_counter_is_no_state(counted_from, inferred):
    recording = Recording(12, keys=1)
    for serial in range(4, 12):  # the consumer starts at the end of the log
        recording.batch("app-out", b"k", json.dumps({"id": ID(serial), "n": serial - counted_from}).encode())
    assert States(recording.app, recording.evidence(), recording.collector.records(recording.logs)).infer(0) == inferred


@pytest.mark.parametrize(("warmup", "also_early", "verdict"), [(40, (), "pass"), (40, (7,), "fail"), (10, (), "fail")])
def test_a_topic_that_gets_whole_batches_only_after_errors_is_a_dead_letter_topic(warmup, also_early, verdict):
    recording = Recording(warmup + 10)
    recording.output(*range(warmup))
    recording.output(*also_early, topic="other")
    faults_from_ms = recording.now = recording.now + 2000
    recording.output(*range(warmup + 2, warmup + 10))
    recording.output(*range(warmup, warmup + 10), topic="other")
    recording.commit(warmup + 10)
    alternatives.infer(recording.collector, recording.logs, set(), faults_from_ms)
    assert recording.assess("at-least-once").verdict == verdict


def with_values(early, late, promise="at-least-once", warmup=WARMUP, **declared):
    """The functions make an output from the fields of an input, before and after the first fault."""
    recording = Recording(warmup + 30, **declared)
    for serial in range(warmup + 30):
        if serial == warmup:
            faults_from_ms = recording.now + 1
        made = (early if serial < warmup else late)(recording.app.fields_of(ID(serial)))
        recording.batch("app-out", b"k", f"{ID(serial)},{made}".encode() if isinstance(made, str) else _document(serial, made))
    recording.commit(warmup + 30)
    evidence = recording.evidence()
    evidence.faults_from_ms = faults_from_ms
    checks = values.check(recording.app, evidence, recording.collector.records(recording.logs)[0])
    return recording.assess(promise, values=checks)


def _document(serial, fields):
    return json.dumps({"order": f"A-{ID(serial)}"} | fields).encode()


def total(one):
    return {"bill": {"total": one.amount * 2}}


@pytest.mark.parametrize("promise", ["", "at-least-once", "at-most-once"])
@pytest.mark.parametrize(
    ("early", "late", "shown"),
    [
        (total, lambda _: {"bill": {"total": None}}, "has null as the field bill.total"),
        (total, lambda one: {"bill": {"total": one.amount * 2 + 1}}, "--app-ignore bill.total"),
        (total, lambda _: {}, "the input's amount decided it"),
        (lambda one: {"name": f"customer {one.key}"}, lambda _: {"name": "unknown"}, "the input's key decided it"),
        (lambda one: str(one.amount * 2), lambda _: "-1", "the column 2"),
    ],
)
def test_a_value_that_contradicts_the_warm_up_is_a_violation(early, late, shown, promise):
    found = with_values(early, late, promise)
    assert violated(found) == {"app-wrong-value": 30} and shown in explanation(found)


@pytest.mark.parametrize(
    ("early", "late"),
    [
        (lambda _: {"pid": 41}, lambda _: {"pid": 97}),
        (lambda one: {"at": one.id % 7919}, lambda _: {"at": None}),
        (lambda one: {"sampled": inputs.serial_of(one.id) in (500, 700)}, lambda _: {"sampled": True}),
        (lambda one: {"n": one.n}, lambda one: {"n": one.n}),
        (lambda one: f"{one.amount}", lambda one: f"retried,{one.amount}"),
        (lambda one: f"\1{one.key}:a", lambda one: f"\1{one.key}b:a"),
    ],
)
def test_a_field_that_the_warm_up_does_not_tie_to_the_input_is_reported_as_not_compared(early, late):
    found = with_values(early, late)
    assert found.verdict == "pass" and any("values of the outputs were not compared" in note for note in found.notes())


@pytest.mark.parametrize(
    ("early", "late"),
    [(lambda _: {"f": "EUR"}, lambda _: {"f": None}), (lambda one: {"f": f"{one.key}/10:59"}, lambda one: {"f": f"{one.key}/11:00"})],
)
def test_a_difference_that_may_be_intended_is_unknown_and_names_its_option(early, late):
    found = with_values(early, late)
    assert found.verdict == "unknown" and "--app-ignore f" in found.sentence()
    assert with_values(early, late, ignore=["f"]).verdict == "pass"


def test_the_verdict_lists_the_compared_fields():
    found = with_values(lambda one: total(one) | {"at": random.random()}, lambda one: total(one) | {"at": 0})
    assert (
        found.verdict == "pass" and "the values of bill.total were compared with the warm-up, but not those of at, order" in found.notes()
    )


@pytest.mark.parametrize(("warmup", "verdict"), [(1019, "pass"), (1021, "fail")])
def test_too_few_repeated_amounts_prove_no_function(warmup, verdict):
    assert with_values(total, lambda _: {}, warmup=warmup).verdict == verdict


@pytest.mark.parametrize(
    ("hit", "delay_ms", "is_named"),
    [({"app.request": [ID(1)]}, 7000, True), ({"app.request": [ID(2)]}, 0, False), ({}, 0, True), ({}, 7000, False)],
)
def test_a_rejected_write_explains_only_the_loss_of_its_own_records(hit, delay_ms, is_named):
    recording = Recording(3)
    recording.output(0, 2)
    recording.now += delay_ms
    recording.fault("app.request", "c101", 50, "Produce failed with X")
    recording.commit(3)
    assert ("Cause:" in explanation(recording.assess("at-least-once", hit_inputs=hit))) == is_named


@pytest.mark.parametrize(
    ("how", "found"),
    [*(({"Codec": codec}, [ID(1), ID(2)]) for codec in ("none", "gzip", "lz4")), ({"Attributes": 3}, []), ({"Attributes": 1}, [])],
)
def test_the_inputs_of_a_request_are_found_unless_its_records_cannot_be_read(how, found):
    data = batches.write({"Records": [{"Value": f"order {ID(2)}"}, {"Key": str(ID(1))}]} | how)
    assert intercepted.input_ids([{"TopicData": [{"PartitionData": [{"Records": of_bytes(data)}, {"Records": None}]}]}, {}]) == found


def paced(per_second, start_s, latency_s=0):
    """Simulates a warm-up. Returns the final rate and the largest backlog."""
    recording = Recording(rate=300)
    pacer, written, processed, shown, largest = Pacer(recording.app, 0), 0, [0] * (latency_s + 1), 0, 0
    for now in range(60):
        recording.logs.joined |= {"g"} if now >= start_s else set()
        for serial in range(written, written := written + pacer.rate(recording.logs, recording.collector.records(recording.logs), now)):
            recording.input(serial)
        processed.append(min(written, processed[-1] + per_second * (now >= start_s)))
        recording.output(*range(shown, shown := processed[-1 - latency_s]))
        largest = max(largest, written - processed[-1])
        if shown and not pacer.is_undecided and now > start_s + 1:
            return recording.app.rate, largest
    raise AssertionError("the rate was not decided")


@pytest.mark.parametrize("start_s", [1, 18])
def test_a_slow_handler_never_gets_more_than_a_small_backlog(start_s):
    rate, largest = paced(5, start_s)
    assert rate == 2 and largest < 200


@pytest.mark.parametrize(("per_second", "latency_s", "rate"), [(1000, 0, 300), (1000, 2, 300), (100, 0, 40)])
def test_the_rate_grows_as_far_as_the_application_keeps_up(per_second, latency_s, rate):
    assert paced(per_second, 2, latency_s)[0] == rate

"""KAFKA-20734 explains an anomaly of the history only for the transaction whose marker was skipped."""

import json
from datetime import UTC, datetime

import pytest
from test_harness_verdict import verdict_of_witness

from ordeal.defects import transactions

START_S, MONOTONIC_S = 1_800_000_000, 5000
SKIP = "{} INFO Couldn't find leader endpoint for partitions Set({}) while trying to send transaction markers for a, these"
OFFSETS = "__consumer_offsets-8"


def row(at_s, function, kind="ok", process=1, **more):
    return {"t": (MONOTONIC_S + at_s) * 10**9, "p": process, "f": function, "type": kind, **more}


def transaction(at_s, first, process=1):
    """It processes ten inputs, and stages their offset a second after it has begun."""
    place = {"topic": "t", "partition": 0, "process": process}
    yield row(at_s, "txn_begin", process=process)
    yield from (row(at_s, "made_of", offset=offset, **place) for offset in range(first, first + 10))
    yield row(at_s, "offset_commit", "invoke", offset=first + 10, **place)
    yield row(at_s + 1, "offset_commit", offset=first + 10, **place)
    yield row(at_s + 2, "txn_commit", "invoke", process)
    yield row(at_s + 3, "read", offset=first + 10, **place)


def sender(at_s, value, outcome="ok"):
    """Its record has a response only after the commit has been requested, two seconds after the start."""
    yield row(at_s, "txn_begin", process=2)
    yield row(at_s, "send", "invoke", 2, value=value)
    yield row(at_s + 1, "txn_commit", "invoke", 2)
    yield row(at_s + 2, "send", outcome, 2, value=value)


HISTORY = [
    row(0, "txn_init", "invoke", transactional_id="a"),
    row(1, "txn_init"),
    *transaction(10, 0),
    *transaction(20, 10),
    *transaction(40, 20),
    row(59, "txn_init", "invoke", 2, transactional_id="a"),
    row(60, "txn_init", process=2),
    *sender(70, 1),
    *sender(80, 2),
    *sender(90, 3, "fail"),
    *sender(100, 4),
    row(0, "txn_init", "invoke", 3, transactional_id="b"),
    *transaction(25, 30, 3),
]


def verdict_of(run, monkeypatch, skipped_s, violated="input-processed-twice", function="made_of", offset=10, **given):
    stamp = datetime.fromtimestamp(START_S + skipped_s + given.get("zone_s", 0), UTC).strftime(given.get("form", "%Y-%m-%dT%H:%M:%S,%f"))
    (run / "nodes" / "1").mkdir(parents=True, exist_ok=True)
    (run / "nodes" / "1" / "broker.log").write_text(
        f"Initialized transactionalId a with producerId 5\n{SKIP.format(stamp, given.get('partition', OFFSETS))}\n"
    )
    clock = given.get("clock", {"started": "2027-01-15T10:00:00+0200", "unix_minus_monotonic_ns": (START_S - MONOTONIC_S) * 10**9})
    (run / "faults.jsonl").write_text(json.dumps({"event": "nemesis.start", "t": MONOTONIC_S * 10**9}) + "\n")
    monkeypatch.setattr(transactions, "exported", lambda _: iter(HISTORY))
    operations = [{"function": function, "topic": "t", "partition": 0, "offset": offset}]
    operations += [{"function": "send", "value": value} for value in given.get("values", ())]
    operations += [{"function": "audit", "topic": "out", "partition": 0, "offset": 15, "producer": {"id": 5}}]
    return verdict_of_witness(run, violated, operations, clock, staged_by=["a"])


@pytest.mark.parametrize("partition", [OFFSETS, "out-0"])
@pytest.mark.parametrize(
    ("offset", "skipped_s", "verdict"),
    [
        (10, 19.7, "fail"),
        (10, 19.8, "pass"),
        (10, 41.2, "pass"),  # the next transaction of that id has staged its offsets at 41 s
        (10, 41.3, "fail"),
        (20, 60.2, "pass"),  # the next owner of that id was initialized at 60 s
        (20, 60.3, "fail"),
        (9, 30, "fail"),
        (19, 30, "pass"),
        (20, 30, "fail"),
        (30, 30, "fail"),  # another transactional id has processed it
    ],
)
def test_a_skipped_marker_explains_only_the_inputs_of_its_transaction(tmp_path, monkeypatch, partition, offset, skipped_s, verdict):
    assert verdict_of(tmp_path, monkeypatch, skipped_s, offset=offset, partition=partition) == verdict


@pytest.mark.parametrize(
    ("violated", "function", "inside", "outside"),
    [
        ("committed-offset-regression", "offset_commit", 20, 10),
        ("committed-offset-regression", "offset_fetch", 20, 30),
        ("nonmonotonic-poll", "read", 10, 9),
        ("poll-skip", "read", 19, 20),
        ("input-skipped", "audit", 19, 20),
    ],
)
def test_a_rewind_or_a_skip_must_concern_the_offsets_of_that_transaction(tmp_path, monkeypatch, violated, function, inside, outside):
    assert [verdict_of(tmp_path, monkeypatch, 30, violated, function, offset) for offset in (inside, outside)] == ["pass", "fail"]


@pytest.mark.parametrize("violated", ["torn-transaction", "fused-transactions", "lost-commit"])
@pytest.mark.parametrize(
    ("values", "partition", "skipped_s", "verdict"),
    [
        ([1], "out-0", 69.7, "fail"),
        ([1], "out-0", 69.8, "pass"),
        ([1], "out-0", 82.2, "pass"),  # a record of the next transaction was acknowledged at 82 s
        ([1], "out-0", 82.3, "fail"),
        ([1], "out-1", 75, "fail"),
        ([2], "out-0", 75, "fail"),
        ([2], "out-0", 102.2, "pass"),  # a failed send does not show that the coordinator has moved on
        ([2], "out-0", 102.3, "fail"),
        ([2, 1], "out-0", 75, "pass"),
        ([2, 1], "out-0", 85, "fail"),  # the marker of the second transaction cannot have fused it with the first
        ([5], "out-0", 75, "fail"),  # no transaction of that id has sent it
    ],
)
def test_a_skipped_marker_explains_only_the_records_of_its_transaction(
    tmp_path, monkeypatch, violated, values, partition, skipped_s, verdict
):
    assert verdict_of(tmp_path, monkeypatch, skipped_s, violated, "read", values=values, partition=partition) == verdict


@pytest.mark.parametrize(
    ("given", "verdict"),
    [
        ({"form": "[%Y-%m-%d %H:%M:%S,%f]"}, "pass"),
        ({"form": "%Y-%m-%dT%H:%M:%S.%fZ"}, "pass"),
        ({"zone_s": 7200}, "pass"),  # the time zone of the trial
        ({"zone_s": 7200, "form": "%Y-%m-%dT%H:%M:%S.%fZ"}, "fail"),
        ({"zone_s": 3600}, "fail"),
        ({"form": "%H:%M"}, "fail"),
        ({"form": "%Y-13-%dT%H:%M:%S,%f"}, "fail"),
        ({"clock": {}}, "fail"),
    ],
)
def test_a_skipped_marker_needs_a_time_that_can_be_compared_with_the_history(tmp_path, monkeypatch, given, verdict):
    assert verdict_of(tmp_path, monkeypatch, 30, **given) == verdict


@pytest.mark.parametrize(("skipped_s", "verdict"), [(19.9, "fail"), (20.1, "pass"), (50.9, "pass"), (51.1, "fail")])
def test_a_run_of_an_earlier_version_is_dated_by_its_start(tmp_path, monkeypatch, skipped_s, verdict):
    assert verdict_of(tmp_path, monkeypatch, skipped_s, clock={"started": "2027-01-15T08:00:00+0000"}) == verdict

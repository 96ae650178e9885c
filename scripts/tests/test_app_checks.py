"""Plants violations in an application's logs: each is found with its true cause, or its property is reported as not checked."""

import json
from dataclasses import replace

import pytest
from app_recording import DECLARED, ID, Recording, explanation, violated

from ordeal.app.declared.declaration import SINK, App, Destination, Source
from ordeal.app.logs import OFFSETS
from ordeal.app.running.drain import Drain
from ordeal.app.running.topic_feed import TopicFeed
from ordeal.app.running.warmup import Warmup

WITHOUT_COMMIT = "app-output-without-commit"


def txn(producer=1):
    return {"producer": producer, "transactional": True}


def rows(assessment):
    return {result.of.name: assessment.row(result) for result in assessment.results}


def unchecked(assessment, name):
    """Returns the reason why a property was not checked."""
    row = rows(assessment)[name]
    assert (row["status"], row["checked"]) == ("unknown", False)
    return row["why"]


def outputs_first(recording):
    recording.output(0, 1, **txn())
    recording.end(1)
    recording.transaction([], 2)


def offsets_first(recording):
    recording.transaction([], 2)
    recording.output(0, 1, **txn())
    recording.end(1)


def two_producers(recording):
    recording.output(0, 1, **txn())
    recording.transaction([], 2, producer=2)
    recording.end(1)


def offsets_lag(recording):
    recording.transaction([0], 0)
    recording.transaction([1], 1)
    recording.transaction([], 2)


def offsets_lead(recording):
    recording.transaction([], 1)
    recording.transaction([0], 2)
    recording.transaction([1], 2)


def other_group(recording):
    recording.output(0, 1, **txn())
    recording.commit(2, group="other", **txn())
    recording.end(1)
    recording.transaction([], 2)


def other_topic(recording):
    recording.output(0, 1, **txn())
    recording.commit(7, "unrelated", **txn())
    recording.end(1)
    recording.commit(2)


def other_partition(recording):
    recording.output(0, 1, **txn())
    recording.commit(2, of=1, **txn())
    recording.end(1)
    recording.transaction([], 2)


def automatic_commit(recording):
    recording.commit(2)
    recording.transaction([0, 1], 2)


@pytest.mark.parametrize(
    ("application", "cause"),
    [
        (outputs_first, "its offset in a later one"),
        (offsets_first, "its offset in an earlier one"),
        (two_producers, "its offset in an earlier one"),
        (offsets_lag, "names the next record to read"),
        (offsets_lead, "its offset in an earlier one"),
        (other_group, "for group other, but no input offsets for the application's group"),
        (other_topic, "its offset was committed outside of it"),
        (other_partition, "its offset in a later one"),
        (automatic_commit, "outside of any transaction first"),
    ],
)
def test_an_output_needs_the_offset_of_its_input_in_its_own_transaction(application, cause):
    recording = Recording(2)
    application(recording)
    found = recording.assess("exactly-once")
    assert violated(found) == {WITHOUT_COMMIT: 2}
    assert cause in explanation(found)


def test_one_split_transaction_among_correct_ones_is_found():
    recording = Recording(3, outputs=[replace(DECLARED, expect="2")])
    recording.transaction([0, 0], 1)
    recording.transaction([1], 2)
    recording.transaction([1, 2, 2], 3)
    assert violated(recording.assess("exactly-once")) == {WITHOUT_COMMIT: 1}


def test_empty_partitions_and_repeated_markers_do_not_shift_transactions():
    recording = Recording(3)
    recording.transaction([0], 1)
    recording.mark(1, "app-out")
    recording.touched[1] = {("app-out", 0)}
    recording.transaction([], 1)
    recording.transaction([1], 2)
    recording.transaction([2], 3)
    assert recording.assess("exactly-once").verdict == "pass"


def test_a_join_commits_its_output_with_the_part_that_came_last():
    recording = Recording(1, inputs=[Source(), Source("right")], joined=True)
    recording.commit(0, "right")
    recording.input(0, "right")
    recording.transaction([], 1)
    recording.output(0, **txn())
    recording.commit(1, "right", **txn())
    recording.end(1)
    assert recording.assess("exactly-once").verdict == "pass"


def staged(*stages):
    """Passes one input through transactions, each given as the topic whose offset it commits and the topic that it writes."""
    recording = Recording(1)
    for reads, writes in stages:
        recording.output(0, topic=writes, **txn())
        if reads:
            recording.commit(1, reads, **txn())
        recording.end(1)
    return recording.assess("exactly-once")


def test_stages_hand_an_input_over_through_intermediate_topics():
    assert staged(("app-in", "a"), ("a", "b"), ("b", "app-out")).verdict == "pass"
    assert staged(("app-in", "a"), ("unrelated", "app-out")).verdict == "unknown"
    assert violated(staged(("a", "app-out"), ("app-in", "a"))) == {WITHOUT_COMMIT: 1}


def test_an_input_that_may_wait_in_a_state_store_is_not_checked():
    found = staged(("app-in", "changelog"), ("", "app-out"))
    assert found.verdict == "unknown" and "state store" in unchecked(found, WITHOUT_COMMIT)


def test_transactions_that_the_coordinator_does_not_describe_are_not_checked():
    recording = Recording(2)
    outputs_first(recording)
    recording.logs.decisions.clear()
    found = recording.assess("exactly-once")
    assert found.verdict == "unknown" and "__transaction_state" in unchecked(found, WITHOUT_COMMIT)


@pytest.mark.parametrize("topic", [OFFSETS, "app-out"])
def test_a_transaction_with_a_missing_marker_is_no_violation(topic):
    recording = Recording(2)
    recording.transaction([0], 1)
    recording.output(1, **txn())
    recording.commit(2, **txn())
    recording.end(1, unmarked=[topic])
    found = recording.assess("exactly-once")
    assert (found.verdict, violated(found)) == ("unknown", {})


def drained(recording, open_topic, until_s, then=lambda: None):
    """Waits as a trial does, with a transaction open in that topic until `until_s`. `then` runs 10 s later."""
    drain, now = Drain(recording.app, 0), 0
    while not drain.is_finished(recording.evidence(), {open_topic} if now < until_s else set(), now):
        now += 10
        if now == until_s + 10:
            then()
    drain.conclude(evidence := recording.evidence(), "")
    return recording.assess(
        "exactly-once", **{name: getattr(evidence, name) for name in ("recovery", "doubts", "cluster_doubts", "held_up")}
    )


@pytest.mark.parametrize("topic", [OFFSETS, "app-out", "changelog"])
def test_an_application_is_not_blamed_while_a_transaction_is_open(topic):
    recording = Recording(2)
    recording.transaction([0], 1)
    waiting = drained(recording, topic, 900)
    assert waiting.verdict == "unknown" and f"open transaction in {topic}" in unchecked(waiting, "app-recovery")
    assert drained(recording, topic, 350).verdict == "unknown"  # too little time was left after the transaction
    assert violated(drained(recording, topic, 60)) == {"app-recovery": 1}
    assert drained(recording, topic, 240, lambda: recording.transaction([1], 2)).verdict == "pass"


def test_an_output_behind_an_open_transaction_of_a_later_stage_is_not_lost():
    recording = Recording(30)
    recording.transaction(range(1, 30), 30)
    recording.commit(5, "repartition")
    found = drained(recording, OFFSETS, 900)
    assert (found.verdict, violated(found)) == ("unknown", {})
    assert violated(drained(recording, OFFSETS, 0)) == {"app-lost-input": 1}


def test_an_application_is_not_blamed_before_the_session_of_a_killed_instance_has_expired():
    recording = Recording(2)
    recording.assign(1, session_ms=300_000)
    recording.transaction([0], 1)
    assert drained(recording, OFFSETS, 0).verdict == "fail"
    drain = Drain(recording.app, 0)
    assert not any(drain.is_finished(recording.evidence(), set(), now) for now in range(0, 310, 10))


def zombie(fault):
    """Instance 1 has written an output when it stalls. Instance 2 processes the input again, and then both commit."""
    recording = Recording(2)
    recording.assign(1)
    recording.transaction([0], 1)
    recording.output(1, **txn())
    if fault:
        recording.fault(*fault[:2], 8000, *fault[2:])
    recording.now += 6000
    recording.assign(2)
    recording.transaction([1], 2, producer=2)
    recording.now += 2000
    recording.transaction([], 2)
    return recording.assess("exactly-once")


@pytest.mark.parametrize(
    ("kind", "was"), [("proc.pause", "paused"), ("net.partition", "partitioned from the network"), ("app.request", "delayed")]
)
def test_an_instance_that_commits_after_losing_its_partition_was_not_fenced(kind, was):
    found = zombie((kind, "c101", "TxnOffsetCommit held"))
    assert violated(found) == {"app-doubled-output": 1}
    assert f"Cause: instance 1 was {was} at 00:01.900 and was not fenced" in explanation(found)


@pytest.mark.parametrize("fault", [None, ("proc.pause", "c102"), ("proc.pause", "n1")])
def test_a_duplicate_has_no_cause_if_its_instance_was_not_stalled(fault):
    assert "Cause" not in explanation(zombie(fault))


def test_duplicates_get_the_cause_that_their_transactions_show():
    recording = Recording(1)
    recording.transaction([0, 0], 1)
    assert "Cause: the application wrote all of them in one transaction" in explanation(recording.assess("exactly-once"))
    recording = Recording(1)
    recording.output(0, **txn())
    recording.end(1)
    recording.transaction([0], 1, producer=2)
    assert "Cause: the transaction with its first output was committed without an offset" in explanation(recording.assess("exactly-once"))


@pytest.mark.parametrize(
    ("producers", "fault", "explained"),
    [
        ((1, 2), "proc.kill", True),
        ((-1, -1), "proc.kill", True),
        ((-1, -1), "net.partition", False),
        ((1, 1), "net.partition", False),
        ((1, 2), None, False),
    ],
)
def test_a_missing_transaction_explains_a_duplicate_only_after_an_interruption(producers, fault, explained):
    recording = Recording(1)
    recording.output(0, producer=producers[0])
    if fault:
        recording.fault(fault, "c101", 50)
    recording.output(0, producer=producers[1])
    recording.commit(1)
    assert ("Cause: there is no transaction" in explanation(recording.assess("at-most-once"))) == explained


def test_a_fault_long_after_the_first_output_is_named_beside_its_duplicate():
    recording = Recording(1)
    recording.transaction([0], 1)
    recording.now += 20_000
    recording.fault("proc.kill", "c101", 500)
    recording.transaction([0], 1, producer=2)
    text = explanation(recording.assess("exactly-once"))
    assert "instance 1 killed at" in text and "Cause" not in text


def commits_first(fault, count=3):
    """Commits before it writes, and has no output for input 1."""
    recording = Recording(count)
    recording.assign(1)
    recording.commit(count)
    recording.fault(*fault, 10**6)
    recording.output(*(serial for serial in range(count) if serial % 1000 != 1))
    return recording


@pytest.mark.parametrize(
    ("fault", "explained"), [(("proc.kill", "c101"), True), (("proc.kill", "c102"), False), (("proc.pause", "c101"), False)]
)
def test_early_commits_explain_a_loss_only_if_its_instance_stopped(fault, explained):
    assert ("Cause: offsets are committed before" in explanation(commits_first(fault).assess("at-least-once"))) == explained


@pytest.mark.parametrize("kind", ["proc.pause", "proc.kill"])
def test_dead_lettered_records_are_not_blamed_on_a_fault(kind):
    recording = commits_first((kind, "c101"))
    recording.output(1, topic="dead")
    text = explanation(recording.assess("at-least-once"))
    assert "1 record to dead, which is not a declared output" in text
    assert "Cause" not in text and "Faults at that time" not in text


def test_a_loss_that_follows_the_content_is_not_blamed_on_a_fault():
    text = explanation(commits_first(("proc.kill", "c101"), 2003).assess("at-least-once"))
    assert "All 3 inputs with amount 373 lack this output" in text and "Cause" not in text and "Faults at that time" not in text


def test_a_loss_that_goes_on_between_faults_is_not_blamed_on_one():
    recording = Recording()
    recording.fault("proc.pause", "c101", 500)
    for serial in range(10):
        recording.input(serial)
        recording.output(*[serial] * (serial % 2))
        recording.commit(serial + 1)
        recording.now += 3000
    text = explanation(recording.assess("at-least-once"))
    assert "4 of the lost inputs were written and committed while no fault was active" in text and "paused" not in text


def test_an_abort_of_another_producer_is_not_the_cause_of_a_loss():
    recording = Recording(2)
    recording.transaction([0], 1, "abort")
    recording.transaction([1], 2, producer=2)
    assert "Cause" not in explanation(recording.assess("exactly-once"))


@pytest.mark.parametrize(("processed", "explained"), [(5, True), (1, False)])
def test_reading_uncommitted_is_the_cause_only_if_aborted_inputs_are_processed_throughout(processed, explained):
    recording = Recording(1)
    for serial in range(5):
        recording.input(serial, aborted=True)
    recording.output(*range(processed), aborted_input=True, **txn())
    recording.transaction([0], 6)
    assert ("Cause: the application receives uncommitted records" in explanation(recording.assess("exactly-once"))) == explained


def correct(**declared):
    recording = Recording(2, **declared)
    recording.input(2, aborted=True)
    recording.transaction([0, 1], 3)
    return recording


def test_a_property_is_upheld_only_if_it_was_checked():
    found = correct().assess("exactly-once", aborted=True)
    assert found.verdict == "pass"
    assert {name: row["status"] for name, row in rows(found).items() if not row["checked"]} == {
        "app-doubled-in-sink": "unknown",
        "app-offset-ahead": "unknown",
    }
    assert {row["status"] for row in rows(found).values() if row["checked"]} == {"held"}


@pytest.mark.parametrize(
    ("expect", "name", "unknown", "passing"),
    [("(0, 1)", "app-lost-input", "at-least-once", "at-most-once"), ("None", "app-doubled-output", "at-most-once", None)],
)
def test_an_expectation_that_hides_a_violation_leaves_its_property_unchecked(expect, name, unknown, passing):
    recording = correct(outputs=[replace(DECLARED, expect=expect)])
    assert recording.assess(unknown).verdict == recording.assess().verdict == "unknown"
    for promise in (unknown, passing or ""):
        assert "--app-expect" in unchecked(recording.assess(promise), name)
    assert not passing or recording.assess(passing).verdict == "pass"


@pytest.mark.parametrize(("suffix", "producer", "verdict"), [(b"", 1, "unknown"), (b" ", 2, "unknown"), (b" ", 1, "pass")])
def test_duplicates_that_come_without_faults_are_not_taken_for_the_expected_outputs(suffix, producer, verdict):
    recording = Recording(30, outputs=[Destination()])
    for serial in range(30):
        recording.output(serial, producer=1)
        recording.batch("app-out", None, b'{"order": %d}%s' % (ID(serial), suffix), producer=producer)
    recording.commit(30)
    warmup = Warmup(recording.collector)
    assert warmup.poll(recording.logs, 10**9, True) and recording.app.outputs[0].expect == "2"
    assert recording.assess("at-most-once", repeating=warmup.repeating).verdict == verdict


def test_loss_is_not_checked_if_the_first_commit_follows_every_input():
    recording = Recording(3)
    recording.logs.commits.clear()
    recording.output(2)
    recording.commit(3)
    found = recording.assess("at-least-once")
    assert found.verdict == "unknown" and "first commit" in unchecked(found, "app-lost-input")


def test_a_first_commit_during_the_faults_exempts_no_input():
    recording = Recording(4)
    recording.logs.commits.clear()
    recording.commit(2)
    recording.output(2, 3)
    recording.commit(4)
    assert recording.assess("at-least-once", faults_from_ms=recording.now).verdict == "pass"
    assert recording.assess("at-least-once", faults_from_ms=1).verdict == "unknown"


@pytest.mark.parametrize("why", ["none written", "filtered out", "not reached"])
def test_exactly_once_is_unknown_if_no_aborted_input_could_have_had_an_output(why):
    recording = Recording(2, outputs=[replace(DECLARED, expect="amount < 700" if why == "filtered out" else "1")])
    if why != "none written":
        recording.input(2, aborted=True)
    recording.transaction([0, 1], 2 if why == "not reached" else 3)
    found = recording.assess("exactly-once", aborted=True)
    assert found.verdict == "unknown" and "no aborted input" in unchecked(found, "app-aborted-input")
    inferred = recording.assess(aborted=True)
    assert inferred.promise == "at-least-once" and "exactly-once was not checked" in inferred.sentence()


def test_a_join_gets_aborted_inputs_in_each_of_its_topics(tmp_path):
    TopicFeed(App(rate=101, inputs=[Source(), Source("right")], joined=True), tmp_path / "feed").keep_ahead(0)
    aborted = [row for row in map(json.loads, (tmp_path / "feed").read_text().splitlines()) if row["aborted"]]
    assert [row["topic"] for row in aborted] == ["app-in", "right"] * 9


def test_a_sink_alone_cannot_show_exactly_once():
    recording = Recording(1, outputs=[replace(DECLARED, topic=SINK, command="rows")])
    recording.rows = [b"%d" % ID(0)]
    recording.commit(1)
    assert recording.assess("exactly-once").verdict == "unknown"
    assert (recording.assess().verdict, recording.assess().promise) == ("pass", "effectively-once")


def test_order_is_not_checked_where_no_key_repeats():
    recording = Recording()
    recording.input(0, key=b"a")
    recording.input(1, key=b"b")
    recording.transaction([1, 0], 2)
    found = recording.assess("exactly-once")
    assert found.verdict == "pass" and "same key" in unchecked(found, "app-key-order")


def test_a_history_upholds_the_same_guarantee_with_and_without_a_promise():
    recording = Recording(2)
    recording.output(1, 0)
    recording.commit(2)
    free, promised = recording.assess(), recording.assess("at-least-once")
    assert free.verdict == "pass" and free.sentence().startswith("1 input with outputs out of key order; the strongest guarantee")
    assert promised.verdict == "fail" and "upheld at-least-once, but violated key order" in promised.sentence()


def test_a_pass_without_a_promise_begins_with_its_losses():
    recording = Recording(3)
    recording.output(0, 2)
    recording.commit(3)
    assert recording.assess().verdict == "pass" and recording.assess().sentence().startswith("1 input lost; ")


def test_at_most_once_checks_the_order_of_a_producer_that_is_not_idempotent():
    recording = Recording(2)
    recording.commit(2)
    recording.output(1, 0)
    assert violated(recording.assess("at-most-once")) == {"app-key-order": 1}
    recording = Recording(2)
    recording.commit(1)
    recording.commit(2)
    recording.output(1, 0)
    assert "enable.idempotence" in unchecked(recording.assess("at-most-once"), "app-key-order")


def test_fault_dependent_properties_are_not_checked_without_a_fault():
    found = correct().assess("exactly-once", wants_faults=True)
    assert found.verdict == "unknown" and found.counts()["kept"] == []
    for name in ("app-lost-input", "app-doubled-output", "app-key-order", "app-recovery"):
        assert "no fault" in unchecked(found, name)
    assert rows(found)[WITHOUT_COMMIT]["status"] == "held"

"""Plants violations in a program's logs: each is found with its true cause, or its property is reported as not checked."""

import json
from dataclasses import replace

import pytest
from app_world import DECLARED, ID, World, broken, story

from ordeal.app import inputs, judge
from ordeal.app.declaration import SINK, App, Destination, Source
from ordeal.app.drain import Drain
from ordeal.app.evidence import Evidence
from ordeal.app.logs import OFFSETS
from ordeal.app.quiet import Quiet
from ordeal.errors import OrdealError

WITHOUT_COMMIT = "app-output-without-commit"


def txn(producer=1):
    return {"producer": producer, "transactional": True}


def rows(judgement):
    return {outcome.of.name: judgement.row(outcome) for outcome in judgement.outcomes}


def unchecked(judgement, name):
    """Returns the reason why a property was not checked."""
    row = rows(judgement)[name]
    assert (row["status"], row["checked"]) == ("unknown", False)
    return row["why"]


def outputs_first(world):
    world.output(0, 1, **txn())
    world.end(1)
    world.transaction([], 2)


def offsets_first(world):
    world.transaction([], 2)
    world.output(0, 1, **txn())
    world.end(1)


def two_producers(world):
    world.output(0, 1, **txn())
    world.transaction([], 2, producer=2)
    world.end(1)


def offsets_lag(world):
    world.transaction([0], 0)
    world.transaction([1], 1)
    world.transaction([], 2)


def offsets_lead(world):
    world.transaction([], 1)
    world.transaction([0], 2)
    world.transaction([1], 2)


def other_group(world):
    world.output(0, 1, **txn())
    world.commit(2, group="other", **txn())
    world.end(1)
    world.transaction([], 2)


def other_topic(world):
    world.output(0, 1, **txn())
    world.commit(7, "unrelated", **txn())
    world.end(1)
    world.commit(2)


def other_partition(world):
    world.output(0, 1, **txn())
    world.commit(2, of=1, **txn())
    world.end(1)
    world.transaction([], 2)


def automatic_commit(world):
    world.commit(2)
    world.transaction([0, 1], 2)


@pytest.mark.parametrize(
    ("program", "cause"),
    [
        (outputs_first, "its offset in a later one"),
        (offsets_first, "its offset in an earlier one"),
        (two_producers, "its offset in an earlier one"),
        (offsets_lag, "names the next record to read"),
        (offsets_lead, "its offset in an earlier one"),
        (other_group, "for group other, but none of the inputs for the program's group"),
        (other_topic, "its offset was committed outside of it"),
        (other_partition, "its offset in a later one"),
        (automatic_commit, "outside of any transaction first"),
    ],
)
def test_an_output_needs_the_offset_of_its_input_in_its_own_transaction(program, cause):
    world = World(2)
    program(world)
    found = world.judge("exactly-once")
    assert broken(found) == {WITHOUT_COMMIT: 2}
    assert cause in story(found)


def test_one_split_transaction_among_correct_ones_is_found():
    world = World(3, outputs=[replace(DECLARED, expect="2")])
    world.transaction([0, 0], 1)
    world.transaction([1], 2)
    world.transaction([1, 2, 2], 3)
    assert broken(world.judge("exactly-once")) == {WITHOUT_COMMIT: 1}


def test_empty_partitions_and_repeated_markers_do_not_shift_transactions():
    world = World(3)
    world.transaction([0], 1)
    world.add({"topic": "app-out", "partition": 0, "producer": 1, "marker": "commit", "time_ms": world.now})
    world.touched[1] = {("app-out", 0)}
    world.transaction([], 1)
    world.transaction([1], 2)
    world.transaction([2], 3)
    assert world.judge("exactly-once").verdict == "pass"


def test_a_join_commits_its_output_with_the_part_that_came_last():
    world = World(1, inputs=[Source(), Source("right")], joined=True)
    world.commit(0, "right")
    world.input(0, "right")
    world.transaction([], 1)
    world.output(0, **txn())
    world.commit(1, "right", **txn())
    world.end(1)
    assert world.judge("exactly-once").verdict == "pass"


def staged(*stages):
    """Passes one input through transactions, each given as the topic whose offset it commits and the topic that it writes."""
    world = World(1)
    for reads, writes in stages:
        world.output(0, topic=writes, **txn())
        if reads:
            world.commit(1, reads, **txn())
        world.end(1)
    return world.judge("exactly-once")


def test_stages_hand_an_input_over_through_intermediate_topics():
    assert staged(("app-in", "a"), ("a", "b"), ("b", "app-out")).verdict == "pass"
    assert staged(("app-in", "a"), ("unrelated", "app-out")).verdict == "unknown"
    assert broken(staged(("a", "app-out"), ("app-in", "a"))) == {WITHOUT_COMMIT: 1}


def test_an_input_that_may_wait_in_a_state_store_is_not_checked():
    found = staged(("app-in", "changelog"), ("", "app-out"))
    assert found.verdict == "unknown" and "state store" in unchecked(found, WITHOUT_COMMIT)


def test_transactions_that_the_coordinator_does_not_describe_are_not_checked():
    world = World(2)
    outputs_first(world)
    world.logs.decisions.clear()
    found = world.judge("exactly-once")
    assert found.verdict == "unknown" and "__transaction_state" in unchecked(found, WITHOUT_COMMIT)


@pytest.mark.parametrize("topic", [OFFSETS, "app-out"])
def test_a_transaction_with_a_missing_marker_is_no_violation(topic):
    world = World(2)
    world.transaction([0], 1)
    world.output(1, **txn())
    world.commit(2, **txn())
    world.end(1, unmarked=[topic])
    found = world.judge("exactly-once")
    assert (found.verdict, broken(found)) == ("unknown", {})


def drained(world, open_topic, until_s, then=lambda: None):
    """Waits as a trial does, with a transaction open in that topic until `until_s`. `then` runs 10 s later."""
    drain, now = Drain(world.app, 0), 0
    while not drain.over(world.evidence(), {open_topic} if now < until_s else set(), now):
        now += 10
        if now == until_s + 10:
            then()
    drain.conclude(evidence := world.evidence(), "")
    return world.judge("exactly-once", **{name: getattr(evidence, name) for name in ("recovery", "doubts", "cluster_doubts", "held_up")})


@pytest.mark.parametrize("topic", [OFFSETS, "app-out", "changelog"])
def test_a_program_is_not_accused_while_a_transaction_is_open(topic):
    world = World(2)
    world.transaction([0], 1)
    waiting = drained(world, topic, 900)
    assert waiting.verdict == "unknown" and f"open transaction in {topic}" in unchecked(waiting, "app-recovery")
    assert drained(world, topic, 350).verdict == "unknown"  # too little time was left after the transaction
    assert broken(drained(world, topic, 60)) == {"app-recovery": 1}
    assert drained(world, topic, 240, lambda: world.transaction([1], 2)).verdict == "pass"


def test_an_output_behind_an_open_transaction_of_a_later_stage_is_not_lost():
    world = World(30)
    world.transaction(range(1, 30), 30)
    world.commit(5, "repartition")
    found = drained(world, OFFSETS, 900)
    assert (found.verdict, broken(found)) == ("unknown", {})
    assert broken(drained(world, OFFSETS, 0)) == {"app-lost-input": 1}


def test_a_program_is_not_accused_before_the_session_of_a_killed_instance_has_expired():
    world = World(2)
    world.assign(1, session_ms=300_000)
    world.transaction([0], 1)
    assert drained(world, OFFSETS, 0).verdict == "fail"
    drain = Drain(world.app, 0)
    assert not any(drain.over(world.evidence(), set(), now) for now in range(0, 310, 10))


def zombie(fault):
    """Instance 1 has written an output when it stalls. Instance 2 processes the input again, and then both commit."""
    world = World(2)
    world.assign(1)
    world.transaction([0], 1)
    world.output(1, **txn())
    if fault:
        world.fault(*fault, 8000)
    world.now += 6000
    world.assign(2)
    world.transaction([1], 2, producer=2)
    world.now += 2000
    world.transaction([], 2)
    return world.judge("exactly-once")


@pytest.mark.parametrize(("kind", "was"), [("proc.pause", "paused"), ("net.partition", "cut off")])
def test_an_instance_that_commits_after_losing_its_partition_was_not_fenced(kind, was):
    found = zombie((kind, "c101"))
    assert broken(found) == {"app-doubled-output": 1}
    assert f"Cause: instance 1 was {was} at 00:01.900 and was not fenced" in story(found)


@pytest.mark.parametrize("fault", [None, ("proc.pause", "c102"), ("proc.pause", "n1")])
def test_a_duplicate_has_no_cause_if_its_instance_was_not_stalled(fault):
    assert "Cause" not in story(zombie(fault))


def test_duplicates_get_the_cause_that_their_transactions_show():
    world = World(1)
    world.transaction([0, 0], 1)
    assert "Cause: the program wrote all of them in one transaction" in story(world.judge("exactly-once"))
    world = World(1)
    world.output(0, **txn())
    world.end(1)
    world.transaction([0], 1, producer=2)
    assert "Cause: the transaction with its first output was committed without an offset" in story(world.judge("exactly-once"))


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
    world = World(1)
    world.output(0, producer=producers[0])
    if fault:
        world.fault(fault, "c101", 50)
    world.output(0, producer=producers[1])
    world.commit(1)
    assert ("Cause: there is no transaction" in story(world.judge("at-most-once"))) == explained


def test_a_fault_long_after_the_first_output_is_named_beside_its_duplicate():
    world = World(1)
    world.transaction([0], 1)
    world.now += 20_000
    world.fault("proc.kill", "c101", 500)
    world.transaction([0], 1, producer=2)
    told = story(world.judge("exactly-once"))
    assert "instance 1 killed at" in told and "Cause" not in told


def commits_first(fault, count=3):
    """Commits before it writes, and has no output for input 1."""
    world = World(count)
    world.assign(1)
    world.commit(count)
    world.fault(*fault, 10**6)
    world.output(*(serial for serial in range(count) if serial % 1000 != 1))
    return world


@pytest.mark.parametrize(
    ("fault", "explained"), [(("proc.kill", "c101"), True), (("proc.kill", "c102"), False), (("proc.pause", "c101"), False)]
)
def test_early_commits_explain_a_loss_only_if_its_instance_stopped(fault, explained):
    assert ("Cause: offsets are committed before" in story(commits_first(fault).judge("at-least-once"))) == explained


@pytest.mark.parametrize("kind", ["proc.pause", "proc.kill"])
def test_dead_lettered_records_are_not_blamed_on_a_fault(kind):
    world = commits_first((kind, "c101"))
    world.output(1, topic="dead")
    told = story(world.judge("at-least-once"))
    assert "1 record to dead, which is not a declared output" in told
    assert "Cause" not in told and "Around then" not in told


def test_a_loss_that_follows_the_content_is_not_blamed_on_a_fault():
    told = story(commits_first(("proc.kill", "c101"), 2003).judge("at-least-once"))
    assert "All 3 inputs with amount 373 lack this output" in told and "Cause" not in told and "Around then" not in told


def test_a_loss_that_goes_on_between_faults_is_not_blamed_on_one():
    world = World()
    world.fault("proc.pause", "c101", 500)
    for serial in range(10):
        world.input(serial)
        world.output(*[serial] * (serial % 2))
        world.commit(serial + 1)
        world.now += 3000
    told = story(world.judge("at-least-once"))
    assert "4 of the lost inputs were written and committed while no fault was active" in told and "paused" not in told


def test_an_abort_of_another_producer_is_not_the_cause_of_a_loss():
    world = World(2)
    world.transaction([0], 1, "abort")
    world.transaction([1], 2, producer=2)
    assert "Cause" not in story(world.judge("exactly-once"))


@pytest.mark.parametrize(("processed", "explained"), [(5, True), (1, False)])
def test_reading_uncommitted_is_the_cause_only_if_aborted_inputs_are_processed_throughout(processed, explained):
    world = World(1)
    for serial in range(5):
        world.input(serial, aborted=True)
    world.output(*range(processed), aborted_input=True, **txn())
    world.transaction([0], 6)
    assert ("Cause: the program receives uncommitted records" in story(world.judge("exactly-once"))) == explained


def correct(**declared):
    world = World(2, **declared)
    world.input(2, aborted=True)
    world.transaction([0, 1], 3)
    return world


def test_a_property_has_held_only_if_it_was_checked():
    found = correct().judge("exactly-once", aborted=True)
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
    world = correct(outputs=[replace(DECLARED, expect=expect)])
    assert world.judge(unknown).verdict == world.judge().verdict == "unknown"
    for promise in (unknown, passing or ""):
        assert "--app-expect" in unchecked(world.judge(promise), name)
    assert not passing or world.judge(passing).verdict == "pass"


@pytest.mark.parametrize(("suffix", "producer", "verdict"), [(b"", 1, "unknown"), (b" ", 2, "unknown"), (b" ", 1, "pass")])
def test_duplicates_that_come_without_faults_are_not_taken_for_the_expected_outputs(suffix, producer, verdict):
    world = World(30, outputs=[Destination()])
    for serial in range(30):
        world.output(serial, producer=1)
        world.batch("app-out", None, b'{"order": %d}%s' % (ID(serial), suffix), producer=producer)
    world.commit(30)
    quiet = Quiet(world.collector)
    assert quiet.look(world.logs, 10**9, True) and world.app.outputs[0].expect == "2"
    assert world.judge("at-most-once", repeating=quiet.repeating).verdict == verdict


def test_loss_is_not_checked_if_the_first_commit_excuses_every_input():
    world = World(3)
    world.logs.commits.clear()
    world.output(2)
    world.commit(3)
    found = world.judge("at-least-once")
    assert found.verdict == "unknown" and "first commit" in unchecked(found, "app-lost-input")


def test_a_first_commit_during_the_faults_excuses_no_input():
    world = World(4)
    world.logs.commits.clear()
    world.commit(2)
    world.output(2, 3)
    world.commit(4)
    assert world.judge("at-least-once", faults_from_ms=world.now).verdict == "pass"
    assert world.judge("at-least-once", faults_from_ms=1).verdict == "unknown"


@pytest.mark.parametrize("why", ["none written", "filtered out", "not reached"])
def test_exactly_once_is_unknown_if_no_aborted_input_could_have_had_an_output(why):
    world = World(2, outputs=[replace(DECLARED, expect="amount < 700" if why == "filtered out" else "1")])
    if why != "none written":
        world.input(2, aborted=True)
    world.transaction([0, 1], 2 if why == "not reached" else 3)
    found = world.judge("exactly-once", aborted=True)
    assert found.verdict == "unknown" and "no aborted input" in unchecked(found, "app-aborted-input")
    unasked = world.judge(aborted=True)
    assert unasked.promise == "at-least-once" and "exactly-once was not checked" in unasked.sentence()


def test_a_join_gets_aborted_inputs_in_each_of_its_topics(tmp_path):
    inputs.Feed(App(rate=101, inputs=[Source(), Source("right")], joined=True), tmp_path / "feed").keep_ahead(0)
    aborted = [row for row in map(json.loads, (tmp_path / "feed").read_text().splitlines()) if row["aborted"]]
    assert [row["topic"] for row in aborted] == ["app-in", "right"] * 9


def test_a_sink_alone_cannot_show_exactly_once():
    world = World(1, outputs=[replace(DECLARED, topic=SINK, command="rows")])
    world.rows = [b"%d" % ID(0)]
    world.commit(1)
    assert world.judge("exactly-once").verdict == "unknown"
    assert (world.judge().verdict, world.judge().promise) == ("pass", "effectively-once")


def test_order_is_not_checked_where_no_key_repeats():
    world = World()
    world.input(0, key=b"a")
    world.input(1, key=b"b")
    world.transaction([1, 0], 2)
    found = world.judge("exactly-once")
    assert found.verdict == "pass" and "same key" in unchecked(found, "app-key-order")


def test_at_most_once_checks_the_order_of_a_producer_that_is_not_idempotent():
    world = World(2)
    world.commit(2)
    world.output(1, 0)
    assert broken(world.judge("at-most-once")) == {"app-key-order": 1}
    world = World(2)
    world.commit(1)
    world.commit(2)
    world.output(1, 0)
    assert "enable.idempotence" in unchecked(world.judge("at-most-once"), "app-key-order")


def test_what_needs_a_fault_is_not_checked_without_one():
    found = correct().judge("exactly-once", wants_faults=True)
    assert found.verdict == "unknown" and found.counts()["kept"] == []
    for name in ("app-lost-input", "app-doubled-output", "app-key-order", "app-recovery"):
        assert "no fault" in unchecked(found, name)
    assert rows(found)[WITHOUT_COMMIT]["status"] == "held"


def run_directory(folder, world, faults=(), **more):
    (folder / "app").mkdir()
    replace(world.evidence(), **more).write(folder)
    (folder / "app" / "transcript.jsonl").write_text("".join(json.dumps(line) + "\n" for line in world.lines))
    (folder / "trial.json").write_text(json.dumps({"min_faults": 0, "spec": {"app": {"aborted": False}}}))
    aggregates = {"t0_ns": 0, "t1_ns": 10**10, "bucket_ns": 10**9, "series": {"send_ok": [0] * 10}, "lanes": {}, "faults": list(faults)}
    (folder / "aggregates.json").write_text(json.dumps(aggregates))


def combined(folder, cluster="pass"):
    document = {"verdict": cluster, "sentence": "SENTENCE", "reasons": [], "properties": [], "violations": [], "counts": {}}
    return judge.combine(folder, Evidence.read(folder), "exactly-once", document)


@pytest.mark.parametrize(
    ("cluster", "begins", "ends"),
    [
        ("pass", "the program kept exactly-once", "the cluster beside it violated no guarantee"),
        ("unknown", "the program kept exactly-once", "the check of the cluster beside it is incomplete: SENTENCE"),
        ("fail", "the cluster violated a guarantee", "the program was not checked: SENTENCE"),
    ],
)
def test_the_headline_says_what_each_claim_is_about(tmp_path, cluster, begins, ends):
    run_directory(tmp_path, correct())
    found = combined(tmp_path, cluster)
    assert found["verdict"] == cluster and found["sentence"].startswith(begins) and found["sentence"].endswith(ends)
    assert any(row["checked"] for row in found["properties"]) == (cluster != "fail")
    assert combined(tmp_path, cluster) == found


def test_planned_faults_that_all_missed_the_program_give_no_pass(tmp_path):
    run_directory(tmp_path, correct(), [{"id": "k", "kind": "proc.kill", "targets": "c101", "verified": True, "begin_ns": 9 * 10**9}])
    assert combined(tmp_path)["verdict"] == "unknown"


def as_schema_1(folder):
    file = folder / "app" / "evidence.json"
    new = json.loads(file.read_text())
    old = {
        name: value
        for name, value in new.items()
        if name not in ("transactions", "other_topics", "aborted", "faults_from_ms", "held_up", "repeating")
    }
    old |= {"outputs": [row[:7] for row in new["outputs"]], "commits": [row[:4] for row in new["commits"]]}
    file.write_text(json.dumps(old | {"schema": 1, "offsets_in_transactions": True}))


@pytest.mark.parametrize(("program", "verdict"), [(lambda world: world.transaction([0, 1], 2), "pass"), (outputs_first, "fail")])
def test_a_run_of_schema_1_gets_its_transactions_from_the_transcript(tmp_path, program, verdict):
    program(world := World(2))
    run_directory(tmp_path, world)
    as_schema_1(tmp_path)
    assert combined(tmp_path)["verdict"] == verdict
    (tmp_path / "app" / "transcript.jsonl").unlink()
    assert combined(tmp_path)["verdict"] == "unknown"


def test_a_run_of_schema_1_with_an_open_transaction_accuses_no_program(tmp_path):
    world = World(2)
    world.transaction([0], 1)
    world.commit(2, **txn())
    run_directory(tmp_path, world, recovery="stuck")
    as_schema_1(tmp_path)
    assert combined(tmp_path)["verdict"] == "unknown"


@pytest.mark.parametrize(
    ("field", "value", "message"),
    [
        ("settle_s", "1", "settle_s has '1' where int is expected"),
        ("outputs", [[0, ["app-out", 0, None], 0, 0, 0, "plain", None]], "outputs.place.offset has None"),
        ("outputs", [[5, ["app-out", 0, 0], 0, 0, 0, "plain", None]], "a destination that does not exist"),
        ("transactions", [], "a transaction that does not exist"),
        ("inputs", [[1, None, 0, "there", [], [[1, 1]]]], "an input has no place"),
        ("colour", 1, "the field 'colour' is missing or unknown"),
    ],
)
def test_corrupt_evidence_is_rejected_with_its_field(tmp_path, field, value, message):
    run_directory(tmp_path, correct())
    file = tmp_path / "app" / "evidence.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {field: value}))
    with pytest.raises(OrdealError, match=message):
        Evidence.read(tmp_path)

"""Which trials have situations, how their outcomes enter the verdict, and the model of a replicated partition."""

import itertools
import threading
import time
from types import SimpleNamespace

import pytest

from ordeal.commands import run
from ordeal.errors import HARNESS, USAGE, OrdealError
from ordeal.situations import catalog, rounds, settings
from ordeal.situations.clients.logs import batch_of, ended_by_repeated_marker
from ordeal.situations.cluster import Partition, Roles
from ordeal.situations.outcomes import FILE, Journal, Violation, lost_by_skipped_epoch, served_without_producers
from ordeal.situations.replication.comparison import check_agreement
from ordeal.situations.replication.model import PartitionModel
from ordeal.situations.replication.walk import Subject, Walk
from ordeal.situations.replication.wire import WireModel
from ordeal.trial import availability, known_defects, options, situation_verdict


def resolve(*words):
    return options.resolve(run.parser().parse_args(words))


@pytest.mark.parametrize(
    "words", ["", "--time 30s", "--nodes 5", "--set num.io.threads=2", "--plan situations --nodes 1", "--target kafka"]
)
def test_these_trials_have_situations(words):
    spec = resolve(*words.split())
    assert (spec.plan_name, spec.situations, spec.min_faults) == ("situations", ["all"], 2)
    assert spec.settings.items() >= settings.REQUIRED.items()


@pytest.mark.parametrize(
    "words",
    ["--plan mixed", "--time 29s", "--nodes 2", "--workload txn", "--acks 1", "--until-checked", "--max-unavailable 9s", "--target compose",
     "--set unclean.leader.election.enable=true", "--set producer.id.expiration.ms=10", "--promise client", "--client java"],
)  # fmt: skip
def test_these_trials_keep_the_plan_mixed(words):
    spec = resolve(*words.split())
    assert (spec.plan_name, spec.situations) == ("mixed", []) and "log.cleaner.backoff.ms" not in spec.settings


@pytest.mark.parametrize(
    ("plan", "words", "message"),
    [
        ("situations: [late-wirte]", "", "p.yaml:1:1: situations: 'late-wirte' is unknown; did you mean late-write?"),
        ("situations: all", "", "situations: a list of names is expected"),
        ("situations: []", "", "situations: a list of names is expected"),
        ("situations: [all]\nsteps: []", "", "cannot have `steps` or `random`"),
        ("situations: [all]\ncluster: {config: {offsets.retention.minutes: 1}}", "", "the setting offsets.retention.minutes"),
        ("situations: [probe-table]", "--target external --bootstrap localhost:1", "none of its situations is supported"),
        ("situations: [all]", "--until-checked", "not supported with --until-checked"),
        ("situations: [all]", "--accept KAFKA-14402,KAFKA-1435", "did you mean KAFKA-14359"),
        ("steps: []", "--accept KAFKA-14359", "--accept applies to situations"),
    ],
)
def test_bad_usage_is_rejected_with_its_cause(tmp_path, plan, words, message):
    (tmp_path / "p.yaml").write_text(plan)
    with pytest.raises(OrdealError) as raised:
        resolve("--plan", str(tmp_path / "p.yaml"), *words.split())
    assert raised.value.code == USAGE and message in raised.value.message


def test_a_plan_selects_situations_by_name_or_area():
    assert set(catalog.select(["offsets", "late-write"])) == {*catalog.AREAS["replication"], *catalog.AREAS["offsets"], "late-write"}
    assert catalog.select(["all"]) == catalog.DESCRIPTIONS and len(set(catalog.NAMES)) == len(catalog.NAMES)
    assert {name for names in rounds.ALL.values() for name in names} <= set(catalog.DESCRIPTIONS)


def test_kafka_gets_shorter_timers_unless_one_is_given():
    known = {"broker.session.timeout.ms", "broker.heartbeat.interval.ms", "log.cleaner.backoff.ms"}
    assert settings.for_kafka(settings.REQUIRED | {"misspelled": "1"}, known).keys() == known | {"misspelled"}
    assert settings.for_kafka({"broker.heartbeat.interval.ms": "5000"}, known) == {"broker.heartbeat.interval.ms": "5000"}


def record(directory, *violations, accepted=(), compared=True):
    journal = Journal(directory, catalog.select(["late-write", "retried-commit"]), accepted)
    journal.record_missed("retried-commit", "the trial ended")
    for violation in violations:
        journal.record_violation("late-write", "situation.late-write.1.", violation, 1, ["a step"])
    if compared:
        journal.record_reached("replicas-compared")
    journal.record_end()
    return journal


def checked(directory, accepted=()):
    verdict = {"verdict": "pass", "sentence": "", "reasons": [], "properties": [], "violations": []}
    situation_verdict.apply(verdict, directory, accepted, [])
    return verdict


def test_a_situation_that_was_not_reached_is_listed_with_its_reason(tmp_path):
    record(tmp_path)
    verdict = checked(tmp_path)
    assert verdict["verdict"] == "pass" and situation_verdict.reached_line(verdict) == "reached 1 of 18 situations"
    assert [row["why"] for row in verdict["situations"] if row["name"] == "retried-commit"] == ["the trial ended"]


@pytest.mark.parametrize(
    ("defects", "outcome"),
    [
        ([""], "fail"),
        (["KAFKA-14402"], "pass"),
        (["KAFKA-14402"] * 5, "pass"),
        (["KAFKA-14359"], "fail"),
        (["KAFKA-14402"] * 5 + [""], "fail"),
        (["", "KAFKA-14402"], "fail"),
    ],
)
def test_only_the_accepted_defect_is_allowed(tmp_path, defects, outcome):
    journal = record(tmp_path, *(Violation("stalled", "it stalled", defect) for defect in defects), accepted=["KAFKA-14402"])
    verdict = checked(tmp_path, ["KAFKA-14402"])
    ((row),) = verdict["properties"]
    assert (verdict["verdict"], bool(journal.alarm), row["count"]) == (outcome, outcome == "fail", len(defects))
    assert verdict["violations"][row["first_violation"]]["status"] == row["status"] == ("violated" if outcome == "fail" else "allowed")


@pytest.mark.parametrize(
    ("logged_id", "violated", "defect"),
    [("1.a", "hanging-transaction", "KAFKA-20734"), ("12.a", "hanging-transaction", None), ("1.a", "corrupt-value", None)],
)
def test_a_skipped_marker_is_named_only_if_a_broker_has_logged_it_for_that_episode(tmp_path, logged_id, violated, defect):
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    (tmp_path / "nodes" / "1" / "broker.log").write_text(f"while trying to send transaction markers for situation.late-write.{logged_id},")
    record(tmp_path, Violation(violated, "a reader is stuck"))
    assert checked(tmp_path)["violations"][0]["defect"] == defect


@pytest.mark.parametrize(("logged_id", "is_named"), [("pipeline-c1-0", True), ("situation.late-write.1.a", False)])
def test_a_skipped_marker_of_the_workload_is_named_but_not_accepted(tmp_path, logged_id, is_named):
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    (tmp_path / "nodes" / "1" / "broker.log").write_text(f"while trying to send transaction markers for {logged_id},")
    record(tmp_path)
    verdict = {"verdict": "fail", "reasons": [], "properties": [{"name": "torn-transaction", "status": "violated"}], "violations": []}
    known_defects.apply(verdict, tmp_path, ["KAFKA-20734"])
    assert verdict["verdict"] == "fail" and any("KAFKA-20734" in reason for reason in verdict["reasons"]) == is_named


@pytest.mark.parametrize(
    ("change", "outcome", "is_named"),
    [
        ({}, "pass", True),
        ({"accepted": []}, "fail", True),
        ({"unlisted": 1}, "fail", True),
        ({"reasons": ["duplicate", "1 of 6 partitions were not read"]}, "fail", True),
        ({"offsets": [18, 20]}, "fail", False),  # written after the snapshot
        ({"offsets": [17, 18, 19]}, "fail", False),  # more than were retried
        ({"sequence": 8}, "fail", False),  # the snapshot has the last batch
        ({"loaded": "t-1"}, "fail", False),
    ],
)
def test_a_duplicate_of_the_workload_is_accepted_only_within_the_evidence(tmp_path, change, outcome, is_named):
    case = {"accepted": ["producer-snapshot"], "unlisted": 0, "reasons": ["duplicate"], "offsets": [18, 19], "sequence": 7, "loaded": "t-0"}
    case |= change
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    (tmp_path / "nodes" / "1" / "broker.log").write_text(
        f"[partition={case['loaded']}] Loading producer state from snapshot file '/logs/{20:020}.snapshot'\n"
        + f"for producer 1 at offset 25 in partition t-0: {case['sequence']} (incoming seq. number), 8 (current end sequence number)\n" * 2
    )
    copies = [[{"topic": "t", "partition": 0, "offset": offset}] for offset in case["offsets"]]
    count = len(copies) + case["unlisted"]
    verdict = {
        "verdict": "fail",
        "reasons": case["reasons"],
        "properties": [{"name": "duplicate", "status": "violated", "count": count, "violated": count, "by_client": 0}],
        "violations": [{"property": "duplicate", "status": "violated", "operations": operations} for operations in copies],
    }
    known_defects.apply(verdict, tmp_path, case["accepted"])
    assert (verdict["verdict"], "producer-snapshot" in verdict["reasons"][-1]) == (outcome, is_named)


@pytest.mark.parametrize(
    ("previous", "epoch", "offset", "defect"), [(1, 2, 7, "skipped-epoch"), (1, 1, 7, ""), (3, 2, 7, ""), (1, 2, 6, ""), (1, 2, 8, "")]
)
def test_a_skipped_epoch_explains_only_the_committed_offsets_that_its_leader_truncated(tmp_path, previous, epoch, offset, defect):
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    (tmp_path / "nodes" / "1" / "broker.log").write_text(
        f"[Broker id=1] Leader t-9 starts at leader epoch {epoch} from offset 10, high watermark 7, Previous leader Some({previous}) and"
        " previous leader epoch was 0.\nTruncating t-9 to offset 7 below high watermark 8\n"
    )
    violation = Violation("inconsistent-offsets", f"in t/9, n1 delivered v1 of epoch 0 at offset {offset}, and then another record")
    Journal(tmp_path, {}, ()).record_violation("replicas-compared", "t", violation, 0, [])
    assert violation.defect == defect


@pytest.mark.parametrize(
    ("violated", "text", "explained"),
    [
        ("incomplete-isr", "offset {} of t/9 was committed, and n2 is in the ISR", [7, 8, 9]),
        ("incomplete-isr", "offset {} of t/8 was committed, and n2 is in the ISR", []),
        ("committed-truncation", "n2 had the committed records of t/9 below offset {}, and then", [8, 9, 10]),
        ("end-offset-regression", "the end offset of t/9 was {} in epoch 2", [8, 9, 10]),
        ("lost-write", "in t/9, n1 acknowledged v1 at offset {} (acks=all)", []),
    ],
)
def test_a_skipped_epoch_explains_only_its_uncommitted_tail(tmp_path, violated, text, explained):
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    line = "[Broker id=1] Leader t-9 starts at leader epoch 2 from offset 10, high watermark 7, Previous leader Some(1) and epoch was 0."
    (tmp_path / "nodes" / "1" / "broker.log").write_text(line)
    assert [offset for offset in range(20) if lost_by_skipped_epoch(tmp_path, Violation(violated, text.format(offset)))] == explained


@pytest.mark.parametrize(
    ("violated", "at", "node", "following", "is_known"),
    [
        ("duplicate", "t/1", 1, "Deleted producer state snapshot", True),
        ("lost-write", "t/1", 1, "Deleted producer state snapshot", False),
        ("duplicate", "t/10", 1, "Deleted producer state snapshot", False),
        ("duplicate", "t/1", 2, "Deleted producer state snapshot", False),
        ("duplicate", "t/1", 1, "Loading producer state from snapshot file", False),
    ],
)
def test_a_deleted_remote_snapshot_explains_only_the_producers_of_its_replica(tmp_path, violated, at, node, following, is_known):
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    lines = f"[ProducerStateManager partition=t-1] Reloading the producer state snapshots\n{following} data/t-1/7.snapshot"
    (tmp_path / "nodes" / "1" / "broker.log").write_text(lines)
    steps = ["initialize a producer: accepted by n1", f"write a: accepted by n{node}"]
    assert served_without_producers(tmp_path, Violation(violated, f"{at} has duplicates of a"), steps) == is_known


def test_a_partition_is_checked_further_until_its_log_is_affected(tmp_path):
    walk = SimpleNamespace(_lock=threading.Lock(), _journal=Journal(tmp_path, {}, ()), _topic="t")
    subject = Subject(model := PartitionModel(Partition("t", 0), print), WireModel(model, False), 0, False, False)
    for violated in ("unfenced-fetch", "unfenced-fetch", "end-offset-regression", "lost-write", "duplicate"):
        with Walk.checking(walk, subject):
            raise Violation(violated, "text")
    recorded = [event["property"] for event in situation_verdict.read_events(tmp_path / FILE)[1:]]
    assert recorded == ["unfenced-fetch", "end-offset-regression", "lost-write"]


@pytest.mark.parametrize(("unconfirmed", "confirmed", "reached"), [(0, 0, 1), (1, 0, 0), (2, 2, 1), (3, 2, 0)])
def test_the_isr_is_checked_only_in_part_if_most_suspicions_stay_open(tmp_path, unconfirmed, confirmed, reached):
    journal, cluster = Journal(tmp_path, {}, ()), SimpleNamespace(dates_metadata=True)
    suspicions = {False: unconfirmed, True: confirmed}
    Walk.record_coverage(SimpleNamespace(_journal=journal, _cluster=cluster, suspicions=suspicions, read_fetches=lambda: True))
    assert journal.reached["fetches-inspected"] == reached


def test_every_round_must_have_its_replicas_compared(tmp_path):
    journal = Journal(tmp_path, {"replicas-compared": ""}, ())
    journal.record_reached("replicas-compared")
    journal.record_end()
    assert checked(tmp_path)["verdict"] == "pass"
    journal.record_missed("replicas-compared", "the trial ended")
    assert checked(tmp_path)["verdict"] == "unknown"


@pytest.mark.parametrize(("node", "offset"), list(itertools.product((1, 2, 3), range(3))))
def test_replicas_may_differ_in_length_but_in_no_record(node, offset):
    logs = {one: [batch_of({f"v{at}": ""}) | {"BaseOffset": at} for at in range(2 + one)] for one in (1, 2, 3)}
    for batch in itertools.chain(*logs.values()):
        batch["Records"][0]["OffsetDelta"] = 0
    check_agreement("t/0", logs)
    logs[node][offset]["Records"][0]["Key"] = "other"
    with pytest.raises(Violation, match=f"at offset {offset}: .*n{node} has other"):
        check_agreement("t/0", logs)


def test_only_the_wiped_broker_may_lose_committed_records():
    wire = WireModel(PartitionModel(Partition("t", 0), print), reassigned=False)
    wire.wiped.add(3)
    response(5, 5)(wire)
    with pytest.raises(Violation, match="n2 had the committed records"):
        fetch(0)(wire)
    wire.wiped.add(2)
    fetch(0)(wire)


def test_incomplete_evidence_never_passes(tmp_path):
    assert checked(tmp_path)["verdict"] == "unknown"
    record(tmp_path, compared=False)
    assert "the replicas were not compared" in checked(tmp_path)["sentence"]
    (tmp_path / FILE).unlink()
    record(tmp_path)
    complete = (tmp_path / FILE).read_bytes()
    for size in range(0, len(complete) - 1, 7):
        (tmp_path / FILE).write_bytes(complete[:size])
        assert checked(tmp_path)["verdict"] == "unknown"


@pytest.mark.parametrize("line", [b"\xff", b"[]", b'{"event": "violation"}', b'{"event": "other"}'])
def test_a_corrupt_line_is_reported_with_its_place(tmp_path, line):
    record(tmp_path)
    (tmp_path / FILE).write_bytes((tmp_path / FILE).read_bytes().replace(b"\n", b"\n" + line + b"\n", 1))
    with pytest.raises(OrdealError) as raised:
        checked(tmp_path)
    assert raised.value.code == HARNESS and f"{FILE}:2:" in raised.value.message


@pytest.mark.parametrize(
    ("begin_s", "heal_s", "converged_s", "is_noted"), [(1, 24, 24, True), (1, 24, 25, False), (1, 0, 0, False), (41, 50, 50, True)]
)
def test_an_outage_that_outlasts_the_faults_is_noted(begin_s, heal_s, converged_s, is_noted):
    outage = {"of": "deliveries", "partition": "t/0", "from_ns": 10**9, "to_ns": 40 * 10**9, "faults": ["f1"]}
    fault = {"begin_ns": begin_s * 10**9, "heal_ns": heal_s * 10**9, "converged_ns": converged_s * 10**9}
    notes = availability.stalls({"outages": [outage]}, [fault])
    assert ["t/0 delivered no record" in note for note in notes] == [True] * is_noted


@pytest.mark.parametrize(
    ("log", "keys"),
    [("x A4 y z A4 C5", "yz"), ("x A4 y A4", ""), ("x A4 y A4 A5", ""), ("x A4 y A3 C4", ""), ("x A4 y C4 A4", ""), ("y A4 C4", "")],
)
def test_only_a_copy_of_the_previous_marker_is_the_known_defect(log, keys):
    """A and C are abort and commit markers, with their coordinator epochs."""
    header = {"ProducerId": 1, "ProducerEpoch": 0}
    batches = [header | {"Attributes": 48 if one[1:] else 16, "Records": [{"Key": one[0], "Value": one[1:]}]} for one in log.split()]
    assert ended_by_repeated_marker(batches) == set(keys)


def observe(*observations):
    """Returns the violated property, or else the situations that were recognized."""
    reached = set()
    model = PartitionModel(Partition("t", 0), reached.add)
    try:
        for method, *arguments in observations:
            getattr(model, f"on_{method}")(*arguments)
    except Violation as violation:
        return violation.property
    return reached


LATER = time.monotonic_ns() + 10**15


@pytest.mark.parametrize(
    ("observations", "outcome"),
    [
        ([("acknowledged", 1, 0, "a"), ("read", 2, 0, "a", 0), ("read", 3, 0, "a", 0), ("acknowledged", 2, 0, "a")], set()),
        ([("acknowledged", 1, 0, "a"), ("read", 2, 0, "b", 1)], "lost-write"),
        ([("acknowledged", 1, 0, "a"), ("acknowledged", 2, 0, "b")], "lost-write"),
        ([("read", 1, 0, "a", 0), ("acknowledged", 2, 0, "b")], "inconsistent-offsets"),
        ([("read", 1, 0, "a", 0), ("read", 2, 0, "a", 1)], "inconsistent-offsets"),
        ([("read", 1, 0, "a", 0), ("read", 1, 1, "a", 0)], "duplicate"),
        ([("appended", 1, 0, 0, "a"), ("read", 2, 0, "a", 0)], set()),
        ([("appended", 1, 0, 0, "a"), ("read", 2, 0, "b", 1)], {"unreplicated-tail"}),
        ([("appended", 2, 1, 0, "b"), ("read", 1, 0, "a", 0)], {"unreplicated-tail", "elected-before-truncation"}),
        ([("end_offset", 1, 0, 5, 0), ("end_offset", 2, 1, 4, LATER)], "end-offset-regression"),
        ([("end_offset", 1, 0, 5, 0), ("end_offset", 2, 1, 4, 0)], set()),  # the requests were concurrent
        ([("end_offset", 2, 1, 5, 0), ("end_offset", 1, 0, 4, LATER)], set()),  # from a deposed leader
        ([("end_offset", 1, 0, 5, 0), ("log_end", 3, 1, 4, 0, LATER)], "incomplete-isr"),
        ([("end_offset", 1, 0, 5, 0), ("log_end", 3, 1, 5, 0, LATER)], {"isr-inspected"}),
        ([("end_offset", 1, 0, 5, 0), ("log_end", 3, 1, 4, 0, 0)], set()),  # it may have fetched the record since
        ([("end_offset", 1, 1, 5, 0), ("log_end", 3, 1, 4, 0, LATER)], set()),  # it may have left the ISR
        ([("read", 1, 4, "a", 1), ("end_offset", 1, 1, 5, 0), ("log_end", 3, 2, 9, 0, LATER)], "incomplete-isr"),
        ([("read", 1, 4, "a", 1), ("end_offset", 1, 1, 5, 0), ("log_end", 3, 2, 9, 1, LATER)], {"isr-inspected"}),
        ([("roles", Roles(1, 0, [1, 2], [1])), ("roles", Roles(2, 1, [1, 2], [2]))], {"elected-outside-isr"}),
    ],
)
def test_the_model_of_a_partition(observations, outcome):
    assert observe(*observations) == outcome


def fetch(offset, epoch=1, last_epoch=1, connection=1, t=1):
    return lambda wire: wire.on_fetch(2, {"t": t, "epoch": epoch, "offset": offset, "last_epoch": last_epoch, "connection": connection})


def response(offset, high_watermark, last_epoch=-1, follower=2, leader=1, t=2):
    row = {"t": t, "epoch": 1, "offset": offset, "last_epoch": last_epoch, "connection": 1, "high_watermark": high_watermark}
    return lambda wire: wire.on_response(follower, leader, row)


def acknowledgement(offset):
    return lambda wire: wire.on_acknowledged(1, offset, 2)


@pytest.mark.parametrize(
    ("messages", "outcome"),
    [
        ([fetch(5), acknowledgement(4)], ""),
        ([fetch(4), acknowledgement(4)], "early-acknowledgement"),
        ([response(5, 5, follower=1, leader=2), acknowledgement(4)], ""),  # a retry at the next leader
        ([response(0, 0, last_epoch=1)], ""),
        ([response(0, 0, last_epoch=2)], "unfenced-fetch"),
        ([fetch(7), response(7, 5), fetch(5, epoch=2, connection=2)], ""),
        ([fetch(7), response(7, 5), fetch(4, epoch=2, connection=2)], "committed-truncation"),
        ([fetch(7), response(7, 5), fetch(4)], "committed-truncation"),
        ([fetch(7), response(7, 5), fetch(4, connection=2)], ""),  # a delayed request
        ([fetch(4), response(5, 5, follower=3)], "incomplete-isr"),
        ([fetch(4), response(5, 5, follower=3, t=10)], ""),  # it may have left the ISR before that
        ([fetch(9, last_epoch=0), response(5, 5, follower=3)], "incomplete-isr"),
        ([fetch(5), response(5, 5, follower=3), fetch(0, epoch=2, t=9)], "incomplete-isr"),
        ([fetch(5), response(5, 5, follower=3), fetch(0, epoch=2, t=10)], ""),  # it may have been reassigned since
    ],
)
def test_the_fetches_of_a_follower_that_is_in_the_isr_at_time_10(messages, outcome):
    model = PartitionModel(Partition("t", 0), print)
    model.on_read(1, 4, "a", 1)
    wire = WireModel(model, reassigned=False)
    try:
        for message in messages:
            message(wire)
        found = wire.incomplete([2], 10) and "incomplete-isr"
    except Violation as violation:
        found = violation.property
    assert found == outcome

"""Each known defect explains a violation only on its broker and releases, and within its bounds."""

import dataclasses
from datetime import datetime

import pytest
from test_harness_verdict import verdict_of_witness

from ordeal.defects.explanation import Explainer
from ordeal.defects.finding import Circumstance, Finding
from ordeal.defects.table import KNOWN_DEFECTS, OLDEST

SKIPPED_MARKER = "Couldn't find leader endpoint for partitions Set(t-1, t-9) while trying to send transaction markers for e.1.a, these"
SKIPPED_EPOCH = (
    "[Broker id=1] Leader t-9 starts at leader epoch {} from offset 10, high watermark 7, Previous leader Some({}) and epoch was 0."
)
TRUNCATION = "Truncating t-9 to offset 7 below high watermark 8"
RELOADING = "[ProducerStateManager partition=t-9] Reloading the producer state snapshots"
DELETED = "Deleted producer state snapshot data/t-9/00000000000000000007.snapshot.deleted."
LOADED = f"[partition=t-9] Loading producer state from snapshot file '/logs/t-9/{20:020}.snapshot'"
CREATED = "Created log for partition t-0 in /logs/t-0 with properties {}"
STARTED = "[KafkaRaftServer nodeId=1] Kafka Server started"
DELETION = (
    "2027-01-05T18:02:42,227 [UnifiedLog partition=t-0, dir=/logs] Incremented log start offset to 4 due to client delete records request"
)
RECOVERED = "2027-01-05T18:02:42,228 [LogLoader partition=t-0, dir=/logs] Recovering unflushed segment 0. 0 recovered for t-0."
REJECTED = "for producer 1 at offset 25 in partition t-9: {} (incoming seq. number), 8 (current end sequence number)"


def violation(violated, circumstance=Circumstance.NONE, offsets=(), **fields):
    return Finding(violated, "text", situation="s", circumstance=circumstance, offsets={"t/9": list(offsets)}, **fields)


# A violation that the defect explains, the lines of the log that it needs, and the releases just before and after the defect.
CASES = {
    "remote-snapshot": (violation("duplicate", responders=[1]), [RELOADING, DELETED], "3.5.2", ""),
    "skipped-epoch": (violation("incomplete-isr", offsets=[9]), [SKIPPED_EPOCH.format(2, 1)], "2.7.2", ""),
    "KAFKA-20734": (violation("lost-commit", prefix="e.1."), [SKIPPED_MARKER], "4.2.1", ""),
    "KAFKA-14359": (violation("nonmonotonic-send", Circumstance.FIRST_BATCH_OVERTAKEN), [], "2.4.1", ""),
    "producer-snapshot": (violation("duplicate", Circumstance.EARLIER_BATCH_REJECTED), [], "0.11.0.3", ""),
    "compaction-divergence": (violation("wrong-table", Circumstance.REPLICA_WAS_ABSENT), [], "", ""),
    "compacted-epoch": (violation("wrong-lookup", Circumstance.END_IN_COMPACTED_EPOCH), [], "", ""),
    "deleted-timestamp": (violation("wrong-lookup", Circumstance.DELETED_RECORD_COUNTED), [], "", ""),
    "deleted-divergence": (violation("hanging-transaction", Circumstance.DIVERGED_BELOW_START), [], "2.0.0", ""),
    "lost-credential": (violation("changed-response", Circumstance.CREDENTIAL_LOST), [], "3.4.1", ""),
    "inherited-settings": (violation("wrong-metadata", Circumstance.SETTING_INHERITED, prefix="t"), [CREATED, STARTED], "3.2.3", ""),
    "lost-deletion": (
        Finding("wrong-log-content", "", circumstance=Circumstance.START_REGRESSED, prefix="t-", situation="s"),
        [CREATED, DELETION, RECOVERED],
        "",
        "",
    ),
    "repeated-marker": (violation("lost-commit", Circumstance.MARKER_REPEATED), [], "", ""),
    "KAFKA-14402": (violation("hanging-transaction", Circumstance.WRITE_AFTER_MARKER), [], "", "3.5.2"),
    "KAFKA-13194": (violation("wrong-table", Circumstance.UNCOMMITTED_OVERWRITE), [], "", "3.0.2"),
    "KAFKA-12890": (violation("stalled", Circumstance.AWAITING_SYNC), [], "", "2.8.0"),
    "KAFKA-9338": (violation("unfenced-fetch", Circumstance.IN_FETCH_SESSION), [], "2.0.1", "2.4.1"),
}


def explainer_of(run, lines, software="kafka 4.4.0", accepted=("known",), guarantee=None):
    (run / "nodes" / "1").mkdir(parents=True, exist_ok=True)
    (run / "nodes" / "1" / "broker.log").write_text("".join(f"{line}\n" for line in lines))
    (explainer := Explainer(run, software, accepted, guarantee)).logs.read()
    return explainer


def outcome(run, finding, lines, *arguments, **options):
    found = explainer_of(run, lines, *arguments, **options).explain(finding)
    assert not (found.defect and found.resembles) and (found.defect or not found.accepted_by)
    return "accepted" if found.accepted_by else "known" if found.defect else "resembles" if found.resembles else "new"


@pytest.mark.parametrize("name", KNOWN_DEFECTS)
def test_a_defect_is_known_only_on_its_broker_and_releases(tmp_path, name):
    (finding, lines, before, last), defect = CASES[name], KNOWN_DEFECTS[name]
    assert bool(before) == (defect.first != OLDEST) and bool(last) == bool(defect.fixed)
    for release in (defect.first, last or "4.4.0"):
        assert explainer_of(tmp_path, lines, f"kafka {release}").explain(finding).defect == name
        assert [outcome(tmp_path, finding, lines, f"kafka {release}", given) for given in (["known"], [name], [])] == [
            "accepted",
            "accepted",
            "known",
        ]
    for software in ("ordeal", *(f"kafka {release}" for release in (before, defect.fixed) if release)):
        assert outcome(tmp_path, finding, lines, software, ["known", name]) == "resembles", software
    for software in ("", *["kafka 4.4.1"] * (not last)):  # nothing is on record, so only its name accepts it
        assert [outcome(tmp_path, finding, lines, software, [given]) for given in ("known", name)] == ["resembles", "accepted"]


@pytest.mark.parametrize("name", KNOWN_DEFECTS)
def test_a_defect_explains_nothing_without_its_evidence_or_beyond_its_properties(tmp_path, name):
    (finding, lines, _, last), others = CASES[name], [other for other in KNOWN_DEFECTS if other != name]
    software = f"kafka {last or '4.4.0'}"
    assert outcome(tmp_path, dataclasses.replace(finding, circumstance=""), [], software) == "new"
    assert outcome(tmp_path, dataclasses.replace(finding, property="corrupt-value"), lines, software) == "new"
    assert outcome(tmp_path, finding, lines, software, others) == "known"


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([CREATED, RECOVERED], "accepted"),
        ([], "accepted"),
        ([CREATED], "new"),
        ([CREATED, RECOVERED.replace("t-0", "u-0")], "new"),
        ([CREATED, RECOVERED.replace(",228", ",227")], "new"),
        ([CREATED, RECOVERED, DELETION.replace(",227", ",229").replace("to 4", "to 5")], "new"),
        ([CREATED, RECOVERED, DELETION.replace(",227", ",229").replace("to 4", "to 3")], "accepted"),
    ],
)
def test_a_lost_deletion_needs_a_later_crash_of_every_replica(tmp_path, lines, expected):
    (tmp_path / "nodes" / "2").mkdir(parents=True)
    (tmp_path / "nodes" / "2" / "broker.log").write_text("".join(f"{line}\n" for line in lines))
    assert outcome(tmp_path, *CASES["lost-deletion"][:2]) == expected


@pytest.mark.parametrize(("seen_at", "expected"), [("42.227", "new"), ("42.229", "accepted"), ("43.001", "new")])
def test_a_log_that_is_read_after_the_trial_counts_up_to_the_violation(tmp_path, seen_at, expected):
    finding, lines = CASES["lost-deletion"][:2]
    later = DELETION.replace("42,227", "43,000").replace("to 4", "to 5")
    unix_s = datetime.fromisoformat(f"2027-01-05T18:02:{seen_at}Z").timestamp()
    assert outcome(tmp_path, dataclasses.replace(finding, unix_s=unix_s), [*lines, later]) == expected


@pytest.mark.parametrize(
    ("lines", "offsets", "explained"),
    [
        ([REJECTED.format(0)] * 2, [24, 25], 8),  # the sequence numbers 1 to 8 at most have overtaken it
        ([REJECTED.format(0)], [23, 24], 0),
        ([REJECTED.format(0)], [25, 26], 0),
        ([REJECTED.format(1)], [24, 25], 0),
        ([REJECTED.format(0).replace("t-9", "t-1")], [24, 25], 0),
    ],
)
def test_a_rejected_first_batch_explains_only_the_records_that_overtook_it(tmp_path, lines, offsets, explained):
    explainer, finding = explainer_of(tmp_path, lines), Finding("int-nonmonotonic-send", "text", offsets={"t/9": offsets})
    assert [explainer.explain(finding).defect for _ in range(10)].count("KAFKA-14359") == explained


@pytest.mark.parametrize("lines", [[STARTED, CREATED], [CREATED.replace("t-0", "u-0"), STARTED]])
def test_inherited_settings_need_a_restart_during_their_case(tmp_path, lines):
    assert outcome(tmp_path, CASES["inherited-settings"][0], lines) == "new"


@pytest.mark.parametrize(
    ("software", "lines", "name", "expected"),
    [
        ("", ["INFO Kafka version: 4.4.0 (AppInfoParser)"], "KAFKA-14359", "accepted"),
        ("", ["INFO Kafka version: 7.6.0-ccs (AppInfoParser)"], "KAFKA-14359", "resembles"),
        ("ordeal", ["INFO Kafka version: 4.4.0 (AppInfoParser)"], "KAFKA-14359", "resembles"),
        ("kafka 4.4", [], "KAFKA-14359", "accepted"),
        ("kafka 2.7", [], "KAFKA-12890", "accepted"),
        ("kafka 2.8", [], "KAFKA-12890", "resembles"),  # its patch decides
        ("kafka 2.8", ["INFO Kafka version: 2.8.0 (AppInfoParser)"], "KAFKA-12890", "accepted"),
        ("kafka 3.6.0 3.5.2", [], "KAFKA-14402", "accepted"),  # an upgrade
        ("kafka 4.5.0-SNAPSHOT", [], "KAFKA-14359", "resembles"),
    ],
)
def test_the_release_comes_from_the_trial_the_cluster_or_its_logs(tmp_path, software, lines, name, expected):
    assert outcome(tmp_path, CASES[name][0], lines, software) == expected


@pytest.mark.parametrize(
    ("guarantee", "expected"), [(None, "known"), ("declared", "accepted"), ("durable", "accepted"), ("durable,ordered", "known")]
)
def test_a_named_guarantee_fails_only_for_the_defects_that_break_it(tmp_path, guarantee, expected):
    finding = CASES["KAFKA-14359"][0]
    assert outcome(tmp_path, finding, [], accepted=(), guarantee=guarantee) == expected
    assert outcome(tmp_path, dataclasses.replace(finding, situation=""), [], accepted=(), guarantee=guarantee) == "known"
    assert outcome(tmp_path, finding, [], "ordeal", accepted=(), guarantee=guarantee) == "resembles"


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"prefix": "e.12."}, "new"),
        ({"prefix": "", "producer_ids": [5]}, "accepted"),
        ({"prefix": "", "producer_ids": [6]}, "new"),
        ({"offsets": {"t/2": []}}, "new"),
        ({"offsets": {}}, "accepted"),
        ({"prefix": "e.2.", "property": "hanging-transaction"}, "accepted"),
        ({"prefix": "e.2.", "property": "hanging-transaction", "offsets": {"t/2": []}}, "new"),
        ({"log_sizes": {"1": 0}}, "new"),  # it was logged after the violation
        ({"log_sizes": {"1": 1}}, "accepted"),
    ],
)
def test_a_skipped_marker_explains_only_its_transactional_id_and_partitions(tmp_path, changes, expected):
    lines = [SKIPPED_MARKER, *(f"Initialized transactionalId {name} with producerId {id}" for id, name in ((5, "e.1.a"), (6, "e.1")))]
    assert outcome(tmp_path, dataclasses.replace(CASES["KAFKA-20734"][0], **changes), lines) == expected


@pytest.mark.parametrize(
    ("violated", "staged_by", "partition", "expected"),
    [
        ("nonmonotonic-poll", ["e.1.a"], "__consumer_offsets-8", "accepted"),
        ("poll-skip", ["e.1.a"], "__consumer_offsets-8", "accepted"),
        ("committed-offset-regression", ["e.1.a"], "__consumer_offsets-8", "accepted"),
        ("commit-without-output", ["e.1.a"], "__consumer_offsets-8", "accepted"),
        ("nonmonotonic-poll", ["e.1.b"], "__consumer_offsets-8", "new"),
        ("nonmonotonic-poll", [], "__consumer_offsets-8", "new"),  # the commit was in no transaction
        ("nonmonotonic-poll", ["e.1.a"], "t-9", "new"),
        ("lost-commit", ["e.1.a"], "__consumer_offsets-8", "new"),
    ],
)
def test_a_skipped_marker_of_offsets_explains_only_the_offsets_that_its_transactional_id_staged(
    tmp_path, violated, staged_by, partition, expected
):
    assert outcome(tmp_path, violation(violated, staged_by=staged_by), [SKIPPED_MARKER.replace("t-9", partition)]) == expected


@pytest.mark.parametrize(
    ("lines", "circumstance", "explained"),
    [
        ([SKIPPED_EPOCH.format(2, 1)], "", [7, 8, 9]),
        ([SKIPPED_EPOCH.format(1, 1)], "", []),
        ([SKIPPED_EPOCH.format(2, 3)], "", []),
        ([SKIPPED_EPOCH.format(2, 1).replace("t-9", "t-8")], "", []),
        ([SKIPPED_EPOCH.format(2, 1)], Circumstance.RECORD_REPLACED, []),
        ([SKIPPED_EPOCH.format(2, 1), TRUNCATION], Circumstance.RECORD_REPLACED, [7]),
        ([TRUNCATION, SKIPPED_EPOCH.format(2, 1)], Circumstance.RECORD_REPLACED, []),
    ],
)
def test_a_skipped_epoch_explains_only_its_uncommitted_tail(tmp_path, lines, circumstance, explained):
    explainer = explainer_of(tmp_path, lines)
    assert [offset for offset in range(20) if explainer.explain(violation("lost-write", circumstance, [offset])).defect] == explained


@pytest.mark.parametrize(
    ("violated", "witness", "verdict"),
    [
        ("lost-write", [("send", 7), ("audit_end", 166)], "pass"),
        ("lost-write", [("send", 6), ("audit_end", 7)], "fail"),
        ("lost-write", [("send", 8), ("audit_end", 166)], "fail"),  # the broker has not truncated it below its high watermark
        ("lost-write", [("send", None), ("audit_end", 7)], "fail"),
        ("end-offset-regression", [("list_end", 10), ("list_end", None), ("list_end", 7)], "pass"),
        ("end-offset-regression", [("list_end", 11), ("list_end", None), ("list_end", 7)], "fail"),
        ("end-offset-regression", [("list_end", 10), ("list_end", None), ("list_end", 6)], "fail"),
        ("end-offset-regression", [("send", 9), ("list_end", 7)], "pass"),
        ("end-offset-regression", [("send", 10), ("list_end", 7)], "fail"),
    ],
)
def test_a_skipped_epoch_explains_a_witness_of_the_history_by_its_records(tmp_path, violated, witness, verdict):
    explainer_of(tmp_path, [SKIPPED_EPOCH.format(2, 1), TRUNCATION])
    operations = [{"function": function, "topic": "t", "partition": 9, "offset": offset} for function, offset in witness]
    assert verdict_of_witness(tmp_path, violated, operations) == verdict


@pytest.mark.parametrize(
    ("changes", "lines"),
    [({"responders": [2]}, [RELOADING, DELETED]), ({"offsets": {"t/90": []}}, [RELOADING, DELETED]), ({}, [RELOADING, LOADED, DELETED])],
)
def test_a_deleted_remote_snapshot_explains_only_the_producers_of_its_replica(tmp_path, changes, lines):
    assert outcome(tmp_path, dataclasses.replace(CASES["remote-snapshot"][0], **changes), lines) == "new"


@pytest.mark.parametrize(
    ("lines", "offsets", "explained"),
    [
        ([LOADED, *[REJECTED.format(7)] * 2], [17, 18, 19], [17, 18]),  # no more than were retried
        ([LOADED, REJECTED.format(7)], [20, 19], [19]),  # written after the snapshot
        ([LOADED, REJECTED.format(8)], [19], []),  # the snapshot has the last batch
        ([LOADED.replace("t-9", "t-1"), REJECTED.format(7)], [19], []),
    ],
)
def test_a_rejected_retry_explains_only_as_many_duplicates_as_it_had_records(tmp_path, lines, offsets, explained):
    explainer = explainer_of(tmp_path, lines)
    assert [at for at in offsets if explainer.explain(Finding("duplicate", "text", offsets={"t/9": [at]})).defect] == explained

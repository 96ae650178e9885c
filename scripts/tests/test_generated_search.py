"""The parts of the search that need no broker: choices, request versions, codecs, the names of rules, and their place in a verdict."""

import contextlib
import itertools
import json
import random
import threading
from collections import Counter
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from test_harness_verdict import checked

from ordeal.defects.finding import Finding
from ordeal.errors import OrdealError
from ordeal.kafka import batches, codec, compression, schema, versions
from ordeal.kafka.client import Partition, Roles
from ordeal.kafka.differences import ABSENT
from ordeal.kafka.primitives import Malformed
from ordeal.kafka.routing import Coordinator
from ordeal.pace import Pace
from ordeal.situations import catalog, choices, coordinators
from ordeal.situations.clients.producers import Producer
from ordeal.situations.journal import FILE, Journal, read_events
from ordeal.situations.outcomes import Violation
from ordeal.situations.progress import Activity, FaultStatus
from ordeal.situations.search import rules
from ordeal.situations.search.cases import SUBJECTS
from ordeal.situations.search.operations.administration import is_lost_credential
from ordeal.situations.search.operations.logs import DELETION, RETENTION
from ordeal.situations.search.operations.sessions import SessionClients
from ordeal.situations.search.operations.topics import HARMLESS, is_inherited
from ordeal.situations.search.operations.tracked_log import MAX_TIMESTAMP, TrackedLog
from ordeal.situations.search.player import is_former_leaders
from ordeal.situations.search.run import Difference, Run
from ordeal.trial import situation_verdict

TOPIC_IDS = {"t": "AAAAAAAAAAAAAAAAAAAAZw"}
PRODUCE = {"Acks": -1, "TopicData": [{"Name": "t", "PartitionData": [{"Index": 0, "Records": {"Records": [{"Value": "v"}]}}]}]}


def test_few_combinations_cover_every_pair_and_the_seed_decides_them():
    def first(seed):
        return list(itertools.islice(choices.covering(choices.SHAPES, random.Random(seed)), 50))

    assert choices.coverage([choices.SHAPES], first(1))[1] == []
    assert first(1) == first(1) != first(2)


@pytest.mark.parametrize("name", compression.CODECS)
def test_each_codec_round_trips_and_rejects_a_truncated_batch(name):
    (batch,) = batches.read(batches.write({"Codec": name, "Records": [{"Key": "k", "Value": "v" * 70_000}]}))
    assert batch["Sound"] and batch["Attributes"] == compression.CODECS.index(name) and batch["Records"][0]["Value"] == "v" * 70_000
    if number := batch["Attributes"]:
        with pytest.raises(Malformed):
            compression.decompress(number, compression.compress(name, random.Random(1).randbytes(500))[:-30])


@pytest.mark.parametrize(
    ("api", "fields", "topic_ids", "has_zstd", "expected"),
    [
        ("Produce", PRODUCE, TOPIC_IDS, False, range(3, 14)),
        ("Produce", PRODUCE, {}, True, range(7, 13)),
        ("Produce", PRODUCE | {"TransactionalId": "x"}, TOPIC_IDS, False, range(3, 12)),
        ("Heartbeat", {"GroupId": "g", "GroupInstanceId": "static"}, {}, False, range(3, 5)),
        ("OffsetFetch", {"GroupId": "g", "Topics": None, "RequireStable": True}, {}, False, range(7, 10)),
        ("Metadata", {"Topics": None}, {}, False, []),
    ],
)
def test_a_request_is_sent_only_in_versions_that_keep_its_meaning(api, fields, topic_ids, has_zstd, expected):
    assert versions.equivalent(api, fields, topic_ids, has_zstd) == list(expected)
    for version in expected:
        assert codec.encode(schema.find(api).request, version, versions.written_for(api, version, fields, topic_ids))


@pytest.mark.parametrize(
    ("verb", "api", "field", "expected", "found", "rule"),
    [
        ("act_as_zombie", "EndTxn", "ErrorCode", "PRODUCER_FENCED", 0, "zombie-write"),
        ("act_as_zombie", "EndTxn", "ErrorCode", 0, "PRODUCER_FENCED", "changed-response"),
        ("retry", "Produce", "Responses[0].BaseOffset", 0, 3, "duplicate"),
        ("read", "Fetch", "record 2", "k=v", ABSENT, "lost-write"),
        ("read", "Fetch", "record 2", ABSENT, "k=v", "aborted-transaction-read"),
        ("read", "Fetch", "record at offset 9", ABSENT, "k=v", "duplicate"),
        ("read", "Fetch", "key a", "a=v", ABSENT, "lost-latest-value"),
        ("read", "Fetch", "key a", ABSENT, "a=v", "resurrected-key"),
        ("fetch_offsets", "OffsetFetch", "Topics[t].Partitions[0].CommittedOffset", 5, -1, "committed-offset-regression"),
        ("poll", "Fetch", "partition 1[0].record 2", "k=v", ABSENT, "lost-write"),
        ("poll", "Fetch", "partition 1[0].LastStableOffset", 3, 1, "hanging-transaction"),
        ("poll", "Fetch", "partition 1[0].LastStableOffset", 3, ABSENT, "changed-response"),
        ("reconcile", "ConsumerGroupHeartbeat", "the number of owners of partition 1 of the topic a", 1, 0, "wrong-assignment"),
        ("fetch_offsets", "OffsetFetch", "the offset of partition 0 of the topic a", ABSENT, 7, "wrong-committed-offset"),
        ("describe_entities", "DescribeClientQuotas", "producer_byte_rate of user", 1.0, ABSENT, "wrong-metadata"),
    ],
)
def test_a_difference_names_the_rule_that_it_breaks(verb, api, field, expected, found, rule):
    assert rules.violation_of(verb, Difference(api, "send", field, expected, found)).property == rule


@pytest.mark.parametrize(
    ("timestamps", "sought", "results", "is_explained"),
    [
        ([50, 40], MAX_TIMESTAMP, (50, 40), True),
        ([50, 60], MAX_TIMESTAMP, (50, 60), False),
        ([50, 60], MAX_TIMESTAMP, (50, -1), False),
        ([50, 40], MAX_TIMESTAMP, (50, "now"), False),
        ([50, 60], 50, (-1, 60), True),
        ([50, 60], 51, (-1, 60), False),
        ([50, 60], 50, (50, 60), False),
    ],
)
def test_a_deleted_record_explains_only_the_lookups_that_it_can_change(timestamps, sought, results, is_explained):
    assert TrackedLog.counts_deleted(SimpleNamespace(timestamps=timestamps, deleted=1), sought, results) == is_explained


@pytest.mark.parametrize(
    ("expected", "found", "deleted", "is_explained"),
    [(4096, ABSENT, "a", True), (4096, ABSENT, "b", False), (4096, 8192, "a", False), (ABSENT, 4096, "a", False)],
)
def test_a_deletion_explains_only_a_missing_credential_of_its_mechanism(expected, found, deleted, is_explained):
    difference = Difference("DescribeUserScramCredentials", "describe", "a", expected, found)
    assert is_lost_credential(difference, Counter({f"deletion of {deleted}": 1})) == is_explained


@pytest.mark.parametrize(("start", "is_hidden"), [(4, False), (5, True), (6, True), (7, False)])
def test_only_a_log_start_in_or_right_after_the_uncommitted_records_hides_them(start, is_hidden):
    assert TrackedLog.hides_divergence(SimpleNamespace(uncommitted=[4, 5], start=start)) == is_hidden


@pytest.mark.parametrize(
    ("violated", "leader", "isr", "is_explained"),
    [("lost-write", 1, [1, 2], True), ("lost-write", 2, [2], False), ("stalled", 2, [2, 3], True), ("stalled", 1, [1, 2], False)],
)
def test_a_former_leader_explains_only_its_own_responses_and_its_own_stall(violated, leader, isr, is_explained):
    assert is_former_leaders(violated, 1, Roles(leader, isr=isr)) == is_explained


@pytest.mark.parametrize("clients", [clients for clients, _ in SUBJECTS.values()])
def test_each_verb_that_a_case_can_have_is_an_operation(clients):
    preparations = ["consume"] if {DELETION, RETENTION} & {*clients.DISTURBANCES} else []
    assert {*clients.CHECKS, *preparations} <= clients.OPERATIONS.keys()
    assert all(callable(getattr(clients, verb)) for verb in clients.OPERATIONS)


def offline_run():
    cluster = SimpleNamespace(time_scale=1, brokers={}, pace=Pace(), closed=threading.Event(), faults=FaultStatus())
    return Run(cluster, "run", 1, {}, None)


@pytest.mark.parametrize(
    ("brokers", "topics", "software", "is_left_out"),
    [
        (2, {}, "kafka 4.4", True),
        (3, {}, "kafka 4.4", False),
        (2, {"__share_group_state": 0}, "kafka 4.4", False),
        (2, {}, "ordeal", False),
    ],
)
def test_share_groups_are_left_out_only_if_their_topic_cannot_be_created(brokers, topics, software, is_left_out):
    cluster = MagicMock(nodes=range(brokers), is_foreign=False)
    survey = MagicMock(topics=topics, software=software, defaults={"share.coordinator.state.topic.replication.factor": "3"})
    coordinators.leave_out_unavailable(cluster, survey)
    assert [call.args[0] for call in cluster.stop_using.call_args_list] == ["ShareFetch"] * is_left_out


@pytest.mark.parametrize(
    ("expected", "found", "is_explained"), [(None, "1", True), (None, "2", False), ("2", "1", False), ("1", None, False)]
)
def test_a_deleted_topic_explains_only_its_own_value_where_none_is_set(expected, found, is_explained):
    assert is_inherited(Difference("", "", HARMLESS, expected, found), {"1", None}) == is_explained


def test_a_mismatch_counts_while_a_broker_is_absent():
    run = offline_run()
    run.cluster.faults.begun, run.mismatch_timeout_s = 1, 0.01
    with pytest.raises(Difference) as raised:
        run.compare("Fetch", "read", lambda: {"record 0": "b"}, predicted={"record 0": "a"})
    assert (raised.value.expected, raised.value.found) == ("a", "b")


def test_a_producer_id_may_return_only_to_its_transactional_id():
    response = SimpleNamespace(ok=lambda: {"ProducerId": 7, "ProducerEpoch": 0})
    episode = SimpleNamespace(call=lambda *_: response, cluster=SimpleNamespace(activity=Activity(), is_foreign=False), shape={})
    Producer(episode, Coordinator("a", 1))
    Producer(episode, Coordinator("a", 1))
    for other in (Coordinator("b", 1), None):
        with pytest.raises(Violation, match="the producer id 7 to two producers"):
            Producer(episode, other)


@pytest.mark.parametrize(("backlog", "starves"), [(2, False), (3, True)])
def test_a_partition_of_a_fetch_session_waits_for_at_most_one_response_per_partition(backlog, starves):
    clients, run = SessionClients.__new__(SessionClients), offline_run()
    logs = [TrackedLog(run, Partition("t", number)) for number in range(2)]
    clients._positions, clients._latest = dict.fromkeys(logs, 0), {}

    def fetch(positions, _):
        """It serves the first partition until that has no records left."""
        ends = dict(zip(logs, (backlog, 1)))
        served = next((log for log in logs if positions[log] < ends[log]), None)
        records = {served: batches.read(batches.write({"BaseOffset": positions.get(served, 0), "Records": [{"Key": "k"}]}))}
        return {log.at.number: {"Records": records.get(log), "AbortedTransactions": None, "LastStableOffset": ends[log]} for log in logs}

    with pytest.raises(Violation, match="t/1 has records") if starves else contextlib.nullcontext():
        clients._drain(SimpleNamespace(is_incremental=True, fetch=fetch), logs, 1, received := {log: {} for log in logs})
    assert bool(received[logs[1]]) != starves


def test_a_view_ignores_the_order_of_a_list_and_the_code_by_which_a_version_fences():
    def view(api, **response):
        return offline_run()._view_of(api, response, int)

    def fenced(code):
        topics = [{"Name": "run", "ResultsByPartition": [{"PartitionIndex": 0, "PartitionErrorCode": code}]}]
        return view("AddPartitionsToTxn", ResultsByTopicV3AndBelow=topics)

    assert fenced(47) == fenced(90) != fenced(0)
    assert view("InitProducerId", ProducerId=0) == view("InitProducerId", ProducerId=7) != view("InitProducerId", ProducerId=-1)
    entity = [{"EntityType": "user"}, {"EntityType": "client-id"}]
    assert view("DescribeClientQuotas", Entries=[{"Entity": entity}]) == view("DescribeClientQuotas", Entries=[{"Entity": entity[::-1]}])


def journal_of(run):
    journal = Journal(run, catalog.select(["generated-log"]))
    journal.record_offered({"compression": ["none", "gzip"], "headers": ["none"]})
    journal.record_reached("generated-log", choices={"compression": "none", "headers": "none"})
    journal.record_reached("replicas-compared")
    return journal


def test_a_verdict_has_the_coverage_and_a_difference_from_the_reference_is_only_a_note(tmp_path):
    journal = journal_of(tmp_path)
    journal.record_compared(7)
    journal.record_difference(Finding("changed-response", "ErrorCode is 1 instead of 2", situation="generated-log", steps=["write"]))
    journal.record_end()
    verdict = checked(tmp_path)
    assert verdict["choices"] == {"pairs": 2, "covered": 1, "missing": ["compression: gzip and headers: none"]}
    assert verdict["verdict"] == "pass" and "7 generated cases" in verdict["notes"][0] and "1 instead of 2" in verdict["notes"][1]


def test_a_violation_shows_its_cause_and_its_shortest_case(tmp_path):
    journal = journal_of(tmp_path)
    needs, steps = ["with gzip compression", "after an election"], ["write", "retry"]
    journal.record_violation(Finding("duplicate", "it is appended again", situation="generated-log", steps=steps, needs=needs))
    journal.record_end()
    verdict = checked(tmp_path)
    assert "it is appended again, only with gzip compression and after an election" in verdict["sentence"]
    assert situation_verdict.shortest_case(verdict)[1:] == ["1. write", "2. retry"]


@pytest.mark.parametrize(
    "event",
    [
        {"event": "offered", "choices": {"headers": "none"}},
        {"event": "reached", "situation": "generated-log", "choices": {"headers": ["none"]}},
        {"event": "reached", "situation": "generated-log", "choices": 3},
        {"event": "compared", "cases": "many"},
    ],
)
def test_a_corrupt_event_is_rejected_with_its_line(tmp_path, event):
    journal_of(tmp_path)
    with (tmp_path / FILE).open("a") as file:
        file.write(json.dumps(event) + "\n")
    with pytest.raises(OrdealError, match=f"{FILE}:5:"):
        read_events(tmp_path)

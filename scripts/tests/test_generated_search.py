"""The parts of the search that need no broker: choices, request versions, codecs, the names of rules, and their place in a verdict."""

import itertools
import json
import random
from types import SimpleNamespace

import pytest
from test_harness_verdict import checked

from ordeal.defects.finding import Finding
from ordeal.errors import OrdealError
from ordeal.kafka import batches, codec, compression, schema, versions
from ordeal.kafka.differences import ABSENT
from ordeal.kafka.primitives import Malformed
from ordeal.situations import catalog, choices
from ordeal.situations.journal import FILE, Journal, read_events
from ordeal.situations.search import rules
from ordeal.situations.search.operations.logs import MAX_TIMESTAMP, TrackedLog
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
        ([50, 60], 50, (-1, 60), True),
        ([50, 60], 51, (-1, 60), False),
        ([50, 60], 50, (50, 60), False),
    ],
)
def test_a_deleted_record_explains_only_the_lookups_that_it_can_change(timestamps, sought, results, is_explained):
    assert TrackedLog.counts_deleted(SimpleNamespace(timestamps=timestamps, deleted=1), sought, results) == is_explained


def test_a_view_ignores_the_order_of_a_list_and_the_code_by_which_a_version_fences():
    def view(api, **response):
        return Run(SimpleNamespace(time_scale=1, brokers={}), "run", 1, {}, None)._view_of(api, response, int)

    def fenced(code):
        topics = [{"Name": "run", "ResultsByPartition": [{"PartitionIndex": 0, "PartitionErrorCode": code}]}]
        return view("AddPartitionsToTxn", ResultsByTopicV3AndBelow=topics)

    assert fenced(47) == fenced(90) != fenced(0)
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

"""Tests which features a trial omits for a broker that lacks APIs, and which it refuses to omit."""

from pathlib import Path

import pytest

from ordeal.errors import HARNESS, OrdealError
from ordeal.kafka.schema import Range
from ordeal.targets import capabilities
from ordeal.trial import effective, options

EVERYTHING = {*capabilities.RECORDS, *capabilities.TRANSACTIONS}
TROUBLE = "librdkafka 2.0.2 cannot talk to this cluster: ApiVersionRequest failed"


def spec_of(arguments=""):
    return options.of_command(f"./ordeal run --target external --bootstrap 127.0.0.1:9 {arguments}", Path("out"))


@pytest.mark.parametrize(
    ("arguments", "missing", "trouble", "becomes", "named"),
    [
        ("", "", "", ("full", "librdkafka", True), []),
        ("", "EndTxn", "", ("log", "librdkafka", True), ["EndTxn"]),
        ("", "InitProducerId", "", ("log", "librdkafka", False), ["transactions", "idempotent"]),
        ("", "", TROUBLE, ("log", "native", True), ["2.0.2", "transactions"]),
        ("--workload log", "JoinGroup", TROUBLE, ("log", "native", True), ["2.0.2"]),
        ("--workload group", "EndTxn", "", ("group", "librdkafka", True), []),
    ],
)
def test_unsupported_defaults_are_replaced_and_reported(arguments, missing, trouble, becomes, named):
    spec = spec_of(arguments)
    left_out = capabilities.fit(spec, EVERYTHING - {missing}, trouble)
    assert (spec.workload, spec.client, spec.idempotence) == becomes
    assert all(word in line for word, line in zip(named, left_out, strict=True))


@pytest.mark.parametrize(
    ("arguments", "missing", "trouble"),
    [
        ("", "Fetch", ""),
        ("--workload eos", "EndTxn", ""),
        ("--workload=full", "EndTxn", ""),
        ("--promise exactly-once", "EndTxn", ""),
        ("--delivery exactly-once", "EndTxn", ""),
        ("--idempotence", "InitProducerId", ""),
        ("--client librdkafka", "", TROUBLE),
        ("--workload txn", "", TROUBLE),
    ],
)
def test_a_requested_feature_is_never_omitted(arguments, missing, trouble):
    with pytest.raises(OrdealError, match=missing or "librdkafka 2.0.2") as caught:
        capabilities.fit(spec_of(arguments), EVERYTHING - {missing}, trouble)
    assert caught.value.code == HARNESS


def test_unreported_settings_guarantee_no_flush():
    spec, reported = spec_of(), {"brokers": {"1": {}}, "topics": {}, "replication": {}}
    assert effective.settings(spec, reported)["log.flush.interval.messages"] == options.PAGE_CACHE
    assert "DescribeConfigs" in effective.untold(spec, reported)[0]


def test_the_default_pipeline_needs_offset_commits_that_are_fenced_by_generation():
    for newest, workload in ((2, "log"), (3, "full")):
        spec, served = spec_of(""), dict.fromkeys(EVERYTHING, Range(0, newest))
        left_out = capabilities.fit(spec, served, "", capabilities.why_no_exactly_once(served))
        assert (spec.workload, any("KIP-447" in reason for reason in left_out)) == (workload, workload == "log")

"""Kafka's streams group tool describes, resets and deletes a group of our broker."""

import re

import pytest
from harness import until
from streams_members import heartbeat, with_tasks

from ordeal import Broker
from ordeal.kafka import admin

STREAMS = "streams.StreamsGroupCommand"


@pytest.mark.long
def test_a_streams_group_is_described_reset_and_deleted(built, tools):
    with Broker(topics={"a": 2}) as broker:
        at, [endpoint] = ("--bootstrap-server", broker.bootstrap), admin.endpoints(broker.bootstrap)
        group = (*at, "--group", "g")
        broker.coordinator("g")
        until(lambda: with_tasks(endpoint), 60, "the member has its tasks")
        assert re.search(r"^g\s+Stable", tools.says(STREAMS, *at, "--list", "--state"), re.MULTILINE)
        until(lambda: with_tasks(endpoint), 60, "the member has its tasks")  # its session may have ended
        assert re.search(r"^g\s+m\s+p\s.*ACTIVE: 0:\[0,1\]", tools.says(STREAMS, *group, "--describe", "--members"), re.MULTILINE)
        heartbeat(endpoint, epoch=-1)

        committed = [{"Name": "a", "Partitions": [{"PartitionIndex": number, "CommittedOffset": 7} for number in (0, 1)]}]
        admin.call(endpoint, "OffsetCommit", 9, {"GroupId": "g", "Topics": committed})
        tools.says(STREAMS, *group, "--reset-offsets", "--input-topic", "a", "--to-earliest", "--execute")
        until(lambda: with_tasks(endpoint), 60, "the member has its tasks")  # the tool lists only the offsets of assigned tasks
        assert re.search(r"^g\s+a\s+1\s+0\s", tools.says(STREAMS, *group, "--describe", "--offsets", "--verbose"), re.MULTILINE)
        heartbeat(endpoint, epoch=-1)
        assert tools.says(STREAMS, *group, "--delete-offsets", "--input-topic", "a").count("Successful") == 2
        log = next(broker.folder.glob("*/__consumer_offsets-*/*.log"))
        assert '"name":"g-counts-changelog"' in tools.says("DumpLogSegments", "--files", log, "--offsets-decoder")
        tools.says(STREAMS, *group, "--delete", "--delete-all-internal-topics")
        assert not tools.says(STREAMS, *at, "--list").strip()
        assert tools.says("TopicCommand", *at, "--list", "--exclude-internal").split() == ["a"]

"""Kafka's console share consumer reads from our broker, and its share group tool describes, resets and deletes the group."""

import re

import pytest
from cluster import Cluster

SHARES, CONSOLE = "consumer.group.ShareGroupCommand", "consumer.ConsoleShareConsumer"
QUICK = {"group.share.min.heartbeat.interval.ms": 100, "group.share.heartbeat.interval.ms": 100, "offsets.topic.num.partitions": 1}


@pytest.mark.long
def test_a_share_group_is_read_described_reset_and_deleted(tools, tmp_path):
    from confluent_kafka import Producer

    cluster = Cluster(tmp_path, settings=QUICK).start()
    try:
        producer = Producer({"bootstrap.servers": cluster.bootstrap})
        for number in range(10):
            producer.produce("jobs", f"job-{number}", partition=0)
        assert producer.flush(60) == 0
        at = ("--bootstrap-server", cluster.bootstrap)
        group = (*at, "--group", "workers")
        tools.says(SHARES, *group, "--reset-offsets", "--topic", "jobs", "--to-earliest", "--execute")
        taken = tools.says(CONSOLE, *group, "--topic", "jobs", "--max-messages", "10")
        assert re.findall(r"job-\d", taken) == [f"job-{number}" for number in range(10)]
        assert re.search(r"^workers\s+Empty", tools.says(SHARES, *at, "--list", "--state"), re.MULTILINE)
        assert re.search(r"^workers\s+jobs\s+0\s+10\s+0", tools.says(SHARES, *group, "--describe"), re.MULTILINE)

        log = next((cluster.folder / "n1").glob("__consumer_offsets-0/*.log"))
        dumped = tools.says("DumpLogSegments", "--files", log, "--offsets-decoder")
        assert '"subscribedTopicNames":["jobs"]' in dumped
        assert '"previousMemberEpoch":' in dumped

        tools.says(SHARES, *group, "--delete-offsets", "--topic", "jobs")
        assert "jobs" not in tools.says(SHARES, *group, "--describe")
        tools.says(SHARES, *group, "--delete")
        assert "workers" not in tools.says(SHARES, *at, "--list")
    finally:
        cluster.stop()

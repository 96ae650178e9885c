"""Runs third-party clients in groups of the consumer protocol (KIP-848), and in groups that migrate to it and back while reading."""

import pytest
from cluster import Cluster
from harness import until
from test_mixed_group import PARTITIONS, Adapted, Franz, Member, built_with_go, write

CONSUMER = {"group.protocol": "consumer", "session.timeout.ms": None, "heartbeat.interval.ms": None, "partition.assignment.strategy": None}
QUICK = {"group.consumer.min.heartbeat.interval.ms": 100, "group.consumer.heartbeat.interval.ms": 200,
         "group.consumer.assignment.interval.ms": 0, "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1}  # fmt: skip


@pytest.fixture(scope="module")
def quick(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("consumers"), settings=QUICK).start()
    yield cluster
    cluster.stop()


class Group:
    """A group named after its topic. After each membership change more records are written, and each must be read exactly once."""

    def __init__(self, cluster, name):
        from confluent_kafka.admin import AdminClient, NewTopic

        self.cluster, self.name, self.written = cluster, name, 0
        self.admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
        self.admin.create_topics([NewTopic(name, PARTITIONS, 3)])[name].result(60)
        self.members: list[Member] = []
        self.everybody: list[Member] = []

    def add(self, member, kind):
        self.members.append(member.start())
        self.everybody.append(member)
        self.works(kind)
        return member

    def remove(self, member, kind):
        member.leave()
        self.members.remove(member)
        self.works(kind)

    def shared(self):
        assert not [member.trouble for member in self.members if member.trouble]
        owned = sorted(partition for member in self.members for partition in member.owned)
        return owned == list(range(PARTITIONS)) and len({len(member.owned) for member in self.members}) == 1

    def read(self):
        return sorted(int(value) for member in self.everybody for value in member.values)

    def works(self, kind):
        until(self.shared, 60, "each has its share")
        write(self.cluster, self.name, range(self.written, self.written + 60))
        self.written += 60
        until(lambda: len(self.read()) >= self.written, 60, "everything is read")
        assert self.read() == list(range(self.written))
        described = self.admin.describe_consumer_groups([self.name])[self.name].result(30)
        assert (described.type.name, len(described.members)) == (kind, len(self.members))


@pytest.mark.parametrize("client", ["python", pytest.param("java", marks=pytest.mark.long)])
def test_a_classic_group_migrates_and_returns_while_it_reads(quick, client):
    group = Group(quick, f"over-{client}")
    old = group.add(Adapted(client, quick, group.name, group.name), "CLASSIC")
    new = group.add(Adapted(client, quick, group.name, group.name, CONSUMER), "CONSUMER")
    late = group.add(Adapted(client, quick, group.name, group.name), "CONSUMER")
    group.remove(new, "CLASSIC")
    group.remove(old, "CLASSIC")
    late.leave()


@pytest.mark.long
def test_java_librdkafka_and_franz_go_share_a_consumer_group(quick):
    program = built_with_go("franz-consumer", "-tags=consumer_protocol")
    group = Group(quick, "three")
    franz = group.add(Franz(program, quick, group.name, group.name), "CONSUMER")
    java = group.add(Adapted("java", quick, group.name, group.name, CONSUMER), "CONSUMER")
    python = group.add(Adapted("python", quick, group.name, group.name, CONSUMER), "CONSUMER")
    group.remove(java, "CONSUMER")
    group.remove(python, "CONSUMER")
    franz.leave()


def test_a_pattern_is_matched_by_the_broker_also_against_topics_that_come_later(quick):
    from confluent_kafka import Consumer

    Group(quick, "match-1")
    Group(quick, "mismatch-1")
    consumer = Consumer({"bootstrap.servers": quick.bootstrap, "group.id": "matching", "group.protocol": "consumer"})
    consumer.subscribe([r"^match-\d"])

    def topics():
        assert consumer.poll(0.1) is None
        return {at.topic for at in consumer.assignment()}

    until(lambda: topics() == {"match-1"}, 30, "the topic that matches")
    Group(quick, "match-2")
    until(lambda: topics() == {"match-1", "match-2"}, 30, "the new one too")
    consumer.close()


def test_a_broker_with_the_protocol_disabled_returns_an_error(tmp_path):
    from confluent_kafka import Consumer

    cluster = Cluster(tmp_path, 1, {"group.coordinator.rebalance.protocols": "classic"}).start()
    try:
        consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "g", "group.protocol": "consumer"})
        consumer.subscribe(["anything"])
        message = consumer.poll(60)
        assert message is not None
        assert "not supported" in message.error().str()
        consumer.close()
    finally:
        cluster.stop()

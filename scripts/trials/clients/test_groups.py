"""Consumer groups of clients that were not written for this broker: they join, share, hand over, commit and resume, keep their
places under a name, and find their offsets again after their coordinator has died."""

import subprocess
import threading
import time

import pytest
from cluster import Cluster
from harness import until
from test_foreign_clients import java_class_path, kcat  # noqa: F401  (a fixture)

SETTINGS = {"offsets.topic.num.partitions": 6, "group.initial.rebalance.delay.ms": 300, "group.min.session.timeout.ms": 3000}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("groups"), settings=SETTINGS).start()
    yield cluster
    cluster.stop()


def topic(cluster, name: str, records: int = 0, partitions: int = 4) -> None:
    from confluent_kafka import Producer
    from confluent_kafka.admin import AdminClient, NewTopic

    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})  # named: the answer ends with it
    admin.create_topics([NewTopic(name, partitions, 3)])[name].result(20)
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    for i in range(records):
        producer.produce(name, str(i).encode(), partition=i % partitions)
    assert producer.flush(30) == 0


class Member:
    """A librdkafka consumer that polls on a thread of its own until it is closed."""

    def __init__(self, cluster, group: str, topic: str, **settings):
        from confluent_kafka import Consumer

        self.consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group, "auto.offset.reset": "earliest",
                                  "session.timeout.ms": 6000, "heartbeat.interval.ms": 500, "enable.auto.commit": False, **settings})
        self.owned, self.values, self.changes = set(), [], []
        self.cooperative = settings.get("partition.assignment.strategy") == "cooperative-sticky"
        self.consumer.subscribe([topic], on_assign=self._gains, on_revoke=self._loses)
        self._stop, self._commit = threading.Event(), threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _gains(self, _, partitions):
        self.changes.append(("+", {p.partition for p in partitions}))
        self.owned = self.owned | {p.partition for p in partitions} if self.cooperative else {p.partition for p in partitions}

    def _loses(self, _, partitions):
        self.changes.append(("-", {p.partition for p in partitions}))
        self.owned = self.owned - {p.partition for p in partitions}

    def _run(self):
        while not self._stop.is_set():
            if self._commit.is_set():
                self.consumer.commit(asynchronous=False)
                self._commit.clear()
            message = self.consumer.poll(0.1)
            if message is not None and not message.error():
                self.values.append(int(message.value()))

    def commit(self):
        """On the polling thread: beside a poll this client's commit never ends."""
        self._commit.set()
        until(lambda: not self._commit.is_set(), 40, "the commit answered")

    def halt(self):
        self._stop.set()
        self._thread.join()

    def close(self):
        self.halt()
        self.consumer.close()


def committed(cluster, group: str, topic: str, partitions: int = 4) -> list[int]:
    from confluent_kafka import Consumer, TopicPartition

    asking = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group})
    offsets = [p.offset for p in asking.committed([TopicPartition(topic, p) for p in range(partitions)], timeout=20)]
    asking.close()
    return offsets


def in_sync(cluster) -> bool:
    from confluent_kafka.admin import AdminClient

    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    found = admin.list_topics(timeout=10).topics.values()
    return all(len(p.isrs) == len(p.replicas) for t in found for p in t.partitions.values())


def test_a_group_commits_and_resumes_where_it_was(cluster):
    topic(cluster, "resume", 200)
    member = Member(cluster, "resume", "resume")
    until(lambda: len(member.values) == 200, 40, "everything read")
    member.halt()
    member.consumer.commit(asynchronous=False)
    member.consumer.close()
    assert committed(cluster, "resume", "resume") == [50, 50, 50, 50]
    from confluent_kafka import Producer

    producer = Producer({"bootstrap.servers": cluster.bootstrap})
    producer.produce("resume", b"200", partition=0)
    producer.flush(20)
    later = Member(cluster, "resume", "resume")
    until(lambda: later.values, 40, "the new record read")
    time.sleep(1)
    assert later.values == [200]
    later.close()


@pytest.mark.parametrize("strategy", ("range", "cooperative-sticky"))
def test_members_share_and_hand_over(cluster, strategy):
    name = f"shared-{strategy}"
    topic(cluster, name)
    one = Member(cluster, name, name, **{"partition.assignment.strategy": strategy})
    until(lambda: one.owned == {0, 1, 2, 3}, 40, "the first member has everything")
    two = Member(cluster, name, name, **{"partition.assignment.strategy": strategy})
    until(lambda: len(one.owned) == 2 and len(two.owned) == 2, 40, "each has two")
    assert one.owned | two.owned == {0, 1, 2, 3}
    if strategy == "cooperative-sticky":
        assert [what for what in one.changes if what[0] == "-"] == [("-", two.owned)], "only what moves is taken away"
    one.close()
    until(lambda: two.owned == {0, 1, 2, 3}, 40, "the one that is left has everything")
    two.close()


def test_a_member_that_falls_silent_loses_its_partitions(cluster):
    topic(cluster, "silent")
    one = Member(cluster, "silent", "silent")
    two = Member(cluster, "silent", "silent", **{"session.timeout.ms": 3000, "max.poll.interval.ms": 3000})
    until(lambda: len(one.owned) == 2 and len(two.owned) == 2, 40, "each has two")
    two.halt()  # it does not poll any more
    until(lambda: one.owned == {0, 1, 2, 3}, 40, "the other one has everything")
    one.close()
    two.consumer.close()


def test_a_static_member_restarts_without_a_round(cluster):
    topic(cluster, "static")
    one = Member(cluster, "static", "static", **{"group.instance.id": "one", "session.timeout.ms": 20000})
    two = Member(cluster, "static", "static", **{"group.instance.id": "two", "session.timeout.ms": 20000})
    until(lambda: len(one.owned) == 2 and len(two.owned) == 2, 40, "each has two")
    before, changes = set(two.owned), list(one.changes)
    two.close()  # a static member does not leave
    again = Member(cluster, "static", "static", **{"group.instance.id": "two", "session.timeout.ms": 20000})
    until(lambda: again.owned == before, 40, "the same partitions again")
    assert one.changes == changes, "nobody else noticed"
    one.close()
    again.close()


def test_kcat_reads_in_a_group(cluster):
    topic(cluster, "kcat-group", 100)
    words = ("-G", "kcat-group", "-q", "-X", "auto.offset.reset=earliest")
    read = kcat(cluster, *words, "-c", "60", "kcat-group").split()
    read += kcat(cluster, *words, "-c", "40", "kcat-group").split()
    assert len(read) == 100 and len(set(map(int, read))) > 60, "the second begins where the first has committed"


def test_kafka_python_reads_in_a_group_and_resumes(cluster):
    from kafka import KafkaConsumer

    topic(cluster, "python-group", 200)

    def consumer():
        return KafkaConsumer("python-group", bootstrap_servers=cluster.bootstrap.split(","), group_id="python-group", auto_offset_reset="earliest",
                             enable_auto_commit=False, consumer_timeout_ms=20000)

    first = consumer()
    values = [int(next(first).value) for _ in range(200)]
    assert sorted(values) == list(range(200))
    first.commit()
    first.close()
    assert committed(cluster, "python-group", "python-group") == [50, 50, 50, 50]
    second = consumer()
    assert second.poll(timeout_ms=4000) == {}
    second.close()


def test_python_and_librdkafka_share_a_group(cluster):
    from kafka import KafkaConsumer

    topic(cluster, "mixed", 40)
    one = Member(cluster, "mixed", "mixed", **{"partition.assignment.strategy": "range"})
    until(lambda: one.owned == {0, 1, 2, 3}, 40, "the first member has everything")
    two = KafkaConsumer("mixed", bootstrap_servers=cluster.bootstrap.split(","), group_id="mixed", enable_auto_commit=False)
    until(lambda: (two.poll(timeout_ms=200), len(two.assignment()))[1] == 2 and len(one.owned) == 2, 40, "each has two")
    assert one.owned | {p.partition for p in two.assignment()} == {0, 1, 2, 3}
    two.close()
    until(lambda: one.owned == {0, 1, 2, 3}, 40, "the first member has everything again")
    one.close()


@pytest.mark.long
def test_a_java_group_with_the_newest_versions(cluster, java_class_path):  # noqa: F811
    topic(cluster, "java-group", 300)
    done = subprocess.run(["java", "-cp", java_class_path, "ordeal.GroupTest", cluster.bootstrap, "java-group", "300"], capture_output=True, text=True,
                          timeout=180)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "shared, handed over, resumed" in done.stdout


def test_offsets_and_members_outlive_their_coordinator(cluster):
    topic(cluster, "outlive", 200)
    member = Member(cluster, "outlive", "outlive")
    until(lambda: len(member.values) == 200, 40, "everything read")
    member.commit()
    for node in (1, 2, 3):  # whichever it is, and wherever it moves to
        cluster.kill_node(node)
        until(lambda: committed(cluster, "outlive", "outlive") == [50, 50, 50, 50], 60, f"offsets there while broker {node} is dead")
        cluster.start_node(node)
        until(lambda: in_sync(cluster), 90, f"broker {node} in sync again")
    assert member.owned == {0, 1, 2, 3}
    assert len(member.values) == 200, "nothing read twice"
    member.close()


def test_administrators_see_groups_and_delete_them(cluster):
    from confluent_kafka.admin import AdminClient

    topic(cluster, "listed", 8)
    member = Member(cluster, "listed", "listed")
    until(lambda: len(member.values) == 8, 40, "everything read")
    member.commit()
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    group = next(g for g in admin.list_groups(timeout=20) if g.id == "listed")
    assert group.state == "Stable" and group.protocol_type == "consumer" and len(group.members) == 1
    member.close()
    until(lambda: next(g for g in admin.list_groups(timeout=20) if g.id == "listed").state == "Empty", 20, "the group empty")
    if hasattr(admin, "delete_consumer_groups"):
        admin.delete_consumer_groups(["listed"])["listed"].result(20)
        until(lambda: not [g for g in admin.list_groups(timeout=20) if g.id == "listed"], 20, "the group gone")
        assert committed(cluster, "listed", "listed") == [-1001] * 4


def test_a_topic_that_is_deleted_takes_its_offsets_along(cluster):
    from confluent_kafka.admin import AdminClient

    topic(cluster, "brief", 40)
    member = Member(cluster, "brief", "brief")
    until(lambda: len(member.values) == 40, 40, "everything read")
    member.commit()
    member.close()
    assert committed(cluster, "brief", "brief") == [10] * 4
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    admin.delete_topics(["brief"])["brief"].result(20)
    until(lambda: "brief" not in admin.list_topics(timeout=10).topics, 20, "topic gone")
    topic(cluster, "brief", 8)
    until(lambda: committed(cluster, "brief", "brief") == [-1001] * 4, 20, "the new topic's offsets are its own")

"""Tests our share groups (KIP-932) with librdkafka: their start offset, their isolation level, and their state after restarts."""

import functools
import subprocess
import sys
import time

import pytest
from cluster import Cluster
from harness import until

from ordeal.kafka.admin import call, endpoints

QUICK = {"group.share.min.heartbeat.interval.ms": 100, "group.share.heartbeat.interval.ms": 100, "group.share.assignment.interval.ms": 0,
         "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
         "errors.deadletterqueue.auto.create.topics.enable": "true"}  # fmt: skip
REJECTING = """
import signal, sys
from confluent_kafka import AcknowledgeType, ShareConsumer
consumer = ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": "outage", "share.acknowledgement.mode": "explicit"})
consumer.subscribe(["outage"])
while not (messages := list(consumer.poll(0.2))):
    pass
consumer.acknowledge(messages[0], AcknowledgeType.REJECT)
print("failed" if any(consumer.commit_sync(2).values()) else "committed", flush=True)
signal.pause()
"""


@pytest.fixture(scope="module")
def quick(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("shares"), settings=QUICK).start()
    yield cluster
    cluster.stop()


class Queue:
    """A topic of one partition, and a group of the same name."""

    def __init__(self, cluster, name, **settings):
        from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

        self.name, self.at = name, {"bootstrap.servers": cluster.bootstrap}
        self.admin = AdminClient(self.at)
        entries = [
            ConfigEntry(
                ("" if key.startswith("errors") else "share.") + key.replace("_", "."), value, incremental_operation=AlterConfigOpType.SET
            )
            for key, value in settings.items()
        ]
        if entries:
            next(iter(self.admin.incremental_alter_configs([ConfigResource("group", name, incremental_configs=entries)]).values())).result(
                60
            )
        self.admin.create_topics([NewTopic(name, 1, 3)])[name].result(60)

    def write(self, *values, **more):
        from confluent_kafka import Producer

        producer, errors = Producer(self.at), []
        for value in values:
            producer.produce(self.name, value, on_delivery=lambda error, _: errors.append(error), **more)
        assert producer.flush(60) == 0 and not any(errors), errors

    def consumer(self):
        from confluent_kafka import ShareConsumer

        consumer = ShareConsumer(self.at | {"group.id": self.name, "share.acknowledgement.mode": "explicit", "fetch.wait.max.ms": 50})
        consumer.subscribe([self.name])
        return consumer

    def work_off(self, last, outcomes=None):
        """Returns the values with their delivery counts, up to the given value. Records are accepted unless `outcomes` overrides it."""
        from confluent_kafka import AcknowledgeType

        consumer, got = self.consumer(), []

        def done():
            for message in consumer.poll(0.2):
                got.append((message.value().decode(), message.delivery_count()))
                consumer.acknowledge(message, AcknowledgeType[(outcomes or {}).get(got[-1][0], "ACCEPT")])
            assert not any(consumer.commit_sync(30).values())
            return last in dict(got)

        until(done, 60, f"{last} is delivered")
        consumer.close()
        return got


def test_a_share_group_starts_at_the_log_end_and_keeps_that_offset_without_members(quick):
    queue = Queue(quick, "latest")
    queue.write("old")
    consumer = queue.consumer()
    assert not any(len(consumer.poll(0.5)) for _ in range(6))
    consumer.close()
    queue.write("new")
    assert queue.work_off("new") == [("new", 1)]


def test_a_share_group_starts_a_given_duration_ago(quick):
    queue = Queue(quick, "ago", auto_offset_reset="by_duration:PT1H30M")
    for value, hours in (("old", 2), ("new", 1)):
        queue.write(value, timestamp=int(time.time() - 3600 * hours) * 1000)
    assert queue.work_off("new") == [("new", 1)]


@pytest.mark.parametrize(("level", "seen"), [("read_committed", ["kept", "last"]), ("read_uncommitted", ["aborted", "kept", "last"])])
def test_aborted_records_are_delivered_by_the_isolation_level(quick, level, seen):
    from confluent_kafka import Producer

    queue = Queue(quick, level, auto_offset_reset="earliest", isolation_level=level)
    producer = Producer(queue.at | {"transactional.id": level})
    producer.init_transactions(60)
    for value, end in (("aborted", producer.abort_transaction), ("kept", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce(level, value)
        assert producer.flush(60) == 0
        end(60)
    queue.write("last")
    assert [value for value, _ in queue.work_off("last")] == seen


def test_a_share_group_gets_every_record_of_an_added_partition(quick):
    from confluent_kafka.admin import NewPartitions

    queue = Queue(quick, "grown")
    consumer = queue.consumer()
    until(lambda: queue.write("warm-up") or len(consumer.poll(0.2)), 60, "the group reads")
    consumer.close()
    queue.admin.create_partitions([NewPartitions("grown", 2)])["grown"].result(60)
    views = [functools.partial(call, broker, "Metadata", 9, {"Topics": [{"Name": "grown"}]}) for broker in endpoints(quick.bootstrap)]
    until(lambda: all(len(view()["Topics"][0]["Partitions"]) == 2 for view in views), 30, "every broker lists the partition")
    queue.write("first", "last", partition=1)
    assert ("first", 1) in queue.work_off("last")


def test_acknowledgements_and_delivery_counts_survive_a_restart_of_every_broker(quick):
    queue = Queue(quick, "kept", auto_offset_reset="earliest", delivery_count_limit="10")
    queue.write("released", "accepted", "rejected")
    before = dict(queue.work_off("rejected", {"released": "RELEASE", "rejected": "REJECT"}))
    quick.stop()
    quick.start()
    queue.write("last")
    after = queue.work_off("last")
    assert [value for value, _ in after] == ["released", "last"]
    assert after[0][1] > before["released"]


def with_dead_letters(cluster, name, topic):
    return Queue(
        cluster,
        name,
        auto_offset_reset="earliest",
        errors_deadletterqueue_topic_name=topic,
        errors_deadletterqueue_copy_record_enable="true",
    )


def dead_letters(queue, topic):
    """Returns the value of each dead letter by its original offset."""
    from confluent_kafka import Consumer, KafkaError, TopicPartition

    consumer, found = Consumer(queue.at | {"group.id": "reader", "enable.partition.eof": True, "enable.auto.commit": False}), {}
    consumer.assign([TopicPartition(topic, 0, 0)])
    while not (message := consumer.poll(60)).error():
        found[int(dict(message.headers())["__dlq.errors.offset"])] = message.value()
    assert message.error().code() == KafkaError._PARTITION_EOF
    consumer.close()
    return found


def create(queue, topic, config, **placement):
    from confluent_kafka.admin import NewTopic

    queue.admin.create_topics([NewTopic(topic, 1, config=config, **placement)])[topic].result(60)


OPTED_IN = {"errors.deadletterqueue.group.enable": "true"}


def test_a_dead_letter_topic_is_created_and_has_the_record_once_its_rejection_is_confirmed(quick):
    queue = with_dead_letters(quick, "created", "dlq.created")
    for value in ("bad", "good", "worse"):
        queue.write(value)
    queue.work_off("worse", {"bad": "REJECT", "worse": "REJECT"})
    assert dead_letters(queue, "dlq.created") == {0: b"bad", 2: b"worse"}


def test_dead_letters_are_split_into_batches_that_fit_and_an_oversized_one_has_only_headers(quick):
    queue, values = with_dead_letters(quick, "sizes", "dlq.sizes"), ["a" * 500, "b" * 500, "c" * 2000, "d"]
    create(queue, "dlq.sizes", OPTED_IN | {"max.message.bytes": "1000"})
    queue.write(*values)
    queue.work_off("d", dict.fromkeys(values, "REJECT"))
    assert dead_letters(queue, "dlq.sizes") == {0: b"a" * 500, 1: b"b" * 500, 2: None, 3: b"d"}


@pytest.mark.parametrize(("topic", "config"), [("dlq.closed", {}), ("unprefixed", OPTED_IN)])
def test_a_topic_that_does_not_qualify_gets_no_dead_letters(quick, topic, config):
    queue = with_dead_letters(quick, f"for-{topic}", topic)
    create(queue, topic, config)
    queue.write("bad")
    queue.work_off("bad", {"bad": "REJECT"})
    assert dead_letters(queue, topic) == {}
    logs = "".join(quick.log(node).read_text() for node in (1, 2, 3))
    assert any("share.dead_letter_dropped" in line and queue.name in line for line in logs.splitlines())


def test_a_rejection_does_not_take_effect_without_its_dead_letter(quick):
    """The first consumer has a process of its own, because its `close` has no timeout, and no broker is up then."""
    queue = with_dead_letters(quick, "outage", "dlq.outage")
    create(queue, "dlq.outage", OPTED_IN, replica_assignment=[[3]])
    queue.write("bad")
    quick.stop_node(3)
    with subprocess.Popen([sys.executable, "-c", REJECTING, quick.bootstrap], stdout=subprocess.PIPE, text=True) as consumer:
        try:
            assert consumer.stdout.readline() == "failed\n"
            for node in (1, 2):
                quick.kill_node(node)
        finally:
            consumer.kill()
    quick.start()
    queue.work_off("bad", {"bad": "REJECT"})
    assert dead_letters(queue, "dlq.outage") == {0: b"bad"}

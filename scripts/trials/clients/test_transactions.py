"""Transactional producers that were not written for this broker: librdkafka's (the old, explicit protocol at its oldest
versions) and Java's (the newest). Commit, abort, what readers of either isolation see, fencing, a pipeline with offsets in
its transactions, coordinators and leaders that die in between, time limits, and the tools that look for what hangs."""

import subprocess
import time

import pytest
from cluster import Cluster
from harness import until
from test_foreign_clients import java_class_path  # noqa: F401  (a fixture)

SETTINGS = {"transaction.abort.timed.out.transaction.cleanup.interval.ms": 500, "transaction.state.log.num.partitions": 6,
            "offsets.topic.num.partitions": 6, "group.initial.rebalance.delay.ms": 0}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("transactions"), settings=SETTINGS).start()
    yield cluster
    cluster.stop()


def topics(cluster, *names: str, partitions: int = 3) -> None:
    from confluent_kafka.admin import AdminClient, NewTopic

    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    for future in admin.create_topics([NewTopic(name, partitions, 3) for name in names]).values():
        future.result(20)


def producer(cluster, transactional_id: str, **more):
    from confluent_kafka import Producer

    made = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": transactional_id, "linger.ms": 0, **more})
    made.init_transactions(30)
    return made


def send(made, topic: str, values, partitions: int = 3) -> None:
    reports = []
    for i, value in enumerate(values):
        made.produce(topic, value.encode(), partition=i % partitions, on_delivery=lambda error, _: reports.append(error))
    assert made.flush(30) == 0
    assert len(reports) == len(values) and not any(reports), reports


def read(cluster, topic: str, committed: bool = True, partitions: int = 3) -> list[str]:
    """Everything up to the end that this isolation level can see."""
    from confluent_kafka import Consumer, KafkaError, TopicPartition

    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "reader", "enable.auto.commit": False, "enable.partition.eof": True,
                         "isolation.level": "read_committed" if committed else "read_uncommitted"})
    consumer.assign([TopicPartition(topic, p, 0) for p in range(partitions)])
    values, ended, deadline = [], set(), time.monotonic() + 30
    while len(ended) < partitions:
        assert time.monotonic() < deadline, f"partitions {ended} of {topic} ended, {len(values)} values"
        for message in consumer.consume(500, 0.5):
            if message.error():
                assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
                ended.add(message.partition())
            else:
                ended.discard(message.partition())
                values.append(message.value().decode())
    consumer.close()
    return sorted(values)


def sees(cluster, topic: str, wanted, **how) -> None:
    wanted = sorted(wanted)
    seen = []
    until(lambda: seen.append(read(cluster, topic, **how)) or seen[-1] == wanted, 30, f"{topic} read as {wanted}; last {seen[-1:]}")


def test_committed_is_read_and_aborted_is_not(cluster):
    topics(cluster, "plain")
    made = producer(cluster, "plain")
    kept, dropped = [f"keep{i}" for i in range(30)], [f"drop{i}" for i in range(30)]
    made.begin_transaction()
    send(made, "plain", dropped)
    assert read(cluster, "plain") == [] and read(cluster, "plain", committed=False) == sorted(dropped)
    made.abort_transaction(30)
    made.begin_transaction()
    send(made, "plain", kept)
    assert read(cluster, "plain") == []
    made.commit_transaction(30)
    sees(cluster, "plain", kept)
    assert read(cluster, "plain", committed=False) == sorted(kept + dropped)


def test_many_transactions_in_a_row(cluster):
    topics(cluster, "row")
    made = producer(cluster, "row")
    kept = []
    for i in range(60):
        values = [f"{i}-{j}" for j in range(3)]
        made.begin_transaction()
        for j, value in enumerate(values):
            made.produce("row", value.encode(), partition=j)
        if i % 3:
            made.commit_transaction(30)
            kept += values
        else:
            made.flush(30)  # librdkafka can send EndTxn before its AddPartitionsToTxn has succeeded (librdkafka #4849)
            made.abort_transaction(30)
    sees(cluster, "row", kept)


def test_a_second_producer_fences_the_first(cluster):
    from confluent_kafka import KafkaException

    topics(cluster, "fenced")
    old = producer(cluster, "fenced")
    old.begin_transaction()
    send(old, "fenced", ["old"])
    new = producer(cluster, "fenced")  # ends what the old one has open
    new.begin_transaction()
    send(new, "fenced", ["new"])
    new.commit_transaction(30)
    with pytest.raises(KafkaException) as refused:
        old.commit_transaction(30)
    assert refused.value.args[0].fatal(), refused.value
    sees(cluster, "fenced", ["new"])


def test_a_transaction_that_takes_too_long_is_aborted(cluster):
    from confluent_kafka import KafkaException

    topics(cluster, "slow")
    slow = producer(cluster, "slow", **{"transaction.timeout.ms": 2000})
    slow.begin_transaction()
    send(slow, "slow", ["late"])
    other = producer(cluster, "other")
    other.begin_transaction()
    send(other, "slow", ["behind"], partitions=1)
    other.commit_transaction(30)
    sees(cluster, "slow", ["behind"])  # the time limit lets go of what lies behind
    with pytest.raises(KafkaException):
        slow.commit_transaction(30)
    assert read(cluster, "slow") == ["behind"]


def test_a_pipeline_moves_its_offsets_with_its_output(cluster):
    from confluent_kafka import Consumer

    topics(cluster, "source", "sink")
    feed = producer(cluster, "feed")
    feed.begin_transaction()
    send(feed, "source", [f"s{i}" for i in range(90)])
    feed.commit_transaction(30)

    def worker(name: str, aborts_first: bool):
        consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "pipeline", "enable.auto.commit": False, "auto.offset.reset": "earliest",
                             "isolation.level": "read_committed", "session.timeout.ms": 10000})
        consumer.subscribe(["source"])
        made = producer(cluster, name)
        done, rounds, deadline = 0, 0, time.monotonic() + 60
        while done < 45 or (not aborts_first and done < 90):
            assert time.monotonic() < deadline, f"{name} moved {done}"
            messages = [m for m in consumer.consume(10, 1.0) if not m.error()]
            if not messages:
                if done:
                    break
                continue
            made.begin_transaction()
            for message in messages:
                made.produce("sink", b"f(" + message.value() + b")", partition=message.partition())
            made.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), 30)
            rounds += 1
            if aborts_first and rounds == 1:
                made.abort_transaction(30)
                committed = {(p.topic, p.partition): p for p in consumer.committed(consumer.assignment(), 30)}
                for place in committed.values():
                    place.offset = max(place.offset, 0)
                    consumer.seek(place)
                continue
            made.commit_transaction(30)
            done += len(messages)
        consumer.close()
        return done

    moved = worker("pipe", aborts_first=True)
    if moved < 90:
        worker("pipe", aborts_first=False)
    sees(cluster, "sink", [f"f(s{i})" for i in range(90)])


def test_coordinators_and_leaders_may_die(cluster):
    from confluent_kafka import KafkaException

    topics(cluster, "deaths")
    made = producer(cluster, "deaths")
    kept, unsure = [], []
    for victim in (1, 2, 3):
        for i in range(6):
            values = [f"{victim}-{i}-{j}" for j in range(3)]
            made.begin_transaction()
            for j, value in enumerate(values):
                made.produce("deaths", value.encode(), partition=j)
            if i == 2:
                cluster.kill_node(victim)
            try:
                made.commit_transaction(60)
                kept += values
            except KafkaException as refused:
                assert refused.args[0].txn_requires_abort(), refused
                made.abort_transaction(60)
                unsure += values
        cluster.start_node(victim)
        until(lambda n=victim: cluster.log(n).read_text().count("ordeal-broker ready") >= 2, 60, f"broker {victim} back")
    assert len(kept) >= 30
    sees(cluster, "deaths", kept)


@pytest.mark.long
@pytest.mark.parametrize("protocol", ["newest"])
def test_java_commits_aborts_fences_and_looks_for_what_hangs(cluster, java_class_path, protocol):  # noqa: F811
    done = subprocess.run(["java", "-cp", java_class_path, "ordeal.TransactionTest", cluster.bootstrap, f"java-{protocol}"],
                          capture_output=True, text=True, timeout=180)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "all as it should be" in done.stdout

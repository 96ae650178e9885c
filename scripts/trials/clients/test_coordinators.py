"""Consumer groups and transactions with librdkafka against three real brokers: rounds, commits, a coordinator that is
killed, offsets in a transaction, a fenced zombie. The clients are as released; nothing about them is ours."""

import subprocess

import pytest
from cluster import Cluster
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from harness import until

PARTITIONS = 3
QUIET = {"log_level": 0}


@pytest.fixture
def brokers(tmp_path):
    settings = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 6, "transaction.state.log.num.partitions": 6}
    cluster = Cluster(tmp_path, settings=settings).start()
    admin = AdminClient(QUIET | {"bootstrap.servers": cluster.bootstrap})
    for made in admin.create_topics([NewTopic(name, PARTITIONS, 3) for name in ("in", "out")]).values():
        made.result()
    yield cluster
    cluster.stop()


def consumer(cluster, group: str, **more) -> Consumer:
    return Consumer(QUIET | {"bootstrap.servers": cluster.bootstrap, "group.id": group, "auto.offset.reset": "earliest",
                             "enable.auto.commit": False, "session.timeout.ms": 6000, "isolation.level": "read_committed"} | more)


def fill(cluster, numbers) -> None:
    producer = Producer(QUIET | {"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    for i in numbers:
        producer.produce("in", str(i).encode(), partition=i % PARTITIONS)
    assert producer.flush(20) == 0


def read(consumers, wanted: set) -> None:
    seen = set()

    def step():
        for one in consumers:
            message = one.poll(0.05)
            if message is not None and not message.error():
                seen.add(int(message.value()))
        return seen >= wanted

    until(step, 40, "every record was delivered")
    assert seen == wanted


def committed(cluster, group: str) -> list[int]:
    asks = consumer(cluster, group)
    found = []

    def step():
        try:
            found[:] = [p.offset for p in asks.committed([TopicPartition("in", p) for p in range(PARTITIONS)], timeout=2)]
        except KafkaException:
            return False
        return True

    until(step, 20, "the coordinator answers")
    return found


@pytest.mark.cpus(0.2)
def test_a_group_shares_its_topic_and_survives_its_coordinator(brokers):
    fill(brokers, range(300))
    members = [consumer(brokers, "g"), consumer(brokers, "g")]
    for one in members:
        one.subscribe(["in"])
    read(members, set(range(300)))
    until(lambda: all(m.poll(0.05) is None and m.assignment() for m in members), 20, "both have partitions")
    owned = [p.partition for m in members for p in m.assignment()]
    assert sorted(owned) == list(range(PARTITIONS))
    for one in members:
        one.commit(asynchronous=False)
    assert committed(brokers, "g") == [100] * PARTITIONS
    admin = AdminClient(QUIET | {"bootstrap.servers": brokers.bootstrap})
    group = admin.describe_consumer_groups(["g"])["g"].result()
    assert len(group.members) == 2
    brokers.kill_node(group.coordinator.id)
    assert committed(brokers, "g") == [100] * PARTITIONS
    fill(brokers, range(300, 360))
    read(members, set(range(300, 360)))
    for one in members:
        one.close()


@pytest.mark.cpus(0.2)
def test_a_transaction_takes_records_and_offsets_together(brokers):
    fill(brokers, range(60))
    producer = Producer(QUIET | {"bootstrap.servers": brokers.bootstrap, "transactional.id": "t"})
    producer.init_transactions(30)
    source = consumer(brokers, "eos")
    source.subscribe(["in"])
    read([source], set(range(60)))

    for outcome in ("aborted", "kept"):
        producer.begin_transaction()
        for i in range(30):
            producer.produce("out", f"{outcome}-{i}".encode(), partition=i % PARTITIONS)
        producer.send_offsets_to_transaction(source.position(source.assignment()), source.consumer_group_metadata(), 30)
        if outcome == "aborted":
            producer.abort_transaction(30)
            assert committed(brokers, "eos") == [-1001] * PARTITIONS
        else:
            producer.commit_transaction(30)
    assert committed(brokers, "eos") == [20] * PARTITIONS

    sink = consumer(brokers, "sink")
    sink.assign([TopicPartition("out", p, 0) for p in range(PARTITIONS)])
    values = []

    def step():
        message = sink.poll(0.2)
        if message is not None and not message.error():
            values.append(message.value().decode())
        return len(values) >= 30

    until(step, 30, "what was committed is read")
    assert sink.poll(1) is None
    assert sorted(values) == sorted(f"kept-{i}" for i in range(30))

    second = Producer(QUIET | {"bootstrap.servers": brokers.bootstrap, "transactional.id": "t"})
    second.init_transactions(30)
    producer.begin_transaction()
    with pytest.raises(KafkaException) as fenced:
        producer.produce("out", b"zombie")
        producer.flush(10)
        producer.commit_transaction(30)
    assert "FENCED" in fenced.value.args[0].name()


@pytest.mark.cpus(0.2)
def test_kcat_reads_as_a_member_of_a_group(brokers):
    fill(brokers, range(90))
    done = subprocess.run(["kcat", "-b", brokers.bootstrap, "-G", "kcats", "-q", "-c", "90", "-X", "auto.offset.reset=earliest", "in"],
                          capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    assert sorted(map(int, done.stdout.split())) == list(range(90))

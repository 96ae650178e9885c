"""Creates topics with an explicit replica placement, writes and reads their records, and reports where the replicas are."""

from collections import Counter

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from harness import events, row, until, verdict

from ordeal.balance.cluster import Cluster as AdminCluster
from ordeal.kafka.admin import endpoints


def admin_client(cluster):
    return AdminCluster(endpoints(cluster.bootstrap))


def replicas(cluster, topic):
    return [brokers for (name, _), brokers in admin_client(cluster).layout().replicas.items() if name == topic]


def create(cluster, topic, layout):
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    admin.create_topics([NewTopic(topic, len(layout), replica_assignment=layout)])[topic].result(60)
    # A broker that balances by itself may have changed the layout already.
    until(lambda: len(replicas(cluster, topic)) == len(layout), 30, f"{topic} is known")


def write(cluster, topic, values, partitions=1):
    failures = []
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "batch.size": 50_000})
    for n, value in enumerate(values):
        producer.produce(topic, value, partition=n % partitions, on_delivery=lambda error, _: failures.append(error))
    assert producer.flush(90) == 0
    assert not any(failures)


def read(cluster, topic, partitions=1):
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "none", "enable.auto.commit": False})
    places = [TopicPartition(topic, n, 0) for n in range(partitions)]
    ends = [consumer.get_watermark_offsets(place, 30)[1] for place in places]
    consumer.assign(places)
    values = []

    def all_there():
        values.extend(record.value().decode() for record in consumer.consume(100_000, 0.1) if not record.error())
        return len(values) >= sum(ends)

    until(all_there, 60, f"all of {topic} is read")
    consumer.close()
    return values


def moved(runs):
    """Returns whether the latest trial reassigned replicas and moved them back."""
    return any(e.get("kind") == "partition.move" and e["event"] == "fault.heal" and e["verified"] for e in events(runs))


def moved_safely(runs):
    """Also requires that the checker saw it. Use it only without internal topics, which may get every reassignment and are unchecked."""
    return moved(runs) and row(verdict(runs), "unsafe-move")["status"] == "held"


def holders(cluster, partition):
    return [node for node in range(1, cluster.nodes + 1) if (cluster.folder / f"n{node}" / partition).is_dir()]


def spread(layout):
    """Returns the number of replicas and of leaders per broker."""
    return Counter(broker for brokers in layout.replicas.values() for broker in brokers), Counter(layout.leaders.values())

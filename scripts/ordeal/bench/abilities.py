"""Tests one client feature against a broker: `python abilities.py NAME BOOTSTRAP` exits 0 if it works as with Kafka.

Each test runs in a separate process, because a client may hang or crash on a feature that the broker lacks.
"""

import os
import sys
import time
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

WAIT_S = 15
Settings = dict[str, Any]


def _write(producer: Producer, topic: str, *values: bytes, at_ms: int = 0) -> None:
    errors = []
    for value in values:
        producer.produce(topic, value, partition=0, timestamp=at_ms, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(WAIT_S) == 0 and not any(errors), errors


def _first(at: Settings, topic: str) -> tuple[Consumer, bytes | None]:
    consumer = Consumer(at | {"group.id": topic, "auto.offset.reset": "earliest", "isolation.level": "read_committed"})
    consumer.subscribe([topic])
    record = consumer.poll(WAIT_S)
    assert record is not None and not record.error(), "no record was received"
    return consumer, record.value()


def idempotence(at: Settings, topic: str) -> None:
    _write(Producer(at | {"enable.idempotence": True}), topic, b"a", b"b")


def groups(at: Settings, topic: str) -> None:
    _write(Producer(at), topic, b"a")
    consumer, value = _first(at, topic)
    consumer.commit(asynchronous=False)
    assert value == b"a" and consumer.committed([TopicPartition(topic, 0)], WAIT_S)[0].offset == 1


def new_group_protocol(at: Settings, topic: str) -> None:
    groups(at | {"group.protocol": "consumer"}, topic)


def aborted_is_hidden(at: Settings, topic: str) -> None:
    producer = Producer(at | {"transactional.id": topic})
    producer.init_transactions(WAIT_S)
    for value, end in ((b"aborted", producer.abort_transaction), (b"committed", producer.commit_transaction)):
        producer.begin_transaction()
        _write(producer, topic, value)
        end(WAIT_S)
    assert _first(at, topic)[1] == b"committed", "an aborted record was read"


def offsets_by_time(at: Settings, topic: str) -> None:
    producer, now = Producer(at), int(time.time() * 1000)
    for ago in (3000, 2000, 1000):
        _write(producer, topic, b"a", at_ms=now - ago)
    assert Consumer(at | {"group.id": topic}).offsets_for_times([TopicPartition(topic, 0, now - 2500)], WAIT_S)[0].offset == 1


def topic_administration(at: Settings, topic: str) -> None:
    admin, name = AdminClient(at), f"{topic}-new"
    admin.create_topics([NewTopic(name, 2, 1)])[name].result(WAIT_S)
    change = ConfigEntry("retention.ms", "60000", incremental_operation=AlterConfigOpType.SET)
    resource = ConfigResource(ConfigResource.Type.TOPIC, name, incremental_configs=[change])
    admin.incremental_alter_configs([resource])[resource].result(WAIT_S)
    admin.delete_topics([name])[name].result(WAIT_S)


ALL = {one.__name__: one for one in (idempotence, groups, new_group_protocol, aborted_is_hidden, offsets_by_time, topic_administration)}

if __name__ == "__main__":
    ALL[sys.argv[1]]({"bootstrap.servers": sys.argv[2], "log_level": 0}, sys.argv[1])
    os._exit(0)

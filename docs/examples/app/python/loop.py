"""A consume-transform-produce loop. It is at-least-once by default, and at-most-once with `--commit-first`. Requires confluent-kafka."""

import json
import os
import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

common = {"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"]}
producer = Producer(common | {"enable.idempotence": True})
consumer = Consumer(
    common
    | {
        "group.id": os.environ["ORDEAL_GROUP_ID"],
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
    }
)
batch: list[Message] = []


def delivered(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def write() -> None:
    for message in batch:
        order = json.loads(message.value() or "{}")
        bill = {"order": order["id"], "total": order["amount"] * 2}
        producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(bill), message.key(), on_delivery=delivered)
    producer.flush()


def commit() -> bool:
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as error:
        print("the commit failed:", error, flush=True)
        return False
    return True


def finish() -> None:
    if batch and "--commit-first" in sys.argv:
        if not commit():
            sys.exit("another group member may own these partitions now")
        write()
    elif batch:
        write()
        commit()  # if the commit fails, the records are read again
    batch.clear()


consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]], on_revoke=lambda *_: finish())
while True:
    until = time.monotonic() + 0.1
    while (left := until - time.monotonic()) > 0:
        message = consumer.poll(left)
        if message and not message.error():
            batch.append(message)
    finish()

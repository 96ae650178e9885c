"""An exactly-once loop that commits outputs and offsets in one transaction. Requires confluent-kafka.

It exits on any error. The next start aborts the open transaction and resumes from the committed offsets.
"""

import json
import os
import signal
import time

from confluent_kafka import Consumer, Message, Producer, TopicPartition

common = {"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"]}
producer = Producer(common | {"transactional.id": os.environ["ORDEAL_TRANSACTIONAL_ID"], "transaction.timeout.ms": 10000})
consumer = Consumer(
    common
    | {
        "group.id": os.environ["ORDEAL_GROUP_ID"],
        "enable.auto.commit": False,
        "isolation.level": "read_committed",
        "auto.offset.reset": "earliest",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
    }
)
batch: list[Message] = []
membership = consumer.consumer_group_metadata()


def assigned(*_: object) -> None:
    """Saves the group metadata. Committing offsets with the generation in which they were read fences a zombie."""
    global membership
    membership = consumer.consumer_group_metadata()


def finish() -> None:
    producer.begin_transaction()
    following = {}
    for message in batch:
        order = json.loads(message.value() or "{}")
        bill = {"order": order["id"], "total": order["amount"] * 2}
        producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(bill), message.key())
        following[message.topic() or "", message.partition() or 0] = (message.offset() or 0) + 1
    producer.send_offsets_to_transaction([TopicPartition(*of, offset) for of, offset in following.items()], membership, 30)
    producer.commit_transaction(30)
    batch.clear()


producer.init_transactions(30)
consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]], on_assign=assigned, on_revoke=lambda *_: batch.clear())
while True:
    signal.alarm(40)  # a watchdog: after a coordinator fails, librdkafka 2.16 may hang in send_offsets_to_transaction()
    until = time.monotonic() + 0.1
    while (left := until - time.monotonic()) > 0:
        message = consumer.poll(left)
        if message and not message.error():
            batch.append(message)
    if batch:
        finish()

"""kafka-python: sends invalid orders to a dead-letter topic, with the reason in a header."""

import json
import os

from kafka.errors import CommitFailedError

from kafka import KafkaConsumer, KafkaProducer

servers = os.environ["ORDEAL_BOOTSTRAP_SERVERS"].split(",")
producer = KafkaProducer(bootstrap_servers=servers, acks="all")
consumer = KafkaConsumer(
    os.environ["ORDEAL_INPUT_TOPIC"],
    bootstrap_servers=servers,
    group_id="validator",
    enable_auto_commit=False,
    auto_offset_reset="earliest",
)


def handle(record):
    order = json.loads(record.value)
    if order["amount"] < 50:
        return producer.send("orders-dlq", record.value, record.key, headers=[("reason", b"below the minimum")])
    return producer.send(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(order | {"status": "valid"}).encode(), record.key)


while True:
    writes = [handle(record) for records in consumer.poll(timeout_ms=1000).values() for record in records]
    for write in writes:
        write.get()
    try:
        if writes:
            consumer.commit()
    except CommitFailedError as error:
        print("the group has rebalanced:", error)

"""confluent-kafka: writes three line items without keys per order, and stores an offset when they have been delivered."""

import json
import os
import sys

from confluent_kafka import Consumer, KafkaException, Producer

servers = {"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"]}
consumer = Consumer(servers | {"group.id": "line-items", "enable.auto.offset.store": False})
producer = Producer(servers)
failures = []

consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]])
while True:
    orders = [message for message in consumer.consume(200, 0.2) if not message.error()]
    for message in orders:
        order = json.loads(message.value())
        for kind, share in (("goods", 0.7), ("shipping", 0.1), ("tax", 0.2)):
            item = json.dumps({"order": order["id"], "kind": kind, "price": round(order["amount"] * share, 2)})
            producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], item, on_delivery=lambda error, _: error and failures.append(error))
    producer.flush()
    if failures:
        sys.exit(f"a write failed: {failures[0]}")
    for message in orders:
        try:
            consumer.store_offsets(message)
        except KafkaException as error:
            print("the partition has been revoked:", error)

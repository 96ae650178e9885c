"""confluent-kafka: passes on only the large orders, with the time of processing, and commits asynchronously."""

import json
import os
import signal
import sys
from datetime import UTC, datetime

from confluent_kafka import Consumer, Producer

servers = {"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"]}
consumer = Consumer(servers | {"group.id": os.environ["ORDEAL_GROUP_ID"], "enable.auto.commit": False, "auto.offset.reset": "earliest"})
producer = Producer(servers | {"enable.idempotence": True})
failures, signals = [], []

signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]])
while not signals:
    message = consumer.poll(1)
    if message is None or message.error():
        continue
    order = json.loads(message.value())
    if order["amount"] >= 700:
        alert = json.dumps(order | {"flagged_at": datetime.now(UTC).isoformat()})
        producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], alert, message.key(), on_delivery=lambda error, _: failures.append(error))
        producer.flush()
        if error := failures.pop():
            sys.exit(f"a write failed: {error}")
    consumer.commit(message)
consumer.close()

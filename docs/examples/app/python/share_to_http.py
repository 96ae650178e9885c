"""A share consumer that posts each order to an HTTP endpoint, effectively once. Requires confluent-kafka.

`--no-key` omits the idempotency key that removes duplicates. `--ignore-errors` accepts an order although its request has failed.
"""

import json
import os
import sys
import time
import urllib.request

from confluent_kafka import AcknowledgeType, ShareConsumer

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def post(order: bytes) -> None:
    """Retries here, because the broker discards a record that is released too often."""
    headers = {} if "--no-key" in sys.argv else {"Idempotency-Key": str(json.loads(order)["id"])}
    while True:
        try:
            opener.open(urllib.request.Request(os.environ["ORDEAL_SINK_URL"], order, headers), timeout=2).close()
            return
        except OSError as error:
            print("the request failed:", error, flush=True)
            if "--ignore-errors" in sys.argv:
                return
            time.sleep(0.1)


settings = {"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"], "group.id": os.environ["ORDEAL_GROUP_ID"]}
consumer = ShareConsumer(settings | {"share.acknowledgement.mode": "explicit"})
consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]])
while True:
    for message in consumer.poll(1):
        post(message.value() or b"")
        consumer.acknowledge(message, AcknowledgeType.ACCEPT)

"""An outbox relay, which publishes the rows of a PostgreSQL table at least once. Requires confluent-kafka and psycopg.

With `--autocommit`, the rows are deleted before they are published. The relay exits on any error, and is then restarted.
"""

import os
import sys
import time

import psycopg
from confluent_kafka import KafkaError, KafkaException, Producer


def delivered(error: KafkaError | None, _: object) -> None:
    if error:
        raise KafkaException(error)


producer = Producer({"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"], "enable.idempotence": True})
database = psycopg.connect(autocommit="--autocommit" in sys.argv)
database.execute("create table if not exists outbox (number bigserial primary key, key text, event text)")
while True:
    for _, key, event in sorted(database.execute("delete from outbox returning number, key, event")):
        producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], event, key, on_delivery=delivered)
    producer.flush()
    database.commit()
    time.sleep(0.05)

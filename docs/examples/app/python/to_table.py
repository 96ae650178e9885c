"""An effectively-once consumer: it stores each order in SQLite once, however often it reads it. Requires confluent-kafka.

`--no-key` omits the primary key that removes duplicates. `--rows` prints the table.
"""

import json
import os
import sqlite3
import sys
from pathlib import Path

from confluent_kafka import Consumer

table = sqlite3.connect(Path(os.environ["ORDEAL_SHARED_DIR"], "bills.db"), timeout=60)
table.execute(f"create table if not exists bills (id integer {'' if '--no-key' in sys.argv else 'primary key'}, total integer)")
if "--rows" in sys.argv:
    print(*(row[0] for row in table.execute("select id from bills").fetchall()), sep="\n")
    sys.exit()

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"],
        "group.id": os.environ["ORDEAL_GROUP_ID"],
        "enable.auto.offset.store": False,  # automatic commits include only offsets passed to store_offsets()
        "auto.commit.interval.ms": 1000,
        "auto.offset.reset": "earliest",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
    }
)
consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]])
table.execute("pragma synchronous = off")
while True:
    message = consumer.poll(1)
    if message and not message.error():
        order = json.loads(message.value() or "{}")
        with table:
            table.execute("insert or ignore into bills values (?, ?)", (order["id"], order["amount"] * 2))
        consumer.store_offsets(message)

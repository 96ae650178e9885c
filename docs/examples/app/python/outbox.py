"""An outbox relay, which publishes the rows of a SQLite table at least once. Requires confluent-kafka.

`--insert` adds the lines of its standard input to the table. `--delete-first` loses rows if the relay dies before it has published them.
"""

import os
import sqlite3
import sys
import time
from pathlib import Path

table = sqlite3.connect(Path(os.environ["ORDEAL_SHARED_DIR"], "outbox.db"), timeout=20)
table.execute("pragma journal_mode = wal")
table.execute("create table if not exists outbox (number integer primary key autoincrement, event text)")


def delete_up_to(number: int) -> None:
    with table:
        table.execute("delete from outbox where number <= ?", (number,))


def relay() -> None:
    from confluent_kafka import KafkaError, KafkaException, Producer

    def delivered(error: KafkaError | None, _: object) -> None:
        if error:
            raise KafkaException(error)

    producer = Producer({"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"], "enable.idempotence": True})
    while True:
        if not (rows := table.execute("select number, event from outbox order by number").fetchall()):
            time.sleep(0.05)
            continue
        if "--delete-first" in sys.argv:
            delete_up_to(rows[-1][0])
        for _, event in rows:
            producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], event, on_delivery=delivered)
        producer.flush()
        delete_up_to(rows[-1][0])


if "--insert" in sys.argv:
    with table:
        table.executemany("insert into outbox (event) values (?)", ((line.strip(),) for line in sys.stdin))
else:
    relay()

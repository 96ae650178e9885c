"""A consume-transform-produce loop with kafka-python. It exits on any error but a rebalance. `--transactional` makes it exactly-once."""

import os
import sys

from kafka.errors import CommitFailedError, RebalanceInProgressError
from kafka.structs import OffsetAndMetadata

from kafka import KafkaConsumer, KafkaProducer  # type: ignore[attr-defined]

is_transactional = "--transactional" in sys.argv
servers = os.environ["ORDEAL_BOOTSTRAP_SERVERS"].split(",")
producer = KafkaProducer(bootstrap_servers=servers, transactional_id=os.environ["ORDEAL_TRANSACTIONAL_ID"] if is_transactional else None)
if is_transactional:
    producer.init_transactions()
consumer = KafkaConsumer(
    os.environ["ORDEAL_INPUT_TOPIC"],
    bootstrap_servers=servers,
    group_id=os.environ["ORDEAL_GROUP_ID"],
    enable_auto_commit=False,
    auto_offset_reset="earliest",
    isolation_level="read_committed" if is_transactional else "read_uncommitted",
    session_timeout_ms=6000,
    heartbeat_interval_ms=1000,
)
while True:
    if not (polled := consumer.poll(1000)):
        continue
    if is_transactional:
        producer.begin_transaction()
    orders = [order for records in polled.values() for order in records]
    for outcome in [producer.send(os.environ["ORDEAL_OUTPUT_TOPIC"], order.value.upper(), order.key) for order in orders]:
        outcome.get()
    offsets = {partition: OffsetAndMetadata(records[-1].offset + 1, "", -1) for partition, records in polled.items()}
    if is_transactional:
        producer.send_offsets_to_transaction(offsets, consumer.group_metadata())
        producer.commit_transaction()
        continue
    try:
        consumer.commit(offsets)
    except (CommitFailedError, RebalanceInProgressError) as error:
        print("the commit failed, so these records may be read again:", error, flush=True)

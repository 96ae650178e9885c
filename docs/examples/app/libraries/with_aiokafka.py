"""A consume-transform-produce loop with aiokafka. It exits on any error but a rebalance. `--transactional` makes it exactly-once."""

import asyncio
import os
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import CommitFailedError, IllegalStateError


async def main(is_transactional: bool) -> None:
    servers, group = os.environ["ORDEAL_BOOTSTRAP_SERVERS"], os.environ["ORDEAL_GROUP_ID"]
    producer = AIOKafkaProducer(
        bootstrap_servers=servers, transactional_id=os.environ["ORDEAL_TRANSACTIONAL_ID"] if is_transactional else None
    )
    consumer = AIOKafkaConsumer(
        os.environ["ORDEAL_INPUT_TOPIC"],
        bootstrap_servers=servers,
        group_id=group,
        enable_auto_commit=False,
        auto_offset_reset="earliest",
        isolation_level="read_committed" if is_transactional else "read_uncommitted",
        session_timeout_ms=6000,
        heartbeat_interval_ms=1000,
    )
    await producer.start()
    await consumer.start()
    while True:
        if not (polled := await consumer.getmany(timeout_ms=1000)):
            continue
        if is_transactional:
            await producer.begin_transaction()
        orders = [order for records in polled.values() for order in records]
        await asyncio.gather(*[await producer.send(os.environ["ORDEAL_OUTPUT_TOPIC"], order.value.upper(), order.key) for order in orders])
        offsets = {partition: records[-1].offset + 1 for partition, records in polled.items()}
        if is_transactional:
            await producer.send_offsets_to_transaction(offsets, group)
            await producer.commit_transaction()
            continue
        try:
            await consumer.commit(offsets)
        except (CommitFailedError, IllegalStateError) as error:
            print("the commit failed, so these records may be read again:", error, flush=True)


asyncio.run(main("--transactional" in sys.argv))

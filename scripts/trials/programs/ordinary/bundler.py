"""aiokafka: writes one record per batch of a partition, which lists its orders."""

import asyncio
import json
import os
import uuid

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import CommitFailedError, IllegalStateError


async def main():
    servers, topic = os.environ["ORDEAL_BOOTSTRAP_SERVERS"], os.environ["ORDEAL_INPUT_TOPIC"]
    consumer = AIOKafkaConsumer(
        topic, bootstrap_servers=servers, group_id="bundler", enable_auto_commit=False, auto_offset_reset="earliest"
    )
    async with consumer, AIOKafkaProducer(bootstrap_servers=servers, enable_idempotence=True) as producer:
        while True:
            await asyncio.sleep(1)
            for partition, records in (await consumer.getmany(timeout_ms=1000, max_records=500)).items():
                orders = [json.loads(record.value) for record in records]
                bundle = {
                    "bundle": str(uuid.uuid4()),
                    "orders": [one["id"] for one in orders],
                    "total": sum(one["amount"] for one in orders),
                }
                await producer.send_and_wait(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(bundle).encode())
                try:
                    await consumer.commit({partition: records[-1].offset + 1})
                except (CommitFailedError, IllegalStateError) as error:
                    print("the group has rebalanced:", error)


asyncio.run(main())

"""aiokafka: a handler that waits 200 ms for a model, and commits each record."""

import asyncio
import json
import os
import random

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition


async def score(order):
    await asyncio.sleep(0.2)
    return {"order_id": order["id"], "risk": round(random.random(), 3)}


async def main():
    servers = os.environ["ORDEAL_BOOTSTRAP_SERVERS"]
    consumer = AIOKafkaConsumer(os.environ["ORDEAL_INPUT_TOPIC"], bootstrap_servers=servers, group_id="scoring", enable_auto_commit=False)
    async with consumer, AIOKafkaProducer(bootstrap_servers=servers, acks="all") as producer:
        async for record in consumer:
            result = await score(json.loads(record.value))
            await producer.send_and_wait(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(result).encode(), record.key)
            await consumer.commit({TopicPartition(record.topic, record.partition): record.offset + 1})


asyncio.run(main())

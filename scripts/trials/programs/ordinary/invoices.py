"""FastStream: a subscriber with typed messages, which acknowledges an order after its invoice has been written."""

import asyncio
import os

from faststream import AckPolicy, FastStream
from faststream.kafka import KafkaBroker
from pydantic import BaseModel

broker = KafkaBroker(os.environ["ORDEAL_BOOTSTRAP_SERVERS"].split(","), acks="all")


class Order(BaseModel):
    id: int
    key: str
    amount: int


@broker.subscriber(os.environ["ORDEAL_INPUT_TOPIC"], group_id="invoices", ack_policy=AckPolicy.NACK_ON_ERROR, auto_offset_reset="earliest")
async def invoice(order: Order):
    body = {"invoice": f"INV-{order.id}", "customer": order.key, "gross": round(order.amount * 1.19, 2)}
    await broker.publish(body, os.environ["ORDEAL_OUTPUT_TOPIC"], key=order.key.encode())


asyncio.run(FastStream(broker).run())

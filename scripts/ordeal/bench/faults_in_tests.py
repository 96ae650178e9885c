"""`ordeal bench test-faults`: the duration of a typical test with faults, and what the proxy costs a test without any."""

import contextlib
import json
import statistics
import subprocess
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal
from ordeal.throwaway.broker import Broker

WAIT_S = 30


def measure(quick: bool, terminal: Terminal) -> dict[str, list[float]]:
    rounds = []
    for number in range(2 if quick else 10):
        terminal.live("bench", f"round {number + 1}")
        rounds.append(_test() | _one_node(proxy=False) | _one_node(proxy=True))
    found = {name: [one[name] for one in rounds] for name in rounds[0]}
    terminal.lines(f"{name:<20}{statistics.median(some):>8,.0f}  ({min(some):,.0f} to {max(some):,.0f})" for name, some in found.items())
    return found


def _test() -> dict[str, float]:
    """Starts three nodes, fails a commit, kills a leader, writes to its successor and stops the nodes."""
    began = time.monotonic()
    with Broker(3, topics={"orders": 1}) as broker:
        config = broker.librdkafka_config | {"log_level": "0"}
        consumer = Consumer(config | {"group.id": "billing"})
        with contextlib.closing(consumer), broker.fail("OffsetCommit", "REBALANCE_IN_PROGRESS"), contextlib.suppress(KafkaException):
            consumer.commit(offsets=[TopicPartition("orders", 0, 0)], asynchronous=False)
        producer = Producer(config)
        producer.list_topics("orders", WAIT_S)
        broker.kill(broker.leader("orders"))
        broker.leader("orders")
        elected = time.monotonic()
        with broker.expect("Produce"):
            producer.produce("orders", "order")
            if producer.flush(WAIT_S):
                raise OrdealError(f"no write succeeded within {WAIT_S} s of the kill")
        write_s = time.monotonic() - elected
    total_s = time.monotonic() - began
    return {"test_ms": 1000 * total_s, "without_write_ms": 1000 * (total_s - write_s)}


def _one_node(proxy: bool) -> dict[str, float]:
    began, name = time.monotonic(), "proxy" if proxy else "direct"
    with Broker(topics={"bench": 4}, proxy=proxy) as broker:
        start_ms = 1000 * (time.monotonic() - began)
        arguments = ["produce", f"--bootstrap={broker.bootstrap}", "--topic=bench", "--partitions=4", "--seconds=1", "--mb-max=300"]
        wrote = json.loads(subprocess.check_output([paths.binary("ordeal-load"), *arguments]))
    return {f"{name}_start_ms": start_ms, f"{name}_mb_per_s": wrote["mb_per_s"]}

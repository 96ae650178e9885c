"""Makes topics on a throwaway broker, and asks whether it serves."""

import contextlib
import socket
import time
from collections.abc import Callable, Collection, Mapping

from ordeal.conform import codec, link, schema
from ordeal.conform.primitives import Malformed
from ordeal.errors import OrdealError, usage

Endpoint = tuple[str, int]
Dial = Callable[[Endpoint, float], socket.socket]
PATIENCE_S, HEALTH_S = 30, 3
TOPIC_ALREADY_EXISTS = 36
BAD_REQUESTS = (17, 37, 38, 40, 42, 44)  # name, partitions, replicas, settings, request, policy


def ask(
    at: Endpoint, name: str, version: int, request: codec.Values, patience_s: float = PATIENCE_S, dial: Dial = socket.create_connection
) -> codec.Values:
    api = schema.find(name)
    try:
        with contextlib.closing(link.Link(dial(at, patience_s))) as broker:
            broker.send(api, version, codec.encode(api.request, version, request))
            return broker.receive(patience_s)
    except (OSError, link.Closed, link.Silent, Malformed) as error:
        why = getattr(error, "strerror", "") or str(error) or type(error).__name__.lower()
        raise OrdealError(f"no broker answers on port {at[1]} of {at[0]}: {why}") from error


def _metadata(at: Endpoint, patience_s: float = PATIENCE_S) -> codec.Values:
    return ask(at, "Metadata", 7, {"Topics": None}, patience_s)


def create_topics(at: Endpoint, topics: Mapping[str, int]) -> None:
    for name, partitions in topics.items():
        if not (partitions == -1 or 0 < partitions < 2**31):
            raise usage(f"topic {name}: it cannot have {partitions} partitions")
        wanted = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": -1}
        (answer,) = ask(at, "CreateTopics", 5, {"Topics": [wanted]})["Topics"]
        if answer["ErrorCode"] == TOPIC_ALREADY_EXISTS:
            await_served([at], [name])
            has = next(len(topic["Partitions"]) for topic in _metadata(at)["Topics"] if topic["Name"] == name)
            if partitions not in (has, -1):
                raise usage(f"topic {name} is there with {has} partitions, not {partitions}", "another name, or another folder for --data")
        elif answer["ErrorCode"]:
            message = f"topic {name}: {answer['ErrorMessage'] or answer['ErrorCode']}"
            raise usage(message) if answer["ErrorCode"] in BAD_REQUESTS else OrdealError(message)


def trouble(at: Endpoint, nodes: int, topics: Collection[str] = (), patience_s: float = HEALTH_S) -> str:
    """What keeps the cluster from serving, as one broker sees it; empty if nothing does."""
    seen = _metadata(at, patience_s)
    if len(seen["Brokers"]) < nodes:
        return f"{len(seen['Brokers'])} of {nodes} brokers serve"
    missing = set(topics) - {topic["Name"] for topic in seen["Topics"]}
    unled = [f"{t['Name']}/{p['PartitionIndex']}" for t in seen["Topics"] for p in t["Partitions"] if p["LeaderId"] < 0]
    return next((f"{name} has no leader" for name in (*missing, *unled)), "")


def await_served(nodes: Collection[Endpoint], topics: Collection[str]) -> None:
    until = time.monotonic() + PATIENCE_S
    for at in nodes:
        while why := trouble(at, len(nodes), topics, PATIENCE_S):
            if time.monotonic() > until:
                raise OrdealError(f"after {PATIENCE_S} s, {why}")
            time.sleep(0.005)

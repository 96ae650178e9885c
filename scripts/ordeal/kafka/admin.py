"""A small admin client: sends single requests, discovers brokers, creates topics and checks a cluster's health."""

import contextlib
import functools
import socket
import struct
import time
from collections.abc import Callable, Collection, Mapping

from ordeal.errors import OrdealError, usage
from ordeal.kafka import codec, schema
from ordeal.kafka.connection import Connection, Disconnected, NoResponse, offered_apis
from ordeal.kafka.error_codes import Error
from ordeal.kafka.primitives import Malformed
from ordeal.kafka.security import LoginFailed

Endpoint = tuple[str, int]
Dial = Callable[[Endpoint, float], socket.socket]
TIMEOUT_S, DISCOVERY_S, HEALTH_S = 30, 10, 3
COORDINATOR_TOPICS = ("__consumer_offsets", "__transaction_state", "__share_group_state")  # by the key type of FindCoordinator
BAD_REQUESTS = (17, 37, 38, 40, 42, 44)  # name, partitions, replicas, settings, request, policy
READY_POLL_S = 0.005  # it adds to the start of every test's broker


def call(
    at: Endpoint, name: str, version: int, request: codec.Values, timeout_s: float = TIMEOUT_S, dial: Dial = socket.create_connection
) -> codec.Values:
    api = schema.find(name)
    try:
        with contextlib.closing(Connection(dial(at, timeout_s))) as broker:
            broker.send(api, version, codec.encode(api.request, version, request))
            return broker.receive(timeout_s)
    except (OSError, Disconnected, NoResponse, Malformed) as error:
        raise OrdealError(describe_failure(at, error)) from error


def describe_failure(at: Endpoint, error: Exception) -> str:
    return error.message if isinstance(error, LoginFailed) else f"no broker responds on port {at[1]} of {at[0]}: {_reason(error)}"


def endpoints(text: str | None) -> list[tuple[str, int]]:
    if not text:
        raise usage("--target external needs the address of the cluster", "--bootstrap host:port[,host:port]")
    found = []
    for part in text.split(","):
        host, sign, port = part.strip().rpartition(":")
        if not sign or not host or not port.isdigit() or not 0 < int(port) < 65536:
            raise usage(f"--bootstrap {part.strip()}: not host:port")
        found.append((host.strip("[]"), int(port)))
    return found


def coordinator_partition(key: str, partitions: int) -> int:
    """Kafka takes Java's String.hashCode(), which is defined on UTF-16."""
    java_hash = functools.reduce(lambda value, unit: (31 * value + unit[0]) % 2**32, struct.iter_unpack(">H", key.encode("utf-16-be")), 0)
    return min(java_hash, 2**32 - java_hash) % 2**31 % partitions


def address_text(at: Endpoint) -> str:
    return f"[{at[0]}]:{at[1]}" if ":" in at[0] else f"{at[0]}:{at[1]}"


def discover_brokers(
    bootstrap: Collection[Endpoint], dial: Dial = socket.create_connection, timeout_s: float = DISCOVERY_S
) -> dict[int, Endpoint]:
    """Returns each broker's advertised address by node id, from the first bootstrap server that lists any."""
    failures = []
    for host, port in bootstrap:
        try:
            brokers = call((host, port), "Metadata", 1, {"Topics": []}, timeout_s, dial)["Brokers"]
        except LoginFailed:
            raise
        except OrdealError as error:
            failures.append(f"{host}:{port}: {_reason(error.__cause__ or error)}")
            continue
        if brokers:
            return {broker["NodeId"]: (broker["Host"], broker["Port"]) for broker in brokers}
        failures.append(f"{host}:{port}: its metadata lists no broker")
    hint = "check that the cluster is running and reachable from here; with TLS or SASL, add --client-config"
    raise OrdealError("no broker of the cluster responds", hint, detail="\n".join(failures))


def served(broker: Endpoint, dial: Dial = socket.create_connection) -> dict[str, schema.Range]:
    """Returns the versions that a broker advertises, by the name of the API."""
    offered = offered_apis(lambda: dial(broker, DISCOVERY_S), f"the broker at {address_text(broker)}")
    return {name: offered[api.key] for name, api in schema.apis().items() if api.key in offered}


def _reason(error: BaseException) -> str:
    if isinstance(error, Malformed):
        return f"the response is not valid in the Kafka protocol ({error})"
    return getattr(error, "strerror", "") or str(error) or type(error).__name__


def _metadata(at: Endpoint, dial: Dial, timeout_s: float = TIMEOUT_S) -> codec.Values:
    return call(at, "Metadata", 7, {"Topics": None}, timeout_s, dial)


def create_topics(at: Endpoint, topics: Mapping[str, int], dial: Dial = socket.create_connection) -> None:
    for name, partitions in topics.items():
        if not (partitions == -1 or 0 < partitions < 2**31):
            raise usage(f"topic {name}: it cannot have {partitions} partitions")
        wanted = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": -1}
        (result,) = call(at, "CreateTopics", 5, {"Topics": [wanted]}, dial=dial)["Topics"]
        if result["ErrorCode"] == Error.TOPIC_ALREADY_EXISTS:
            await_served([at], [name], dial)
            has = next(len(topic["Partitions"]) for topic in _metadata(at, dial)["Topics"] if topic["Name"] == name)
            if partitions not in (has, -1):
                raise usage(f"topic {name} already exists with {has} partitions, not {partitions}", "use another name or --data directory")
        elif result["ErrorCode"]:
            message = f"topic {name}: {result['ErrorMessage'] or result['ErrorCode']}"
            raise usage(message) if result["ErrorCode"] in BAD_REQUESTS else OrdealError(message)


def health_problem(
    at: Endpoint, nodes: int, topics: Collection[str] = (), timeout_s: float = HEALTH_S, dial: Dial = socket.create_connection
) -> str:
    """Returns why the cluster is not ready, according to one broker's metadata, or "" if it is ready."""
    seen = _metadata(at, dial, timeout_s)
    if len(seen["Brokers"]) < nodes:
        return f"{len(seen['Brokers'])} of {nodes} brokers are registered"
    missing = set(topics) - {topic["Name"] for topic in seen["Topics"]}
    leaderless = [f"{t['Name']}/{p['PartitionIndex']}" for t in seen["Topics"] for p in t["Partitions"] if p["LeaderId"] < 0]
    return next((f"{name} has no leader" for name in (*missing, *leaderless)), "")


def await_served(nodes: Collection[Endpoint], topics: Collection[str], dial: Dial = socket.create_connection) -> None:
    until = time.monotonic() + TIMEOUT_S
    for at in nodes:
        while why := health_problem(at, len(nodes), topics, TIMEOUT_S, dial):
            if time.monotonic() > until:
                raise OrdealError(f"after {TIMEOUT_S} s, {why}")
            time.sleep(READY_POLL_S)

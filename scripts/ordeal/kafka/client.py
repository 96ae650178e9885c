"""A client of one cluster: pooled connections, API versions and cached metadata. `routing.py` finds the broker for a request."""

import contextlib
import random
import socket
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, Self

from ordeal.errors import OrdealError
from ordeal.kafka import admin, codec, schema
from ordeal.kafka.admin import Dial, Endpoint
from ordeal.kafka.connection import Connection, Disconnected, NoResponse, offered_apis
from ordeal.kafka.error_codes import Error
from ordeal.kafka.primitives import Malformed
from ordeal.kafka.security import LoginFailed

TIMEOUT_S = 20  # longer than any pause, so that a request is almost never left in flight
METADATA_AGE_S = 0.03  # threads that poll the same topic share one request in this time
NO_TOPIC_ID = "A" * 22
EARLIEST_LOCAL, EARLIEST, LATEST = -4, -2, -1  # as timestamps of ListOffsets
# Later versions replace topic names by ids, batch their keys, or select version 2 of the transaction protocol.
NEWEST = {"Produce": 11, "Fetch": 12, "OffsetCommit": 9, "OffsetFetch": 7, "FindCoordinator": 3, "AddPartitionsToTxn": 3, "EndTxn": 4,
          "TxnOffsetCommit": 4, "InitProducerId": 5, "LeaveGroup": 2, "ApiVersions": 3, "ListOffsets": 7, "DeleteTopics": 5}  # fmt: skip


class Partition(NamedTuple):
    topic: str
    number: int

    def __str__(self) -> str:
        return f"{self.topic}/{self.number}"


def rows_by_topic[Row](rows: Iterable[tuple[tuple[str, int], Row]]) -> dict[str, list[Row]]:
    """Groups a row per partition as requests list them."""
    topics: dict[str, list[Row]] = {}
    for (topic, _), row in rows:
        topics.setdefault(topic, []).append(row)
    return topics


class Roles(NamedTuple):
    leader: int = -1
    epoch: int = -1  # brokers before Kafka 2.1 do not report it
    replicas: Sequence[int] = ()
    isr: Sequence[int] = ()


class RequestError(OrdealError):
    """The brokers do not support a request, or one sent no valid response. In that case the request may still take effect."""


class Client:
    """It is thread-safe."""

    def __init__(self, brokers: Mapping[int, Endpoint], dial: Dial, timeout_s: float = TIMEOUT_S):
        self.brokers = brokers
        self.nodes = sorted(brokers)
        self.absent: frozenset[int] = frozenset()  # down, paused or isolated, so their metadata may be stale
        self.topic_ids: dict[str, str] = {}
        self._dial, self._timeout_s = dial, timeout_s
        self._apis: dict[int, schema.Range] = {}
        self._absences: Counter[int] = Counter()
        self._idle: dict[Endpoint, list[Connection]] = defaultdict(list)
        self._topics: dict[str, dict[int, Roles]] = defaultdict(dict)
        self._refreshed: dict[str, float] = defaultdict(float)
        self._deleted_ids: set[str] = set()
        self._controller = self.nodes[0]
        self._lock = threading.Lock()

    @classmethod
    def of_bootstrap(cls, servers: Sequence[Endpoint], dial: Dial, timeout_s: float = TIMEOUT_S) -> Self:
        """The node ids of bootstrap servers are unknown, so they are numbered below -1. Call `add_brokers` with their metadata."""
        return cls(dict(enumerate(servers, start=-1 - len(servers))), dial, timeout_s)

    def add_brokers(self, metadata: codec.Values) -> None:
        """Requests for the controller keep going to one broker while it is listed, because another one may have older metadata."""
        listed = {row["NodeId"]: (row["Host"], row["Port"]) for row in metadata["Brokers"]}
        with self._lock:
            self.brokers = {**self.brokers, **listed}
            self.nodes = sorted(self.brokers)
            if listed and self._controller not in listed:
                self._controller = min(listed)

    def negotiate(self) -> None:
        """Reads the API versions of the first broker. Until then, each request must name its version."""
        node = self.nodes[0]
        self._apis = offered_apis(lambda: self._dial(self.brokers[node], TIMEOUT_S), f"broker n{node}")

    def close(self) -> None:
        for endpoint in list(self._idle):
            self._disconnect(endpoint)

    @contextlib.contextmanager
    def avoiding(self, *absent: int) -> Iterator[None]:
        """Meanwhile, these brokers get only the requests that name them."""
        self._count_absences(absent, 1)
        try:
            yield
        finally:
            self._count_absences(absent, -1)

    def _count_absences(self, nodes: Iterable[int], change: int) -> None:
        with self._lock:
            for node in nodes:
                self._absences[node] += change
            self.absent = frozenset(+self._absences)

    def advertised_version(self, name: str) -> int:
        api = schema.find(name)
        offered = self._apis.get(api.key, schema.NONE)
        return max((one for one in api.versions if one in offered and one <= NEWEST.get(name, one)), default=-1)

    def offers(self, name: str, version: int) -> bool:
        return version in self._apis.get(schema.find(name).key, schema.NONE)

    def response_timeout_s(self) -> float:
        return self._timeout_s

    def call(self, node: int, name: str, request: codec.Values, version: int | None = None, port: int = 0) -> codec.Values:
        """Sends one request, to the broker's usual port by default. If the connection fails, the response has only an error."""
        if node not in self.brokers:
            return {"ErrorCode": Error.LEADER_NOT_AVAILABLE}
        api, version = schema.find(name), self.advertised_version(name) if version is None else version
        if version < 0:
            raise RequestError(f"the brokers do not support {name}")
        body = codec.encode(api.request, version, request)
        endpoint = (self.brokers[node][0], port or self.brokers[node][1])
        with self._lock:
            connection = self._idle[endpoint].pop() if self._idle[endpoint] else None
        try:
            with contextlib.ExitStack() as on_error:
                connection = connection or self._connect(endpoint)
                on_error.callback(connection.close)
                connection.send(api, version, body)
                response = connection.receive(self.response_timeout_s())
                on_error.pop_all()
        except (OSError, Disconnected, LoginFailed) as error:
            self._disconnect(endpoint)
            return {"ErrorCode": Error.NETWORK_EXCEPTION, "ErrorMessage": admin.describe_failure(endpoint, error)}
        except (NoResponse, Malformed) as error:
            if node < 0:
                raise RequestError(admin.describe_failure(endpoint, error)) from error
            raise RequestError(f"n{node} sent no valid response to {name}: {error}") from error
        with self._lock:
            self._idle[endpoint].append(connection)
        return response

    def _connect(self, endpoint: Endpoint) -> Connection:
        """A machine that has lost power closes no connection, but resets it at the next keepalive."""
        sock = self._dial(endpoint, min(TIMEOUT_S, self._timeout_s))
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in ((socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, 127)):
            sock.setsockopt(socket.IPPROTO_TCP, option, value)
        return Connection(sock)

    def _disconnect(self, endpoint: Endpoint) -> None:
        with self._lock:
            idle = self._idle.pop(endpoint, [])
        for connection in idle:
            connection.close()

    def present(self) -> list[int]:
        return [node for node in self.nodes if node not in self.absent]

    def any_node(self) -> int:
        return random.choice(self.present() or self.nodes)

    def live_brokers(self, node: int) -> set[int]:
        """Returns the brokers that one broker lists, or none if it does not respond."""
        response = self.call(node, "Metadata", {"Topics": []})
        self._controller = response.get("ControllerId", self._controller)
        return {row["NodeId"] for row in response.get("Brokers", ())}

    def controller(self) -> int:
        """With ZooKeeper, only the controller takes administrative requests. Other brokers forward them, and name any node."""
        return self.any_node() if self._controller in self.absent or self._controller not in self.brokers else self._controller

    def lists(self, node: int, topic: str) -> bool | None:
        """Whether the topic exists according to one broker. Clients ignore a response without brokers, so that gives None."""
        response = self.call(node, "Metadata", {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
        errors = [row["ErrorCode"] for row in response.get("Topics", ()) if response["Brokers"]]
        return False if errors == [Error.UNKNOWN_TOPIC_OR_PARTITION] else errors == [0] or None

    def forget_topic(self, topic: str) -> None:
        """The topic was deleted, but an absent broker may still list it."""
        with self._lock:
            self._deleted_ids |= {self.topic_ids.pop(topic, "")} - {"", NO_TOPIC_ID}  # no broker may have listed it yet
            self._topics.pop(topic, None)

    def metadata(self, node: int, topic: str) -> dict[int, Roles]:
        """Returns the roles in each partition according to one broker."""
        names = [{"Name": topic}] if self.advertised_version("Metadata") >= 4 else None  # an older version would create the topic
        response = self.call(node, "Metadata", {"Topics": names, "AllowAutoTopicCreation": False})
        self._controller = response.get("ControllerId", self._controller)
        for row in response.get("Topics", ()):
            if row["Name"] == topic and row["Partitions"] and row.get("TopicId") not in self._deleted_ids:
                self.topic_ids[topic] = row.get("TopicId", "")
                return {
                    one["PartitionIndex"]: Roles(one["LeaderId"], one.get("LeaderEpoch", -1), one["ReplicaNodes"], one["IsrNodes"])
                    for one in row["Partitions"]
                }
        return {}

    def partitions(self, topic: str, refresh: bool = True) -> dict[int, Roles]:
        """Returns the newest roles that any broker has reported. Leader epochs never decrease."""
        if not self._topics[topic] or (refresh and time.monotonic() - self._refreshed[topic] > METADATA_AGE_S):
            self._refreshed[topic] = time.monotonic()
            seen = self.metadata(self.any_node(), topic)
            with self._lock:
                known = self._topics[topic]
                self._topics[topic] = known | {n: roles for n, roles in seen.items() if roles.epoch >= known.get(n, roles).epoch}
        return self._topics[topic]

    def roles(self, at: Partition, refresh: bool = True) -> Roles:
        return self.partitions(at.topic, refresh).get(at.number, Roles())

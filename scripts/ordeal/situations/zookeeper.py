"""The requests that situations send to Apache Kafka's ZooKeeper: reads of the ISR, and elections as the tools before 2.4 request them."""

import contextlib
import io
import json
import random
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from ordeal.kafka.admin import Dial, Endpoint
from ordeal.kafka.primitives import sized
from ordeal.situations.outcomes import NotReached

REASSIGNMENT, ELECTION = "/admin/reassign_partitions", "/admin/preferred_replica_election"
CREATE, EXISTS, GET_DATA, CLOSE = 1, 3, 4, -11
NO_NODE, NODE_EXISTS = -101, -110
ALL_PERMISSIONS = 31
TIMEOUT_S, CONTROLLER_S, POLL_S = 5, 3, 0.02
Orders = Mapping[Any, Sequence[int] | None]  # by topic and partition: the new order of its replicas, if it needs one
Call = Callable[[int, bytes], tuple[int, bytes]]  # returns the error and the body of the response
HEADER = struct.Struct(">iqi")  # of a response


class ZooKeeper:
    """It is thread-safe. The controller takes one request for elections at a time, so concurrent ones are merged."""

    def __init__(self, servers: Sequence[Endpoint], dial: Dial):
        self._servers, self._dial = servers, dial
        self._waiting: dict[tuple[str, int], Sequence[int] | None] = {}
        self._lock = threading.Lock()

    def elect(self, orders: Orders) -> None:
        """Elects the first replica of each partition. The metadata shows whether that has happened."""
        self._waiting.update(orders)
        with self._lock:
            due = [self._waiting.popitem() for _ in range(len(self._waiting))]
            rows = [({"topic": topic, "partition": number}, order) for (topic, number), order in due]
            if rows:
                with self._session() as call:
                    if _request(call, REASSIGNMENT, [row | {"replicas": order} for row, order in rows if order]):
                        _request(call, ELECTION, [row for row, _ in rows])

    def followers_in_sync(self, topic: str, numbers: Iterable[int]) -> dict[int, set[int]]:
        """No result is older than the call, because a server applies all earlier transactions before it opens a session."""
        found = {}
        with self._session() as call:
            for number in numbers:
                error, body = call(GET_DATA, sized(f"/brokers/topics/{topic}/partitions/{number}/state".encode()) + b"\0")
                if not error:
                    state = json.loads(body[4 : 4 + int.from_bytes(body[:4])])
                    found[number] = set(state["isr"]) - {state["leader"]}
        return found

    @contextlib.contextmanager
    def _session(self) -> Iterator[Call]:
        def call(operation: int, body: bytes) -> tuple[int, bytes]:
            response = _exchange(sock, received, struct.pack(">ii", 1, operation) + body)
            if (error := HEADER.unpack_from(response)[2]) not in (0, NO_NODE, NODE_EXISTS):
                raise NotReached(f"ZooKeeper returned the error {error}")
            return error, response[HEADER.size :]

        try:
            with self._dial(random.choice(self._servers), TIMEOUT_S) as sock, sock.makefile("rb") as received:
                sock.settimeout(TIMEOUT_S)
                _exchange(sock, received, struct.pack(">iqiq", 0, 0, 1000 * TIMEOUT_S, 0) + sized(bytes(16)) + b"\0")
                yield call
                call(CLOSE, b"")
        except (OSError, struct.error, json.JSONDecodeError, KeyError) as error:
            raise NotReached(f"ZooKeeper sent no valid response: {error}") from error


def _request(call: Call, path: str, partitions: list[dict[str, Any]]) -> bool:
    """Waits until the controller has deleted the znode. Returns false if an earlier request is still in progress."""
    if not partitions:
        return True
    name, data = sized(path.encode()), sized(json.dumps({"version": 1, "partitions": partitions}).encode())
    acl = struct.pack(">ii", 1, ALL_PERMISSIONS) + sized(b"world") + sized(b"anyone")
    if call(CREATE, name + data + acl + struct.pack(">i", 0))[0]:
        return False
    deadline = time.monotonic() + CONTROLLER_S
    while call(EXISTS, name + b"\0")[0] != NO_NODE and time.monotonic() < deadline:
        time.sleep(POLL_S)
    return True


def _exchange(sock: socket.socket, received: io.BufferedReader, request: bytes) -> bytes:
    sock.sendall(sized(request))
    return received.read(struct.unpack(">I", received.read(4))[0])

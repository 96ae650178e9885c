"""A connection to one broker. Requests can be pipelined, and responses are read in request order."""

import contextlib
import socket
import struct
import time
from collections.abc import Callable

from ordeal.errors import OrdealError
from ordeal.kafka import codec, schema
from ordeal.kafka import primitives as raw
from ordeal.kafka.schema import Api

CLIENT = b"conform"
API_VERSIONS = 18
FRAME_MAX = 200_000_000


class Disconnected(Exception):
    """The broker closed the connection instead of responding."""


class NoResponse(Exception):
    """No response arrived before the timeout."""


def header(api: Api, version: int, correlation: int, claimed: tuple[int, int]) -> bytes:
    head = struct.pack(">hhih", *claimed, correlation, len(CLIENT)) + CLIENT
    return head + (b"\0" if version in api.request.flexible else b"")


class Connection:
    def __init__(self, sock: socket.socket):
        self._sock = sock
        self._sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._next = 0
        self._got = b""
        self._waiting: list[tuple[int, Api, int]] = []

    def send(self, api: Api, version: int, body: bytes, claimed: tuple[int, int] | None = None) -> None:
        """`claimed` overrides the API key and version in the header, so that they can differ from the body's."""
        self._next += 1
        frame = header(api, version, self._next, claimed or (api.key, version)) + body
        self._waiting.append((self._next, api, version))
        try:
            self._sock.settimeout(10)
            self._sock.sendall(struct.pack(">i", len(frame)) + frame)
        except OSError as error:
            raise Disconnected("the connection was closed") from error

    def forget(self) -> None:
        """Stops expecting a response to the last request, as with acks=0."""
        self._waiting.pop()

    def receive(self, timeout_s: float) -> codec.Values:
        """Returns the response to the oldest outstanding request."""
        correlation, api, version = self._waiting.pop(0)
        until = time.monotonic() + timeout_s
        size = struct.unpack(">i", self._take(4, until))[0]
        if not 4 <= size <= FRAME_MAX:
            raise raw.Malformed(f"invalid frame size {size}")
        frame = self._take(size, until)
        if (received := struct.unpack_from(">i", frame)[0]) != correlation:
            raise raw.Malformed(f"expected a response to request {correlation}, but received one to {received}")
        flexible = version in api.response.flexible and api.key != API_VERSIONS
        if api.key == API_VERSIONS and frame[4:6] == struct.pack(">h", 35):
            version = 0  # UNSUPPORTED_VERSION is always encoded in version 0
        return codec.decode(api.response, version, frame[5 if flexible else 4 :])

    def _take(self, size: int, until: float) -> bytes:
        while len(self._got) < size:
            left = until - time.monotonic()
            if left <= 0:
                raise NoResponse("the request timed out")
            self._sock.settimeout(left)
            try:
                more = self._sock.recv(1 << 16)
            except TimeoutError as error:
                raise NoResponse("the request timed out") from error
            except OSError as error:
                raise Disconnected("the connection was closed") from error
            if not more:
                raise Disconnected("the connection was closed")
            self._got += more
        found, self._got = self._got[:size], self._got[size:]
        return found

    def close(self) -> None:
        self._sock.close()


def offered_apis(connect: Callable[[], socket.socket], who: str) -> dict[int, schema.Range]:
    """Returns the versions that a broker supports, by API key."""
    api, trouble = schema.find("ApiVersions"), ""
    for version in (3, 0):
        try:
            with contextlib.closing(Connection(connect())) as link:
                link.send(api, version, codec.encode(api.request, version, {"ClientSoftwareName": "ordeal", "ClientSoftwareVersion": "1"}))
                response = link.receive(30)
        except (Disconnected, NoResponse, raw.Malformed, OSError) as error:
            trouble = str(error) or type(error).__name__.lower()
            continue
        if response["ErrorCode"] == 0:
            return {row["ApiKey"]: schema.Range(row["MinVersion"], row["MaxVersion"]) for row in response["ApiKeys"]}
        trouble = f"error {response['ErrorCode']}"
    raise OrdealError(f"{who} did not list its APIs (ApiVersions: {trouble})", "no client can connect without that list")

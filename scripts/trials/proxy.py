"""TCP proxies on loopback: one modifies a broker's responses, and the other simulates a network partition."""

import contextlib
import socket
import struct
import threading

from ordeal.kafka import schema

APIS = {api.key: api for api in schema.apis().values()}


def frames(sock):
    with contextlib.suppress(OSError), sock.makefile("rb") as stream:
        while len(size := stream.read(4)) == 4:
            yield stream.read(struct.unpack(">i", size)[0])


class Proxy:
    """`change(api, version, body)` returns the response body that the client receives, or None to close the connection."""

    def __init__(self, connect, change, at=("127.0.0.1", 0), change_request=bytes):
        self._connect, self.change, self._change_request = connect, change, change_request
        self._server = socket.create_server(at)
        self.address = self._server.getsockname()
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self._server.shutdown(socket.SHUT_RDWR)
        self._server.close()

    def _accept(self):
        with contextlib.suppress(OSError):  # the proxy was closed
            while True:
                threading.Thread(target=self._serve, args=(self._server.accept()[0],), daemon=True).start()

    def _serve(self, client):
        pending = {}

        def request(frame):
            pending[frame[4:8]] = struct.unpack_from(">hh", frame)
            return self._change_request(frame)

        def response(frame):
            key, version = pending.pop(frame[:4])
            api = APIS[key]
            head = 5 if version in api.response.flexible and api.name != "ApiVersions" else 4
            body = self.change(api, version, frame[head:])
            return None if body is None else frame[:head] + body

        with client, self._connect() as broker:
            broker.settimeout(None)
            threading.Thread(target=carry, args=(client, broker, request), daemon=True).start()
            carry(broker, client, response)


class Link(Proxy):
    """A link to a port. While it is cut, nothing passes, and a frame in flight is lost together with its connection."""

    def __init__(self, port):
        self._connected = threading.Event()
        self._connected.set()
        super().__init__(lambda: socket.create_connection(("127.0.0.1", port)), None)

    @contextlib.contextmanager
    def cut(self):
        self._connected.clear()
        try:
            yield
        finally:
            self._connected.set()

    def _passed(self, frame):
        if self._connected.is_set():
            return frame
        self._connected.wait()
        return None

    def _serve(self, client):
        with contextlib.suppress(ConnectionRefusedError), client, self._connect() as broker:  # the broker may not be running
            threading.Thread(target=carry, args=(client, broker, self._passed), daemon=True).start()
            carry(broker, client, self._passed)


def carry(source, sink, change):
    with contextlib.suppress(OSError):  # one peer has disconnected
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for frame in map(change, frames(source)):
            if frame is None:
                break
            sink.sendall(struct.pack(">i", len(frame)) + frame)
        sink.shutdown(socket.SHUT_RDWR)

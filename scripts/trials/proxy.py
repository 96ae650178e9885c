"""TCP proxies on the loopback: one changes a broker's answers on their way, one can be cut."""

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
    """`change(api, version, body)` returns the body of the answer that the client gets, or None to close the connection."""

    def __init__(self, connect, change):
        self._connect, self.change = connect, change
        self._server = socket.create_server(("127.0.0.1", 0))
        self.address = self._server.getsockname()
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self._server.shutdown(socket.SHUT_RDWR)
        self._server.close()

    def _accept(self):
        with contextlib.suppress(OSError):  # closed
            while True:
                threading.Thread(target=self._serve, args=(self._server.accept()[0],), daemon=True).start()

    def _serve(self, client):
        asked = {}

        def request(frame):
            asked[frame[4:8]] = struct.unpack_from(">hh", frame)
            return frame

        def answer(frame):
            key, version = asked.pop(frame[:4])
            api = APIS[key]
            head = 5 if version in api.response.flexible and api.name != "ApiVersions" else 4
            body = self.change(api, version, frame[head:])
            return None if body is None else frame[:head] + body

        with client, self._connect() as broker:
            broker.settimeout(None)
            threading.Thread(target=carry, args=(client, broker, request), daemon=True).start()
            carry(broker, client, answer)


class Link(Proxy):
    """To a port. While it is cut, nothing passes; what was on its way then is lost with its connection."""

    def __init__(self, port):
        self._whole = threading.Event()
        self._whole.set()
        super().__init__(lambda: socket.create_connection(("127.0.0.1", port)), None)

    @contextlib.contextmanager
    def cut(self):
        self._whole.clear()
        try:
            yield
        finally:
            self._whole.set()

    def _passed(self, frame):
        if self._whole.is_set():
            return frame
        self._whole.wait()
        return None

    def _serve(self, client):
        with contextlib.suppress(ConnectionRefusedError), client, self._connect() as broker:  # refused: it is not up
            threading.Thread(target=carry, args=(client, broker, self._passed), daemon=True).start()
            carry(broker, client, self._passed)


def carry(source, sink, change):
    with contextlib.suppress(OSError):  # one side has gone
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for frame in map(change, frames(source)):
            if frame is None:
                break
            sink.sendall(struct.pack(">i", len(frame)) + frame)
        sink.shutdown(socket.SHUT_RDWR)

"""Lets hooks, which run outside of the trial's network, reach a service inside it."""

import contextlib
import select
import socket
import socketserver
import threading
from collections.abc import Iterator

from ordeal.kafka import admin

CHUNK = 1 << 16


@contextlib.contextmanager
def opened(dial: admin.Dial, address: str) -> Iterator[str]:
    """Yields a loopback address that leads to the service."""

    class Forwarder(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), dial(admin.endpoints(address)[0], admin.TIMEOUT_S) as service:  # the client sees the close
                _forward({self.request: service, service: self.request})

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Forwarder) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


def _forward(peers: dict[socket.socket, socket.socket]) -> None:
    while peers:
        for source in select.select(list(peers), [], [])[0]:
            if data := source.recv(CHUNK):
                peers[source].sendall(data)
            else:
                peers.pop(source).shutdown(socket.SHUT_WR)

"""Relays connections from a loopback port of the agent to its pod.

`kubectl port-forward` cannot go to a broker directly. It drops all of its connections when one is refused or reset, and it
reaches only listeners on the loopback address.
"""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable

CHUNK = 1 << 16


def start(connect: Callable[[], socket.socket]) -> int:
    """Returns the port, which stays open until the agent exits."""
    server = socket.create_server(("127.0.0.1", 0))

    def accept() -> None:
        while True:
            threading.Thread(target=_serve, args=(server.accept()[0], connect), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return int(server.getsockname()[1])


def _serve(client: socket.socket, connect: Callable[[], socket.socket]) -> None:
    with client, contextlib.suppress(OSError):
        try:
            broker = connect()
        except OSError:
            client.shutdown(socket.SHUT_WR)
        else:
            with broker:
                responses = threading.Thread(target=_copy, args=(broker, client), daemon=True)
                responses.start()
                _copy(client, broker)
                responses.join()
        while client.recv(CHUNK):  # closing with unread data would reset the connection
            pass


def _copy(source: socket.socket, sink: socket.socket) -> None:
    """The peers see any error as the end of the connection."""
    with contextlib.suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(CHUNK):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)

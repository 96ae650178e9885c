"""Opens connections into a trial's network: a small process inside it connects, and passes the socket out over a Unix socket.

`python dialer.py PATH` runs that process. It imports nothing else from the project, and exits when its client disconnects.
"""

import socket
import sys
import threading
from pathlib import Path

CONNECT_S = 10
MESSAGE_MAX = 300


class Dialer:
    """The client of that process. It is thread-safe."""

    def __init__(self, path: Path):
        self._server = socket.socket(socket.AF_UNIX)
        self._server.bind(str(path))
        self._server.listen(1)
        self._lock = threading.Lock()
        self._link: socket.socket | None = None

    def wait(self, timeout_s: float) -> None:
        self._server.settimeout(timeout_s)
        self._link, _ = self._server.accept()
        self._link.settimeout(CONNECT_S + 5)

    def connect(self, host: str, port: int) -> socket.socket:
        if self._link is None:
            raise ConnectionError("the dialer process has not connected")
        with self._lock:
            self._link.sendall(f"{host} {port}\n".encode())
            response, handles, _, _ = socket.recv_fds(self._link, MESSAGE_MAX, 1)
        if not handles:
            raise ConnectionError(f"{host}:{port}: {response.decode() or 'the dialer process has exited'}")
        return socket.socket(fileno=handles[0])

    def dial(self, at: tuple[str, int], timeout_s: float) -> socket.socket:
        """Connects like socket.create_connection()."""
        found = self.connect(*at)
        found.settimeout(timeout_s)
        return found

    def close(self) -> None:
        if self._link:
            self._link.close()
        self._server.close()


def serve(path: str) -> None:
    with socket.socket(socket.AF_UNIX) as link:
        link.connect(path)
        for line in link.makefile("r"):
            host, port = line.split()
            try:
                with socket.create_connection((host, int(port)), CONNECT_S) as found:
                    found.settimeout(None)
                    socket.send_fds(link, [b"+"], [found.fileno()])
            except OSError as error:
                link.sendall(str(error).encode()[:MESSAGE_MAX])


if __name__ == "__main__":
    serve(sys.argv[1])

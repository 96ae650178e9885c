"""`python http_sink.py DIRECTORY PORT` is an endpoint that stores the body of each POST or PUT request as a row.

It runs as a service inside the trial's network, and imports nothing else from the project.
"""

import hashlib
import http.server
import socketserver
import sys
import threading
import time
from pathlib import Path

ROWS = "rows"  # each line has the digest of an idempotency key, the time in seconds and a body, separated by spaces
FAILING = "failing"  # requests fail only while this file exists
FAILURES = "failures"
FAIL_EVERY = 100  # these requests are rejected, or stored without a response, in turn
REJECTED, UNANSWERED = "rejected", "unanswered"


class Store:
    def __init__(self, directory: Path):
        self._directory, self._lock, self._requests = directory, threading.Lock(), 0
        stored = _complete_lines(directory)
        self._keys = {line.partition(b" ")[0] for line in stored} - {b""}
        self._file = (directory / ROWS).open("ab", buffering=0)
        self._file.truncate(sum(len(line) + 1 for line in stored))

    def add(self, key: str, body: bytes) -> str:
        """Returns how the request has to fail, or an empty string."""
        digest = hashlib.sha256(key.encode()).hexdigest()[:32].encode() if key else b""
        with self._lock:
            self._requests += 1
            turn, rest = divmod(self._requests, FAIL_EVERY)
            failure = (UNANSWERED, REJECTED)[turn % 2] if rest == 0 and (self._directory / FAILING).exists() else ""
            if failure:
                with (self._directory / FAILURES).open("a") as file:
                    print(failure, file=file)
            if failure != REJECTED and digest not in self._keys:
                self._file.write(b" ".join([digest, b"%.1f" % time.time(), b" ".join(body.splitlines())]) + b"\n")
                self._keys |= {digest} - {b""}
            return failure


def _complete_lines(directory: Path) -> list[bytes]:
    return (directory / ROWS).read_bytes().split(b"\n")[:-1] if (directory / ROWS).exists() else []


def rows(directory: Path) -> list[bytes]:
    return [line.split(b" ", 2)[2] for line in _complete_lines(directory)]


def times_ms(directory: Path) -> list[int]:
    return sorted({round(float(line.split(b" ", 2)[1]) * 1000) for line in _complete_lines(directory)})


def failures(directory: Path) -> str:
    found = (directory / FAILURES).read_text().split() if (directory / FAILURES).exists() else []
    return f"the HTTP sink rejected {found.count(REJECTED)} requests with 503, and stored {found.count(UNANSWERED)} without responding"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    store: Store

    def do_POST(self) -> None:
        try:
            body = self._body()
        except ValueError:
            return self.send_error(400, "the body is incomplete")
        failure = self.store.add(self.headers.get("Idempotency-Key", ""), body)
        if failure == UNANSWERED:
            self.close_connection = True
            return
        self.send_response_only(503 if failure else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_PUT(self) -> None:
        self.do_POST()

    def _body(self) -> bytes:
        if "chunked" not in self.headers.get("Transfer-Encoding", ""):
            return self._exactly(int(self.headers.get("Content-Length", 0)))
        chunks = [b""]
        while size := int(self.rfile.readline().partition(b";")[0], 16):
            chunks.append(self._exactly(size + 2)[:size])
        while self.rfile.readline().strip():  # the trailer
            pass
        return b"".join(chunks)

    def _exactly(self, size: int) -> bytes:
        if size < 0 or len(data := self.rfile.read(size)) < size:
            raise ValueError(size)
        return data


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


if __name__ == "__main__":
    Handler.store = Store(Path(sys.argv[1]))
    Server((sys.argv[3] if sys.argv[3:] else "", int(sys.argv[2])), Handler).serve_forever()

"""Sends one HTTP request to an instance, from the trial's network."""

import http.client
import socket
from collections.abc import Callable

Dial = Callable[[tuple[str, int], float], socket.socket]


def failure(dial: Dial, address: str, target: str, successes: range, timeout_s: float, body: bytes | None = None) -> str:
    """`target` is PORT/PATH. A body is posted as JSON. Returns an empty string if the status is one of the successes."""
    port, _, path = target.partition("/")
    method, headers = ("GET", {}) if body is None else ("POST", {"Content-Type": "application/json"})
    connection, request = http.client.HTTPConnection(address, int(port)), f"{method} {'at' if body is None else 'to'} port {port}"
    try:
        connection.sock = dial((address, int(port)), timeout_s)
        connection.sock.settimeout(timeout_s)
        connection.request(method, "/" + path, body, headers)
        status = connection.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        return f"{request} failed: {error}"
    finally:
        connection.close()
    return "" if status in successes else f"{request} returned the status {status}"

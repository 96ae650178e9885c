"""Controls the message proxy of a trial, or runs one on loopback ports without privileges."""

import contextlib
import json
import queue
import socket
import subprocess
import threading
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

from ordeal import paths
from ordeal.errors import OrdealError

DROP, HOLD = 1, 3  # plan::MessageAction
CLIENTS = "?"  # the proxy's name for every host that it does not know
PACKET_MAX, RESPONSE_S = 1 << 16, 60


class Listener(NamedTuple):
    bound: socket.socket
    node: int
    port: int  # of the broker, on 127.0.0.1
    control: bool = False  # whether it carries the controllers' protocol


class Requests(NamedTuple):
    total: int
    last_ns: int


class Proxy:
    """It is thread-safe, and send() never blocks, because the proxy may itself be waiting for an event to be read."""

    def __init__(self, control: socket.socket):
        self.requests: dict[str, dict[str, Requests]] = {}  # of a trial's clients by host and API, as of the last flush()
        self.on_event: Callable[[dict[str, Any]], None] = lambda event: None
        self._commands: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._flushing, self._echoed = threading.Lock(), threading.Semaphore(0)
        self._error: Exception | None = None
        self._is_closed = False
        self._control = control
        control.setblocking(True)  # despite socket.setdefaulttimeout()
        self._threads = [threading.Thread(target=work, daemon=True) for work in (self._read, self._write)]
        for thread in self._threads:
            thread.start()

    def send(self, **command: object) -> None:
        self._commands.put(json.dumps(command).encode())

    def arm(self, name: str, action: int, sender: str, receiver: str, reply: bool, api: str = "", inspect: bool = False) -> None:
        rule = {"id": name, "action": action, "from": sender, "to": receiver, "reply": reply, "api": api, "inspect": inspect}
        self.send(arm=rule | {"by": 0, "skip": 0, "count": 2**63, "port": 0})

    def flush(self) -> None:
        """Returns when every earlier command is in effect."""
        with self._flushing:
            self.send(echo=True)
            if (self._error or not self._echoed.acquire(timeout=RESPONSE_S) or self._error) and not self._is_closed:
                raise OrdealError(f"the message proxy has failed: {self._error or 'it does not respond'}") from self._error

    def close(self) -> None:
        self._is_closed = True
        with self._control:
            self._control.shutdown(socket.SHUT_RDWR)
            self._commands.put(b"")
            for thread in self._threads:
                thread.join()

    def _read(self) -> None:
        try:
            while packet := self._control.recv(PACKET_MAX):
                if (event := json.loads(packet))["event"] == "echo":
                    self.requests = {host: {api: Requests(*row) for api, row in of.items()} for host, of in event["requests"].items()}
                    self._echoed.release()
                else:
                    self.on_event(event)
            raise EOFError("its process has exited")
        except Exception as error:  # flush() raises it in the caller's thread
            self._error = error
            self._echoed.release()

    def _write(self) -> None:
        with contextlib.suppress(ConnectionError):  # _read() reports the exit
            for command in iter(self._commands.get, b""):
                self._control.send(command, socket.MSG_NOSIGNAL)


class LoopbackProxy(Proxy):
    def __init__(self, listeners: Sequence[Listener], nodes_by_address: Mapping[str, str]):
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        rows = [{"fd": one.bound.fileno(), "node": str(one.node), "port": one.port, "control": one.control} for one in listeners]
        command = [str(paths.binary("ordeal-nemesis")), "--proxy", json.dumps({"listeners": rows, "hosts": nodes_by_address})]
        with theirs:
            theirs.setblocking(True)
            inherited = [one.bound.fileno() for one in listeners]
            self.process = subprocess.Popen(command, stdin=theirs.fileno(), pass_fds=inherited, start_new_session=True)
        super().__init__(ours)

    def close(self) -> None:
        with self.process:
            super().close()
            self.process.kill()

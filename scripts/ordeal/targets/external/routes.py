"""Leads the clients of a trial to external brokers, whatever name or address those advertise.

In the trial's network, each advertised host name or IPv6 address gets an IPv4 loopback address, which is translated to the relay of
that broker. The relay connects to the address that currently reaches the broker.
"""

import contextlib
import ipaddress
import socket
import threading
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.injection.delegate import Injector
from ordeal.kafka.admin import Endpoint
from ordeal.testbed.nemesis import Nemesis

REFRESH_S = 2
NOWHERE = ("127.77.255.254", 9)  # refuses connections

# Returns the numeric endpoints that may reach an advertised one.
Locate = Callable[[Endpoint], list[Endpoint]]


def ip_version(host: str) -> int:
    """Returns 0 for a host name."""
    try:
        return ipaddress.ip_address(host).version
    except ValueError:
        return 0


def resolve(at: Endpoint) -> list[Endpoint]:
    try:
        return [(str(found[4][0]), at[1]) for found in sorted(socket.getaddrinfo(*at, type=socket.SOCK_STREAM))]  # IPv4 first
    except OSError, UnicodeError:
        return []


def connect(candidates: list[Endpoint], timeout_s: float) -> socket.socket:
    failure: OSError = socket.gaierror(socket.EAI_NONAME, "the name cannot be resolved")
    for at in candidates:
        try:
            return socket.create_connection(at, timeout_s)
        except OSError as error:
            failure = error
    raise failure


class Routes(Injector):
    def __init__(self, nodes: Mapping[int, Endpoint], locate: Locate, aliases: Callable[[str], Iterable[str]]):
        """`aliases` returns the other names of a host."""
        self._nodes, self._locate = nodes, locate
        hosts = sorted({host for host, _ in nodes.values() if ip_version(host) != 4})
        self._addresses = {host: "127.0.0.1" if host == "localhost" else f"127.77.0.{number}" for number, host in enumerate(hosts, 1)}
        own = {host: address for host, address in self._addresses.items() if not ip_version(host)}
        self.names = {alias: address for name, address in own.items() for alias in aliases(name)} | own
        self._current: dict[int, Endpoint] = {}
        self._nemesis: Nemesis | None = None
        self._closed, self._lock = threading.Event(), threading.Lock()

    def dialled(self, node: int) -> str:
        """The IPv4 address and port that clients connect to, or an empty string if they cannot reach the node."""
        if node not in self._nodes:
            return ""
        host, port = self._nodes[node]
        return f"{self._addresses.get(host, host)}:{port}"

    def setup_fields(self, directory: Path) -> dict[str, object]:
        ipv6 = [{"address": at[0], "port": at[1], "to": self.dialled(node)} for node, at in self._nodes.items() if ip_version(at[0]) == 6]
        if not self.names:
            return {"ipv6_aliases": ipv6}
        names = {"localhost": "127.0.0.1", socket.gethostname(): "127.0.0.1"} | self.names
        (directory / "hosts").write_text("".join(f"{address} {name}\n" for name, address in names.items()))
        return {"hosts_file": str(directory.resolve() / "hosts"), "ipv6_aliases": ipv6}

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        self._nemesis = nemesis
        self.refresh()
        threading.Thread(target=self._follow_changes, daemon=True).start()

    def refresh(self) -> None:
        assert self._nemesis
        with self._lock:
            for node, at in self._nodes.items():
                candidates = self._locate(at) or [NOWHERE]
                if self._current.get(node) not in candidates:
                    address, port = self._current[node] = _first_open(candidates)
                    self._nemesis.tell("relay", id=f"n{node}", address=address, port=port)

    def close(self) -> None:
        self._closed.set()

    def _follow_changes(self) -> None:
        with contextlib.suppress(OrdealError):  # the trial notices by itself that the nemesis has exited
            while not self._closed.wait(REFRESH_S):
                self.refresh()


def _first_open(candidates: list[Endpoint]) -> Endpoint:
    if len(candidates) > 1:
        with contextlib.suppress(OSError), connect(candidates, REFRESH_S) as connection:
            address, port = connection.getpeername()[:2]
            return address, port
    return candidates[0]

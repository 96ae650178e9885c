"""Inspects and probes the network namespace of a process."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import ipaddress
import os
import re
import select
import socket
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple, TypeVar

Result = TypeVar("Result")
ESTABLISHED, LISTEN = 1, 10
CLONE_NEWNET = 0x40000000


class Socket(NamedTuple):
    address: str
    port: int
    peer: str
    peer_port: int
    state: int
    inode: int

    @property
    def serves(self) -> bool:
        return self.state == LISTEN and not is_loopback(self.address)


def libc(function: str, *arguments: object) -> int:
    result = int(getattr(ctypes.CDLL(None, use_errno=True), function)(*arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), f"{function}: {os.strerror(ctypes.get_errno())}")
    return result


def inside(pid: int, work: Callable[[], Result]) -> Result:
    """Runs `work` on a thread in the network namespace of the process. Its sockets and child processes belong to that namespace."""

    def run() -> Result:
        if pid != os.getpid():
            with open(f"/proc/{pid}/ns/net") as namespace:
                libc("setns", namespace.fileno(), CLONE_NEWNET)
        return work()

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(run).result()


def _table(pid: int, name: str) -> str:
    """Without IPv6, the kernel has no tables for it."""
    path = Path(f"/proc/{pid}/net/{name}")
    return path.read_text() if path.exists() or not name.endswith("6") else ""


def _endpoint(text: str) -> tuple[str, int]:
    digits, port = text.split(":")
    words = (int(digits[at : at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(digits), 8))
    address = ipaddress.ip_address(b"".join(words))
    return str(getattr(address, "ipv4_mapped", None) or address), int(port, 16)


def tcp_sockets(pid: int) -> list[Socket]:
    rows = [line.split() for name in ("tcp", "tcp6") for line in _table(pid, name).splitlines()[1:]]
    return [Socket(*_endpoint(row[1]), *_endpoint(row[2]), int(row[3], 16), int(row[9])) for row in rows]


def is_loopback(address: str) -> bool:
    return ipaddress.ip_address(address).is_loopback


def addresses(pid: int) -> list[str]:
    """Returns the addresses at which other hosts can reach this one."""
    found = re.findall(r"\|-- (\S+)\n\s+/32 host LOCAL", _table(pid, "fib_trie"))
    rows = map(str.split, _table(pid, "if_inet6").splitlines())
    found += [str(ipaddress.ip_address(bytes.fromhex(row[0]))) for row in rows if row[3] == "00"]  # global scope
    return sorted({address for address in found if not is_loopback(address)})


def _family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def connects(endpoints: list[tuple[str, int]], timeout_s: float, wanted: tuple[int, ...]) -> bool:
    """Whether a TCP connection to any of them has a wanted result, which is 0 or an errno."""
    with contextlib.ExitStack() as stack:
        waiting = []
        for address, port in endpoints:
            probe = stack.enter_context(socket.socket(_family(address)))
            probe.setblocking(False)
            if (result := probe.connect_ex((address, port))) in wanted:
                return True
            if result == errno.EINPROGRESS:
                waiting.append(probe)
        deadline = time.monotonic() + timeout_s
        while waiting and time.monotonic() < deadline:
            for probe in select.select([], waiting, [], 0.02)[1]:
                if probe.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) in wanted:
                    return True
                waiting.remove(probe)
    return False


def send_datagrams(endpoints: list[tuple[str, int]], count: int) -> None:
    """Makes traffic on links that may be idle. The receiver's counters show whether it arrived."""
    for address, port in endpoints:
        with socket.socket(_family(address), socket.SOCK_DGRAM) as probe, contextlib.suppress(OSError):
            for _ in range(count):
                probe.sendto(b"ordeal", (address, port))

"""Impairs incoming IPv4 packets without netem.

A packet socket sees each packet before the firewall drops it. The impairer delivers it again over the loopback interface, late,
twice, corrupted or never. No route or queueing discipline is changed.
"""

from __future__ import annotations

import heapq
import itertools
import random
import select
import socket
import threading
import time
from dataclasses import dataclass, field

from . import dns

ETH_P_IP, SO_RCVBUFFORCE = 0x0800, 33
BUFFER_BYTES, PACKET_MAX = 32 << 20, 1 << 16
CLOGGED_MAX, QUEUE_S = 10_000, 1.0
CHECKSUM_AT: dict[int, int] = {socket.IPPROTO_TCP: 16, socket.IPPROTO_UDP: 6}


@dataclass
class Rule:
    """Applies to the packets from `sources` to this host. If there are `ports`, a packet must have one of them at either end."""

    id: str
    kind: str
    sources: list[str]
    ports: list[int] = field(default_factory=list)
    share: float = 1.0
    delay_s: float = 0.0
    jitter_s: float = 0.0
    bytes_per_s: float = 0.0
    seed: str = ""
    affected: int = 0
    clogged: list[bytes] = field(default_factory=list)
    last_due: dict[str, float] = field(default_factory=dict)  # by source

    def __post_init__(self) -> None:
        self._random = random.Random(self.seed)

    @property
    def blocks(self) -> bool:
        return self.kind in ("net.partition", "net.simplex", "net.half_open")

    @property
    def impairs(self) -> bool:
        return not self.blocks and self.kind != "net.refuse"

    @property
    def is_dns(self) -> bool:
        return self.kind.startswith("dns.")

    def matches(self, source: str, packet: bytes) -> bool:
        if self.is_dns:
            return dns.is_response(packet)
        header = 4 * (packet[0] & 15)
        ports = (int.from_bytes(packet[at : at + 2], "big") for at in (header, header + 2))
        return source in self.sources and (not self.ports or (packet[9] in CHECKSUM_AT and any(port in self.ports for port in ports)))

    def apply(self, source: str, packet: bytearray, due: list[float]) -> list[float]:
        """Takes and returns the times at which copies of the packet are to be delivered. It may change the packet."""
        if not due or self._random.random() >= self.share:
            return due
        self.affected += 1
        if self.is_dns:
            packet[8] = dns.REDELIVERED_TTL
            if self.kind == "dns.fail":
                dns.make_failure(packet)
            return [at + self.delay_s for at in due]
        if self.kind == "net.corrupt" and packet[9] in CHECKSUM_AT:  # so the receiver detects it
            packet[-1] ^= 1
            return due
        if self.kind == "net.duplicate":
            return [*due, due[0]]
        if self.kind == "net.reorder":
            return [at + self.delay_s for at in due]
        if self.kind == "net.delay":
            at = max(due[0] + self.delay_s + self._random.uniform(0, self.jitter_s), self.last_due.get(source, 0))
        elif self.kind == "net.rate":
            at = max(due[0], self.last_due.get(source, 0))
            if at > due[0] + QUEUE_S:
                return []
            at += len(packet) / self.bytes_per_s
        else:
            if self.kind == "net.clog" and len(self.clogged) < CLOGGED_MAX:
                self.clogged.append(bytes(packet))
            return []
        self.last_due[source] = at
        return [at] * len(due)


def with_checksum(packet: bytes) -> bytes:
    """A captured packet may lack its checksum, which the sender left to the network card."""
    header = 4 * (packet[0] & 15)
    at, is_fragment = CHECKSUM_AT.get(packet[9]), int.from_bytes(packet[6:8], "big") & 0x3FFF
    if at is None or is_fragment:
        return packet
    before, after = packet[: header + at], packet[header + at + 2 :]
    summed = packet[12:20] + before[header:] + after + b"\0" * (len(packet) % 2)
    total = int.from_bytes(summed, "big") + packet[9] + len(packet) - header
    return before + (0xFFFF - total % 0xFFFF).to_bytes(2, "big") + after


class Impairer:
    """Must be created in the network namespace that it serves."""

    def __init__(self, own_addresses: list[str]):
        self._own = set(own_addresses)
        self._capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP))
        self._capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_BYTES)
        self._output = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        self._rules: list[Rule] = []
        self._queue: list[tuple[float, int, bytes]] = []
        self._order = itertools.count()
        self._lock, self._closed = threading.Lock(), False
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def set_rules(self, rules: list[Rule]) -> None:
        with self._lock:
            ended, self._rules = [rule for rule in self._rules if all(rule is not other for other in rules)], rules
            for packet in itertools.chain.from_iterable(rule.clogged for rule in ended):
                self._take(packet, released=True)

    def close(self) -> None:
        """Delivers the queued packets at once."""
        self.set_rules([])
        self._closed = True
        self._thread.join()
        self._deliver(float("inf"))
        self._capture.close()
        self._output.close()

    def _run(self) -> None:
        while not self._closed:
            wait_s = min(0.05, max(0.0, self._queue[0][0] - time.monotonic())) if self._queue else 0.05
            ready = select.select([self._capture], [], [], wait_s)[0]
            with self._lock:
                if ready:
                    packet, (interface, *_) = self._capture.recvfrom(PACKET_MAX)
                    if len(packet) >= 20 and self._is_incoming(interface, packet):
                        self._take(packet[: int.from_bytes(packet[2:4], "big") or None])
                self._deliver(time.monotonic())

    def _is_incoming(self, interface: str, packet: bytes) -> bool:
        if interface == "lo":
            return any(rule.is_dns for rule in self._rules) and dns.is_response(packet)
        return socket.inet_ntoa(packet[16:20]) in self._own

    def _take(self, packet: bytes, released: bool = False) -> None:
        source, due = socket.inet_ntoa(packet[12:16]), [time.monotonic()]
        rules = [rule for rule in self._rules if rule.matches(source, packet)]
        if not (rules or released):  # the firewall has let it through
            return
        content = bytearray(packet if released else with_checksum(packet))
        for rule in rules:
            due = rule.apply(source, content, due)
        for at in due:
            heapq.heappush(self._queue, (at, next(self._order), bytes(content)))

    def _deliver(self, now: float) -> None:
        while self._queue and self._queue[0][0] <= now:
            packet = heapq.heappop(self._queue)[2]
            try:
                self._output.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))
            except OSError:
                continue  # a lost packet, which TCP sends again

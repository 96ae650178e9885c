"""Probes the name server of a container, and turns its responses into failures."""

from __future__ import annotations

import ipaddress
import re
import socket
import time

from . import network
from .nodes import Failure, proc_text

PORT, SERVFAIL, PTR = 53, 2, 12
UDP_HEADER, HEADER = 8, 12
REDELIVERED_TTL = 213  # Docker's name server is on the loopback interface, so the interface cannot mark a redelivered response


def probe(pid: int, timeout_s: float) -> tuple[int, float] | None:
    """Looks up the container's own address, which needs no outside server. Returns the response code and the seconds until then."""
    server = re.search(r"^nameserver\s+([\d.]+)\s", proc_text(pid, "root/etc/resolv.conf") + "\n", re.MULTILINE)
    if not server or not (own := network.addresses(pid)):
        raise Failure("the container has no IPv4 name server")
    name = b"".join(bytes([len(label)]) + label.encode() for label in ipaddress.ip_address(own[0]).reverse_pointer.split("."))
    with network.inside(pid, lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM)) as client:
        client.settimeout(timeout_s)
        began = time.monotonic()
        try:
            client.sendto(b"or\1\0\0\1" + bytes(6) + name + bytes([0, 0, PTR, 0, 1]), (server[1], PORT))
            response = client.recv(4096)
        except OSError:
            return None
    return (response[3] & 15, time.monotonic() - began) if len(response) >= HEADER else None


def is_response(packet: bytes) -> bool:
    """Matches the IPv4 packets that the firewall withholds during a DNS fault."""
    udp = 4 * (packet[0] & 15)
    return packet[9] == socket.IPPROTO_UDP and packet[udp : udp + 2] == bytes([0, PORT]) and packet[8] != REDELIVERED_TTL


def make_failure(packet: bytearray) -> None:
    """Keeps only the question. The kernel fills in the IP header's length and checksum, and UDP's checksum is optional."""
    udp = 4 * (packet[0] & 15)
    message = udp + UDP_HEADER
    if (name_end := packet.find(0, message + HEADER)) < 0:
        return
    del packet[name_end + 5 :]
    packet[message + 2] &= 0xFD  # not truncated, or the client would retry over TCP
    packet[message + 3] = packet[message + 3] & 0xF0 | SERVFAIL
    packet[message + 6 : message + HEADER] = bytes(6)
    packet[udp + 4 : message] = (len(packet) - udp).to_bytes(2, "big") + bytes(2)

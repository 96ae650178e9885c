"""Applies the rules of link faults to one network namespace.

They are in an nftables table of the agent's own, which the kernel removes when the agent exits for any reason.
"""

from __future__ import annotations

import ctypes
import os
from collections.abc import Iterator

from . import dns, network
from .impairer import Impairer, Rule
from .nodes import Failure

BEFORE_CONNECTION_TRACKING = -300
ARRIVING_SYN = "fib daddr type local tcp flags & (syn | ack) == syn"
# Connection tracking would give a redelivered response another port, because the original has been translated.
DNS_RULES = f"""
add rule TABLE links udp sport {dns.PORT} ip ttl != {dns.REDELIVERED_TTL} drop
add chain TABLE redelivery {{ type filter hook output priority {BEFORE_CONNECTION_TRACKING}; }}
flush chain TABLE redelivery
add rule TABLE redelivery udp sport {dns.PORT} ip ttl {dns.REDELIVERED_TTL} notrack
"""


class Firewall:
    def __init__(self, pid: int):
        self.pid = pid
        self._table = f"inet ordeal_{os.getpid()}"
        self._impairer: Impairer | None = None
        try:
            self._library = ctypes.CDLL("libnftables.so.1")
        except OSError as error:
            raise Failure("nftables is not installed") from error
        self._library.nft_ctx_new.restype = ctypes.c_void_p
        self._library.nft_ctx_get_error_buffer.restype = ctypes.c_char_p
        self._context = ctypes.c_void_p(network.inside(pid, lambda: self._library.nft_ctx_new(0)))
        self._library.nft_ctx_buffer_error(self._context)
        chain = f"chain links {{ type filter hook prerouting priority {BEFORE_CONNECTION_TRACKING}; }}"
        self._run(f"table {self._table} {{ flags owner; {chain}; }}")

    def _run(self, commands: str) -> None:
        if self._library.nft_run_cmd_from_buffer(self._context, commands.encode()) != 0:
            cause = self._library.nft_ctx_get_error_buffer(self._context).decode(errors="replace").strip().partition("\n")[0]
            raise Failure(f"nftables failed, which needs root and Linux 5.12 or later: {cause}")

    def set_rules(self, rules: list[Rule]) -> None:
        own, impairs = network.addresses(self.pid), any(rule.impairs for rule in rules)
        if impairs and not self._impairer:
            self._impairer = network.inside(self.pid, lambda: Impairer(own))
        drops = (f"add rule {self._table} links meta iiftype != loopback {match} drop" for rule in rules for match in _matches(rule, own))
        refused = ", ".join(str(port) for rule in rules if rule.kind == "net.refuse" for port in rule.ports)
        refusal = f"add rule {self._table} links {ARRIVING_SYN} tcp dport {{ {refused} }} reject with tcp reset" if refused else ""
        of_dns = DNS_RULES.replace("TABLE", self._table) if any(rule.is_dns for rule in rules) else ""
        self._run("\n".join([f"flush chain {self._table} links", *drops, refusal, of_dns]))
        if self._impairer:
            self._impairer.set_rules(rules)
            if not impairs:
                self._stop_impairer()

    def silence(self) -> None:
        """Drops every outgoing packet until close()."""
        self._run(f"add chain {self._table} silence {{ type filter hook output priority 0; policy drop; }}")

    def _stop_impairer(self) -> None:
        if self._impairer:
            self._impairer.close()
        self._impairer = None

    def close(self) -> None:
        self._library.nft_ctx_free(self._context)
        self._stop_impairer()


def _matches(rule: Rule, own: list[str]) -> Iterator[str]:
    """The impairer handles only IPv4."""
    ports = ", ".join(map(str, rule.ports))
    for family in ("ip", "ip6") if rule.blocks else ("ip",):
        sources, destinations = (", ".join(one for one in some if (":" in one) == (family == "ip6")) for some in (rule.sources, own))
        if sources and destinations:
            match = f"{family} saddr {{ {sources} }} {family} daddr {{ {destinations} }}"
            yield from (f"{match} meta l4proto {{ tcp, udp }} th {end} {{ {ports} }}" for end in ("sport", "dport")) if ports else [match]

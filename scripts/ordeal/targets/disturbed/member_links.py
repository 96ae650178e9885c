"""Faults of the links between the members of a user's cluster. The nemesis injects those of the clients' links itself."""

import itertools
import threading
import time
from collections.abc import Callable, Collection
from typing import Any

from ordeal.arguments import seconds_in
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Injector, Missed, Superseded, in_parallel
from ordeal.targets.disturbed.members import Member
from ordeal.terminal import count

BLOCKING = ("net.partition", "net.simplex")
IMPAIRING = ("net.delay", "net.clog", "net.loss", "net.duplicate", "net.reorder", "net.rate", "net.corrupt")
VERBS = (*BLOCKING, *IMPAIRING, "net.reset", "net.half_open", "net.refuse")
LOSSLESS = ("net.delay", "net.duplicate", "net.reorder")
BLOCKED_S, OPEN_S, EFFECT_S = 0.3, 5, 10
DATAGRAMS = 100

Link = tuple[Member, Member]  # a sender and a receiver
COUNTER_POLL_S, LISTENER_POLL_S = 0.05, 0.2  # only the second opens connections


def supports(params: dict[str, object]) -> bool:
    return not params.get("one_in") and params.get("checksum") != "valid"


class MemberLinks(Injector):
    verbs = VERBS

    def __init__(self, members: list[Member], broker_ports: set[int], seed: int, poll: Callable[[], None] = lambda: None):
        """`broker_ports` has the ports at which brokers can be reached from outside, such as published ones.

        `poll` marks the members that are being replaced.
        """
        self._poll = poll
        self._members, self._broker_ports, self._seed = members, broker_ports, seed
        self._connected: set[Link] = set()
        self._active: dict[str, Fault] = {}
        self._lock = threading.Lock()
        self._paths_checked = False

    def survey(self) -> None:
        """Finds the links that exist, and rejects a cluster whose links cannot be controlled. It changes nothing."""
        in_parallel(lambda member: member.agent.call("check_firewall"), self._members)
        for member in self._members:
            if member.is_broker and not member.unique_addresses(self._members):
                raise OrdealError(f"{member.name} has no IP address of its own, so its links cannot be blocked", "use --plan kills")
        links = list(itertools.permutations(self._members, 2))
        self._connected = set(itertools.compress(links, in_parallel(lambda link: self._is_open(link, OPEN_S, ()), links)))

    def begin(self, fault: Fault) -> str:
        try:
            return self._begin(fault)
        except OrdealError as error:
            self._poll()
            if replaced := [member.name for member in self._members if member.replacing]:
                raise Superseded(f"during the replacement of {' and '.join(replaced)}: {error.message}") from error
            raise

    def call(self, member: Member, command: str, **arguments: object) -> Any:
        """Returns None if the command failed because the member has gone down."""
        try:
            return member.agent.call(command, **arguments)
        except OrdealError:
            self._refresh_jobs()
            if member.has_network:
                raise
            return None

    def _begin(self, fault: Fault) -> str:
        self._refresh_jobs()
        if fault.kind == "net.refuse":
            return self.activate(fault, self._verify_refused)
        self._check_paths()
        links = self._links_of(fault)
        if not links and _listeners(fault) == ["client"]:
            return ""
        if not links:
            raise Missed("those hosts have no such link to each other")
        if fault.kind == "net.reset":
            return self._reset(fault)
        if fault.kind == "net.half_open":
            evidence = self.activate(fault, lambda _: self._reset(fault) + " at one end, while " + self._verify_blocked(fault))
            self.heal(fault)
            return evidence
        return self.activate(fault, self._verify_blocked if fault.kind in BLOCKING else self._verify_impaired)

    def _refresh_jobs(self) -> None:
        """A member that is not a broker may end by itself."""
        self._poll()
        in_parallel(Member.refresh, [member for member in self._members if not member.is_broker and not member.replacing])

    def activate(self, fault: Fault, verify: Callable[[Fault], str]) -> str:
        self._active[fault.id] = fault
        try:
            self.apply()
            return verify(fault)
        except OrdealError:
            self.deactivate(fault)
            raise

    def deactivate(self, fault: Fault) -> None:
        del self._active[fault.id]
        self.apply()

    def heal(self, fault: Fault) -> str:
        if fault.id not in self._active:
            return "nothing is left to heal"
        self.deactivate(fault)
        if fault.kind == "net.refuse":
            return self._verify_accepted(fault)
        return f"TCP probes pass on {count(self._verify_open(fault, OPEN_S), 'link')} between the cluster's hosts"

    def _verify_open(self, fault: Fault, timeout_s: float) -> int:
        """Probes the links of the fault that no other fault affects, and returns their number."""

        def is_excused(link: Link) -> bool:
            affected = {one for other in list(self._active.values()) if other is not fault for one in self._links_of(other)}
            return link in affected or link[::-1] in affected or not _has_network(link)

        links = [link for link in self._probed(fault) if not is_excused(link)]
        for link, is_open in zip(links, in_parallel(lambda link: self._is_open(link, timeout_s, _listeners(fault)), links), strict=True):
            if not is_open:
                self._refresh_jobs()
            if not is_open and not is_excused(link):
                raise OrdealError(f"{link[0].name} cannot reach {link[1].name}")
        return len(links)

    def apply(self) -> None:
        """Gives each member the rules of all active faults. Call it again when a member has new addresses."""
        with self._lock:
            faults = list(self._active.values())
            in_parallel(lambda member: self._set_rules(member, faults), self._members)

    def _set_rules(self, member: Member, faults: list[Fault]) -> None:
        try:
            member.agent.call("set_rules", rules=self._rules_for(member, faults))
        except OrdealError:
            self._poll()
            if not member.replacing:  # otherwise its next pod gets the rules
                raise

    def _rules_for(self, receiver: Member, faults: list[Fault]) -> list[dict[str, object]]:
        rules: list[dict[str, object]] = []
        for fault in faults:
            if fault.kind == "net.refuse" and receiver.host in fault.targets:
                rules.append({"id": fault.id, "kind": fault.kind, "sources": [], "ports": _refused_ports(receiver, fault)})
            if fault.kind.startswith("dns.") and receiver.host in fault.targets:
                rules.append({"id": fault.id, "kind": fault.kind, "sources": [], "delay_s": seconds_in(fault.params.get("by", ""))})
            senders = [sender for sender, to in self._links_of(fault) if to is receiver]
            if sources := [address for sender in senders for address in sender.unique_addresses(self._members)]:
                given, ports = fault.params, sorted({port for one in (receiver, *senders) for port in one.ports_of(_listeners(fault))})
                times = {"delay_s": seconds_in(given.get("by", "10ms" if fault.kind == "net.reorder" else ""))}
                times["jitter_s"] = seconds_in(given.get("jitter", ""))
                amounts = {"share": given.get("percent", 100) / 100, "bytes_per_s": given.get("bytes_per_s", 0)}
                amounts["seed"] = f"{self._seed} {fault.id} {receiver.host}"
                rules.append({"id": fault.id, "kind": fault.kind, "sources": sources, "ports": ports, **times, **amounts})
        return rules

    def _links_of(self, fault: Fault) -> list[Link]:
        named = (link for link in self._connected if (link[0].host, link[1].host) in fault.links)
        if fault.kind == "net.half_open":  # the targets forget their connections, and their peers do not
            named = (link for link in named if link[0].host in fault.targets)
        return [link for link in named if not _listeners(fault) or any(end.ports_of(_listeners(fault)) for end in link)]

    def _probed(self, fault: Fault) -> list[Link]:
        links = filter(_has_network, self._links_of(fault))
        return [link for link in links if link[1].probed_endpoints(self._members, _listeners(fault))]

    def _is_open(self, link: Link, timeout_s: float, listeners: Collection[str]) -> bool:
        return bool(self.call(link[0], "reaches", endpoints=link[1].probed_endpoints(self._members, listeners), timeout_s=timeout_s))

    def _check_paths(self) -> None:
        """If brokers reach each other through a proxy or a published port, rules for their addresses would affect only the probes."""
        if self._paths_checked:
            return
        brokers = [member for member in self._members if member.is_broker and not member.is_away]
        in_parallel(Member.refresh, brokers)
        known = {address for member in self._members for address in member.addresses}
        for broker in brokers:
            for address, port in broker.peers:
                if port in self._broker_ports and address not in known:
                    raise OrdealError(
                        f"{broker.name} reaches a broker through {address}:{port}, which is no address of the cluster's hosts"
                    )
        self._paths_checked = True

    def _verify_blocked(self, fault: Fault) -> str:
        probed = self._probed(fault)
        for link, is_open in zip(probed, in_parallel(lambda link: self._is_open(link, BLOCKED_S, _listeners(fault)), probed), strict=True):
            if is_open:
                raise OrdealError(f"{link[0].name} still reaches {link[1].name}")
        if not probed:
            raise Missed("no link has a running host with such a listener at its end")
        return f"TCP probes time out on {count(len(probed), 'link')} between the cluster's hosts"

    def _verify_impaired(self, fault: Fault) -> str:
        deadline = time.monotonic() + EFFECT_S
        while probed := self._probed(fault):
            for sender, receiver in probed:
                sender.agent.call(
                    "send_datagrams", endpoints=receiver.probed_endpoints(self._members, _listeners(fault))[:1], count=DATAGRAMS
                )
            affected = [receiver.agent.call("affected", rule=fault.id) for receiver in {link[1] for link in probed}]
            if all(affected):
                if fault.kind in LOSSLESS:
                    self._verify_open(fault, OPEN_S + 2 * sum(seconds_in(fault.params.get(key, "")) for key in ("by", "jitter")))
                if fault.kind == "net.delay" and fault.params.get("percent", 100) == 100:
                    return self._verify_delayed(fault)
                return f"{count(sum(affected), 'packet')} between the cluster's hosts affected so far"
            if time.monotonic() > deadline:
                raise OrdealError(f"no IPv4 packet between the cluster's hosts was affected within {EFFECT_S} s")
            time.sleep(COUNTER_POLL_S)
        raise Missed("no link has a running host with such a listener at its end")

    def _verify_delayed(self, fault: Fault) -> str:
        probed, delay_s = self._probed(fault), seconds_in(fault.params.get("by", ""))

        def measure(link: Link) -> None:
            took_s = self.call(
                link[0], "handshake_s", endpoints=link[1].probed_endpoints(self._members, _listeners(fault)), timeout_s=delay_s
            )
            if took_s is not None and took_s < delay_s:
                raise OrdealError(f"{link[0].name} reaches {link[1].name} sooner than the delay")

        in_parallel(measure, probed)
        return f"TCP handshakes take at least {delay_s * 1000:g} ms on {count(len(probed), 'link')} between the cluster's hosts"

    def _refusals(self, fault: Fault, members: list[Member]) -> list[bool]:
        """Connects to each affected listener of those targets from its own host, at each of its addresses."""
        return [
            all(self.call(member, "is_refused", endpoint=(at, port), timeout_s=OPEN_S) for at in member.unique_addresses(self._members))
            for member in members
            if member.host in fault.targets and not member.is_away
            for port in _refused_ports(member, fault)
        ]

    def _verify_refused(self, fault: Fault) -> str:
        refusals = self._refusals(fault, self._members)
        if not refusals:
            raise Missed("no such listener accepts connections")
        if not all(refusals):
            raise OrdealError("a listener still accepts connections")
        return f"connections to {count(len(refusals), 'listener')} on the cluster's hosts are refused"

    def _verify_accepted(self, fault: Fault) -> str:
        refusing = {host for other in list(self._active.values()) if other.kind == fault.kind for host in other.targets}
        members = [member for member in self._members if member.host not in refusing]
        deadline = time.monotonic() + EFFECT_S  # a broker that is stopping or starting has closed some listeners
        while any(self._refusals(fault, members)):
            if time.monotonic() > deadline:
                raise OrdealError("a listener still refuses connections")
            time.sleep(LISTENER_POLL_S)
        return "no listener refuses connections because of this fault"

    def _reset(self, fault: Fault) -> str:
        destroyed = 0
        for sender, receiver in filter(_has_network, self._links_of(fault)):
            ports = [*sender.ports_of(_listeners(fault)), *receiver.ports_of(_listeners(fault))]
            destroyed += sender.agent.call("reset", peers=receiver.unique_addresses(self._members), ports=ports)
        if not destroyed:
            raise Missed("there was no connection between those hosts")
        return f"{count(destroyed, 'connection')} between the cluster's hosts destroyed"


def _listeners(fault: Fault) -> list[str]:
    return list(fault.params.get("listeners", ()))


def _refused_ports(member: Member, fault: Fault) -> list[int]:
    """Every port that is for neither replication nor control counts as one for clients."""
    named = _listeners(fault) or ["client", "replication", "control"]
    of_clients = [port for port in member.ports if port not in member.ports_of(member.listeners)] if "client" in named else []
    return sorted({*member.ports_of(named), *of_clients})


def _has_network(link: Link) -> bool:
    return link[0].has_network and link[1].has_network

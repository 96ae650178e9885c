"""Delays or fails the DNS responses to the containers or pods of a user's cluster."""

from ordeal.arguments import seconds_in
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Injector, Missed, Superseded, in_parallel
from ordeal.targets.disturbed.agent.dns import SERVFAIL
from ordeal.targets.disturbed.member_links import MemberLinks
from ordeal.targets.disturbed.members import Member, targets_of
from ordeal.terminal import count

VERBS = ("dns.delay", "dns.fail")
RESPONSE_S = 5


class MemberDns(Injector):
    verbs = VERBS

    def __init__(self, members: list[Member], links: MemberLinks):
        self._members, self._links = members, links
        self._faults: dict[Member, Fault] = {}  # two faults of one member would hide each other's effect

    def begin(self, fault: Fault) -> str:
        try:
            for member in targets_of(fault, self._members):
                if self._faults.setdefault(member, fault) is not fault:
                    raise Superseded(f"{member.host} already has a DNS fault")
            if broken := self._without_dns(fault):
                raise Missed(f"the name server of {broken} fails even without the fault")
            return self._links.activate(fault, self._verify)
        except OrdealError:
            self._release(fault)
            raise

    def heal(self, fault: Fault) -> str:
        try:
            affected = sum(self._links.call(member, "affected", rule=fault.id) or 0 for member in targets_of(fault, self._members))
        finally:
            self._links.deactivate(fault)
        broken = self._without_dns(fault)
        self._release(fault)
        if broken:
            raise OrdealError(f"the name server of {broken} still fails")
        return f"DNS works again; the fault affected {count(affected, 'response')}, including one probe per host"

    def _release(self, fault: Fault) -> None:
        for member in [member for member, own in list(self._faults.items()) if own is fault]:
            del self._faults[member]

    def _probe(self, fault: Fault) -> dict[Member, tuple[int, float] | None]:
        """Leaves out the targets that are down."""
        targets = [member for member in targets_of(fault, self._members) if member.has_network]
        results = in_parallel(lambda member: self._links.call(member, "probe_dns", timeout_s=RESPONSE_S), targets)
        return {member: result for member, result in zip(targets, results, strict=True) if member.has_network}

    def _without_dns(self, fault: Fault) -> str:
        return ", ".join(member.name for member, result in self._probe(fault).items() if not result or result[0] == SERVFAIL)

    def _verify(self, fault: Fault) -> str:
        results, delay_s = self._probe(fault), min(seconds_in(fault.params.get("by", "")), RESPONSE_S)
        if not results:
            raise Superseded("its targets are down")
        for member, result in results.items():
            code, took_s = result or (None, RESPONSE_S)
            if took_s < delay_s or (fault.kind == "dns.fail" and code != SERVFAIL):
                raise OrdealError(f"a DNS query of {member.name} was not affected")
        effect = "fail" if fault.kind == "dns.fail" else f"take at least {delay_s * 1000:g} ms"
        return f"DNS queries {effect} on {count(len(results), 'host')}"

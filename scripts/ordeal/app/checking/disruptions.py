"""Finds the faults and unexpected exits at a given time, and builds the timeline lanes of the application's instances."""

import itertools
import re
from collections import Counter
from dataclasses import dataclass
from typing import Any

from ordeal.app.declared.steps import REQUEST
from ordeal.terminal import count
from ordeal.testbed.app_hosts import instance_on, with_instance_names
from ordeal.testbed.events import NemesisEvent
from ordeal.testbed.nemesis import exit_words

Row = dict[str, Any]
AT_ONCE_NS = 10**9
VERBS = {"proc.kill": "killed", "proc.pause": "paused", "proc.restart": "stopped with SIGTERM", "proc.start": "added"}
NOUNS = {"proc.kill": "kill", "proc.pause": "pause", "proc.restart": "restart", "proc.start": "added instance"}
FAMILIES = {"net": "network fault", "node": "power failure", "disk": "disk fault", "clock": "clock fault", "app": "request fault"}


@dataclass(frozen=True)
class Disruption:
    from_ns: int
    to_ns: int
    description: str
    kind: str  # the kind of fault, or an empty string for an unexpected exit
    instances: tuple[int, ...]
    fault: str = ""
    message: str = ""  # the request or response that a message fault has affected
    of_service: bool = False
    outcome: str = ""  # of app.request, as in its evidence

    def begins_during(self, other: Disruption) -> bool:
        return other.from_ns <= self.from_ns <= other.to_ns and bool({*self.instances} & {*other.instances})


class Disruptions:
    def __init__(self, aggregates: Row, events: list[NemesisEvent]):
        self.t0, self.t1 = aggregates.get("t0_ns") or 0, aggregates.get("t1_ns") or 0
        self.lifecycle = [event for event in events if event.get("event") in ("app.start", "app.exit")]
        self.faults = [self._of_fault(fault) for fault in aggregates.get("faults", []) if fault.get("verified")]
        self.exits = [_of_exit(event) for event in self.lifecycle if event["event"] == "app.exit" and not event.get("expected")]

    def _of_fault(self, fault: Row) -> Disruption:
        hosts, kind = re.findall(r"\b[nc]\d+\b", str(fault.get("targets"))), fault["kind"]
        own = _listed("instance", [str(instance_on(host)) for host in hosts if instance_on(host)])
        brokers = _listed("broker", [host for host in hosts if host.startswith("n")])
        others = [with_instance_names(host) for host in hosts if not host.startswith("n") and not instance_on(host)]
        targets = list(filter(None, [own, brokers, *others]))
        if kind in VERBS:
            description = f"{' and '.join(targets)} {VERBS[kind]}"
        elif kind == "net.partition" and (own or len(hosts) == 1):
            description = f"{targets[0]} partitioned from {' and '.join(targets[1:])}" if targets[1:] else f"{targets[0]} isolated"
        else:
            description = f"{kind} on {' and '.join(targets) or 'any host'}"
        found = re.match(r"(\w+)(?: v\d+)?( reply)? ([^;]*)", fault.get("evidence", "")) if kind in ("net.message", REQUEST) else None
        message = f"{found[1]} {'response' if found[2] else 'request'}" if found else ""
        if outcome := found[3] if found and kind == REQUEST else "":
            description = f"{message} of {own} {outcome}"
        instances = tuple(filter(None, map(instance_on, hosts)))
        of_service = not brokers and any(re.fullmatch(r"c2\d\d", host) for host in hosts)
        return Disruption(
            fault["begin_ns"], fault.get("heal_ns") or self.t1, description, kind, instances, fault["id"], message, of_service, outcome
        )

    def messages_at_kills(self) -> list[str]:
        """Returns the messages that a fault had just intercepted when their instance was killed."""
        kills = [one for one in self.faults if one.kind == "proc.kill"]
        return [
            fault.message
            for fault in sorted(self.faults, key=lambda one: one.from_ns)
            if fault.message
            and any(0 <= kill.from_ns - fault.from_ns < AT_ONCE_NS and {*kill.instances} & {*fault.instances} for kill in kills)
        ]

    def moment(self, t_ns: int) -> str:
        since = max(0, t_ns - self.t0) / 1e9
        return f"{int(since) // 60:02d}:{since % 60:06.3f}"

    def overlapping(self, from_ns: int, to_ns: int) -> list[Disruption]:
        return [one for one in (*self.faults, *self.exits) if one.from_ns <= to_ns and one.to_ns >= from_ns]

    def during(self, from_ns: int, to_ns: int) -> list[Disruption]:
        """Returns at most four disruptions in time order, and prefers those that hit the application."""
        found = self.overlapping(from_ns, to_ns)
        return sorted(sorted(found, key=lambda one: (not one.instances, one.from_ns))[:4], key=lambda one: one.from_ns)

    def lanes(self) -> list[Row]:
        """Returns one lane per instance, in the format of the brokers' lanes in aggregates.json."""
        return [{"instance": n, "spans": self._spans(n)} for n in sorted({instance_on(event["id"]) for event in self.lifecycle})]

    def _spans(self, instance: int) -> list[Row]:
        lifecycle = [event for event in self.lifecycle if instance_on(event["id"]) == instance]
        faults = [fault for fault in self.faults if instance in fault.instances]
        times = {self.t0, self.t1, *(event["t"] for event in lifecycle), *(t for fault in faults for t in (fault.from_ns, fault.to_ns))}
        spans = []
        for begin, end in itertools.pairwise(sorted(t for t in times if self.t0 <= t <= self.t1)):
            runs = [event["event"] for event in lifecycle if event["t"] <= begin][-1:] == ["app.start"]
            kinds = {fault.kind for fault in faults if fault.from_ns <= begin < fault.to_ns}
            partitioned = any(kind.startswith("net.") for kind in kinds)
            state = "down" if not runs else "paused" if "proc.pause" in kinds else "cut" if partitioned else "up"
            spans.append({"from_ns": begin, "to_ns": end, "state": state, "controller": False})
        return spans


def summary(faults: list[Disruption]) -> str:
    """Returns a phrase that counts the faults by kind."""
    nouns = Counter(_noun(fault.kind) for fault in faults if fault.instances)
    parts = [count(many, noun) for noun, many in nouns.most_common()]
    own = [f"{', '.join(parts[:-1])}{' and ' if len(parts) > 1 else ''}{parts[-1]} of the application"] if parts else []
    others = Counter("its services" if fault.of_service else "the cluster" for fault in faults if not fault.instances)
    return ", and ".join(own + [f"{count(many, 'fault')} of {whose}" for whose, many in sorted(others.items())]) or "no fault"


def _noun(kind: str) -> str:
    return NOUNS.get(kind) or FAMILIES.get(kind.partition(".")[0], "resource limit")


def _listed(noun: str, names: list[str]) -> str:
    return f"{noun}{'s' if len(names) > 1 else ''} {' and '.join(sorted(names))}" if names else ""


def _of_exit(event: NemesisEvent) -> Disruption:
    how, instance = exit_words(dict(event)), instance_on(event["id"])
    return Disruption(event["t"], event["t"], f"instance {instance} exited unexpectedly with {how}", "", (instance,))

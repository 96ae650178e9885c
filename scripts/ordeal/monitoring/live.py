"""What is known of a running trial: operations so far, leaders, controller, in-sync replicas, active faults.

Fed from the clients' status lines, the brokers' traces and the nemesis's events; only for people to look at. Nothing
here decides a verdict.
"""

from collections import Counter
from dataclasses import dataclass, field

from ordeal.testbed.app_hosts import with_instance_names
from ordeal.situations.catalog import PREFIXES
from ordeal.terminal import count

RATE_WINDOW_S = 2.0
LEADERS_SHOWN = 4


@dataclass
class Partition:
    leader: int = 0
    epoch: int = -1
    isr: int = 0


@dataclass
class Live:
    replicas: int
    totals: dict = field(default_factory=dict)  # client host -> its last status line
    partitions: dict = field(default_factory=dict)  # (topic, partition) -> Partition
    controller: tuple = (0, -1)  # node, term
    answering: set = field(default_factory=set)  # nodes that a watcher's last question reached
    ready: set = field(default_factory=set)  # brokers that said so, or were seen in the cluster's list
    faults: dict = field(default_factory=dict)  # id -> (words, since)
    counts: Counter = field(default_factory=Counter)  # faults that did not act: missed, superseded
    kinds: Counter = field(default_factory=Counter)  # kind -> how many took hold
    _history: list = field(default_factory=list)  # (seconds, operations) over the last moments

    def client(self, host: str, row: dict) -> None:
        if row.get("event") == "status":
            self.totals[host] = row

    def total(self, key: str) -> int:
        return sum(int(row.get(key) or 0) for row in self.totals.values())

    def rate(self, now: float) -> float:
        """Operations a second over the last moments; `now` is monotonic, as everywhere here."""
        self._history.append((now, self.total("ok") + self.total("reads")))
        while len(self._history) > 2 and now - self._history[0][0] > RATE_WINDOW_S:
            self._history.pop(0)
        (t0, n0), (t1, n1) = self._history[0], self._history[-1]
        return (n1 - n0) / (t1 - t0) if t1 > t0 else 0.0

    def trace(self, row: dict) -> None:
        kind = row.get("k")
        if kind == "controller.active" and row.get("term", -1) >= self.controller[1]:
            self.controller = (row.get("n", 0), row.get("term", -1))
        if kind == "broker.answers":
            self.answering.add(row.get("n", 0))
        elif kind == "broker.silent":
            self.answering.discard(row.get("n", 0))
        if kind == "broker.ready":
            self.ready.add(row.get("n", 0))
        if kind not in ("partition.leader", "partition.isr") or row.get("partition") is None:
            return
        at = self.partitions.setdefault((row.get("topic"), row["partition"]), Partition())
        epoch = row.get("leader_epoch", -1)
        if epoch < at.epoch:
            return  # a deposed leader that still speaks: the higher epoch wins
        at.epoch, at.leader = epoch, row.get("n", 0)
        at.isr = len([part for part in str(row.get("isr", "")).split(",") if part])

    def fault(self, row: dict, now: float) -> None:
        event, key = row.get("event", ""), row.get("id", "")
        if event == "fault.begin" and row.get("verified"):
            self.kinds[row.get("kind", "?")] += 1
            words = row.get("evidence", "") if row.get("kind") == "net.message" else f"{_targets(row)} {row.get('kind', '')}".strip()
            self.faults[key] = (with_instance_names(words), now)
        elif event == "fault.heal":
            self.faults.pop(key, None)
        elif event in ("fault.missed", "fault.failed"):
            self.counts["superseded" if row.get("superseded") else "missed"] += 1
            self.faults.pop(key, None)

    def line(self, now: float) -> str:
        return (f"{self.rate(now):,.0f} ops/s · {self.total('ok'):,} ok · {self.total('info'):,} unknown · "
                f"{self.total('fail'):,} failed")

    def below(self, now: float) -> str:
        faults = ", ".join(f"{words} ({max(0, now - since):.0f} s)" for words, since in self.faults.values()) or "no fault"
        shown = sorted(p for p in self.partitions.items() if not str(p[0][0]).startswith(("__", *PREFIXES)))
        leaders = " · ".join(f"{t}/{p} n{at.leader} e{at.epoch}" for (t, p), at in shown[:LEADERS_SHOWN])
        full = sum(1 for _, at in shown if at.isr >= self.replicas)
        isr = f" · ISR full {full}/{len(shown)}" if shown else ""
        return f"now: {faults} · leaders {leaders or 'none yet'}{isr}"

    def fault_words(self) -> str:
        kinds = ", ".join(f"{n} {kind}" for kind, n in sorted(self.kinds.items()))
        missed, superseded = self.counts["missed"], self.counts["superseded"]
        return (f"{count(self.kinds.total(), 'fault')}" + (f" ({kinds})" if kinds else "") + (f", {missed} did not take effect" if missed else "")
                + (f", {superseded} superseded by other faults" if superseded else ""))


def _targets(row: dict) -> str:
    targets = row.get("targets") or row.get("resolved") or []
    return ",".join(str(t) for t in targets) if isinstance(targets, list) else str(targets)

"""The faults that all situations share. A round is a short sequence of them, which follows the cluster's reactions."""

import contextlib
import itertools
import os
import random
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ordeal.config import catalog, plans
from ordeal.situations.cluster import Cluster
from ordeal.situations.replication.walk import Walk
from ordeal.testbed.nemesis import Nemesis

Fault = dict[str, Any]  # a step of a plan
FAULTS = ("net.delay", "net.loss", "net.partition", "net.simplex", "proc.kill", "proc.pause", "proc.restart")
COMMAND_S = 300
EVICTION_S = 5
RECOVERY_S = 15


def can_delay_links() -> bool:
    return os.access("/dev/net/tun", os.R_OK | os.W_OK)


class TimeIsUp(Exception):
    """Unwinds a round, which heals its faults."""


class Rounds:
    def __init__(self, nemesis: Nemesis, cluster: Cluster, walk: Walk, seed: int, servers: list[int]):
        self._nemesis, self._cluster, self._walk, self._servers = nemesis, cluster, walk, servers
        self._random = random.Random(seed)
        self._ids = itertools.count(1)
        self._victims = itertools.cycle(self._random.sample(cluster.nodes, len(cluster.nodes)))
        self._mixed = plans.parse(catalog.plan_text("mixed").encode(), "mixed").fields["random"]["choose"]

    def slow_links(self) -> None:
        """Replication is slower than elections, and differs from link to link."""
        with self._slow_replication():
            self.wait(3)

    def lossy_links(self) -> None:
        """Packets between the brokers are lost, so that messages on one connection overtake those on another."""
        loss = {"do": "net.loss", "on": _hosts(self._cluster.nodes), "params": {"percent": 8, "listeners": ["replication"]}}
        with self._faults(*[loss] * can_delay_links()):
            self.wait(2.5)

    def broken_links(self) -> None:
        """One link after another stops replicating, but all brokers stay in the ISR."""
        for _ in range(2):
            for one, other in itertools.combinations(self._random.sample(self._cluster.nodes, 3), 2):
                with self._faults(_partition([one], [other], "replication")):
                    self.wait(self._random.uniform(0.2, 0.6))

    def stale_metadata(self) -> None:
        """A broker loses the controller and keeps fetching, while leadership moves between the others."""
        node = next(self._victims)
        with self._slow_replication(fast=node):
            self.wait(0.3)
            with self._absent(node, self._isolation(node, "control")):
                self.wait(2.5)
                self._walk.inspect_metadata(node)
            self.wait(1)

    def slow_metadata(self) -> None:
        """A broker learns of elections and ISR changes later than the others."""
        node = next(self._victims)
        others = [server for server in self._servers if server != node]
        with self._slow_replication(), self._faults(*self._delay(others, [node], self._random.choice((200, 400)), "control")):
            self.wait(2.5)

    def crash(self) -> None:
        """A broker is killed, and rejoins over slow links."""
        self._fail_process("proc.kill", 2)

    def clean_restart(self) -> None:
        """A broker is stopped and started."""
        self._fail_process("proc.restart", 0.3)

    def pause(self) -> None:
        """A broker is paused until it has been replaced."""
        self._fail_process("proc.pause", 0.5)

    def crash_of_all(self) -> None:
        """All brokers are killed while one of them is behind, so that every state must come from disk. They rejoin over slow links."""
        node, nodes = next(self._victims), self._cluster.nodes
        with contextlib.ExitStack() as slowed, contextlib.ExitStack() as behind:
            if len(nodes) > 2:
                behind.enter_context(self._absent(node, self._isolation(node, "control", "replication")))
                self.wait(0.4)
            with self._cluster.failing(), self._faults(_of_processes("proc.kill", _hosts(nodes))):
                behind.close()
                slowed.enter_context(self._slow_replication())
            self._cluster.restarts.update(nodes)
            self.wait(2)

    def successive_failures(self) -> None:
        """A broker returns but cannot catch up, and then another one fails."""
        first, second = next(self._victims), next(self._victims)
        with self._faults(self._isolation(first, "replication")):
            with self._absent(first, self._isolation(first, "control")):
                self.wait(0.7)
            self.wait(0.3)
            with self._absent(second, self._isolation(second, "control")):
                self.wait(1)

    def random_faults(self) -> None:
        """Two faults of the plan `mixed` overlap."""
        choices = self._random.choices(self._mixed, [choice.get("weight", 1) for choice in self._mixed], k=2)
        with self._cluster.failing(), contextlib.ExitStack() as active:
            for choice in choices:
                fault = {key: choice[key] for key in ("do", "on", "params") if key in choice}
                fault = _of_processes(fault["do"], fault["on"]) if fault["do"].startswith("proc.") else fault
                active.enter_context(self._faults(fault | {"seed": self._random.randrange(2**31)}))
                self.wait(self._random.uniform(0.5, 1.5))

    def recover(self) -> None:
        """Waits for full ISRs, and spreads the leaders again. The end of the trial reports a cluster that does not recover."""
        deadline = time.monotonic() + RECOVERY_S * self._cluster.time_scale
        while time.monotonic() < deadline and not self._walk.is_replicated():
            self.wait(0.1)
        self._cluster.elect_preferred()

    def wait(self, seconds: float) -> None:
        if self._cluster.faults_over.wait(seconds * self._cluster.time_scale**0.5):
            raise TimeIsUp

    def _fail_process(self, verb: str, down_s: float) -> None:
        node = next(self._victims)
        with self._slow_replication(slow=node):
            self.wait(0.3)
            with self._absent(node, _of_processes(verb, f"n{node}")):
                self.wait(down_s)
            self._cluster.restarts[node] += verb != "proc.pause"
            self.wait(1.2)

    @contextlib.contextmanager
    def _absent(self, node: int, fault: Fault) -> Iterator[None]:
        """Injects a fault that takes a broker out of the cluster, and waits until it has left the ISRs."""
        with self._cluster.failing(node), self._faults(fault):
            deadline = time.monotonic() + EVICTION_S * self._cluster.time_scale**0.5
            while len(self._cluster.nodes) > 2 and time.monotonic() < deadline and not self._walk.has_evicted(node):
                self.wait(0.1)
            yield

    def _slow_replication(self, fast: int = 0, slow: int = 0) -> contextlib.AbstractContextManager[None]:
        """Delays the links that do not end at `fast`, or only those that end at `slow`, or else two of every three."""
        links = [self._random.sample(pair, 2) for pair in itertools.combinations(self._cluster.nodes, 2)]
        self._random.shuffle(links)
        links = [link for link in links if fast not in link and (not slow or slow in link)]
        delays_ms = itertools.cycle((250, 100) if fast or slow else (250, 100, 0))
        return self._faults(*(one for (a, b), by in zip(links, delays_ms) if by for one in self._delay([a], [b], by, "replication")))

    def _delay(self, senders: list[int], receivers: list[int], by_ms: int, listener: str) -> list[Fault]:
        params = {"by": f"{round(by_ms * self._cluster.time_scale**0.5)}ms", "listeners": [listener]}
        return [{"do": "net.delay", "on": {"from": _hosts(senders), "to": _hosts(receivers)}, "params": params}] * can_delay_links()

    def _isolation(self, node: int, *listeners: str) -> Fault:
        return _partition([node], [server for server in self._servers if server != node], *listeners)

    @contextlib.contextmanager
    def _faults(self, *faults: Mapping[str, Any]) -> Iterator[None]:
        """The nemesis verifies each fault and its heal, and the verdict reports those that failed."""
        self.wait(0)
        begun = {(name := f"s{next(self._ids)}"): self._nemesis.send("fault.begin", id=name, **fault) for fault in faults}
        for pending in begun.values():
            pending.wait(COMMAND_S)
        try:
            yield
        finally:
            for pending in [self._nemesis.send("fault.heal", id=name) for name in begun]:
                pending.wait(COMMAND_S)


# Each round, with the situations that depend on it. Those of links need three brokers.
OF_PROCESSES: dict[Callable[[Rounds], None], tuple[str, ...]] = {
    Rounds.crash: ("compaction-without-replica", "offline-participant"),
    Rounds.clean_restart: (),
    Rounds.pause: (),
    Rounds.crash_of_all: (),
}
OF_LINKS: dict[Callable[[Rounds], None], tuple[str, ...]] = {
    Rounds.slow_links: ("elected-before-truncation", "end-offset-of-new-leader", "election-during-reassignment"),
    Rounds.lossy_links: (),
    Rounds.broken_links: ("unreplicated-tail", "competing-tails"),
    Rounds.stale_metadata: ("missed-epochs",),
    Rounds.slow_metadata: ("joiner-elected",),
    Rounds.successive_failures: ("elected-outside-isr", "below-minimum-isr"),
    Rounds.random_faults: (),
}


def _hosts(nodes: list[int]) -> str:
    return " | ".join(f"n{node}" for node in nodes)


def _of_processes(verb: str, targets: str) -> Fault:
    return {"do": verb, "on": targets, "hold": f"{COMMAND_S}s", "params": {"timeout": f"{COMMAND_S // 2}s"}}


def _partition(these: list[int], those: list[int], *listeners: str) -> Fault:
    return {"do": "net.partition", "on": {"from": _hosts(these), "to": _hosts(those)}, "params": {"shape": "link", "listeners": listeners}}

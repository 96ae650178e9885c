"""The brokers of any target on one machine, for measuring: started, loaded, broken and stopped in the same way.

Every node has a network namespace of its own, and so has the load generator. The nemesis starts and breaks; nothing is
judged. Topics are always made beforehand, by default with three replicas.
"""

import contextlib
import os
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

from ordeal import layout, paths, targets
from ordeal.bench.loads import CLIENT, CONGESTION_CONTROL, Loads
from ordeal.config.spec import cluster_spec
from ordeal.errors import OrdealError
from ordeal.testbed.nemesis import Nemesis, Refused

NODES = 3
TOPIC = "f"  # of the faults: its leaders are what the watcher looks at
FAULT_PARTITIONS = 3
READY_S = 240
FAULT_S = 90  # the longest that a first write after a fault is waited for


class Field(Loads):
    """`with Field(folder, "kafka", "page-cache", settings) as field: field.load("produce", ...)`"""

    load_s = 180

    def __init__(self, folder: Path, target: str, durability: str, settings: dict, options: dict, terminal, security: str = "plaintext", nodes: int = NODES):
        self.folder, self.terminal, self.nodes = folder.resolve(), terminal, nodes
        self.target = targets.find(target)(cluster_spec(target, nodes, durability, settings, options, TOPIC))
        self.target.spec.security = security
        self.target.benchmarked = True
        self.pids: dict[int, int] = {}
        self.first_write_ms = self.ports_ms = 0.0
        self.resources = contextlib.ExitStack()  # closed with the cluster
        self._watched = False

    def __enter__(self) -> "Field":
        self.folder.mkdir(parents=True)
        self.target.make_ready(self.terminal)
        self.target.prepare(self.folder)
        self.nemesis = Nemesis(paths.binary("ordeal-nemesis"), self.folder / "nemesis.log", self.target.client_environment())
        try:
            self.nemesis.call("setup", 60, nodes=self.target.hosts(), clients=[{"id": CLIENT, "ip": layout.client_address(1)}], quorum=self.target.quorum,
                              congestion_control=CONGESTION_CONTROL, faults=str(self.folder / "faults.jsonl"))
            self._start()
        except Refused as refused:
            self.nemesis.close()
            raise OrdealError(f"{self.target.title} did not start: {refused}", f"logs: {paths.shown(self.folder)}") from refused
        except BaseException:
            self.nemesis.close()
            raise
        return self

    def __exit__(self, failed, *_) -> None:
        self.nemesis.close()
        self.target.close()
        self.resources.close()
        if not failed:  # otherwise its logs say why
            shutil.rmtree(self.folder, ignore_errors=True)

    def _start(self) -> None:
        """The load generator is there first and knocks; the clock starts with the order to start the nodes."""
        waiting = self.start_load("ready", "--topic", "ready", "--partitions", 1, "--replication", self.nodes, "--seconds", READY_S)
        began = time.monotonic_ns()
        for pending, node in [(self.nemesis.send("spawn", **self.target.node(self.folder, n)), n) for n in self.target.servers()]:
            self.pids[node] = pending.wait(self.target.start_s + 10)["pid"]
        ready = self.wait_load(*waiting, READY_S)
        self.ports_ms = (ready["ports_ns"] - began) / 1e6
        self.first_write_ms = (ready["acked_ns"] - began) / 1e6

    # ---- load

    def bootstrap(self) -> str:
        return self.target.bootstrap()

    def topic(self, name: str, partitions: int, replication: int = NODES, *options: str) -> None:
        self.load("topic", "--topic", name, "--partitions", partitions, "--replication", replication, "--topic-config", f"min.insync.replicas={min(2, replication)}", *options)

    @contextlib.contextmanager
    def temporary_topic(self, partitions: int, replication: int = NODES) -> Iterator[str]:
        """Yields the name of a new topic, and deletes it so that later loads find the same brokers and free memory."""
        name = f"bench-{self._loads}"
        self.topic(name, partitions, replication, "--topic-config", "file.delete.delay.ms=0")
        yield name
        self.load("delete", "--topic", name)

    def settle(self) -> None:
        """What the last measurement left to be written must not be paid for by the next one."""
        for path in sorted(self.folder.glob("nodes/*/data/*/*.log")):
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as written:
                os.fdatasync(written.fileno())

    def log_mb(self) -> float:
        """What the logs of one node take on its disk, 10^6 bytes: the mean of the nodes."""
        return sum(path.stat().st_blocks * 512 for path in self.folder.glob("nodes/*/data/*/*.log") if path.exists()) / NODES / 1e6

    # ---- faults

    def watch(self) -> None:
        """Makes the topic of the faults, and roles known: our brokers' traces tell them, others are watched."""
        self.topic(TOPIC, FAULT_PARTITIONS)
        words = self.target.watcher(self.folder)
        if words and not self._watched:
            self.nemesis.call("spawn", **words)
        self._watched = True

    def whole(self, timeout_s: float) -> None:
        try:
            self.nemesis.call("converge", timeout_s + 10, timeout_ms=int(timeout_s * 1000))
        except Refused as refused:
            raise OrdealError(f"{self.target.title} did not become fully replicated: {refused}", f"logs: {paths.shown(self.folder)}") from refused

    def plain_leader(self) -> tuple[int, str, bool]:
        """(partition of the topic of the faults, its leader, whether that is the active controller too): one that is not, if there is one, so
        that two elections are not added up."""
        until = time.monotonic() + self.target.converge_s
        while True:  # the view is whole without a topic that nobody has told of yet
            self.whole(self.target.converge_s)
            roles = self.nemesis.call("status")["roles"]
            leaders = {int(name.rsplit("/", 1)[1]): _host(at["leader"]) for name, at in roles["partitions"].items() if name.startswith(TOPIC + "/")}
            if len(leaders) == FAULT_PARTITIONS or time.monotonic() > until:
                break
            time.sleep(0.05)
        known = [(leader == _host(roles["controller"]), partition, leader) for partition, leader in leaders.items() if leader]
        if not known:
            raise OrdealError(f"{TOPIC} has no known leader", f"logs: {paths.shown(self.folder)}")
        controller, partition, leader = min(known)
        return partition, leader, controller

    def failover(self, fault: dict, settle_s: float, meanwhile=None) -> dict:
        """Breaks a leader under a steady writer: milliseconds from the fault to the first acknowledgement of a write sent once it was proven.
        `meanwhile` runs before the heal. Then the time from the heal until every replica is in sync again."""
        partition, node, controller = self.plain_leader()
        self.nemesis.events()
        name, out = self.start_load("probe", "--topic", TOPIC, "--partition", partition, "--size", 100, "--seconds", settle_s + FAULT_S, "--interval-us", 1000)
        time.sleep(settle_s)
        begun = self.nemesis.call("fault.begin", 30, on=node, **fault)
        if not begun.get("verified"):
            raise OrdealError(f"the fault did not take effect: {begun.get('evidence') or begun}")
        self.nemesis.call("signal", id=name, signal="USR1")
        figures = self.wait_load(name, out, FAULT_S + settle_s + 60)
        invoked, proven = self.fault_times(begun["id"])
        after = [acked for sent, acked in figures["acks"] if sent > proven]
        if not after:
            raise OrdealError(f"no write was acknowledged within {FAULT_S} s of the fault", f"logs: {paths.shown(self.folder)}")
        if meanwhile:
            meanwhile()
        healing = time.monotonic()
        self.nemesis.call("fault.heal", self.target.start_s + 30, id=begun["id"])
        self.whole(self.target.start_s)
        return {"failover_ms": (min(after) - invoked) / 1e6, "whole_ms": (time.monotonic() - healing) * 1e3, "controller": controller}


def _host(node) -> str:
    return str(node) if not node or str(node).startswith("n") else f"n{node}"

"""Injects thread.stall. It passes an order to the agents of each target through a file, and reads their records."""

import hashlib
import math
import os
import threading
import time
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from ordeal.arguments import seconds_in
from ordeal.errors import usage
from ordeal.injection.delegate import Fault, Injector, Missed, Superseded
from ordeal.jvm import agent, hosts, records
from ordeal.jvm.hosts import VERB, Kind
from ordeal.tail import Tail
from ordeal.targets.base import Target
from ordeal.terminal import Terminal, count
from ordeal.testbed.nemesis import Nemesis

OPTIONS = "JAVA_TOOL_OPTIONS"  # every JVM reads it, however it is launched
ORDER = "order"
LONGEST_STALL = "20ms"  # a busy scheduler or a collector pauses a thread for this long, and it is far below Kafka's timeouts
ONE_IN = 20  # a loop of a Kafka client acquires about this many locks, so that a selected thread stalls at about one of them
FIRST_STALL_S = 10  # an idle JVM reaches few points
HEAL_S = 3  # an agent reads its order every 20 ms, unless its process is paused or dead
POLL_S = 0.02


@dataclass
class _Effect:
    """What the agents have recorded of one fault."""

    first: records.Stall | None = None
    stalls: Counter[str] = field(default_factory=Counter)  # per host
    points: set[str] = field(default_factory=set)
    stalling: set[Path] = field(default_factory=set)  # the logs of the JVMs that follow its order


class ThreadStalls(Injector):
    verbs = (VERB,)

    def __init__(self, target: Target, terminal: Terminal):
        self._kinds, self._seed = hosts.stalled_kinds(target), target.spec.seed
        self._target, self._jar = target, agent.build(terminal)
        self._directory = Path()
        self._lock = threading.Lock()  # each fault has a thread of its own
        self._orders: dict[str, str] = {}  # the id of the active fault, per host
        self._effects: dict[str, _Effect] = {}
        self._logs: dict[Path, Tail] = {}

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        self._directory = directory.resolve() / records.DIRECTORY

    def environment(self, host: str, given: Mapping[str, str]) -> dict[str, str]:
        if hosts.kind_of(host) not in self._kinds:
            return {}
        directory = self._directory / host
        directory.mkdir(parents=True, exist_ok=True)
        (directory / ORDER).touch()
        others = {**os.environ, **self._target.client_environment(), **given}.get(OPTIONS, "")
        return {OPTIONS: f"{others} {agent.option(self._jar, directory)}".lstrip()}

    def check_application(self) -> None:
        """Call it when the instances are running."""
        if Kind.INSTANCE in self._kinds and not any(hosts.kind_of(log.parent.name) is Kind.INSTANCE for log in self._log_files()):
            hint = f"the application must run in a JVM, and its command must not replace {OPTIONS}"
            raise usage(f"{VERB} cannot affect the application: no instance has loaded Ordeal's Java agent", hint)

    def begin(self, fault: Fault) -> str:
        with self._lock:
            if busy := [host for host in fault.targets if host in self._orders]:
                raise Superseded(f"the threads of {busy[0]} are already being stalled")
            with_jvm = {log.parent.name for log in self._log_files()}.intersection(fault.targets)
            if not with_jvm:
                raise Missed(f"no JVM has loaded the agent on {', '.join(fault.targets)}")
            effect = self._effects[fault.id] = _Effect()
            for host in with_jvm:
                self._orders[host] = fault.id
                self._write_order(host, self._order_of(fault, host))
        self._wait(lambda: effect.first, FIRST_STALL_S)
        if not (first := effect.first):
            self._withdraw(fault)
            raise Missed(f"no thread reached a selected point within {FIRST_STALL_S} s")
        return f"thread {first.thread} of {first.host} stalled at {first.point}"

    def heal(self, fault: Fault) -> str:
        effect = self._effects[fault.id]
        self._withdraw(fault)
        self._wait(lambda: not effect.stalling, HEAL_S)
        with self._lock:
            per_host = ", ".join(f"{host}: {many:,}" for host, many in sorted(effect.stalls.items()))
            text = f"{count(effect.stalls.total(), 'stall')} at {count(len(effect.points), 'point')} ({per_host})"
            if silent := sorted({log.parent.name for log in effect.stalling}):
                text += f"; a JVM of {', '.join(silent)} did not confirm the heal, as happens if it is paused or has exited"
        return text

    def _order_of(self, fault: Fault, host: str) -> str:
        seed = int.from_bytes(hashlib.sha256(f"{self._seed} {fault.id} {host}".encode()).digest()[:8], signed=True)
        longest_ms = math.ceil(1000 * seconds_in(fault.params.get("by", LONGEST_STALL)))
        return f"{fault.id}\t{seed}\t{longest_ms}\t{fault.params.get('one_in', ONE_IN)}"

    def _write_order(self, host: str, order: str) -> None:
        fresh = self._directory / host / f"{ORDER}.new"
        fresh.write_text(order, encoding="utf-8")
        fresh.replace(fresh.with_name(ORDER))

    def _withdraw(self, fault: Fault) -> None:
        with self._lock:
            for host in [host for host, active in self._orders.items() if active == fault.id]:
                self._write_order(host, "")
                del self._orders[host]

    def _log_files(self) -> list[Path]:
        return sorted(self._directory.glob(f"*/{records.LOGS}"))

    def _wait(self, is_done: Callable[[], object], timeout_s: float) -> None:
        deadline = time.monotonic() + timeout_s
        while True:
            with self._lock:
                self._read_logs()
                if is_done() or time.monotonic() > deadline:
                    return
            time.sleep(POLL_S)

    def _read_logs(self) -> None:
        for file in self._log_files():
            for row in self._logs.setdefault(file, Tail(file)).rows():
                effect = self._effects[row["fault"]]
                if stall := records.stall_in(row, file.parent.name):
                    effect.first = effect.first or stall
                    effect.stalls[stall.host] += 1
                    effect.points.add(stall.point)
                elif row["event"] == "begin":
                    effect.stalling.add(file)
                elif row["event"] == "heal":
                    effect.stalling.discard(file)

"""`ordeal bench broker --only scale`: measures what partitions and connections cost three brokers while they are idle."""

import contextlib
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ordeal import targets
from ordeal.bench import full_load
from ordeal.bench.field import NODES, Field
from ordeal.bench.versus import FSYNC, KILL, PAGE
from ordeal.bench.warm_up import ROUNDS_MAX, warm_up
from ordeal.errors import OrdealError
from ordeal.kafka import admin, codec, schema
from ordeal.kafka.client import LATEST
from ordeal.kafka.connection import Connection
from ordeal.terminal import Terminal
from ordeal.testbed import dialer_process

SIZES, QUICK_SIZES, OTHER_SIZES = (1_000, 10_000, 100_000), (200,), (1_000,)
TOPIC_MAX = 10_000  # the partitions of one topic
WRITTEN_MAX = 10_000  # larger clusters stay empty
WRITES, CONNECTIONS = 500, 900
TIMEOUT_S, POLL_S = 600, 0.1
RECORD = {"Records": [{"Value": "x" * 100}]}
COLUMNS = {
    "create_s": "created, until all are served, s",
    "write_alone_ms": "one acks=all write before, median ms",
    "write_beside_ms": "the same beside them, median ms",
    "idle_cpu_percent": "CPU per idle broker, %",
    "resident_mb": "memory per broker, MB",
    "first_write_s": "a first write to each, s",
    "restart_s": "a killed broker, until ready, s",
    "connection_kb": "an idle connection, KB",
    "closed_connection_kb": "left after closing it, KB",
    "contended_elections": "all cores busy: controller elections",
    "contended_step_ms": "all cores busy: longest step, ms",
    "contended_step_cpu_ms": "the CPU time of that step, ms",
}

Led = dict[str, list[int]]  # partitions by topic


class Scale:
    """The measurements of one cluster."""

    def __init__(self, field: Field, dial: admin.Dial, settle_s: float):
        self._field, self._dial, self._settle_s = field, dial, settle_s
        self._brokers = dict(enumerate(admin.endpoints(field.bootstrap()), 1))

    def measure(self, size: int) -> Iterator[tuple[str, float]]:
        busy = self._create({"busy": 1})
        yield "write_alone_ms", self._write_ms(busy)
        yield from self._connections()  # later, they would reuse memory that the creation has freed
        began = time.monotonic()
        idle = self._create_idle(size)
        yield "create_s", time.monotonic() - began
        time.sleep(self._settle_s)
        used = self._field.cpu_seconds()
        time.sleep(self._settle_s)
        yield "idle_cpu_percent", 100 * (self._field.cpu_seconds() - used) / self._settle_s / NODES
        yield "resident_mb", statistics.mean(self._field.resident_mb())
        yield "write_beside_ms", self._write_ms(busy)
        if size <= WRITTEN_MAX:
            began = time.monotonic()
            self._write_each(idle)
            yield "first_write_s", time.monotonic() - began
            time.sleep(self._settle_s)
        yield "restart_s", self._restart_s()

    def measure_contended(self, size: int) -> Iterator[tuple[str, float]]:
        """Creates and writes the partitions while one other program per core uses all the CPU time that it can get."""
        began = time.monotonic_ns()
        with contextlib.ExitStack() as programs:
            for _ in os.sched_getaffinity(0):
                programs.callback(programs.enter_context(subprocess.Popen([sys.executable, "-c", "while True: pass"])).kill)
            self._write_each(self._create_idle(size))
            time.sleep(2 * self._settle_s)
        traces = sorted(self._field.folder.glob("nodes/*/trace.jsonl"))
        assert len(traces) == NODES, f"traces: {traces}"
        seen = full_load.seen({node: full_load.events_of(trace) for node, trace in enumerate(traces, 1)}, began)
        longest = max(seen["loop_stood_still"].values(), key=lambda step: step["ms"])
        yield "contended_elections", seen["controllers_changed"]
        yield "contended_step_ms", longest["ms"]
        yield "contended_step_cpu_ms", longest["processor_ms"]

    def _create_idle(self, size: int) -> dict[int, Led]:
        return self._create({f"idle-{first}": min(TOPIC_MAX, size - first) for first in range(0, size, TOPIC_MAX)})

    def _write_each(self, leaders: dict[int, Led]) -> None:
        for broker, led in leaders.items():
            self._require(_errors(self._call(broker, "Produce", 7, _produce(led))["Responses"], "PartitionResponses"), "a write")

    def _call(self, broker: int, name: str, version: int, request: codec.Values) -> codec.Values:
        return admin.call(self._brokers[broker], name, version, request, TIMEOUT_S, self._dial)

    def _require(self, errors: set[int], what: str) -> None:
        if errors:
            raise OrdealError(f"{self._field.target.title}: {what} failed with error {min(errors)}")

    def _until(self, holds: Callable[..., bool], what: str, *arguments: Any) -> None:
        deadline = time.monotonic() + TIMEOUT_S
        while not holds(*arguments):
            if time.monotonic() > deadline:
                raise OrdealError(f"{self._field.target.title}: timed out after {TIMEOUT_S} s waiting until {what}")
            time.sleep(POLL_S)

    def _create(self, topics: dict[str, int]) -> dict[int, Led]:
        """Returns the partitions of each leader, once it serves them. They are placed explicitly, so that no metadata must be parsed."""
        leaders: dict[int, Led] = {}
        for name, count in topics.items():
            placed = [{"PartitionIndex": p, "BrokerIds": [(p + i) % NODES + 1 for i in range(NODES)]} for p in range(count)]
            topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": placed}
            created = self._call(1, "CreateTopics", 4, {"Topics": [topic], "timeoutMs": 1000 * TIMEOUT_S})["Topics"]
            self._require({one["ErrorCode"] for one in created} - {0}, f"creating {name}")
            for broker in range(1, min(count, NODES) + 1):
                leaders.setdefault(broker, {})[name] = list(range(broker - 1, count, NODES))
        for broker, led in leaders.items():
            for name, partitions in led.items():
                self._until(self._serves, f"broker {broker} serves {name}", broker, name, partitions[-1:])
                self._until(self._serves, f"broker {broker} serves {name}", broker, name, partitions)
        return leaders

    def _serves(self, broker: int, topic: str, partitions: list[int]) -> bool:
        ends = [{"Name": topic, "Partitions": [{"PartitionIndex": number, "Timestamp": LATEST} for number in partitions]}]
        return not _errors(self._call(broker, "ListOffsets", 1, {"ReplicaId": -1, "Topics": ends})["Topics"], "Partitions")

    def _write_ms(self, leaders: dict[int, Led]) -> float:
        ((broker, led),) = leaders.items()
        api, times = schema.find("Produce"), []
        body = codec.encode(api.request, 7, _produce(led))
        with contextlib.closing(Connection(self._dial(self._brokers[broker], TIMEOUT_S))) as link:
            for _ in range(WRITES):
                began = time.monotonic()
                link.send(api, 7, body)
                response = link.receive(TIMEOUT_S)
                times.append(time.monotonic() - began)
                self._require(_errors(response["Responses"], "PartitionResponses"), "a write")
        return 1000 * statistics.median(times)

    def _connections(self) -> Iterator[tuple[str, float]]:
        api, before = schema.find("ApiVersions"), self._field.resident_mb()[0]
        with contextlib.ExitStack() as links:
            for _ in range(CONNECTIONS):
                link = links.enter_context(contextlib.closing(Connection(self._dial(self._brokers[1], TIMEOUT_S))))
                link.send(api, 0, b"")
                link.receive(TIMEOUT_S)
            yield "connection_kb", 1000 * (self._field.resident_mb()[0] - before) / CONNECTIONS
            time.sleep(self._settle_s / 2)
        time.sleep(self._settle_s)
        yield "closed_connection_kb", 1000 * (self._field.resident_mb()[0] - before) / CONNECTIONS

    def _restart_s(self) -> float:
        def serving(broker: int) -> int:
            return len(self._call(broker, "Metadata", 1, {"Topics": []})["Brokers"])

        fault = self._field.nemesis.call("fault.begin", 30, on=f"n{NODES}", **KILL)
        self._until(lambda: serving(1) < NODES, "the killed broker is fenced")
        time.sleep(self._settle_s)
        began = time.monotonic()
        self._field.nemesis.call("fault.heal", TIMEOUT_S, id=fault["id"])
        self._until(lambda: serving(NODES) == NODES, "the restarted broker is ready")
        return time.monotonic() - began


def _produce(led: Led) -> codec.Values:
    topics = [
        {"Name": name, "PartitionData": [{"Index": number, "Records": RECORD} for number in numbers]} for name, numbers in led.items()
    ]
    return {"Acks": -1, "TimeoutMs": 1000 * TIMEOUT_S, "TopicData": topics}


def _errors(topics: list[codec.Values], field: str) -> set[int]:
    return {partition["ErrorCode"] for topic in topics for partition in topic[field]} - {0}


def measure(
    directory: Path, quick: bool, terminal: Terminal, other: str | None = None, options: dict[str, Any] | None = None
) -> list[dict[str, Any]]:
    """`other` is a target to measure as well, with page-cache durability, because that is Kafka's default."""
    runs = [(targets.DEFAULT, FSYNC, size) for size in (QUICK_SIZES if quick else SIZES)]
    runs += [(side, PAGE, size) for size in (QUICK_SIZES if quick else OTHER_SIZES) for side in ((targets.DEFAULT, other) if other else ())]
    rows = []

    @contextlib.contextmanager
    def cluster(target: str, durability: str, size: int) -> Iterator[Scale]:
        ours = target == targets.DEFAULT
        with Field(directory / f"{target}-{durability}-{size}", target, durability, {}, {} if ours else options or {}, terminal) as field:
            terminal.live("scale", f"{field.target.title} · {size:,} partitions")
            warm_up(field, 0 if ours or quick else ROUNDS_MAX)
            with dialer_process.opened(field.nemesis, field.folder) as dialer:
                yield Scale(field, dialer.dial, 0.5 if quick else 4)

    for target, durability, size in runs:
        with cluster(target, durability, size) as scale:
            rows.append({"target": target, "durability": durability, "partitions": size, **dict(scale.measure(size))})
        if durability == FSYNC and size in (WRITTEN_MAX, *QUICK_SIZES):
            with cluster(target, durability, size) as scale:
                rows[-1] |= scale.measure_contended(size)
    return rows


def show(terminal: Terminal, rows: list[dict[str, Any]]) -> None:
    terminal.line()
    for key, title in {"target": "three brokers", "durability": "durability", "partitions": "partitions, with three replicas"}.items():
        terminal.line(f"{title:<40}" + "".join(f"{row[key]:>12}" for row in rows))
    for key, title in COLUMNS.items():
        terminal.line(f"{title:<40}" + "".join(f"{row[key]:>12.2f}" if key in row else f"{'–':>12}" for row in rows))

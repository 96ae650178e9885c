"""`ordeal bench moves`: measures how long reassignment takes, and how a throttled reassignment affects producers.

Three nodes host a topic with two replicas. Each partition moves one replica, in half of the cases its leader, to the third node.
"""

import argparse
import shutil
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from ordeal import targets
from ordeal.balance import execution
from ordeal.balance.cluster import Cluster, Layout, Replicas
from ordeal.bench import ratios
from ordeal.bench.field import Field
from ordeal.bench.readiness import await_calm, prepare_machine
from ordeal.bench.versus import OURS, PAGE, SIZE, Samples
from ordeal.bench.warm_up import ROUNDS_MAX, warm_up
from ordeal.errors import OrdealError
from ordeal.kafka.admin import endpoints
from ordeal.terminal import Terminal
from ordeal.testbed import dialer_process

TOPIC, PARTITIONS, REPLICAS = "moved", 12, 2
FILL_SIZE = 16 * SIZE
POLL_S, TIMEOUT_S = 0.25, 1800
PROBE_RATE, LOAD_RATE, LOAD_LINGER_MS = 100, 5000, 50  # records per second
WARM_S = 2  # a load generator has connected by then


@dataclass(frozen=True)
class Plan:
    rounds: int = 3
    megabytes: int = 10_000
    throttle: int = 20_000_000  # bytes per second, to and from each broker
    window_s: float = 20
    warm_up_rounds: int = ROUNDS_MAX  # at most


QUICK = Plan(rounds=1, megabytes=300, throttle=2_000_000, window_s=2, warm_up_rounds=0)


def one_replica_each(layout: Layout) -> Replicas:
    moves = {}
    for (topic, number), brokers in layout.replicas.items():
        if topic == TOPIC:
            (newcomer,) = set(layout.racks) - set(brokers)
            moves[topic, number] = [newcomer if place == number % REPLICAS else broker for place, broker in enumerate(brokers)]
    return moves


class Round:
    """One round of measurements of one broker, on a new cluster."""

    def __init__(self, field: Field, admin: Cluster, target: str, plan: Plan, samples: Samples):
        self.field, self.admin, self.target, self.plan, self.samples = field, admin, target, plan, samples

    def fill(self) -> None:
        self.field.load("topic", "--topic", TOPIC, "--partitions", PARTITIONS, "--replication", REPLICAS)
        self._writing(lambda: self._until(lambda: self._stored_mb() >= self.plan.megabytes, "the topic is full"), "--size", FILL_SIZE)
        self.field.settle()

    def at_rest(self) -> None:
        single = ("--size", SIZE, "--rate", 10 * PROBE_RATE, "--linger-ms", 0, "--seconds", self.plan.window_s / 2)  # for a JVM
        self.field.load("latency", "--topic", TOPIC, "--partitions", PARTITIONS, *single)
        await_calm(self.field.folder, self.plan.window_s)
        self._latency("rest")

    def throttled(self) -> None:
        layout = self.admin.layout()
        moves = one_replica_each(layout)
        execution.name_throttled(self.admin, layout, moves)
        execution.limit_rates(self.admin, self.plan.throttle)
        prepare_machine(round(self.plan.throttle * len(layout.racks) * 2 * self.plan.window_s / 1e6))
        self.admin.move(moves)
        began, before = time.monotonic(), self._stored_mb()
        self._latency("throttled")
        self.samples.add("throttled.rate", self.target, (self._stored_mb() - before) * REPLICAS / (time.monotonic() - began))
        if self.admin.moving().keys() != moves.keys():
            raise OrdealError(f"{self.field.target.title} completed a throttled reassignment before its latencies were measured")
        self.admin.move(dict.fromkeys(moves))
        execution.lift_throttle(self.admin, moves)
        self._until(
            lambda: all(len(self.admin.layout().replicas[partition]) == REPLICAS for partition in moves), "the reassignments are cancelled"
        )
        self.field.settle()

    def unthrottled(self) -> None:
        layout = self.admin.layout()
        moves, sizes = one_replica_each(layout), self.admin.sizes(TOPIC)
        megabytes = sum(sizes[partition[1], layout.leaders[partition]] for partition in moves) / 1e6

        def move() -> None:
            time.sleep(WARM_S)
            began, used = time.monotonic(), self.field.cpu_seconds()
            self.admin.move(moves)
            self._until(lambda: not self.admin.moving(), "the reassignments are complete")
            self.samples.add("move", self.target, (time.monotonic() - began) * self.plan.megabytes / megabytes)
            self.samples.add("cpu", self.target, (self.field.cpu_seconds() - used) * 1000 / megabytes)

        prepare_machine(self.plan.megabytes)
        self._writing(move, "--size", SIZE, "--rate", LOAD_RATE, "--linger-ms", LOAD_LINGER_MS)
        execution.settled(self.admin, moves)

    def _stored_mb(self) -> float:
        """Returns the size of the topic in MB, divided by its replication factor."""
        return sum(self.admin.sizes(TOPIC).values()) / REPLICAS / 1e6

    def _until(self, holds: Callable[[], bool], what: str) -> None:
        until = time.monotonic() + TIMEOUT_S
        while not holds():
            if time.monotonic() > until:
                raise OrdealError(f"{self.field.target.title}: timed out after {TIMEOUT_S} s waiting until {what}")
            time.sleep(POLL_S)

    def _writing(self, meanwhile: Callable[[], None], *arguments: str | int) -> None:
        load = ("--topic", TOPIC, "--partitions", PARTITIONS, "--seconds", 2 * TIMEOUT_S, "--property", "enable.idempotence=true")
        name, out = self.field.start_load("produce", *load, *arguments)
        meanwhile()
        self.field.nemesis.call("signal", id=name, signal="TERM")
        self.samples.check_acks("move", self.target, self.field.wait_load(name, out, self.field.load_s))

    def _latency(self, when: str) -> None:
        load = ("--size", SIZE, "--rate", PROBE_RATE, "--linger-ms", 0, "--seconds", self.plan.window_s)
        done = self.field.load("latency", "--topic", TOPIC, "--partitions", PARTITIONS, *load)
        if done["errors"] or not done["acked"]:
            self.samples.remark(f"{when}.p99", f"{self.target}: {done['errors']:,} errors, {done['acked']:,} records acknowledged")
        for quantile in ("p50", "p99") if done["acked"] else ():
            self.samples.add(f"{when}.{quantile}", self.target, done["ack_us"][quantile] / 1e3)


def measure(directory: Path, arguments: argparse.Namespace, terminal: Terminal) -> dict[str, Any]:
    plan = QUICK if arguments.quick else Plan()
    plan = replace(plan, rounds=arguments.rounds or plan.rounds)
    needed, free = (REPLICAS + 2) * plan.megabytes * 10**6, shutil.disk_usage(directory).free
    if free < needed:
        raise OrdealError(
            f"{directory.parent} has {free / 1e9:.0f} GB free, and {needed / 1e9:.0f} are needed", "free some disk space, or use --quick"
        )
    samples, titles = Samples(), {}
    versions: dict[str, str] = {}
    for number in range(plan.rounds):
        for target, options in ((arguments.target, targets.options_of(arguments.target, arguments)), (OURS, {})):
            with Field(directory / f"{number}-{target}", target, PAGE, {}, options, terminal) as field:
                titles[target] = field.target.title
                versions |= field.target.versions()
                terminal.live("moves", f"round {number + 1}/{plan.rounds} · {target} · warm-up")
                warm_up(field, plan.warm_up_rounds)
                with dialer_process.opened(field.nemesis, field.folder) as dialer:
                    current = Round(field, Cluster(endpoints(field.bootstrap()), dialer.dial), target, plan, samples)
                    for step in (current.fill, current.at_rest, current.throttled, current.unthrottled):
                        terminal.live("moves", f"round {number + 1}/{plan.rounds} · {target} · {step.__name__.replace('_', ' ')}")
                        step()
    rows = _rows(samples, plan, arguments.target)
    return {"ours": OURS, "theirs": arguments.target, "titles": titles, **asdict(plan), "rows": rows, "versions": versions}


def _rows(samples: Samples, plan: Plan, theirs: str) -> list[dict[str, Any]]:
    throttle = f"a throttle of {plan.throttle / 1e6:g} MB/s per broker"
    described = (
        ("move", f"moving {plan.megabytes / 1000:g} GB while {LOAD_RATE:,} records per second are written", "s", ratios.LESS),
        ("cpu", "broker CPU time for that reassignment", "s/GB", ratios.LESS),
        ("throttled.rate", f"copied by all brokers under {throttle}", "MB/s", ratios.MORE),
        ("throttled.p50", "p50 produce latency during it", "ms", ratios.LESS),
        ("throttled.p99", "p99 produce latency during it", "ms", ratios.LESS),
        ("rest.p50", "p50 produce latency without a reassignment", "ms", ratios.LESS),
        ("rest.p99", "p99 produce latency without a reassignment", "ms", ratios.LESS),
    )
    rows = [
        ratios.row(key, "moves", title, unit, better, samples.of(key, OURS), samples.of(key, theirs), samples.remarks.get(key, ()))
        for key, title, unit, better in described
    ]
    return [row | {"shown": ratios.shown(row)} for row in rows]


def show(terminal: Terminal, measurements: dict[str, Any]) -> None:
    heading = f"median of {measurements['rounds']} alternating rounds"
    terminal.line(f"\n{heading:<70}{'ours':>9}{measurements['titles'][measurements['theirs']]:>21}{'factor':>9}")
    for row in measurements["rows"]:
        shown = row["shown"]
        terminal.line(f"  {row['title'] + ', ' + row['unit']:<68}{shown['ours']:>9}{shown['theirs']:>21}{shown['times']:>9}")
        for remark in row["remarks"]:
            terminal.line(f"      {remark}")

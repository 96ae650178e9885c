"""`ordeal bench broker --only threads`: what a broker could gain from a second request thread.

Two brokers that divide the partitions share nothing, so their throughput over that of one is an upper bound for the gain. With
librdkafka it also includes a gain of the client, which has one thread per broker.
"""

import contextlib
import statistics
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal.bench import ratios
from ordeal.bench.field import Field
from ordeal.bench.loads import cpu_seconds
from ordeal.bench.readiness import prepare_machine
from ordeal.bench.versus import MB_MAX, OURS, PAGE
from ordeal.terminal import Terminal

PARTITIONS, ROUNDS, SECONDS = 12, 3, 1.5


@dataclass(frozen=True)
class Load:
    title: str
    size: int
    options: tuple[str, ...] = ()
    security: str = "plaintext"
    fetched: bool = True


LOADS = (
    Load("100-byte records, librdkafka", 100),
    Load(
        "100-byte records, librdkafka, one per request",
        100,
        ("--linger-ms=0", "--property=batch.num.messages=1", "--property=queue.buffering.max.messages=1000"),
        fetched=False,
    ),
    Load("100-byte records, prebuilt, one per request", 100, ("--prebuilt", "--batch-bytes=100"), fetched=False),
    Load("TLS, librdkafka", 1024, security="ssl"),
    Load("TLS, prebuilt", 1024, ("--prebuilt",), security="ssl"),
)
Measurements = dict[str, Any]


def _run(field: Field, command: str, topic: str, load: Load) -> dict[str, float]:
    """Returns the throughput, and the cores that the first broker's request thread, all brokers and the client used for it."""
    thread, brokers = cpu_seconds(field.pids[1], main_thread_only=True), field.cpu_seconds()
    done = field.checked_load(
        command, "--topic", topic, "--partitions", PARTITIONS, "--size", load.size, "--seconds", SECONDS, "--mb-max", MB_MAX, *load.options
    )
    busy_s = done.get("acked", done["records"]) / done["records_per_s"]  # a producer also writes before its timed window
    return {
        "records_per_s": done["records_per_s"],
        "request_thread_cpus": (cpu_seconds(field.pids[1], main_thread_only=True) - thread) / busy_s,
        "broker_cpus": (field.cpu_seconds() - brokers) / busy_s,
        "client_cpus": done["cpu_s"] / done["seconds"],
    }


def measure(directory: Path, quick: bool, terminal: Terminal) -> list[Measurements]:
    rounds: dict[str, dict[int, list[dict[str, float]]]] = {}
    for index, load in enumerate(LOADS):
        with contextlib.ExitStack() as stack:
            fields = [
                stack.enter_context(Field(directory / f"{index}-{n}", OURS, PAGE, {}, {}, terminal, load.security, n)) for n in (1, 2)
            ]
            for field in fields * (1 if quick else ROUNDS):
                terminal.live("threads", load.title)
                with field.temporary_topic(PARTITIONS, replication=1) as topic:
                    if load.fetched and not quick:  # the other loads write little
                        prepare_machine(2 * MB_MAX)
                    for command in ("produce", "fetch") if load.fetched else ("produce",):
                        rounds.setdefault(f"{command}, {load.title}", {}).setdefault(field.nodes, []).append(
                            _run(field, command, topic, load)
                        )
    return [_row(title, by_nodes[1], by_nodes[2]) for title, by_nodes in rounds.items()]


def _row(title: str, one: list[dict[str, float]], two: list[dict[str, float]]) -> Measurements:
    gains = [after["records_per_s"] / before["records_per_s"] for before, after in zip(one, two, strict=True)]
    return {"title": title, "gain": ratios.spread(gains)} | {key: statistics.median(each[key] for each in one) for key in one[0]}


def show(terminal: Terminal, rows: list[Measurements]) -> None:
    terminal.line(
        f"\n{'one broker; cores used':<56}{'records/s':>11}{'request thread':>16}{'broker':>8}{'client':>8}  two brokers over one"
    )
    for row in rows:
        median, low, high = (ratios.cut(row["gain"][key]) for key in ("median", "min", "max"))
        cores = f"{row['request_thread_cpus']:>16.2f}{row['broker_cpus']:>8.2f}{row['client_cpus']:>8.2f}"
        terminal.line(f"{row['title']:<56}{row['records_per_s']:>11,.0f}{cores}  {median} ({low} to {high})")

"""`ordeal bench tls`: the throughput and CPU cost of two brokers when clients and replicas use TLS."""

import argparse
import contextlib
import statistics
from pathlib import Path
from typing import Any

from ordeal import targets
from ordeal.bench.field import Field
from ordeal.bench.readiness import prepare_machine
from ordeal.bench.versus import EQUAL, MB_MAX, OURS, PAGE, SIZE
from ordeal.bench.warm_up import PARTITIONS, ROUNDS_MAX, warm_up
from ordeal.terminal import Terminal

ROWS = {
    "produce_mb_per_s": "produce, MB/s",
    "produce_cpu_s_per_gb": "produce, broker CPU s per GB",
    "fetch_mb_per_s": "fetch, MB/s",
    "fetch_cpu_s_per_gb": "fetch, broker CPU s per GB",
}


def _round(cluster: Field, quick: bool) -> dict[str, float]:
    found = {}
    with cluster.temporary_topic(PARTITIONS) as topic:
        prepare_machine(100 if quick else 5 * MB_MAX)
        where = ("--topic", topic, "--partitions", PARTITIONS, "--seconds", 1 if quick else 4)
        for load, options in (("produce", ("--size", SIZE, "--mb-max", MB_MAX)), ("fetch", ())):
            cluster.settle()
            before = cluster.cpu_seconds()
            done = cluster.checked_load(load, *where, *options)
            found[f"{load}_mb_per_s"] = done["mb_per_s"]
            records = done["acked" if load == "produce" else "records"]  # a producer also writes before its timed window
            found[f"{load}_cpu_s_per_gb"] = (cluster.cpu_seconds() - before) / (records * SIZE / 1e9)
    return found


def measure(folder: Path, arguments: argparse.Namespace, terminal: Terminal) -> dict[str, Any]:
    """Returns the rounds of each broker. Each cluster is warmed up once, and the load alternates between them."""
    options = {arguments.target: targets.options_of(arguments.target, arguments), OURS: {}}
    rounds: dict[str, list[dict[str, float]]] = {side: [] for side in options}
    with contextlib.ExitStack() as stack:
        clusters = {}
        for side in options:
            terminal.live("tls", f"warm-up · {side}")
            clusters[side] = stack.enter_context(Field(folder / side, side, PAGE, EQUAL, options[side], terminal, security="ssl"))
            warm_up(clusters[side], 0 if arguments.quick else ROUNDS_MAX)
        for number in range(arguments.rounds or (1 if arguments.quick else 3)):
            for side, cluster in clusters.items():
                terminal.live("tls", f"round {number + 1} · {side}")
                rounds[side].append(_round(cluster, arguments.quick))
    return {"rounds": rounds, "warm": not arguments.quick}


def show(terminal: Terminal, measurements: dict[str, Any]) -> None:
    sides = measurements["rounds"]
    terminal.line(f"\n{'with TLS, median':<32}" + "".join(f"{side:>10}" for side in sides) + f"{'ratio':>10}")
    for key, title in ROWS.items():
        theirs, ours = (statistics.median(one[key] for one in rounds) for rounds in sides.values())
        terminal.line(f"{title:<32}{theirs:>10.1f}{ours:>10.1f}{ours / theirs:>10.2f}")

"""`ordeal bench tls`: the throughput and CPU cost of two brokers when clients and replicas use TLS."""

import argparse
import statistics
from pathlib import Path
from typing import Any

from ordeal import targets
from ordeal.bench.field import Field
from ordeal.bench.readiness import prepare_machine
from ordeal.bench.versus import EQUAL, MB_MAX, OURS, PAGE, SIZE
from ordeal.bench.warm_up import PARTITIONS, ROUNDS_MAX, warm_up
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

AIMS = {"produce_mb_per_s": 1.8}
ROWS = {
    "produce_mb_per_s": "produce, MB/s",
    "produce_cpu_s_per_gb": "produce, broker CPU s per GB",
    "fetch_mb_per_s": "fetch, MB/s",
    "fetch_cpu_s_per_gb": "fetch, broker CPU s per GB",
}


def _round(cluster: Field, quick: bool) -> dict[str, float]:
    warm_up(cluster, 0 if quick else ROUNDS_MAX)
    cluster.topic("tls", PARTITIONS)
    prepare_machine(100 if quick else 5 * MB_MAX)
    where = ("--topic", "tls", "--partitions", PARTITIONS, "--seconds", 1 if quick else 4)
    found = {}
    for load, options in (("produce", ("--size", SIZE, "--mb-max", MB_MAX)), ("fetch", ())):
        cluster.settle()
        before = cluster.cpu_seconds()
        done = cluster.load(load, *where, *options)
        if done["errors"] or not done["records"]:
            raise OrdealError(f"{cluster.target.title}: {load} had {done['errors']} errors and {done['records']} records")
        found[f"{load}_mb_per_s"] = done["mb_per_s"]
        records = done["acked" if load == "produce" else "records"]  # a producer also writes before its timed window
        found[f"{load}_cpu_s_per_gb"] = (cluster.cpu_seconds() - before) / (records * SIZE / 1e9)
    return found


def measure(folder: Path, arguments: argparse.Namespace, terminal: Terminal) -> dict[str, Any]:
    """Returns the rounds of each broker. The brokers alternate."""
    options = {arguments.target: targets.options_of(arguments.target, arguments), OURS: {}}
    rounds: dict[str, list[dict[str, float]]] = {side: [] for side in options}
    for number in range(arguments.rounds or (1 if arguments.quick else 3)):
        for side in options:
            terminal.live("tls", f"round {number + 1} · {side}")
            with Field(folder / f"{number}-{side}", side, PAGE, EQUAL, options[side], terminal, security="ssl") as cluster:
                rounds[side].append(_round(cluster, arguments.quick))
    return {"rounds": rounds, "warm": not arguments.quick}


def show(terminal: Terminal, measurements: dict[str, Any]) -> None:
    sides, aims = measurements["rounds"], AIMS if measurements["warm"] else {}
    terminal.line(f"\n{'with TLS, median':<32}" + "".join(f"{side:>10}" for side in sides) + f"{'ratio':>10}")
    for key, title in ROWS.items():
        theirs, ours = (statistics.median(one[key] for one in rounds) for rounds in sides.values())
        aim = f"  aim {AIMS[key]:g}: {'holds' if ours >= AIMS[key] * theirs else 'falls short'}" if key in aims else ""
        terminal.line(f"{title:<32}{theirs:>10.1f}{ours:>10.1f}{ours / theirs:>10.2f}{aim}")

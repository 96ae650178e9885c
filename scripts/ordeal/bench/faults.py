"""Measures what the disk and link facilities cost while no fault is active, and how exact an injected delay is."""

import shutil
from pathlib import Path
from typing import Any

from ordeal.bench import ratios
from ordeal.bench.cluster import Cluster
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

DELAY_MS = 10
DELAY = {"do": "net.delay", "on": {"from": "c1", "to": "n1"}, "params": {"by": f"{DELAY_MS}ms"}}
# The fault that each cluster is prepared for.
VARIANTS: dict[str, list[dict[str, Any]]] = {
    "plain": [],
    "links": [DELAY],
    "mount": [{"do": "node.power_cut", "on": "n1"}],
    "fuse": [{"do": "disk.eio", "on": "n1"}],
}
TITLES = {
    "plain": "no facility",
    "links": "link after a healed fault",
    "mount": "data on its own mount",
    "fuse": "file operations intercepted",
}
TOPIC = ("--topic", "t", "--partitions", 1, "--acks", 1)


def measure(directory: Path, preset: str, quick: bool, terminal: Terminal) -> dict[str, Any]:
    """Alternates the variants, each on a new broker with page-cache durability."""
    rounds, seconds = (1, 1) if quick else (5, 2)
    samples: dict[str, list[dict[str, float]]] = {name: [] for name in VARIANTS}
    for number in range(rounds):
        for name in VARIANTS:
            terminal.live("bench", f"round {number + 1} of {rounds}: {name}")
            samples[name].append(_sample(directory / name, name, preset, seconds))
    return {name: {key: ratios.spread([one[key] for one in some]) for key in some[0]} for name, some in samples.items()}


def _sample(directory: Path, name: str, preset: str, seconds: int) -> dict[str, float]:
    setup = {"plan": {"steps": VARIANTS[name]}, "machines": {"n1": {"data": str(directory.resolve() / "node-1" / "data")}}}
    with Cluster(directory, 1, False, preset, setup=setup) as cluster:
        cluster.topic("t", 1, 1)
        found = {"added_ms": _added_delay_ms(cluster, seconds)} if name == "links" else {}
        found["round_trip_ms"] = _round_trip_ms(cluster, seconds)
        cluster.load("produce", *TOPIC, "--seconds", 0.5)  # the warm-up
        found["mb_per_s"] = cluster.load("produce", *TOPIC, "--seconds", seconds)["mb_per_s"]
    shutil.rmtree(directory)
    return found


def _round_trip_ms(cluster: Cluster, seconds: int) -> float:
    """The rate is so low that a request does not wait for the previous one."""
    found = cluster.load("latency", *TOPIC, "--size", 100, "--seconds", seconds, "--rate", 40, "--linger-ms", 0)
    return float(found["ack_us"]["p50"]) / 1000


def _added_delay_ms(cluster: Cluster, seconds: int) -> float:
    before = _round_trip_ms(cluster, seconds)
    fault = cluster.nemesis.call("fault.begin", 30, **DELAY)
    if not fault.get("verified"):
        raise OrdealError(f"the delay did not take effect: {fault.get('evidence')}")
    delayed = _round_trip_ms(cluster, seconds)
    cluster.nemesis.call("fault.heal", 30, id=fault["id"])
    return delayed - before


def show(terminal: Terminal, found: dict[str, Any]) -> None:
    for name, title in TITLES.items():
        rate, round_trip = found[name]["mb_per_s"], found[name]["round_trip_ms"]["median"]
        share = ratios.cut(rate["median"] / found["plain"]["mb_per_s"]["median"])
        terminal.line(
            f"  {title:<28} {rate['median']:>5.0f} MB/s ({rate['min']:.0f} to {rate['max']:.0f})  {share}x  round trip {round_trip:.2f} ms"
        )
    terminal.line(f"  a delay of {DELAY_MS} ms adds {found['links']['added_ms']['median']:.2f} ms at the median")

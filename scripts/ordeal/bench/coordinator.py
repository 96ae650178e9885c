"""`ordeal bench coordinator`: a million committed offsets change hands.

All groups share one partition of __consumer_offsets, so one broker coordinates them all. It is killed; the clock starts when the
controller has committed its successor, and stops at the first right answer to an OffsetFetch. Afterwards the whole cluster is killed and
started on its disks: nobody has anything in memory then, and whoever is elected makes its state of the view it kept and the log since.
"""

import json
import time
from pathlib import Path

from ordeal import paths
from ordeal.bench.cluster import Cluster, median
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

TOPIC, PARTITIONS = "in", 200
GROUPS, GROUPS_QUICK = 5000, 500
TAKEOVERS, TAKEOVERS_QUICK = 5, 2
SETTINGS = {"offsets.topic.num.partitions": 1}
OFFSETS_TOPIC = "__consumer_offsets"
KILL = {"do": "proc.kill"}
SETTLE_S, SERVED_S = 1, 60
QUIET_S = 120  # the longest that brokers may be busy after the last commit


def measure(folder: Path, preset: str, quick: bool, terminal: Terminal) -> dict:
    groups, takeovers = (GROUPS_QUICK, TAKEOVERS_QUICK) if quick else (GROUPS, TAKEOVERS)
    figures = {"groups": groups, "offsets": groups * PARTITIONS, "takeovers": []}
    with Cluster(folder / "cluster", 3, True, preset, SETTINGS) as cluster:
        cluster.topic(TOPIC, PARTITIONS, 1)
        cluster.load("offsets", *_about(), "--groups", 1)  # makes the topic that keeps them
        before = cluster.resident_mb()
        terminal.live("coordinator", f"{figures['offsets']:,} offsets are committed")
        figures["committed_per_s"] = figures["offsets"] / cluster.load("offsets", *_about(), "--groups", groups)["seconds"]
        _quiet(cluster)
        figures["memory_mb"] = {"before": max(before), "after": max(cluster.resident_mb()), "log": _log_mb(cluster)}
        for i in range(takeovers):
            terminal.live("coordinator", f"takeover {i + 1}/{takeovers}")
            figures["takeovers"].append(_takeover(cluster))
    terminal.live("coordinator", "restarting the cluster from its disks")
    for path in (folder / "cluster").glob("load-*"):  # processes append to them
        path.unlink()
    began = time.monotonic_ns()
    with Cluster(folder / "cluster", 3, True, preset, SETTINGS) as cluster:
        figures["cold"] = _cold(cluster, began)
    return figures


def _about() -> tuple:
    return ("--topic", TOPIC, "--partitions", PARTITIONS)


def _quiet(cluster: Cluster) -> None:
    """Until followers have replayed what was committed: nobody uses the processor any more."""
    until = time.monotonic() + QUIET_S
    while time.monotonic() < until:
        before = cluster.cpu_seconds()
        time.sleep(SETTLE_S)
        if cluster.cpu_seconds() - before < 0.1 * SETTLE_S:
            return
    raise OrdealError(f"the brokers were still busy {QUIET_S} s after the last commit", f"logs: {paths.shown(cluster.folder)}")


def _log_mb(cluster: Cluster) -> float:
    return max(sum(path.stat().st_size for path in (cluster.folder / f"node-{n}" / "data").glob(f"{OFFSETS_TOPIC}-0/*.log")) for n in cluster.pids) / 1e6


def _takeover(cluster: Cluster) -> dict:
    """The broker that is killed is back and has everything again when this returns."""
    coordinator = str(cluster.nemesis.call("status")["roles"]["partitions"][f"{OFFSETS_TOPIC}/0"]["leader"])
    victim = int(coordinator.removeprefix("n"))
    waiting = cluster.start_load("coordinator", *_about(), "--seconds", SETTLE_S + SERVED_S)
    time.sleep(SETTLE_S)
    killed = time.monotonic_ns()
    begun = cluster.nemesis.call("fault.begin", 30, on=f"n{victim}", **KILL)
    if not begun.get("verified"):
        raise OrdealError(f"the fault did not take effect: {begun.get('evidence') or begun}")
    cluster.nemesis.call("signal", id=waiting[0], signal="USR1")
    seen = cluster.wait_load(*waiting, SERVED_S + 30)
    _all_right(cluster, seen)
    after = [(since, broker + 1) for broker, since in seen["served"] if since > killed and broker + 1 != victim]
    if not after:
        raise OrdealError(f"no broker served the offsets within {SERVED_S} s of the kill", f"logs: {paths.shown(cluster.folder)}")
    served, successor = min(after)
    elected = min(e["t"] for e in _events(cluster, "controller.partition") if e["t"] > killed and e["leader"] == successor)
    loaded = next(e for e in _events(cluster, "coord.loaded", successor) if e["t"] > killed)
    cluster.nemesis.call("fault.heal", 60, id=begun["id"])
    cluster.nemesis.call("converge", 70, timeout_ms=60_000)
    cluster.pids[victim] = cluster.nemesis.call("status")["processes"][f"n{victim}"]["pid"]
    _quiet(cluster)
    return {"from_kill_ms": (served - killed) / 1e6, "from_election_ms": (served - elected) / 1e6, "replayed": loaded["records"], "load_ms": loaded["ms"]}


def _cold(cluster: Cluster, began: int) -> dict:
    until = time.monotonic() + SERVED_S
    while not (loaded := [e for e in _events(cluster, "coord.loaded") if e["t"] > began]):
        if time.monotonic() > until:
            raise OrdealError(f"no broker had loaded the offsets {SERVED_S} s after the restart", f"logs: {paths.shown(cluster.folder)}")
        time.sleep(0.1)
    _all_right(cluster, cluster.load("coordinator", *_about(), "--seconds", SETTLE_S))
    return {"replayed": loaded[0]["records"], "load_ms": loaded[0]["ms"], "from_start_ms": (loaded[0]["t"] - began) / 1e6}


def _all_right(cluster: Cluster, seen: dict) -> None:
    if seen["wrong"] or not seen["served"]:
        raise OrdealError(f"{seen['wrong']} responses had an offset other than the committed one" if seen["wrong"] else "no broker serves the offsets",
                          f"logs: {paths.shown(cluster.folder)}")


def _events(cluster: Cluster, kind: str, node: int | None = None) -> list[dict]:
    """Of the partition that keeps the offsets, from the brokers' traces."""
    found = []
    for n in [node] if node else cluster.pids:
        for line in (cluster.folder / f"node-{n}" / "trace.jsonl").read_text().splitlines():
            if f'"{kind}"' in line and OFFSETS_TOPIC in line and line.endswith("}"):
                event = json.loads(line)
                if event["k"] == kind and event.get("topic") == OFFSETS_TOPIC:
                    found.append(event)
    return sorted(found, key=lambda e: e["t"])


def show(terminal: Terminal, figures: dict) -> None:
    taken, memory, cold = figures["takeovers"], figures["memory_mb"], figures["cold"]
    elected = [t["from_election_ms"] for t in taken]
    terminal.line(f"\n{figures['offsets']:,} offsets of {figures['groups']:,} groups, one coordinator; committed at {figures['committed_per_s']:,.0f}/s")
    terminal.line(f"from election to the first correct OffsetFetch      median {median(elected):.0f} ms, {min(elected):.0f} to {max(elected):.0f} ms")
    terminal.line(f"from the coordinator's kill to that response        median {median([t['from_kill_ms'] for t in taken]):.0f} ms")
    terminal.line(f"records that the successor still had to replay      at most {max(t['replayed'] for t in taken):,}")
    terminal.line(f"all brokers killed and started on their disks       served {cold['from_start_ms']:,.0f} ms after the start; "
                  f"{cold['replayed']:,} records of the log were left to replay at the election: {cold['load_ms']:,} ms")
    each = (memory["after"] - memory["before"]) * 1e6 / figures["offsets"]
    terminal.line(f"memory of a broker                                  {memory['before']:.0f} MB before, {memory['after']:.0f} MB after: {each:.0f} bytes per offset; their log has {memory['log']:.0f} MB")

"""The "full load" section of `ordeal bench broker`: tests whether leadership is stable while a client writes as fast as it can.

No fault is injected, so every leader change is spurious. The brokers' traces record each change, and each step that blocked a broker's
run queue for long. Two other programs provide a baseline. One detects pauses of the machine itself, and the other measures the
throughput between a socket and the page cache.
"""

import json
import shutil
import signal
import subprocess
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.bench.cluster import Cluster
from ordeal.bench.readiness import prepare_machine
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

TOPIC, NODES, PARTITIONS, SIZE = "load", 3, 12, 1024
MB_MAX, MB_MAX_QUICK = 1000, 250
WINDOW_S = 8  # the maximum duration of one load, after its warm-up
TOGETHER_NS = 100_000_000  # changes within the same 100 ms count as one
QUIET_S = 60  # how long followers may take to copy what acks=1 did not wait for
MACHINE_PAUSED_MS = 100  # a load during which the machine paused this long is discarded
STEP_NAMED_MS, STEP_TOO_LONG_MS = 20, 100  # the minimum step durations that are traced, and that are reported
KINDS = (
    "controller.active",
    "controller.resigned",
    "controller.suspects",
    "controller.partition",
    "broker.fenced",
    "loop.busy",
    "trace.dropped",
)
SAMPLE_S, IDLE_CPU_S = 0.5, 0.1  # the brokers are idle if they use less CPU time in one sample


def measure(directory: Path, preset: str, quick: bool, rounds: int, terminal: Terminal) -> dict[str, Any]:
    megabytes = MB_MAX_QUICK if quick else MB_MAX
    terminal.live("full load", "measuring the baseline")
    directory.mkdir(parents=True)
    prepare_machine(2 * megabytes)
    limits = _run_load_program(preset, "limits", "--path", directory / "limits", "--mb-max", megabytes)
    runs = []
    for i in range(rounds):
        with Cluster(directory / str(i), NODES, False, preset) as cluster:
            for acks in ("all", "1"):
                terminal.live("full load", f"{f'{i + 1}/{rounds}, ' if rounds > 1 else ''}acks={acks}")
                runs.append({"round": i + 1} | _load(cluster, acks, megabytes))
        if not any(run["changes"] for run in runs if run["round"] == i + 1):  # otherwise the traces are useful for debugging
            shutil.rmtree(cluster.folder, ignore_errors=True)
    return {"limits": limits, "runs": runs}


def _load(cluster: Cluster, acks: str, megabytes: int) -> dict[str, Any]:
    topic = f"{TOPIC}-{acks}"
    cluster.topic(topic, PARTITIONS, NODES)
    prepare_machine(3 * megabytes // 2 * NODES)
    watcher = subprocess.Popen([str(paths.binary("ordeal-load", cluster.preset)), "pauses"], stdout=subprocess.PIPE, text=True)
    try:
        begun, cpu = time.monotonic_ns(), cluster.cpu_seconds()
        done = cluster.load(
            "produce",
            "--topic",
            topic,
            "--partitions",
            PARTITIONS,
            "--acks",
            acks,
            "--size",
            SIZE,
            "--seconds",
            WINDOW_S,
            "--mb-max",
            megabytes,
        )
        quiet = _quiet(cluster)
        cpu = cluster.cpu_seconds() - cpu
    finally:
        watcher.send_signal(signal.SIGTERM)
        output, _ = watcher.communicate(timeout=10)
    machine_ms = json.loads(output)["longest_ns"] / 1e6
    gigabytes = done["acked"] * SIZE / 1e9
    return {
        "acks": acks,
        "produce_mb_per_s": done["mb_per_s"],
        "errors": done["errors"],
        "broker_cpu_s_per_gb": cpu / gigabytes if gigabytes else None,
        "followers_done": quiet,
        "machine_stood_still_ms": machine_ms,
        "counts": machine_ms < MACHINE_PAUSED_MS,
        **seen({n: events_of(cluster.folder / f"node-{n}" / "trace.jsonl") for n in cluster.pids}, begun),
    }


def _quiet(cluster: Cluster) -> bool:
    """Waits until the followers have caught up, because their CPU time and their failures count towards the load."""
    until = time.monotonic() + QUIET_S
    while time.monotonic() < until:
        before = cluster.cpu_seconds()
        time.sleep(SAMPLE_S)
        if cluster.cpu_seconds() - before < IDLE_CPU_S:
            return True
    return False


def _run_load_program(preset: str, *arguments: Any) -> dict[str, Any]:
    done = subprocess.run([str(paths.binary("ordeal-load", preset)), *map(str, arguments)], capture_output=True, text=True)
    if done.returncode != 0:
        raise OrdealError(f"ordeal-load {arguments[0]} ended with {done.returncode}", detail=done.stderr)
    return json.loads(done.stdout)


def events_of(trace: Path) -> list[dict[str, Any]]:
    found = []
    with open(trace, encoding="utf-8") as lines:
        for line in lines:
            if any(kind in line for kind in KINDS) and line.endswith("}\n"):
                found.append(json.loads(line))
    return found


def seen(traces: dict[int, list[dict[str, Any]]], begun: int) -> dict[str, Any]:
    """Summarizes the brokers' traces from `begun` on (CLOCK_MONOTONIC, in nanoseconds)."""
    every = sorted((e for events in traces.values() for e in events), key=lambda e: e["t"])
    late = [e for e in every if e["t"] >= begun]
    changes = [*_leader_changes(every, begun), *_controller_changes(late)]
    busiest = {}
    for node, events in traces.items():
        steps = [e for e in events if e["k"] == "loop.busy" and e["t"] >= begun]
        longest = max(steps, key=lambda e: e["ms"], default={"ms": 0, "step": "", "processor_ms": 0})
        busiest[str(node)] = {key: longest[key] for key in ("ms", "step", "processor_ms")}
    return {
        "loop_stood_still": busiest,
        "changes": [{"at_ms": (e["t"] - begun) // 1_000_000, "what": e["what"]} for e in sorted(changes, key=lambda e: e["t"])],
        "leaders_changed": sum(len(e.get("partitions", [])) for e in changes),
        "controllers_changed": max(sum(e["kind"] == kind for e in changes) for kind in ("controller", "resigned")),
        "trace_dropped": sum(e["count"] for e in late if e["k"] == "trace.dropped"),
    }


def _leader_changes(events: Iterable[dict[str, Any]], begun: int) -> list[dict[str, Any]]:
    """Returns the leader changes. A new controller traces all partitions again, so only a new leader epoch counts as a change.

    Partitions that move between the same two brokers at the same time are grouped into one change.
    """
    leaders: dict[tuple[str, int], tuple[int, int]] = {}
    found: dict[tuple[int, int, int], dict[str, Any]] = {}
    for event in events:
        if event["k"] != "controller.partition":
            continue
        key, now = (event["topic"], event["partition"]), (event["leader_epoch"], event["leader"])
        before = leaders.get(key, now)
        leaders[key] = max(before, now)
        if now[0] <= before[0] or event["t"] < begun:
            continue
        move = (before[1], now[1], event["t"] // TOGETHER_NS)
        change = found.setdefault(move, {"t": event["t"], "kind": "leader", "partitions": []})
        change["partitions"].append(f"{key[0]}/{key[1]}")
    for (old, new, _), change in found.items():
        names = change["partitions"]
        change["what"] = f"{names[0] if len(names) == 1 else f'{len(names)} partitions'}: {_node(old)} to {_node(new)}"
    return list(found.values())


def _node(number: int) -> str:
    return f"n{number}" if number >= 0 else "no leader"


def _controller_changes(late: Iterable[dict[str, Any]]) -> list[dict[str, Any]]:
    templates = {
        "controller.active": ("controller", "n{n} is the active controller"),
        "controller.resigned": ("resigned", "n{n} resigns as the controller"),
        "controller.suspects": ("suspected", "n{n} suspects n{broker}"),
        "broker.fenced": ("fenced", "n{n} is fenced"),
    }
    return [{"t": e["t"], "kind": templates[e["k"]][0], "what": templates[e["k"]][1].format(**e)} for e in late if e["k"] in templates]


def show(terminal: Terminal, measurements: dict[str, Any]) -> None:
    titles = ("MB/s", "CPU s/GB", "leaders", "controllers", "loop stalled, ms", "machine, ms")
    terminal.line("\n" + _row("full load: 3 brokers, page cache", *titles))
    for run in measurements["runs"]:
        of_round = f"{run['round']}: " if measurements["runs"][-1]["round"] > 1 else ""
        name = f"{of_round}{PARTITIONS} partitions, acks={run['acks']}"
        still = "/".join(_still(one) for one in run["loop_stood_still"].values())
        speed, cost = f"{run['produce_mb_per_s']:.1f}", f"{run['broker_cpu_s_per_gb'] or 0:.2f}"
        terminal.line(
            _row(name, speed, cost, run["leaders_changed"], run["controllers_changed"], still, f"{run['machine_stood_still_ms']:.0f}")
        )
        for remark in _remarks(run):
            terminal.line(f"    {remark}")
    for key, description in (("receive", "socket to page cache"), ("send", "page cache to socket")):
        limit = measurements["limits"][key]
        terminal.line(f"{'baseline, ' + description:<44}{limit['mb_per_s']:,.0f} MB/s, {limit['cpu_s_per_gb']:.2f} CPU s/GB")
    counted = [run for run in measurements["runs"] if run["counts"]]
    stable = sum(not run["leaders_changed"] and not run["controllers_changed"] for run in counted)
    terminal.line(f"no leader or controller change: {stable} of {len(counted)} valid loads")


def _row(name: str, speed: str, cost: str, leaders: Any, controllers: Any, still: str, machine: str) -> str:
    return f"{name:<34}{speed:>8}{cost:>10}{leaders:>9}{controllers:>13}{still:>24}{machine:>13}"


def _still(longest: dict[str, Any]) -> str:
    return f"{longest['ms']:,}" if longest["ms"] else f"<{STEP_NAMED_MS}"


def _remarks(run: dict[str, Any]) -> list[str]:
    remarks = [] if run["counts"] else [f"discarded: the machine itself paused for {run['machine_stood_still_ms']:.0f} ms"]
    for node, one in run["loop_stood_still"].items():
        if one["ms"] >= STEP_TOO_LONG_MS:
            remarks.append(
                f"n{node} was busy for {one['ms']:,} ms with {one['step']}: {one['processor_ms']:,} ms of work, the rest waiting"
            )
    remarks += [f"after {change['at_ms'] / 1000:.1f} s {change['what']}" for change in run["changes"]]
    if run["errors"]:
        remarks.append(f"{run['errors']:,} writes failed")
    if run["trace_dropped"]:
        remarks.append(f"the traces lack {run['trace_dropped']:,} events: there may have been more changes")
    return remarks

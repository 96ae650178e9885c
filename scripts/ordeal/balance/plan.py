"""Computes the reassignments with the planner in broker/balance/balance.h, and formats them."""

import json
import subprocess
from collections import Counter
from collections.abc import Collection
from typing import Any

from ordeal import paths
from ordeal.balance.cluster import Layout, Replicas, name_of
from ordeal.errors import USAGE, OrdealError, usage
from ordeal.terminal import count

SHOWN = 40  # the number of reassignments to print


def as_rows(replicas: Replicas) -> list[dict[str, Any]]:
    return [{"topic": topic, "partition": number, "replicas": brokers} for (topic, number), brokers in replicas.items()]


def moves_for(layout: Layout, drained: Collection[int], cordoned: Collection[int] = ()) -> Replicas:
    """A cordoned broker gets no replicas. Unless it is drained, its partitions stay where they are, except to drain another broker."""
    hosting = {broker for brokers in layout.replicas.values() for broker in brokers}
    if down := sorted(hosting - set(layout.racks) - set(drained)):
        raise OrdealError(
            f"broker {down[0]} has replicas but is not running", f"start it, or move its replicas away with --drain {down[0]}"
        )
    brokers = [{"id": broker, "rack": rack} for broker, rack in layout.racks.items() if broker not in {*drained, *cordoned}]
    movable = {
        partition: replicas
        for partition, replicas in layout.replicas.items()
        if set(replicas).isdisjoint(cordoned) or not set(replicas).isdisjoint(drained)
    }
    if not movable:
        return {}
    given = json.dumps({"brokers": brokers, "partitions": as_rows(movable)})
    done = subprocess.run([str(paths.binary("ordeal-workload")), "balance"], input=given, capture_output=True, text=True)
    if done.returncode == USAGE:
        raise usage(done.stderr.strip(), "add a broker first, or drain fewer brokers")
    if done.returncode:
        raise OrdealError(f"ordeal-workload balance exited with code {done.returncode}", "./ordeal doctor", detail=done.stderr)
    return {(row["topic"], row["partition"]): row["replicas"] for row in json.loads(done.stdout)["partitions"]}


def copies(layout: Layout, moves: Replicas) -> int:
    return sum(len(set(brokers) - set(layout.replicas[partition])) for partition, brokers in moves.items())


def shown(layout: Layout, moves: Replicas) -> list[str]:
    after = layout.replicas | moves
    replicas = [Counter(broker for brokers in state.values() for broker in brokers) for state in (layout.replicas, after)]
    leaders = [Counter(layout.leaders[partition] for partition in after), Counter(brokers[0] for brokers in after.values())]
    lines = [f"  {'broker':<8}{'rack':<16}{'replicas':<16}leaders"]
    for broker in sorted({*layout.racks, *replicas[0]}):
        has, leads = (f"{before[broker]} → {then[broker]}" for before, then in (replicas, leaders))
        lines.append(f"  {broker:<8}{layout.racks.get(broker, '(down)') or '–':<15} {has:<16}{leads}")
    width = max((len(name_of(partition)) for partition in moves), default=0)
    lines += [f"  {name_of(partition):<{width}}  {layout.replicas[partition]} → {moves[partition]}" for partition in list(moves)[:SHOWN]]
    if len(moves) > SHOWN:
        lines.append(f"  ... and {len(moves) - SHOWN:,} more: --json prints them all")
    return [*lines, f"{count(copies(layout, moves), 'replica')} to copy, {count(len(moves), 'partition')} to change"]

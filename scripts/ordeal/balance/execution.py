"""Executes a plan: sets throttles, waits for the reassignments and elects the preferred leaders."""

import time
from collections.abc import Collection

from ordeal.balance.cluster import BROKER, TOPIC, Cluster, Layout, Partition, Replicas, by_topic, name_of
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal, count, seconds

POLL_S, SETTLE_S = 0.2, 30
RATES = ("leader.replication.throttled.rate", "follower.replication.throttled.rate")
SOURCES, NEWCOMERS = "leader.replication.throttled.replicas", "follower.replication.throttled.replicas"


def limit_rates(cluster: Cluster, rate: int | None) -> None:
    for broker in cluster.layout().racks:
        cluster.change(BROKER, str(broker), dict.fromkeys(RATES, None if rate is None else str(rate)))


def name_throttled(cluster: Cluster, layout: Layout, moves: Replicas) -> None:
    for topic, numbers in by_topic(moves).items():
        old = [f"{number}:{broker}" for number in numbers for broker in layout.replicas[topic, number]]
        new = [f"{number}:{broker}" for number in numbers for broker in moves[topic, number]]
        cluster.change(TOPIC, topic, {SOURCES: ",".join(old), NEWCOMERS: ",".join(sorted(set(new) - set(old)))})


def lift_throttle(cluster: Cluster, partitions: Collection[Partition]) -> None:
    """Removes the throttles, including those that an interrupted earlier command left behind."""
    limit_rates(cluster, None)
    moved = by_topic(set(partitions) & set(cluster.layout().replicas))
    for topic in sorted({*moved, *cluster.topics_with((SOURCES, NEWCOMERS))}):
        cluster.change(TOPIC, topic, dict.fromkeys((SOURCES, NEWCOMERS)))


def await_moves(cluster: Cluster, terminal: Terminal) -> None:
    began = time.monotonic()
    while moving := cluster.moving():
        first = name_of(min(moving))
        terminal.live("reassign", f"{count(len(moving), 'partition')} in progress, including {first} · {seconds(time.monotonic() - began)}")
        time.sleep(POLL_S)


def settled(cluster: Cluster, moves: Replicas) -> Layout:
    """Returns the layout once it reflects the reassignments. Brokers learn of their completion after the controller does."""
    until = time.monotonic() + SETTLE_S
    while True:
        layout = cluster.layout()
        other = [partition for partition, brokers in moves.items() if layout.replicas.get(partition, brokers) != brokers]
        if not other:
            return layout
        if time.monotonic() > until:
            raise OrdealError(
                f"{name_of(other[0])} is on {layout.replicas[other[0]]}, not on {moves[other[0]]}: "
                "its reassignment was cancelled or replaced",
                "run the same command again to compute a new plan",
            )
        time.sleep(POLL_S)


def elect_preferred(cluster: Cluster, layout: Layout, terminal: Terminal) -> None:
    others = [partition for partition, brokers in layout.replicas.items() if layout.leaders[partition] != brokers[0]]
    if not others:
        return
    refused = cluster.elect(others)
    failures = f"; {len(refused)} failed, including {refused[0]}" if refused else ""
    terminal.phase("elect", f"{count(len(others) - len(refused), 'preferred leader')}{failures}")


def unregister(cluster: Cluster, broker: int, terminal: Terminal) -> None:
    """Waits until the broker has stopped, because a running broker would register again immediately."""
    while broker in (layout := cluster.layout()).racks:
        terminal.live("drain", f"broker {broker} is empty: stop it now")
        time.sleep(POLL_S)
    if remaining := [partition for partition, brokers in layout.replicas.items() if broker in brokers]:
        raise OrdealError(
            f"broker {broker} was not unregistered: it still has a replica of {name_of(remaining[0])}",
            "run the same command again to compute a new plan",
        )
    cluster.unregister(broker)
    terminal.phase("drain", f"broker {broker} is unregistered")

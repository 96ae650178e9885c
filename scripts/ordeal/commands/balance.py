"""`ordeal balance`: shows the reassignments that would balance a running cluster, and executes them."""

import argparse
import dataclasses
import json
import re
import time

from ordeal import credentials
from ordeal.balance import execution, plan
from ordeal.balance.cluster import Cluster, Layout, name_of
from ordeal.cli import Parser
from ordeal.errors import INTERRUPTED, OrdealError, meant, usage
from ordeal.kafka.admin import endpoints
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build

UNITS = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9}


def parser() -> Parser:
    p = Parser(
        "balance",
        "Balance the replicas and leaders of a running cluster across its brokers and racks, with the fewest "
        "reassignments. Without --execute, the command only prints the reassignments.\nExit codes: 0 success, 3 the "
        "cluster rejected a request, 64 bad usage.",
        "  ./ordeal balance --bootstrap localhost:9092\n  ./ordeal balance --execute --throttle 50M\n"
        "  ./ordeal balance --drain 3 --execute --unregister",
    )
    p.add_argument("--bootstrap", default="localhost:9092", metavar="HOST:PORT,...", help="the bootstrap servers (default localhost:9092)")
    credentials.add_client_config(p)
    p.add_argument(
        "--drain",
        type=int,
        action="append",
        default=[],
        metavar="ID",
        help="move all replicas off this broker, which may be down; can be repeated",
    )
    p.add_argument(
        "--topic", action="append", default=[], metavar="NAME", help="balance only this topic; can be repeated (default: all topics)"
    )
    p.add_argument("--execute", action="store_true", help="execute the reassignments, wait for them, and elect the preferred leaders")
    p.add_argument("--throttle", metavar="BYTES", help="limit replication to or from each broker to this many bytes per second: 500k, 50M")
    p.add_argument("--unregister", action="store_true", help="afterwards, wait until the drained brokers stop, and unregister them")
    p.add_argument("--json", action="store_true", help="print the reassignments in the format of kafka-reassign-partitions.sh")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    rate = _rate(arguments.throttle) if arguments.throttle is not None else None
    if (rate or arguments.unregister) and not arguments.execute:
        raise usage(f"--{'throttle' if rate else 'unregister'} needs --execute")
    if arguments.unregister and (arguments.topic or not arguments.drain):
        raise usage("--unregister needs --drain and cannot be combined with --topic")
    bootstrap = endpoints(arguments.bootstrap)
    build.ensure(terminal, ("ordeal-workload",))
    login = credentials.of_client_config(arguments.client_config)
    cluster = Cluster(bootstrap, login.client.dial)
    _check_names(cluster.layout(), arguments)
    try:
        _balance(cluster, arguments, rate, terminal)
    except KeyboardInterrupt:
        if not arguments.execute:
            raise
        raise OrdealError(
            "interrupted; reassignments in progress continue, and any throttle remains in place",
            "run the same command again to wait for them and finish",
            INTERRUPTED,
        ) from None
    return 0


def _balance(cluster: Cluster, arguments: argparse.Namespace, rate: int | None, terminal: Terminal) -> None:
    began, earlier = time.monotonic(), cluster.moving()
    if earlier and not arguments.execute:
        raise OrdealError(
            f"reassignments are in progress, for example of {name_of(min(earlier))}",
            "wait for them to finish, or add --execute, which waits",
        )
    if earlier and rate:
        execution.limit_rates(cluster, rate)
    execution.await_moves(cluster, terminal)
    layout = _chosen(execution.settled(cluster, earlier), arguments)
    cordoned = [broker for broker in layout.racks if broker not in arguments.drain and cluster.is_cordoned(broker)]
    for broker in cordoned:
        terminal.line(f"broker {broker} is cordoned, so it gets no replicas; --drain {broker} moves away those that it has")
    moves = plan.moves_for(layout, arguments.drain, cordoned)
    terminal.lines(plan.shown(layout, moves))
    if arguments.json:
        print(json.dumps({"version": 1, "partitions": plan.as_rows(moves)}), flush=True)
    if not arguments.execute:
        if moves:
            terminal.line("next: run the same command with --execute")
        return
    if moves:
        if rate:
            execution.name_throttled(cluster, layout, moves)
            execution.limit_rates(cluster, rate)
        cluster.move(moves)
        execution.await_moves(cluster, terminal)
    if rate:
        execution.lift_throttle(cluster, {*earlier, *moves})
    after = _chosen(execution.settled(cluster, moves), arguments)
    terminal.phase("reassign", f"{count(plan.copies(layout, moves), 'replica')} copied in {seconds(time.monotonic() - began)}")
    execution.elect_preferred(cluster, after, terminal)
    for broker in dict.fromkeys(arguments.drain) if arguments.unregister else ():
        execution.unregister(cluster, broker, terminal)


def _check_names(layout: Layout, arguments: argparse.Namespace) -> None:
    topics = {topic for topic, _ in layout.replicas}
    if unknown := [topic for topic in arguments.topic if topic not in topics]:
        raise usage(f"--topic {unknown[0]}: there is no such topic{meant(unknown[0], topics)}")
    brokers = {*layout.racks, *(broker for brokers in layout.replicas.values() for broker in brokers)}
    if (missing := sorted(set(arguments.drain) - brokers)) and not arguments.unregister:  # a drained broker may have stopped
        raise usage(f"--drain {missing[0]}: there is no such broker; the brokers are {', '.join(map(str, sorted(brokers)))}")


def _chosen(layout: Layout, arguments: argparse.Namespace) -> Layout:
    replicas = {at: brokers for at, brokers in layout.replicas.items() if at[0] in arguments.topic or not arguments.topic}
    return dataclasses.replace(layout, replicas=replicas)


def _rate(text: str) -> int:
    found = re.fullmatch(r"(\d{1,12}(?:\.\d+)?)\s*([kmg]?)(?:b(?:/s)?)?", text.strip().lower())
    rate = round(float(found[1]) * UNITS[found[2]]) if found else 0
    if not 1 <= rate < 2**63:
        raise usage(f"--throttle {text}: expected bytes per second, such as 500k or 50M")
    return rate

"""The process that writes the trace and the state file of a Kafka cluster from ZooKeeper's transaction logs, until it gets SIGTERM."""

import argparse
import signal
import threading
import time
from pathlib import Path

from ordeal import tail
from ordeal.targets.kafka import zookeeper
from ordeal.targets.kafka.zookeeper_log import Logs
from ordeal.targets.kafka.zookeeper_roles import Roles

POLL_S = 0.02
NS_PER_MS = 1_000_000


def watch(arguments: argparse.Namespace, stop: threading.Event) -> None:
    logs, roles = Logs(arguments.data), Roles(arguments.topic)
    trace = zookeeper.trace_file(arguments.run)
    # A transaction has the time at which it was proposed, rounded down, so no leader seems to come later than it did.
    ahead = time.monotonic_ns() - time.time_ns()
    registered: set[int] = set()
    while not stop.wait(POLL_S):
        transactions = logs.read()
        for row in (row for transaction in transactions for row in roles.apply(transaction)):
            tail.append(trace, {"t": row["w"] * NS_PER_MS + ahead, **row})
        for node in registered - roles.brokers:
            zookeeper.registration_file(arguments.run, node).unlink()
        for node in roles.brokers - registered:
            zookeeper.registration_file(arguments.run, node).touch()
        registered = set(roles.brokers)
        if transactions and arguments.state:
            tail.append(arguments.state, {"t": time.monotonic_ns(), "host": "zookeeper", "first": True, "changed": roles.state()})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--run", type=Path, required=True)
    parser.add_argument("--topic", action="append", default=[])
    parser.add_argument("--state", type=Path)
    parser.add_argument("data", type=Path, nargs="+")
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    watch(parser.parse_args(), stop)


if __name__ == "__main__":
    main()

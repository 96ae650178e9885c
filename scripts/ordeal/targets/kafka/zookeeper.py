"""Configures the ZooKeeper servers of a Kafka cluster, and the brokers that use them."""

import os
import shlex
import sys
from pathlib import Path
from typing import Any

from ordeal import layout
from ordeal.targets.base import STATE
from ordeal.targets.kafka import kafka_properties

MAIN_CLASS = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
JVM = (
    "-Xmx128m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-XX:+ExitOnOutOfMemoryError",
    "-Dzookeeper.preAllocSize=64",  # in KB; the default is 64 MB per log file
    "-Dzookeeper.jmx.log4j.disable=true",  # reload4j has no JMX classes
)
QUORUM_PORTS = "2888:3888"
SETTINGS = {
    "clientPort": layout.CONTROLLER_PORT,  # so that the listener class `control` means a broker's link to ZooKeeper
    "tickTime": 500,
    "initLimit": 40,
    "syncLimit": 10,
    "minSessionTimeout": 500,  # these bounds would otherwise override zookeeper.session.timeout.ms
    "maxSessionTimeout": 600_000,
    "maxClientCnxns": 0,
    "admin.enableServer": "false",
}


def broker_properties(servers: list[int]) -> dict[str, str]:
    return {
        "zookeeper.connect": ",".join(f"{layout.node_address(server)}:{layout.CONTROLLER_PORT}" for server in servers),
        "zookeeper.connection.timeout.ms": "600000",  # a broker that starts during a network partition would otherwise exit
        "controlled.shutdown.retry.backoff.ms": "500",  # the last broker to stop would otherwise wait 15 s for a successor
    }


def write_configuration(node: int, servers: list[int], directory: Path, syncs: bool) -> None:
    data = directory.resolve() / "data"
    ensemble = {f"server.{server}": f"{layout.node_address(server)}:{QUORUM_PORTS}" for server in servers if len(servers) > 1}
    kafka_properties.write(directory, {**SETTINGS, "dataDir": data, "forceSync": "yes" if syncs else "no", **ensemble}, "zoo.cfg")
    (data / "myid").write_text(f"{node}\n")


def trace_file(run: Path) -> Path:
    return run / "nodes" / "zookeeper" / "trace.jsonl"


def registration_file(run: Path, node: int) -> Path:
    """The watcher keeps this file for as long as ZooKeeper has the broker's registration."""
    return trace_file(run).with_name(f"registered-{node}")


def await_session_expiry(run: Path, node: int) -> str:
    """A shell command. A broker exits at startup while the session of its killed predecessor is alive, so its launcher waits."""
    return f"while [ -e {shlex.quote(str(registration_file(run, node)))} ]; do sleep 0.1; done"


def watcher(run: Path, data_directories: list[Path], topics: list[str], with_state: bool) -> dict[str, Any]:
    """Returns the arguments of `spawn` for the process that follows the transaction logs."""
    directory = trace_file(run).parent
    directory.mkdir(parents=True)
    argv = [sys.executable, "-m", "ordeal.targets.kafka.zookeeper_watch", "--run", str(run), *(f"--topic={topic}" for topic in topics)]
    argv += [*(["--state", str(directory / STATE)] if with_state else []), *map(str, data_directories)]
    return {
        "id": "watch-zookeeper",
        "kind": "client",
        "host": "harness",
        "argv": argv,
        "env": {"PYTHONPATH": os.pathsep.join(os.path.abspath(entry) for entry in sys.path)},
        "stdout": str(directory / "out.log"),
        "trace": str(trace_file(run)),
    }

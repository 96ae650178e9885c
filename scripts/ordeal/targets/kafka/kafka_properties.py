"""The server.properties of an Apache Kafka node."""

import itertools
from collections.abc import Mapping, Sequence
from pathlib import Path

from ordeal import layout
from ordeal.config.addresses import CLIENT, CONTROLLER, REPLICATION
from ordeal.config.spec import PAGE_CACHE, Spec
from ordeal.situations.composed import MOVE_LOGS


def _log_directories(spec: Spec) -> list[str]:
    return ["data", "data2"] if any(MOVE_LOGS in one for one in spec.rounds) else ["data"]


def broker_properties(spec: Spec, node: int, directory: Path) -> dict[str, str]:
    """Returns the properties that KRaft and ZooKeeper have in common."""
    replicas, in_sync = str(min(3, spec.nodes)), str(min(2, spec.nodes))
    return {
        "broker.rack": f"r{node}",
        **spec.addresses.listeners(node, (CLIENT, REPLICATION)),
        "listener.security.protocol.map": "CLIENT:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "REPLICATION",
        "log.dirs": ",".join(str(directory / name) for name in _log_directories(spec)),
        "num.partitions": str(spec.partitions),
        "default.replication.factor": str(spec.rf),
        "min.insync.replicas": str(spec.min_isr),
        "log.flush.interval.messages": "1" if spec.durability == "fsync" else PAGE_CACHE,
        "offsets.topic.replication.factor": replicas,
        "transaction.state.log.replication.factor": replicas,
        "transaction.state.log.min.isr": in_sync,
        "share.coordinator.state.topic.replication.factor": replicas,
        "share.coordinator.state.topic.min.isr": in_sync,
        "group.initial.rebalance.delay.ms": "0",  # the first member of a group would wait 3 s for others
    }


def properties(spec: Spec, node: int, directory: Path, dynamic_quorum: bool = False, dedicated: Sequence[int] = ()) -> dict[str, str]:
    """Returns the properties of a KRaft node. `dedicated` are the nodes that are only controllers."""
    voters, common = layout.voters_of(spec, dedicated), broker_properties(spec, node, directory)
    roles: dict[str, tuple[str, ...]] = {} if node in dedicated else {"broker": (CLIENT, REPLICATION)}
    if any(voter.startswith(f"{node}@") for voter in voters):
        roles["controller"] = (CONTROLLER,)
    servers = ",".join(voter.partition("@")[2] for voter in voters)
    return {
        **common,
        "node.id": str(node),
        "process.roles": ",".join(roles),
        **spec.addresses.listeners(node, tuple(itertools.chain(*roles.values()))),
        "controller.listener.names": "CONTROLLER",
        **({"controller.quorum.bootstrap.servers": servers} if dynamic_quorum else {"controller.quorum.voters": ",".join(voters)}),
        **spec.settings,
    }


def for_zookeeper(settings: Mapping[str, str]) -> dict[str, str]:
    """Translates a scenario's session timeout from KRaft. ZooKeeper's client derives its heartbeat interval from it."""
    translated = {key: value for key, value in settings.items() if key != "broker.heartbeat.interval.ms"}
    if timeout := translated.pop("broker.session.timeout.ms", None):
        translated.setdefault("zookeeper.session.timeout.ms", timeout)
    return translated


def write(directory: Path, settings: Mapping[str, object], name: str = "server.properties") -> Path:
    """Also creates the node's data directory."""
    (directory / "data").mkdir(parents=True)
    path = directory / name
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path

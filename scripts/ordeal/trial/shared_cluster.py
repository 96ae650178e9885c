"""Runs scenarios one after another on one cluster of Apache Kafka, because its start costs more than most scenarios.

Each scenario is still a trial of its own, with a new topic, new clients, a complete run directory and a verdict.
"""

import dataclasses
import json
import shutil
import time
from pathlib import Path

from ordeal import runs
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError
from ordeal.kafka import admin
from ordeal.targets.kafka import KafkaBroker
from ordeal.terminal import Terminal
from ordeal.testbed import dialer_process
from ordeal.testbed.nemesis import Nemesis
from ordeal.trial.trial import Trial

MESSAGE_FAULT = "net.message"
# After these faults are healed, the cluster is as good as new. Others change disks, clocks or settings.
HARMLESS_FAULTS = {MESSAGE_FAULT, "net.partition", "proc.kill", "partition.move", "partition.elect"}
# Kafka preallocates its indexes, and may remove the others while they are being copied.
NOT_COPIED = shutil.ignore_patterns("*.index", "*.timeindex", "*.tmp", "*.part", "*-delete", "*-stray", "*.deleted")


def sharing_key(spec: Spec) -> str | None:
    """Scenarios with the same key can share a cluster. The message proxy is set up once, so either all use it or none."""
    if not set(spec.all_faults) <= HARMLESS_FAULTS or spec.security != "plaintext":
        return None
    return json.dumps([spec.nodes, spec.durability, spec.settings, spec.target_options, MESSAGE_FAULT in spec.all_faults], sort_keys=True)


class SharedCluster:
    """Starts with its first trial. Close it after a trial that has not passed; the next trial then starts a new cluster."""

    def __init__(self, directory: Path):
        self._directory = directory
        self._servers: _Servers | None = None

    def trial(self, spec: Spec, terminal: Terminal) -> Trial:
        if not self._servers:
            self._servers = _Servers(dataclasses.replace(spec, out=str(runs.vacate(self._directory))), terminal)
            self._servers.start()
        assert sharing_key(spec) is not None
        return _Guest(spec, terminal, self._servers)

    def close(self) -> None:
        if servers := self._servers:
            self._servers = None
            servers.close()


class _Servers(Trial):
    """The network and the servers of a trial, without clients or faults."""

    topics: tuple[str, ...] = ()  # that the last trial has left
    _is_started = False

    def start(self) -> None:
        self._prepare()
        self._set_up_network()
        self._start_servers()
        self._is_started = True

    def close(self) -> None:
        """Every trial has a copy of the servers' files, so they remain only to explain a failed start."""
        with self._reservations:
            self.monitor.close()
        if self._is_started:
            runs.discard(self.folder)


class _Guest(Trial):
    def __init__(self, spec: Spec, terminal: Terminal, servers: _Servers):
        super().__init__(spec, terminal)
        spec.subnet, spec.first_port = servers.spec.subnet, servers.spec.first_port
        self._servers = servers

    def _prepare_brokers(self) -> None:
        """They are running already."""

    def _set_up_network(self) -> None:
        nemesis = self._servers.monitor.nemesis
        self.monitor.attach(nemesis)
        if self._servers.topics:
            self._delete(self._servers.topics, nemesis)
        self._servers.topics = tuple(topic["name"] for topic in self.spec.workload_extra["topics"])
        assert isinstance(self.target, KafkaBroker)
        self.target.began_ns = time.monotonic_ns()
        self._record_faults_in(self.folder)

    def _record_faults_in(self, directory: Path) -> None:
        """The checker accepts a file of faults only once the nemesis has ended it."""
        self.monitor.nemesis.call("trial.switch", faults=str(directory / "faults.jsonl"))

    def _delete(self, topics: tuple[str, ...], nemesis: Nemesis) -> None:
        """Returns when no broker lists them, so that neither the watcher nor a client sees their old leaders."""
        brokers = [self.target.endpoint(node) for node in self.target.nodes()]
        with dialer_process.opened(nemesis, self._servers.folder) as dialer:

            def is_listed() -> bool:
                listed = (admin.call(broker, "Metadata", 1, {"Topics": None}, dial=dialer.dial)["Topics"] for broker in brokers)
                return any(topic["Name"] in topics for of_broker in listed for topic in of_broker)

            request = {"TopicNames": list(topics), "TimeoutMs": admin.TIMEOUT_S * 1000}
            response = admin.call(brokers[0], "DeleteTopics", 3, request, dial=dialer.dial)
            self.monitor.wait_for(lambda: not is_listed(), admin.TIMEOUT_S)
            if is_listed():
                raise OrdealError("the topic of the previous scenario could not be deleted", detail=str(response))

    def _start_servers(self) -> None:
        """They are running already."""

    def _stop_servers(self) -> None:
        self._record_faults_in(self._servers.folder)
        for node in self.target.servers():
            shutil.copytree(self.target.folder(self._servers.folder, node), self.target.folder(self.folder, node), ignore=NOT_COPIED)

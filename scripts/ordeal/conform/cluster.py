"""The cluster under test: either the nodes of a target, started in a private network, or a cluster that is already running."""

import contextlib
import shutil
import socket
from dataclasses import replace
from pathlib import Path
from types import TracebackType

from ordeal import credentials, layout, paths, targets
from ordeal.config.spec import Spec, cluster_spec
from ordeal.conform import access
from ordeal.conform.dynamic_quorum import DynamicQuorum
from ordeal.errors import OrdealError
from ordeal.kafka.admin import call, discover_brokers, endpoints
from ordeal.targets.base import Target
from ordeal.terminal import Terminal
from ordeal.testbed import dialer, dialer_process
from ordeal.testbed.nemesis import Nemesis, Refused

# Every started broker gets these settings. Small internal topics load quickly, and short delays keep the test cases fast.
SETTINGS = {
    "offsets.topic.num.partitions": "4",
    "transaction.state.log.num.partitions": "4",
    "group.initial.rebalance.delay.ms": "0",
    "auto.create.topics.enable": "false",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "200",
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
}


def spec_of(target: str, nodes: int, options: dict[str, str]) -> Spec:
    """Returns a spec that describes only the cluster, without a workload."""
    return replace(cluster_spec(target, nodes, "page-cache", SETTINGS, options), partitions=1)


class Cluster:
    """A context manager in which the brokers are running. `brokers` maps each broker id to its address."""

    title = ""
    ours = False
    brokers: dict[int, tuple[str, int]]

    def __enter__(self) -> "Cluster":
        raise NotImplementedError

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        """Stops whatever was started."""

    def connect(self, node: int) -> socket.socket:
        raise NotImplementedError

    def connect_as(self, node: int, user: str) -> socket.socket:
        raise OrdealError("only a secured test case can name a user")

    def kill(self, node: int) -> None:
        raise OrdealError("the brokers of an external cluster cannot be killed")

    def start(self, node: int) -> None:
        raise OrdealError("the brokers of an external cluster cannot be started")


class External(Cluster):
    def __init__(self, bootstrap: str | None, client_config: str | None = None):
        self._credentials = credentials.of_client_config(client_config)
        self._servers = endpoints(bootstrap)
        self.title = f"the cluster at {bootstrap}"

    def __enter__(self) -> "External":
        self.brokers = discover_brokers(self._servers, self._credentials.client.dial)
        return self

    def connect(self, node: int) -> socket.socket:
        return self._credentials.client.dial(self.brokers[node], dialer.CONNECT_S)


class Started(Cluster):
    ours = True

    def __init__(self, name: str, nodes: int, options: dict[str, str], directory: Path, terminal: Terminal):
        self.target: Target = (DynamicQuorum if name == DynamicQuorum.name else targets.find(name))(spec_of(name, nodes, options))
        self.directory, self.terminal = directory.resolve(), terminal
        self._opened = contextlib.ExitStack()

    def __enter__(self) -> "Started":
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        self.target.make_ready(self.terminal)
        self.target.prepare(self.directory)
        self.title = self.target.title
        self.terminal.live("start", self.title)
        self.nemesis = Nemesis(paths.binary("ordeal-nemesis"), self.directory / "nemesis.log")
        try:
            target, faults = self.target, str(self.directory / "faults.jsonl")
            self.nemesis.call(
                "setup", 60, nodes=target.hosts(), clients=[], quorum=target.quorum, controllers=target.controllers, faults=faults
            )
            self.dialer = self._opened.enter_context(dialer_process.opened(self.nemesis, self.directory))
            for pending in [self.nemesis.send("spawn", **self.target.node(self.directory, n)) for n in self.target.servers()]:
                pending.wait(self.target.start_s + 10)
        except Refused as refused:
            self._close()
            raise OrdealError(f"{self.title} did not start: {refused}", f"logs: {paths.shown(self.directory)}") from refused
        except BaseException:
            self._close()
            raise
        self.brokers = {n: (self.target.address(n), layout.CLIENT_PORT) for n in self.target.nodes()}
        return self

    def connect(self, node: int) -> socket.socket:
        return self.dialer.connect(*self.brokers[node])

    def kill(self, node: int) -> None:
        self.nemesis.call("stop", 60, id=f"n{node}", signal="KILL")

    def start(self, node: int) -> None:
        self.nemesis.call("spawn", self.target.start_s + 10, **self.target.node(self.directory, node))

    def _close(self) -> None:
        self.nemesis.close()
        self.target.close()
        self._opened.close()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self._close()
        if kind is None:  # after an error, the logs are needed
            with contextlib.suppress(OSError):
                shutil.rmtree(self.directory)


class Secured(Started):
    """One broker with the users and ACLs of access.py. Connections log in as the super user by default."""

    def __init__(self, name: str, options: dict[str, str], directory: Path, terminal: Terminal):
        super().__init__(name, 1, options, directory, terminal)
        self.target.spec.settings |= access.broker_settings()

    def __enter__(self) -> "Secured":
        super().__enter__()
        try:
            created = call(self.brokers[1], "CreateAcls", 3, {"Creations": list(access.acls())}, dial=lambda *_: self.connect(1))
            if failed := [result for result in created["Results"] if result["ErrorCode"]]:
                raise OrdealError(f"{self.title} rejected an ACL: {failed[0]}", f"logs: {paths.shown(self.directory)}")
        except BaseException:
            self._close()
            raise
        return self

    def connect(self, node: int) -> socket.socket:
        return self.connect_as(node, access.ADMIN)

    def connect_as(self, node: int, user: str) -> socket.socket:
        host, port = self.brokers[node]
        at = (host, access.ANONYMOUS_PORT if user == access.ANONYMOUS else port)
        return access.security_of(user).secure(self.dialer.connect(*at), at)

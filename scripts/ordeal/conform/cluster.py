"""The cluster under test: either the nodes of a target, started in a private network, or a cluster that is already running."""

import contextlib
import re
import shutil
import socket
import time
from dataclasses import replace
from pathlib import Path
from types import TracebackType

from ordeal import credentials, paths, targets
from ordeal.config.spec import Spec, cluster_spec
from ordeal.conform import access
from ordeal.conform.dynamic_quorum import DynamicQuorum
from ordeal.errors import OrdealError
from ordeal.kafka.admin import call, discover_brokers, endpoints
from ordeal.kafka.connection import offered_apis
from ordeal.targets.base import Target
from ordeal.targets.started import StartedBrokers
from ordeal.terminal import Terminal
from ordeal.testbed import dialer
from ordeal.testbed.nemesis import exit_words

EXIT_S, RETURN_S = 2, 10  # for the exit of a broker that no longer responds, and for an external one to be restarted
CAUSE_OF_CRASH = re.compile(r"^panic: |panicked at |^fatal error: |\bFATAL\b|[Aa]ssertion .* failed|^Exception in thread ")
# Every started broker gets these settings. Small internal topics load quickly, and short delays keep the test cases fast.
SETTINGS = {
    "offsets.topic.num.partitions": "4",
    "transaction.state.log.num.partitions": "4",
    "group.initial.rebalance.delay.ms": "0",
    "auto.create.topics.enable": "false",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "200",
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
}
RETURN_POLL_S, EXIT_POLL_S = 0.2, 0.01  # only the first opens connections


def spec_of(target: str, nodes: int, options: dict[str, str]) -> Spec:
    """Returns a spec that describes only the cluster, without a workload."""
    return replace(cluster_spec(target, nodes, "page-cache", SETTINGS, options), partitions=1)


class SetupFailed(Exception):
    """A precondition of a test case could not be set up in the cluster."""


class Cluster:
    """A context manager in which the brokers are running. `brokers` maps each broker id to its address."""

    title = ""
    ours = False
    brokers: dict[int, tuple[str, int]]

    def __enter__(self) -> Cluster:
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

    def responds(self, node: int) -> bool:
        try:
            return bool(offered_apis(lambda: self.connect(node), self.title))
        except OrdealError:
            return False

    def failure(self) -> str:
        """Describes how a broker has failed, or returns an empty string if all respond."""
        return next((f"broker {node} stopped responding" for node in self.brokers if not self.responds(node)), "")

    def restart(self) -> bool:
        """Returns whether the brokers serve again. Only its owner's supervisor can restart an external one."""
        deadline = time.monotonic() + RETURN_S
        while self.failure():
            if time.monotonic() > deadline:
                return False
            time.sleep(RETURN_POLL_S)
        return True


class External(Cluster):
    def __init__(self, bootstrap: str | None, client_config: str | None = None):
        self._credentials = credentials.of_client_config(client_config)
        self._servers = endpoints(bootstrap)
        self.title = f"the cluster at {bootstrap}"

    def __enter__(self) -> External:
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

    def __enter__(self) -> Started:
        self.target.make_ready(self.terminal)
        self.title = self.target.title
        self.brokers = {node: self.target.endpoint(node) for node in self.target.nodes()}
        self._start_empty()
        return self

    def _start_empty(self) -> None:
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        self.terminal.live("start", self.title)
        self.running = self._opened.enter_context(StartedBrokers(self.target, self.directory))
        self._killed: set[int] = set()

    def connect(self, node: int) -> socket.socket:
        return self.running.dial(self.brokers[node], dialer.CONNECT_S)

    def kill(self, node: int) -> None:
        self._killed.add(node)
        self.running.kill(node)

    def start(self, node: int) -> None:
        self._killed.discard(node)
        try:
            self.running.start(node)
        except OrdealError as error:
            raise SetupFailed(error.message) from error

    def failure(self) -> str:
        if not (silent := [node for node in self.brokers.keys() - self._killed if not self.responds(node)]):
            return ""
        deadline = time.monotonic() + EXIT_S
        while not (exits := self.running.exits()) and time.monotonic() < deadline:
            time.sleep(EXIT_POLL_S)
        for node, event in exits.items():
            log = self.target.log(self.directory, node).read_text(errors="replace")
            lines = log.strip().splitlines()
            causes = [line for line in lines if CAUSE_OF_CRASH.search(line)] or lines
            return f"broker {node} exited with {exit_words(event)}" + (f" ({causes[-1].strip()[:200]})" if causes else "")
        return f"broker {silent[0]} stopped responding"

    def restart(self) -> bool:
        """The brokers get empty directories, because the repeated test cases use the same names."""
        self._opened.close()
        self._start_empty()
        return True

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self._opened.close()
        if kind is None:  # after an error, the logs are needed
            with contextlib.suppress(OSError):
                shutil.rmtree(self.directory)


class Secured(Started):
    """One broker with the users and ACLs of access.py. Connections log in as the super user by default."""

    def __init__(self, name: str, options: dict[str, str], directory: Path, terminal: Terminal):
        super().__init__(name, 1, options, directory, terminal)
        self.target.spec.settings |= access.broker_settings()

    def _start_empty(self) -> None:
        super()._start_empty()
        try:
            created = call(self.brokers[1], "CreateAcls", 3, {"Creations": list(access.acls())}, dial=lambda *_: self.connect(1))
            if failed := [result for result in created["Results"] if result["ErrorCode"]]:
                raise OrdealError(f"{self.title} rejected an ACL: {failed[0]}", f"logs: {paths.shown(self.directory)}")
        except BaseException:
            self._opened.close()
            raise

    def connect(self, node: int) -> socket.socket:
        return self.connect_as(node, access.ADMIN)

    def connect_as(self, node: int, user: str) -> socket.socket:
        host, port = self.brokers[node]
        at = (host, access.ANONYMOUS_PORT if user == access.ANONYMOUS else port)
        return access.security_of(user).secure(self.running.dial(at, dialer.CONNECT_S), at)

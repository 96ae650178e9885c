"""Serves the harness's commands, which are JSON lines on the standard streams."""

from __future__ import annotations

import contextlib
import errno
import json
import os
import select
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from . import dns, mounts, network, relay, startup
from .firewall import Firewall
from .impairer import Rule
from .nodes import Container, Failure, Node, Service, run
from .pods import PodContainer

KINDS: dict[str, Callable[..., Node]] = {"container": Container, "pod": PodContainer, "service": Service}
LEASE_S = 6  # the harness renews it every second


class Agent:
    """Each public method is a command. `_down` and `_paused` are set before the change, so that restore() also undoes half of one."""

    def __init__(self) -> None:
        self._node: Node = Service(0, {})
        self._down = self._paused = self._ended = self._must_run = False
        self._firewall: Firewall | None = None
        self._rules: list[Rule] = []
        self._mounts: list[str] = []
        self._process_lock, self._network_lock = threading.RLock(), threading.RLock()

    def adopt(self, kind: str, **arguments: Any) -> None:
        self._node = KINDS[kind](**arguments)

    def forget(self) -> None:
        """The node has been replaced, so end() must not restore it."""
        self._down = self._paused = self._must_run = False
        assert isinstance(self._node, PodContainer)
        self._node.abandon()

    def check_start(self, command: str, may_run: bool) -> bool:
        return startup.check_start(command, may_run)

    def require_running(self) -> None:
        """Makes end() verify that the node runs."""
        self._must_run = True

    def describe(self) -> dict[str, Any]:
        try:
            network_pid, sockets = self._node.network_pid(), self._node.sockets()
            addresses = network.addresses(network_pid) if network_pid else []
        except (FileNotFoundError, ProcessLookupError):  # the container has just exited
            sockets, addresses = [], []
        listening = {one.port for one in sockets if one.serves}
        connected = {(one.peer, one.peer_port) for one in sockets if one.state == network.ESTABLISHED}
        return {
            "pid": self._node.pid(),
            "addresses": addresses,
            "ports": sorted(listening),
            "peers": sorted(peer for peer in connected if not network.is_loopback(peer[0])),
        }

    def server_pids(self) -> list[int]:
        try:
            return self._node.server_pids()
        except (FileNotFoundError, ProcessLookupError):
            return []

    def share_mount(self, pid: int, source: str, target: str) -> None:
        with self._process_lock:
            self._refuse_if_ended()
            mounts.share(pid, source, target)
            self._mounts.append(target)

    def ping(self) -> None:
        """Renews the lease, as every command does."""

    def take_down(self, how: str, timeout_s: float) -> str:
        """Returns what was unclean about a stop, or an empty string."""
        with self._process_lock:
            self._refuse_if_ended()
            if how == "pause":
                self._paused = True
                self._node.set_paused(True)
                return ""
            self._down = True
            if how == "stop":
                return self._node.stop(timeout_s)
            if how == "power":
                self._kill_silently()
            else:
                self._node.kill()
            if how == "wipe":
                self._node.wipe()
            return ""

    def _kill_silently(self) -> None:
        """Only for a container, whose connections disappear with its network namespace."""
        with self._network_lock:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the container has already exited
                self._firewall = self._firewall or Firewall(self._node.network_pid())
                self._firewall.silence()
            try:
                self._node.kill()
            finally:
                self._remove_firewall()

    def restore(self) -> bool:
        """Returns whether the node was still down or paused."""
        with self._process_lock:
            lasted = (self._paused and self._node.is_paused()) or (self._down and not self._node.pid())
            if lasted and self._paused:
                self._node.set_paused(False)
            elif lasted:
                self._node.start()
            self._down = self._paused = False
            return lasted

    def start(self) -> None:
        with self._process_lock:
            self._node.start()

    def set_rules(self, rules: list[dict[str, Any]]) -> None:
        """A restarted container has a new network namespace, so it needs this command again."""
        with self._network_lock:
            self._refuse_if_ended()
            known = {(rule.id, *rule.sources): rule for rule in self._rules}
            self._rules = [known.get((rule["id"], *rule["sources"])) or Rule(**rule) for rule in rules]
            pid = self._node.network_pid()
            if self._firewall and (self._firewall.pid != pid or not rules):
                self._remove_firewall()
            if pid and rules:
                self._firewall = self._firewall or Firewall(pid)
                self._firewall.set_rules(self._rules)

    def check_firewall(self) -> None:
        Firewall(self._node.network_pid()).close()

    def affected(self, rule: str) -> int:
        return sum(one.affected for one in self._rules if one.id == rule)

    def reaches(self, endpoints: list[tuple[str, int]], timeout_s: float) -> bool:
        return network.inside(self._node.network_pid(), lambda: network.connects(endpoints, timeout_s, (0, errno.ECONNREFUSED)))

    def handshake_s(self, endpoints: list[tuple[str, int]], timeout_s: float) -> float:
        began = time.monotonic()
        return time.monotonic() - began if self.reaches(endpoints, timeout_s) else timeout_s

    def probe_dns(self, timeout_s: float) -> tuple[int, float] | None:
        return dns.probe(self._node.pid(), timeout_s)

    def relay(self, port: int) -> int:
        """Connections start in the node's own network, so they cannot reach a later owner of its address."""
        pid = self._node.network_pid()
        address = network.addresses(pid)[0]
        return relay.start(lambda: network.inside(pid, lambda: socket.create_connection((address, port))))

    def is_refused(self, endpoint: tuple[str, int], timeout_s: float) -> bool:
        return network.inside(self._node.network_pid(), lambda: network.connects([endpoint], timeout_s, (errno.ECONNREFUSED,)))

    def send_datagrams(self, endpoints: list[tuple[str, int]], count: int) -> None:
        network.inside(self._node.network_pid(), lambda: network.send_datagrams(endpoints, count))

    def reset(self, peers: list[str], ports: list[int]) -> int:
        """Destroys the node's own connections to these addresses, and returns how many."""
        found = [one for one in self._node.sockets() if one.state == network.ESTABLISHED and one.peer in peers]
        found = [one for one in found if not ports or one.port in ports or one.peer_port in ports]
        if not found:
            return 0
        match = " or ".join(f"( sport = :{one.port} and dst [{one.peer}]:{one.peer_port} )" for one in found)
        network.inside(self._node.network_pid(), lambda: run(["ss", "--kill", "--tcp", "--numeric", match]))
        return len(set(found) - set(self._node.sockets()))

    def _refuse_if_ended(self) -> None:
        if self._ended:
            raise Failure("the lease has expired")

    def _remove_firewall(self) -> None:
        if self._firewall:
            self._firewall.close()
        self._firewall = None

    def end(self) -> None:
        self._ended = True
        with self._network_lock:
            self._remove_firewall()
        with self._process_lock:
            while self._mounts:
                mounts.remove(self._mounts.pop())
        self.restore()
        if self._must_run and (not self._node.pid() or self._node.is_paused()):
            raise Failure("the broker is not running")


def _respond(agent: Agent, line: bytes, output: threading.Lock) -> None:
    request = json.loads(line)
    try:
        response = {"result": getattr(agent, request["cmd"])(**request["arguments"])}
    except Exception as error:  # the harness reports it
        response = {"error": str(error) if isinstance(error, (Failure, OSError)) else repr(error)}
    with output, contextlib.suppress(OSError):  # serve() notices a broken connection
        os.write(1, (json.dumps(response | {"re": request["re"]}) + "\n").encode())


def serve() -> None:
    """Runs until the input ends, the lease expires or a signal arrives, and then heals every fault."""
    agent, output, pending = Agent(), threading.Lock(), b""
    stopped, stop = os.pipe()
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: os.write(stop, b"x"))
    try:
        os.write(1, b'{"re": 0}\n')
        while select.select([0, stopped], [], [], LEASE_S)[0] == [0] and (received := os.read(0, 1 << 16)):
            *lines, pending = (pending + received).split(b"\n")
            for line in lines:
                threading.Thread(target=_respond, args=(agent, line, output), daemon=True).start()
    finally:
        try:
            agent.end()
        except (Failure, OSError) as error:
            sys.exit(f"the node could not be restored: {error}")

"""Runs a target's brokers in a private network, without a workload or a plan."""

import contextlib
import socket
from pathlib import Path
from typing import Self

from ordeal import paths
from ordeal.config.addresses import LOOPBACK
from ordeal.errors import OrdealError
from ordeal.kafka.admin import Endpoint
from ordeal.tail import last_lines
from ordeal.targets.base import Target
from ordeal.testbed import dialer_process
from ordeal.testbed.nemesis import Nemesis, Refused


class StartedBrokers:
    """A context manager. The target must be ready."""

    def __init__(self, target: Target, directory: Path, hint: str = ""):
        """`hint` follows the error of a broker. By default, it points to the directory."""
        self._target, self._directory, self._hint = target, directory, hint or f"logs: {paths.shown(directory)}"

    def __enter__(self) -> Self:
        target, directory, on_loopback = self._target, self._directory, self._target.network == LOOPBACK
        with contextlib.ExitStack() as resources:
            resources.callback(target.close)
            target.prepare(directory)
            self.nemesis = Nemesis(paths.binary("ordeal-nemesis"), directory / "nemesis.log", on_loopback=on_loopback)
            resources.callback(self.nemesis.close)
            hosts = {"nodes": target.hosts(), "clients": [], "quorum": target.quorum, "controllers": target.controllers}
            network = {"network": target.network} | ({"first_port": target.spec.first_port} if on_loopback else {})
            try:
                self.nemesis.call("setup", 60, **hosts, **network, faults=str(directory / "faults.jsonl"))
            except Refused as refused:
                raise OrdealError(f"the hosts of {target.title} could not be set up: {refused}", "./ordeal doctor") from refused
            self._dialer = resources.enter_context(dialer_process.opened(self.nemesis, directory))
            self.start(*target.servers())
            self._resources = resources.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._resources.close()

    def dial(self, at: Endpoint, timeout_s: float) -> socket.socket:
        return self._dialer.dial(at, timeout_s)

    def start(self, *nodes: int) -> None:
        for node, pending in {node: self.nemesis.send("spawn", **self._target.node(self._directory, node)) for node in nodes}.items():
            try:
                pending.wait(self._target.start_s + 10)
            except Refused as refused:
                raise self.error(node, f"did not start: {refused}") from refused

    def kill(self, node: int) -> None:
        self.nemesis.call("stop", 60, id=f"n{node}", signal="KILL")

    def exits(self) -> dict[int, dict[str, object]]:
        """Returns the exit events of the nodes that have ended by themselves since the last call."""
        return {one["node"]: one for one in self.nemesis.events() if one.get("event") == "node.exit" and not one.get("expected")}

    def error(self, node: int, problem: str) -> OrdealError:
        return OrdealError(f"broker n{node} {problem}", self._hint, detail=last_lines(self._target.log(self._directory, node)))

"""Starts and stops disposable brokers. It imports few modules, because import time delays the broker's start."""

import os
import re
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Self

from ordeal import paths
from ordeal.errors import usage
from ordeal.throwaway.supervisor import Supervisor

if TYPE_CHECKING:
    from ordeal.credentials import Credentials


class Cluster:
    """Configures, starts and stops the nodes.

    `port` is the first node's port, and the others use the following ports; 0 picks free ports. `data` is a directory that persists,
    and whose data is served again on the next start.

    `tls` generates certificates, and `users` (passwords by name) enables SASL. With `acls`, only the first user has any rights at first.
    `librdkafka_config` and `java_config` have the settings with which a client connects.

    `proxy` puts the message proxy in front of the nodes. By default it is used without `tls`, where it can preserve the addresses of
    clients, which is on IPv4 loopback. `control`, as [ADDRESS:]PORT, opens the control API to other programs.
    """

    def __init__(
        self,
        nodes: int = 1,
        *,
        port: int = 0,
        host: str = "",
        advertise: str = "",
        data: str | os.PathLike[str] | None = None,
        topics: Mapping[str, int] | None = None,
        settings: Mapping[str, object] | None = None,
        tls: bool = False,
        users: Mapping[str, str] | None = None,
        acls: bool = False,
        metrics_port: int | None = None,
        proxy: bool | None = None,
        control: str | None = None,
    ) -> None:
        if acls and not users:
            raise usage("--acls needs --user, because the first user manages the ACLs")
        for user, password in (users or {}).items():
            if not (re.fullmatch(r"[\w.@+-]+", user) and password):
                raise usage(f"--user {user}: a user needs a password, and a name of letters, digits and the signs . _ @ + -")
        self._tls, self._users, self._acls = tls, dict(users or {}), acls
        self._settings = {key: str(value) for key, value in (settings or {}).items()}
        options = {
            "nodes": nodes,
            "port": port,
            "host": host,
            "advertise": advertise,
            "data": None if data is None else str(Path(data).resolve()),
            "topics": dict(topics or {}),
            "settings": self._settings,
            "metrics_port": metrics_port,
            "proxy": bool(proxy) if tls else proxy,
            "control": control,
            "awaits_settings": bool(tls or users),
        }
        self._options: dict[str, Any] = {name: value for name, value in options.items() if value is not None}
        self._supervisor: Supervisor | None = None
        self.nodes = nodes
        self.bootstrap = ""
        self.control = ""  # the URL of the control API, if it is open
        self.folder = Path()
        self.credentials: Credentials | None = None
        self.metrics: list[str] = []  # the URL of each node's metrics
        self._pids: list[int] = []

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def pids(self) -> list[int]:
        return list(self._pids)

    @property
    def librdkafka_config(self) -> dict[str, str]:
        return {"bootstrap.servers": self.bootstrap} | (self.credentials.client.librdkafka() if self.credentials else {})

    @property
    def java_config(self) -> dict[str, str]:
        return {"bootstrap.servers": self.bootstrap} | (self.credentials.client.java() if self.credentials else {})

    def start(self) -> Self:
        """Returns when every node serves and every topic has its leaders."""
        if self._supervisor:
            raise usage("this broker is already running", "stop() it first")
        if not paths.prebuilt():
            from ordeal.terminal import Terminal
            from ordeal.toolchain import build

            build.ensure(Terminal(json_mode=True), ("ordeal-broker",))
        self._supervisor = supervisor = Supervisor()
        try:
            facts = supervisor.exchange(self._options)
            self.folder = Path(facts["data"])
            if self._options["awaits_settings"]:
                settings = self._security_settings(facts["hosts"])
                certificates = str(self.credentials.directory) if self._tls and self.credentials else ""
                facts = supervisor.exchange({"settings": settings, "certificates": certificates})
        except BaseException:
            self.stop()
            raise
        supervisor.url = facts["control"]
        self.control = supervisor.url if "control" in self._options else ""
        self._update(facts)
        return self

    def stop(self) -> None:
        supervisor, self._supervisor, self._pids = self._supervisor, None, []
        was_killed = supervisor and supervisor.close() < 0
        if was_killed and "data" not in self._options and self.folder.name:
            shutil.rmtree(self.folder, ignore_errors=True)  # its nodes may still be dying

    def create_topics(self, topics: Mapping[str, int]) -> None:
        """Creates topics, given as partition counts by name; -1 selects the broker's default.

        An existing topic with the same number of partitions is left unchanged.
        """
        self._running().call("create_topics", topics=dict(topics))

    def wait(self) -> None:
        """Blocks until interrupted. Raises if a node fails, or if the last one is killed from outside."""
        self._running().call("wait")

    def _update(self, facts: Mapping[str, Any]) -> None:
        self.bootstrap, self.metrics, self._pids, self.nodes = facts["bootstrap"], facts["metrics"], facts["pids"], len(facts["pids"])

    def _security_settings(self, hosts: list[str]) -> dict[str, str]:
        """`hosts` are the names and addresses at which clients reach the nodes."""
        from ordeal.credentials import LISTENERS, Credentials
        from ordeal.kafka.security import AUTHORIZER

        self.credentials = Credentials(self.folder / "ordeal-credentials")
        settings = self.credentials.generate(LISTENERS, hosts if self._tls else [], self._users)
        if not self._users:
            settings["listener.name.client.ssl.client.auth"] = "requested"
        settings |= self.credentials.restrict(LISTENERS, {key.strip(): value.strip() for key, value in self._settings.items()})
        return settings | ({"authorizer.class.name": AUTHORIZER} if self._acls else {})

    def _running(self) -> Supervisor:
        if not self._supervisor:
            raise usage("this broker is not running", "start() it first")
        return self._supervisor

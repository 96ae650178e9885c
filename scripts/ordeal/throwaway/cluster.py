"""Starts and stops disposable brokers. It imports few modules, because import time delays the broker's start."""

import contextlib
import errno
import fcntl
import ipaddress
import os
import re
import shutil
import socket
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Self

from ordeal import paths
from ordeal.errors import OrdealError, usage
from ordeal.throwaway.nodes import Nodes

if TYPE_CHECKING:
    from ordeal.credentials import Credentials
    from ordeal.interception.proxy import Proxy

SECRET_KEY = re.compile(r"password|jaas|secret|keystore\.key")
NODES_MAX, VOTERS_MAX = 7, 5
CLUSTER_ID = "ordeal-throwaway"
# These settings are controlled by an option and cannot be given with --set.
DECIDED = {"node.id": "--nodes", "broker.id": "--nodes", "controller.quorum.voters": "--nodes", "listeners": "--host and --port",
           "advertised.listeners": "--advertise", "log.dirs": "--data", "log.dir": "--data"}  # fmt: skip
SOURCE_PREFIX = "127.77.2."  # the proxy recognizes a node by the address from which it connects


def address(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _advertised(text: str) -> tuple[str, int]:
    """Parses NAME, NAME:PORT, an IPv6 address or [IPv6]:PORT. The port is 0 if none is given."""
    found = re.fullmatch(r"([\w.-]+|\[[\da-fA-F:.]+\])(?::(\d+))?", f"[{text}]" if text.count(":") > 1 and "[" not in text else text)
    if not found or not 0 < int(found[2] or 1) < 65536:
        raise usage(f"--advertise {text}: expected NAME, NAME:PORT or [IPv6]:PORT")
    return found[1].strip("[]"), int(found[2] or 0)


def _escaped(text: str) -> str:
    return text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r")


def _listed(listeners: Mapping[str, tuple[str, int]]) -> str:
    return ",".join(f"{name}://{address(*at)}" for name, at in listeners.items())


class Cluster:
    """Configures, starts and stops the nodes.

    `port` is the first node's port, and the others use the following ports; 0 picks free ports. `data` is a directory that persists,
    and whose data is served again on the next start.

    `tls` generates certificates, and `users` (passwords by name) enables SASL. With `acls`, only the first user has any rights at first.
    `librdkafka_config` and `java_config` have the settings with which a client connects.

    `proxy` puts the message proxy in front of the nodes, unless they use TLS. By default it is used where it can preserve the addresses
    of clients, which is on IPv4 loopback.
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
    ) -> None:
        if not 1 <= nodes <= NODES_MAX:
            raise usage(f"--nodes must be 1 to {NODES_MAX}")
        if not 0 <= port <= 65536 - nodes:
            raise usage(f"--port must be 0 to {65536 - nodes}")
        if metrics_port is not None and not 0 <= metrics_port <= 65536 - nodes:
            raise usage(f"--metrics-port must be 0 to {65536 - nodes}")
        if acls and not users:
            raise usage("--acls needs --user, because the first user manages the ACLs")
        for user, password in (users or {}).items():
            if not (re.fullmatch(r"[\w.@+-]+", user) and password):
                raise usage(f"--user {user}: a user needs a password, and a name of letters, digits and the signs . _ @ + -")
        self._tls, self._users, self._acls, self._metrics_port = tls, dict(users or {}), acls, metrics_port
        self._settings, self._topics = dict(settings or {}), dict(topics or {})
        for key in sorted(DECIDED.keys() & self._settings):
            raise usage(f"--set {key}: use {DECIDED[key]}")
        self._name, self._named_port = _advertised(advertise) if advertise else ("", 0)
        self._host = host.strip("[]") or ("::1" if self._name == "::1" else "127.0.0.1")
        self._port, self._data = port, None if data is None else Path(data).resolve()
        is_encrypted = tls or any("ssl.keystore" in key for key in self._settings)
        self._uses_proxy = not is_encrypted and (self._host in ("127.0.0.1", "localhost") if proxy is None else proxy)
        self._nodes: Nodes | None = None
        self._proxy: Proxy | None = None
        self._proxied: list[tuple[socket.socket, int, int, bool]] = []  # the fields of the proxy's listeners
        self._local: list[tuple[str, int]] = []  # where the nodes themselves listen for clients
        self._cleanup = contextlib.ExitStack()
        self._scratch = contextlib.ExitStack()  # it is closed after the proxy, and before the directory is deleted
        self.nodes = nodes
        self.bootstrap = ""
        self.folder = Path()
        self.credentials: Credentials | None = None
        self.metrics: list[str] = []  # the URL of each node's metrics

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def pids(self) -> list[int]:
        return [child.pid for child in self._nodes.latest.values()] if self._nodes else []

    @property
    def librdkafka_config(self) -> dict[str, str]:
        return {"bootstrap.servers": self.bootstrap} | (self.credentials.client.librdkafka() if self.credentials else {})

    @property
    def java_config(self) -> dict[str, str]:
        return {"bootstrap.servers": self.bootstrap} | (self.credentials.client.java() if self.credentials else {})

    def start(self) -> Self:
        """Returns when every node serves and every topic has its leaders."""
        if self._nodes:
            raise usage("this broker is already running", "stop() it first")
        if not paths.prebuilt():
            from ordeal.terminal import Terminal
            from ordeal.toolchain import build

            build.ensure(Terminal(json_mode=True), ("ordeal-broker", *["ordeal-nemesis"] * self._uses_proxy))
        try:
            places = self._places(self._cleanup)  # the ports stay reserved for restarts
            self._acquire_directory()
            self._cleanup.enter_context(self._scratch)
            if self._uses_proxy:
                self._start_proxy()
            self._spawn(places)
            if self._topics or self.nodes > 1:
                self.create_topics(self._topics)
        except BaseException:
            self.stop()
            raise
        return self

    def stop(self) -> None:
        self._nodes, self._proxy, self._proxied = None, None, []
        self._cleanup.close()

    def create_topics(self, topics: Mapping[str, int]) -> None:
        """Creates topics, given as partition counts by name; -1 selects the broker's default.

        An existing topic with the same number of partitions is left unchanged.
        """
        from ordeal.kafka import admin

        self._running()
        admin.await_served(self._local, (), self._dial)
        admin.create_topics(self._local[0], topics, self._dial)
        admin.await_served(self._local, topics, self._dial)

    def wait(self) -> None:
        """Blocks until interrupted. Raises if a node exits by itself."""
        self._running().wait()

    def _behind_proxy(self, node: int, at: tuple[str, int], is_control: bool = False) -> tuple[str, int]:
        """Returns where the node listens for the connections to this address."""
        if not self._uses_proxy:
            return at
        bound, own = _bind(self._cleanup, *at), _reserve(self._cleanup, "127.0.0.1", 0)
        bound.setblocking(False)
        self._proxied.append((bound, node, own[1], is_control))
        return own

    def _places(self, ports: contextlib.ExitStack) -> list[dict[str, object]]:
        """Returns the settings that give each node its id and addresses."""
        clients = [_reserve(ports, self._host, self._port and self._port + n) for n in range(self.nodes)]
        everywhere = ipaddress.ip_address(clients[0][0]).is_unspecified
        self._local = [(("::1" if ":" in host else "127.0.0.1") if everywhere else host, port) for host, port in clients]
        name = self._name or ("localhost" if everywhere else self._host)
        advertised = [address(name, self._named_port + n if self._named_port else port) for n, (_, port) in enumerate(clients)]
        self.bootstrap = ",".join(advertised)
        first = self._metrics_port
        metrics = [] if first is None else [_reserve(ports, self._host, first and first + n) for n in range(self.nodes)]
        self.metrics = [f"http://{address(self._local[0][0], port)}/metrics" for _, port in metrics]
        inner = [{name: _reserve(ports, "127.0.0.1", 0) for name in ("REPLICATION", "CONTROLLER")} for _ in clients]
        voters = ",".join(f"{n}@{address(*one['CONTROLLER'])}" for n, one in enumerate(inner[:VOTERS_MAX], 1))
        places: list[dict[str, object]] = []
        for n in range(self.nodes):
            own = {name: self._behind_proxy(n + 1, at, name == "CONTROLLER") for name, at in ({"CLIENT": clients[n]} | inner[n]).items()}
            listeners = {"listeners": _listed(own), "advertised.listeners": f"CLIENT://{advertised[n]}"}
            if self._uses_proxy:
                self._local[n] = own["CLIENT"]
                listeners["advertised.listeners"] += f",{_listed(inner[n])}"
            listeners |= {"ordeal.metrics.listener": address(*metrics[n])} if metrics else {}
            places.append({"node.id": n + 1, "controller.quorum.voters": voters, **listeners})
        return places

    def _for_tests(self) -> dict[str, object]:
        return {
            "cluster.id": CLUSTER_ID,
            "default.replication.factor": min(3, self.nodes),
            "min.insync.replicas": min(2, self.nodes),
            "offsets.topic.num.partitions": self.nodes,
            "transaction.state.log.num.partitions": self.nodes,
            "group.initial.rebalance.delay.ms": 0,
            "group.min.session.timeout.ms": 100,
            "controlled.shutdown.enable": "false",  # all nodes stop together
        } | ({} if self._data else {"log.flush.interval.messages": 2**63 - 1})

    def _security_settings(self) -> dict[str, str]:
        if not (self._tls or self._users):
            return {}
        from ordeal.credentials import LISTENERS, Credentials
        from ordeal.kafka.security import AUTHORIZER

        self.credentials = Credentials(self.folder / "ordeal-credentials")
        hosts = ["localhost", "127.0.0.1", self._local[0][0], self._name or self._host] if self._tls else []
        settings = self.credentials.generate(LISTENERS, hosts, self._users)
        if not self._users:
            settings["listener.name.client.ssl.client.auth"] = "requested"
        settings |= self.credentials.restrict(LISTENERS, {key.strip(): str(value).strip() for key, value in self._settings.items()})
        return settings | ({"authorizer.class.name": AUTHORIZER} if self._acls else {})

    def _acquire_directory(self) -> None:
        self.folder = self._data or Path(os.environ.get("TMPDIR") or "/tmp").absolute() / f"ordeal-broker-{os.urandom(6).hex()}"
        try:
            if not self._data:
                self.folder.mkdir(mode=0o700)
                self._cleanup.callback(shutil.rmtree, self.folder)
                return
            self.folder.mkdir(parents=True, exist_ok=True)
            fcntl.flock(self._cleanup.enter_context((self.folder / "lock").open("a")), fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise OrdealError(f"another broker uses {self.folder}", "stop it, or give another directory with --data") from error
        except OSError as error:
            raise OrdealError(f"cannot store data in {self.folder}: {error.strerror}", "give a writable directory with --data") from error
        if (before := len(list(self.folder.glob("node-[1-9]")))) not in (0, self.nodes):
            raise usage(
                f"{self.folder} has the data of a {before}-node cluster, but --nodes is {self.nodes}",
                f"use --nodes {before}, or another directory",
            )
        for node in range(1, self.nodes + 1):
            _refuse_foreign_files(self.folder / f"node-{node}")

    def _spawn(self, places: list[dict[str, object]]) -> None:
        secrets = {key: value for key, value in self._settings.items() if SECRET_KEY.search(key)}  # these stay off the command line
        sets = [f"--set={key}={value}" for key, value in self._settings.items() if key not in secrets]
        common = self._for_tests() | self._security_settings() | secrets
        commands = {}
        for node, place in enumerate(places, 1):
            data = self.folder / f"node-{node}"
            settings = common | place | {"log.dirs": data}
            file = data.with_suffix(".properties")
            file.touch(mode=0o600)
            file.write_text("".join(f"{key}={_escaped(str(value))}\n" for key, value in settings.items()), encoding="utf-8")
            source = [f"--connect-from={SOURCE_PREFIX}{node}"] * bool(self._proxied and self.nodes > 1)
            commands[node] = [str(paths.binary("ordeal-broker")), "--config", str(file), *source, *sets]
        self._nodes = self._cleanup.enter_context(contextlib.closing(Nodes(self.folder, not self._data, commands)))
        for node in commands:
            self._nodes.spawn(node)
        self._nodes.await_ready(*commands)
        self._listen(True, *commands)

    def _start_proxy(self) -> None:
        from ordeal.interception.proxy import Listener, LoopbackProxy

        listeners = [Listener(*fields) for fields in self._proxied]
        self._proxy = LoopbackProxy(listeners, {f"{SOURCE_PREFIX}{node}": str(node) for node in range(1, self.nodes + 1)})
        self._cleanup.callback(self._proxy.close)
        for listener in listeners:
            listener.bound.close()  # so that connections are refused if the proxy dies
            if ("127.0.0.1", listener.port) not in self._local:  # clients must wait until the nodes are ready
                self._proxy.send(listen=listener.port, on=True)

    def _listen(self, on: bool, *nodes: int) -> None:
        if self._proxy:
            for port in (port for _, node, port, _ in self._proxied if node in nodes):
                self._proxy.send(listen=port, on=on)
            self._proxy.flush()

    def _running(self) -> Nodes:
        if not self._nodes:
            raise usage("this broker is not running", "start() it first")
        return self._nodes

    def _dial(self, at: tuple[str, int], timeout_s: float) -> socket.socket:
        return (self.credentials.client.dial if self.credentials else socket.create_connection)(at, timeout_s)


def _refuse_foreign_files(data: Path) -> None:
    """Every start overwrites the settings and the log beside a node's directory, so they must be those of an earlier start."""
    mark = f"cluster.id={CLUSTER_ID}\n".encode()
    settings, log = data.with_suffix(".properties"), data.with_suffix(".log")
    started_before = any(file.is_file() and mark in file.read_bytes() for file in (settings, data / "meta.properties"))
    for file in (settings, log):
        if file.is_symlink() or (file.exists() and not started_before):
            raise usage(
                f"{file} was not written by this command and would be overwritten", "move it, or name another directory with --data"
            )


def _reserve(cleanup: contextlib.ExitStack, host: str, port: int) -> tuple[str, int]:
    bound, port = _bind(cleanup, host, port).getsockname()[:2]
    return bound, port


def _bind(cleanup: contextlib.ExitStack, host: str, port: int) -> socket.socket:
    """Binds the port without listening. The broker can still bind it, and the kernel does not assign it to another socket."""
    try:
        family, _, _, _, where = min(socket.getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM))  # IPv4 first
        sock = cleanup.enter_context(socket.socket(family))
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.bind(where)
    except OSError as error:
        if error.errno in (errno.EADDRINUSE, errno.EACCES):
            why = "is in use" if error.errno == errno.EADDRINUSE else "requires root"
            raise OrdealError(f"port {port} of {host} {why}", "choose another port with --port, or use --port 0 for a free one") from error
        raise usage(
            f"--host {host}: {error.strerror}", "use an address of this machine; --advertise sets the address that clients connect to"
        ) from error
    return sock

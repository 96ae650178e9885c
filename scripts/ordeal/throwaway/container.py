"""Starts a broker from the KAFKA_* variables of Apache Kafka's image, which is how Testcontainers configures one."""

import os
import re
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import dataclass

from ordeal import paths
from ordeal.errors import OrdealError, usage
from ordeal.printable import error_text
from ordeal.throwaway.broker import Broker
from ordeal.throwaway.foreground import serve

AWAITED = "Transitioning from RECOVERY to RUNNING"  # Testcontainers waits for this log line
CONTROL = "ORDEAL_CONTROL"  # the value of --control
WIRING = (
    "process.roles",
    "listener.security.protocol.map",
    "inter.broker.listener.name",
    "controller.listener.names",
    "security.inter.broker.protocol",
    "sasl.mechanism.inter.broker.protocol",
    "sasl.mechanism.controller.protocol",
    "node.id",
    "broker.id",
    "controller.quorum.voters",
    "listeners",
    "advertised.listeners",
    "log.dirs",
    "log.dir",
)
OF_A_JVM = re.compile(r"KAFKA_(.*OPTS|(TOOLS_)?LOG4J_.*|JMX_.*|VERSION)")


def key_of(variable: str) -> str:
    return re.sub("_{1,3}", lambda found: "._-"[len(found[0]) - 1], variable[6:].lower())


def sets_broker(variable: str) -> bool:
    return variable.startswith("KAFKA_") and not OF_A_JVM.fullmatch(variable)


def unknown_variables(environment: Mapping[str, str]) -> list[str]:
    """Returns the variables that name no setting. Kafka ignores them."""
    keys = {key_of(name): name for name in environment if sets_broker(name)}
    listed = subprocess.run([paths.binary("ordeal-broker"), "--unknown-keys", *keys], stdout=subprocess.PIPE, text=True, check=True)
    return [name for key, name in keys.items() if key in listed.stdout.split("\n") and key not in WIRING]


@dataclass
class Listener:
    host: str
    port: int
    protocol: str
    advertised: str

    @property
    def reachable_at(self) -> str:
        return re.sub(r"^(0\.0\.0\.0|\[::])?:", "localhost:", self.advertised or f"{self.host}:{self.port}")


class ImageBroker(Broker):
    """The first listener becomes CLIENT, and the others keep their names. The node reaches itself through private listeners."""

    def __init__(self, listeners: Mapping[str, Listener], data: str | None, settings: Mapping[str, str], control: str | None) -> None:
        (name, self._first), *others = listeners.items()
        renamed = {key.replace(f"listener.name.{name.lower()}.", "listener.name.client."): value for key, value in settings.items()}
        self._super_users = renamed.pop("super.users", "")
        host, port, advertise, proxy = self._first.host, self._first.port, self._first.advertised, control is not None
        super().__init__(host=host, port=port, advertise=advertise, data=data, settings=renamed, proxy=proxy, control=control)
        self._others = dict(others)
        self._options |= {
            "awaits_settings": True,
            "more_listeners": ",".join(f"{name}://{one.host}:{one.port}" for name, one in others),
            "more_advertised": ",".join(f"{name}://{one.reachable_at}" for name, one in others),
        }

    def _security_settings(self, hosts: list[str]) -> dict[str, str]:
        settings = {"listener.security.protocol.map": "REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT"}
        if self._settings.get("authorizer.class.name"):  # the node needs a principal of its own
            from ordeal.credentials import Credentials

            node = {"ordeal-node": os.urandom(12).hex()}
            settings = Credentials(self.folder / "ordeal-credentials").generate(("REPLICATION", "CONTROLLER"), (), node)
            settings["super.users"] += f";{self._super_users}"
        for name, listener in {"CLIENT": self._first, **self._others}.items():
            settings["listener.security.protocol.map"] += f",{name}:{listener.protocol}"
        return settings


def broker_of(environment: Mapping[str, str]) -> Broker:
    given = {key_of(name): value for name, value in environment.items() if sets_broker(name)}
    bound = re.findall(r"([\w-]+)://([^,]*):(\d+)", given.get("listeners", "PLAINTEXT://:9092"))
    hosts, ports = {name: host or "0.0.0.0" for name, host, _ in bound}, {name: port for name, _, port in bound}
    inner = given.get("inter.broker.listener.name")
    names = sorted(
        ports.keys() - {given.get("controller.listener.names")}, key=lambda name: (name != "CLIENT", name == inner, ports[name].zfill(5))
    )
    names = names[:1] + [name for name in names[1:] if name not in ("REPLICATION", "CONTROLLER")]
    if not names:
        raise usage("KAFKA_LISTENERS has no listener for clients")
    if "," in given.get("controller.quorum.voters", ""):
        raise usage("KAFKA_CONTROLLER_QUORUM_VOTERS names several nodes; for a cluster of containers, use the variables in compose.yaml")
    protocols = dict(re.findall(r"([\w-]+):(\w+)", given.get("listener.security.protocol.map", "")))
    advertised = dict(re.findall(r"([\w-]+)://([^,]+)", given.get("advertised.listeners", "")))
    settings = {key: value for key, value in given.items() if key not in WIRING}
    if cluster := environment.get("CLUSTER_ID"):
        settings["cluster.id"] = cluster
    listeners = {name: Listener(hosts[name], int(ports[name]), protocols.get(name, name), advertised.get(name, "")) for name in names}
    return ImageBroker(listeners, given.get("log.dirs"), settings, environment.get(CONTROL))


if __name__ == "__main__":
    try:
        ignored = unknown_variables(os.environ)
        warnings = "".join(f"\nwarning: {name} names no setting and is ignored" for name in ignored)
        broker = broker_of({name: value for name, value in os.environ.items() if name not in ignored})
        serve(broker, more=f"{warnings}\n{AWAITED}")
    except OrdealError as error:
        sys.stderr.write(error_text(error.message, detail=error.detail))
        sys.exit(error.code)

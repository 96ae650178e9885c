"""Starts a broker from the KAFKA_* variables of Apache Kafka's image, which is how Testcontainers configures one."""

import os
import re
import subprocess
import sys
from collections.abc import Mapping

from ordeal import paths
from ordeal.errors import OrdealError, usage
from ordeal.printable import error_text
from ordeal.throwaway.cluster import DECIDED, Broker
from ordeal.throwaway.foreground import serve

AWAITED = "Transitioning from RECOVERY to RUNNING"  # Testcontainers waits for this log line
WIRING = ("process.roles", "listener.security.protocol.map", "inter.broker.listener.name", "controller.listener.names", *DECIDED)
OF_A_JVM = re.compile(r"KAFKA_(.*OPTS|(TOOLS_)?LOG4J_.*|JMX_.*|VERSION)")


def key_of(variable: str) -> str:
    return variable[6:].lower().replace("_", ".")


def sets_broker(variable: str) -> bool:
    return variable.startswith("KAFKA_") and not OF_A_JVM.fullmatch(variable)


def unknown_variables(environment: Mapping[str, str]) -> list[str]:
    """Returns the variables that name no setting. Kafka ignores them."""
    keys = {key_of(name): name for name in environment if sets_broker(name)}
    listed = subprocess.run([paths.binary("ordeal-broker"), "--unknown-keys", *keys], stdout=subprocess.PIPE, text=True, check=True)
    return [name for key, name in keys.items() if key in listed.stdout.split("\n") and key not in WIRING]


def broker_of(environment: Mapping[str, str]) -> Broker:
    given = {key_of(name): value for name, value in environment.items() if sets_broker(name)}
    inner = (given.get("inter.broker.listener.name"), given.get("controller.listener.names"))
    listeners = dict(re.findall(r"([\w-]+)://[^,]*:(\d+)", given.get("listeners", "PLAINTEXT://:9092")))
    names = [name for name in listeners if name not in inner] or [name for name in listeners if name == inner[0]]
    if len(names) != 1:
        raise usage(f"KAFKA_LISTENERS has {len(names)} client listeners, but this broker supports exactly one")
    protocols = dict(re.findall(r"([\w-]+):(\w+)", given.get("listener.security.protocol.map", "")))
    if protocols.get(names[0], names[0]) != "PLAINTEXT":
        raise usage(f"KAFKA_LISTENERS: {names[0]} is not PLAINTEXT, but this broker does not support TLS or SASL")
    if "," in given.get("controller.quorum.voters", ""):
        raise usage("KAFKA_CONTROLLER_QUORUM_VOTERS names several nodes; for a cluster of containers, use the variables in compose.yaml")
    advertised = dict(re.findall(r"([\w-]+)://([^,]+)", given.get("advertised.listeners", "")))
    settings = {key: value for key, value in given.items() if key not in WIRING}
    if cluster := environment.get("CLUSTER_ID"):
        settings["cluster.id"] = cluster
    return Broker(
        host="0.0.0.0", port=int(listeners[names[0]]), advertise=advertised.get(names[0], ""), data=given.get("log.dirs"), settings=settings
    )


if __name__ == "__main__":
    try:
        ignored = unknown_variables(os.environ)
        warnings = "".join(f"\nwarning: {name} names no setting and is ignored" for name in ignored)
        serve(broker_of({name: value for name, value in os.environ.items() if name not in ignored}), more=f"{warnings}\n{AWAITED}")
    except OrdealError as error:
        sys.stderr.write(error_text(error.message, detail=error.detail))
        sys.exit(error.code)

"""Starts a broker from the KAFKA_* variables of Apache Kafka's image, which is how Testcontainers configures one."""

import os
import re
import sys
from collections.abc import Mapping

from ordeal.errors import OrdealError, usage
from ordeal.printable import error_text
from ordeal.throwaway.cluster import DECIDED, Broker
from ordeal.throwaway.foreground import serve

AWAITED = "Transitioning from RECOVERY to RUNNING"  # Testcontainers waits for this log line
WIRING = ("process.roles", "listener.security.protocol.map", "inter.broker.listener.name", "controller.listener.names", *DECIDED)
OF_A_JVM = re.compile(r"KAFKA_(.*OPTS|(TOOLS_)?LOG4J_.*|JMX_.*|VERSION)")


def broker_of(environment: Mapping[str, str]) -> Broker:
    given = {
        name[6:].lower().replace("_", "."): value
        for name, value in environment.items()
        if name.startswith("KAFKA_") and not OF_A_JVM.fullmatch(name)
    }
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
        serve(broker_of(os.environ), more=f"\n{AWAITED}")
    except OrdealError as error:
        sys.stderr.write(error_text(error.message, detail=error.detail))
        sys.exit(error.code)

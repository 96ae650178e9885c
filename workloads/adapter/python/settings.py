"""Kafka's property names in librdkafka's words."""

import json
import os
import re
import time
from pathlib import Path

# None: it has no such thing.
RENAMED = {"fetch.max.wait.ms": "fetch.wait.max.ms", "metadata.max.age.ms": "topic.metadata.refresh.interval.ms",
           "socket.connection.setup.timeout.max.ms": None, "max.block.ms": None, "max.poll.records": None,
           "buffer.memory": None, "default.api.timeout.ms": None, "ssl.truststore.type": None, "ssl.keystore.type": None,
           "ssl.truststore.location": "ssl.ca.location", "ssl.keystore.location": "ssl.key.location"}
OF_PRODUCERS = ("acks", "compression.type", "delivery.timeout.ms", "enable.idempotence", "linger.ms", "request.timeout.ms",
                "max.in.flight.requests.per.connection", "retries", "retry.backoff.ms", "retry.backoff.max.ms")
ASSIGNORS = {"RangeAssignor": "range", "RoundRobinAssignor": "roundrobin", "CooperativeStickyAssignor": "cooperative-sticky"}


def read_token(_config: str) -> tuple:
    """The claimed lifetime only sets how often the file is read. The broker decides whether the token has expired."""
    token, *extensions = Path(os.environ["ORDEAL_CLIENT_SECURITY"], "token").read_text().splitlines()
    return token, time.time() + 2, "ordeal", dict(line.split("=", 1) for line in extensions)


def properties(config: dict, consumer: bool) -> dict:
    """What librdkafka does not know at all it refuses itself, by name."""
    found = {RENAMED.get(key, key): value for key, value in config.items()}
    found.pop(None, None)
    if "ssl.key.location" in found:
        found["ssl.certificate.location"] = found["ssl.key.location"]  # one PEM file has both
    if found.get("ssl.endpoint.identification.algorithm") == "":
        found["ssl.endpoint.identification.algorithm"] = "none"
    if found.get("sasl.mechanism") == "OAUTHBEARER":
        found = {k: v for k, v in found.items() if not k.startswith("sasl.")} | {"sasl.mechanism": "OAUTHBEARER", "oauth_cb": read_token}
    for name, quoted in re.findall(r'(\w+)=("(?:\\.|[^"])*")', found.pop("sasl.jaas.config", "")):
        found[f"sasl.{name}"] = json.loads(quoted, strict=False)
    if consumer:
        found = {k: v for k, v in found.items() if k not in OF_PRODUCERS}
        if found.get("auto.offset.reset") == "none":
            found["auto.offset.reset"] = "error"
        if assignor := found.get("partition.assignment.strategy"):
            found["partition.assignment.strategy"] = ASSIGNORS.get(assignor.rsplit(".", 1)[-1], assignor)
        found.setdefault("group.id", config.get("client.id", "adapter"))  # it wants one, also where nothing is joined
    found.setdefault("topic.metadata.refresh.fast.interval.ms", "100")
    found.setdefault("topic.metadata.propagation.max.ms", "60000")
    found.setdefault("socket.nagle.disable", "true")
    found.setdefault("socket.timeout.ms", config.get("request.timeout.ms", "60000"))
    found.setdefault("log_level", "0")
    return found

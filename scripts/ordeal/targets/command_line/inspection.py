"""Finds out what a command starts, before the trial: its node ids, its APIs, its settings, and whether librdkafka can talk to it."""

import functools
import time
from dataclasses import dataclass

from ordeal.config import librdkafka
from ordeal.config.addresses import CLIENT
from ordeal.errors import OrdealError, usage
from ordeal.kafka import admin, schema
from ordeal.kafka.admin import Endpoint, address_text
from ordeal.kafka.survey import Survey
from ordeal.targets import capabilities
from ordeal.targets.base import Target
from ordeal.targets.started import StartedBrokers
from ordeal.terminal import count
from ordeal.testbed.nemesis import exit_words

POLL_S, RESPONSE_S = 0.05, 5
APART_S = 20  # after which nodes that list only themselves count as separate clusters


@dataclass(frozen=True)
class Facts:
    ids: list[int]  # in the order of the nodes
    advertised: list[Endpoint]
    apis: dict[str, schema.Range]
    survey: Survey
    librdkafka_trouble: str
    start_s: float


def inspect(target: Target, brokers: StartedBrokers, began: float) -> Facts:
    """The target still numbers its nodes from 1. `began` is the time at which their start began."""
    listed = _await_cluster(target, brokers)
    start_s, spec = time.monotonic() - began, target.spec
    ids = [_id_of(node, target, listed) for node in target.nodes()]
    first = target.endpoint(1)
    apis = admin.served(first, brokers.dial)
    survey = Survey(functools.partial(admin.call, first, timeout_s=RESPONSE_S, dial=brokers.dial), ids[0], "DescribeConfigs" in apis)
    trouble = ""
    if spec.client == "librdkafka":
        argv, environment = capabilities.librdkafka_probe(address_text(listed[ids[0]])), librdkafka.environment(spec.librdkafka)
        done = brokers.nemesis.call("exec", 70, host="harness", argv=argv, env=environment, timeout_ms=60_000)
        trouble = capabilities.trouble_of_probe(done.get("code", -1), done["stdout"], done["stderr"])
    return Facts(ids, [listed[one] for one in ids], apis, survey, trouble, start_s)


def _await_cluster(target: Target, brokers: StartedBrokers) -> dict[int, Endpoint]:
    """A broker may open its port before it serves, and list its peers only later."""
    nodes, began = target.nodes(), time.monotonic()
    listed: dict[int, Endpoint] = {}
    trouble, responded = "", None
    while True:
        for node, event in brokers.exits().items():
            raise brokers.error(node, f"exited with {exit_words(event)} before it responded to Metadata")
        try:
            listed = admin.discover_brokers([target.endpoint(1)], brokers.dial, RESPONSE_S)
            responded = responded or time.monotonic()
        except OrdealError as error:
            trouble = error.detail
        if len(listed) > len(nodes):
            raise usage(f"--broker-command: {count(len(nodes), 'node')} started {len(listed)} brokers", "let the command start one broker")
        if len(listed) == len(nodes):
            return listed
        is_late = time.monotonic() - began > target.start_s
        if responded and (is_late or (len(listed) == 1 and time.monotonic() - responded > APART_S)):
            text = f"--broker-command: the {len(nodes)} nodes do not form a cluster, because the first lists {count(len(listed), 'broker')}"
            raise usage(text, "tell each node about the others with {voters}, {peers} or {config}, or run a trial with --nodes 1")
        if is_late:
            raise brokers.error(1, f"did not respond to Metadata within {target.start_s} s ({trouble})")
        time.sleep(POLL_S)


def _id_of(node: int, target: Target, listed: dict[int, Endpoint]) -> int:
    right = target.spec.addresses.advertised(node, CLIENT)
    for broker, at in listed.items():
        if address_text(at) in (right, address_text(target.endpoint(node))):
            return broker
    shown = ", ".join(map(address_text, listed.values()))
    text = f"--broker-command: clients reach node {node} at {right}, but the brokers advertise {shown}"
    raise usage(text, "let the broker advertise {address}:{advertised}")

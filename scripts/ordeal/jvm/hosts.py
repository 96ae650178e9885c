"""Decides from a trial's plan which of its JVMs get the agent, and rejects a target that is not a JVM."""

import re
from enum import Enum

from ordeal.config import plans, scenarios
from ordeal.errors import usage
from ordeal.targets.base import Target
from ordeal.targets.kafka import KafkaBroker
from ordeal.testbed.app_hosts import FIRST_INSTANCE, instance_on

VERB = "thread.stall"
# A word of a target expression. The argument of a role is no target, but that of one() is.
WORD = re.compile(r"one\(|(\w+)(?:\([^)]*\))?")
OF_EARLIER_STEP = ("same", "from", "to")


class Kind(Enum):
    BROKER = "the brokers"
    CLIENT = "the clients"
    INSTANCE = "the application"
    SERVICE = "a service"


def kind_of(host: str) -> Kind:
    if host.startswith("n"):
        return Kind.BROKER
    if instance_on(host):
        return Kind.INSTANCE
    return Kind.SERVICE if int(host[1:]) > FIRST_INSTANCE else Kind.CLIENT


def stalled_kinds(target: Target) -> set[Kind]:
    """The agent slows the start of a JVM, so only the kinds of host that a step can select get it."""
    spec = target.spec
    steps = [step for step in scenarios.faults_in(plans.parse(spec.plan_text.encode(), spec.plan_name).fields) if step["do"] == VERB]
    words = {word for step in steps for word in WORD.findall(step["on"]) if word}
    kinds = {_kind_named(word, bool(spec.app)) for word in words if word not in OF_EARLIER_STEP}
    if not steps:  # the fault comes from the steps of an application
        kinds.add(Kind.INSTANCE)
    if words.intersection(OF_EARLIER_STEP):
        kinds |= {kind for kind in Kind if not _obstacle(kind, target)} or {Kind.BROKER}
    for kind in Kind:
        if kind in kinds and (obstacle := _obstacle(kind, target)):
            raise usage(f"plan {spec.plan_name}: {VERB} cannot affect {kind.value}: {obstacle[0]}", obstacle[1])
    return kinds


def _kind_named(word: str, has_app: bool) -> Kind:
    if re.fullmatch(r"c\d+", word):
        return kind_of(word)
    if word in ("app", "spare") or (word == "host" and has_app):
        return Kind.INSTANCE
    return {"client": Kind.CLIENT, "clients": Kind.CLIENT, "services": Kind.SERVICE}.get(word, Kind.BROKER)


def _obstacle(kind: Kind, target: Target) -> tuple[str, str] | None:
    """Returns a reason and a hint. Whether an application is a JVM shows only when it runs."""
    spec = target.spec
    if kind is Kind.BROKER and not isinstance(target, KafkaBroker):
        return f"{target.title} is not a JVM that Ordeal starts", "use --target kafka"
    if kind is Kind.CLIENT and spec.client != "java":
        return f"the client {spec.client} does not run in a JVM", "use --client java"
    if kind is Kind.INSTANCE and not spec.app:
        return "the trial has none", "add --app COMMAND"
    if kind is Kind.INSTANCE and spec.app["image"]:
        return "Ordeal cannot load its agent into a container", "start the JVM with --app instead of --app-image"
    if kind is Kind.SERVICE:
        return "only brokers, clients and instances get the agent", plans.HELP
    return None

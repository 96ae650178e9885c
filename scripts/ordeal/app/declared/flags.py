"""The command-line options that declare an application. They override a plan's `app:` section."""

import argparse
import json
import os
import re
import shlex
from typing import Any

from ordeal.app.declared import aggregates, guarantees, matching
from ordeal.app.declared.declaration import FEED_FORMS, SINK, App, Destination
from ordeal.config.plans import Scalar
from ordeal.errors import usage
from ordeal.repeated_options import CommaList

# Plainer names for keys of `app:`. Both spellings are accepted, and a run directory stores the one on the right.
ALIASES = {
    "directory": "folder",
    "guarantee": "promise",
    "spare_instances": "spare",
    "aborted_inputs": "aborted",
    "start_timeout_s": "start_s",
    "output_timeout_s": "settle_s",
    "recovery_timeout_s": "patience_s",
}
SINKS = "command:COMMAND, file:PATH or http"
OPTIONS = {
    "image": ("IMAGE", "run the application from this Docker image; --app then gives its arguments, if any"),
    "service": ("NAME", "with --compose: the application is this service of the project"),
    "input": ("TOPIC", "the topic that the application reads (default app-in)"),
    "output": ("TOPIC", "the topic that the application writes (default app-out)"),
    "sample": ("FILE", "make the inputs from these JSON records, which may have keys and headers"),
    "schema": ("FILE", "write the inputs with this Avro (.avsc), Protobuf (.proto) or JSON (.json) schema; needs a registry"),
    "match": ("HOW", f"where an output contains the id of its input: {matching.FORMS}; `none` for totals per key (default: inferred)"),
    "expect": ("N", "the number of outputs per input, an expression such as 'amount >= 500', `window` or `last` (default: inferred)"),
    "alternative": ("TOPIC,...", "topics, such as a dead-letter topic, where an input may end instead (default: inferred)"),
    "state": ("FIELD=HOW,...", f"output fields with a running value per key: {aggregates.FORMS} (default: inferred)"),
    "resume": (
        "FROM",
        "what the application resumes from: `offsets`, its own `checkpoints`, or the `shares` of a share group (default: inferred)",
    ),
    "feed": ("HOW", f"give the inputs to a producer through {FEED_FORMS}, instead of a topic"),
    "sink": ("HOW", f"read the outputs of a consumer from {SINKS} (an endpoint that Ordeal provides), instead of a topic"),
    "oracle": ("baseline", "run the same inputs without faults first, and compare the outputs"),
    "ignore": ("FIELD,...", "fields of the outputs that are not compared with the warm-up or the baseline"),
    "poison": ("N", "after the warm-up, make one input in N unparsable"),
    "steps": (
        "STEP,...",
        "run only these steps of the default plan, such as Produce:permanent-error or sigterm; all,-outage leaves one out",
    ),
    "python": ("PATH", "run the Python hooks in this interpreter, with its libraries"),
    "set": ("KEY=VALUE", "set another key of a plan's `app` section, such as start_timeout_s=120; may be repeated"),
    "instances": ("N", "the number of instances to run (default 2, or 1 of a Compose service)"),
    "bootstrap": (
        "HOST:PORT",
        "a bootstrap address that is hard-coded in the application, such as localhost:9092; Ordeal forwards it to the cluster",
    ),
}


def add_command(p: argparse.ArgumentParser) -> None:
    p.add_argument("--app", metavar="COMMAND", help="test this application, such as --app 'java -jar pipeline.jar'")


def add_options(p: argparse.ArgumentParser) -> None:
    group = p.add_argument_group("your application (docs/guides/application.md)")
    for name, (metavar, text) in OPTIONS.items():
        kind = int if name in ("instances", "poison") else str
        action: Any = "append" if name == "set" else CommaList if metavar.endswith(",...") else "store"
        group.add_argument(f"--app-{name}", metavar=metavar, type=kind, action=action, help=text)


def named(arguments: argparse.Namespace) -> bool:
    """Returns whether the command line specifies an application."""
    return any(getattr(arguments, name, None) is not None for name in ("app", "app_image", "app_service"))


def wanted(arguments: argparse.Namespace, plan: dict[str, Any]) -> bool:
    if named(arguments) or "app" in plan:
        return True
    given = [f"--app-{name}" for name in OPTIONS if getattr(arguments, f"app_{name}", None) is not None]
    if name := guarantees.needing_application(arguments.promise):
        given.append(f"--promise {name}")
    if given:
        raise usage(f"{given[0]} requires an application", "specify it with --app COMMAND")
    return False


def merged(section: dict[str, Any], arguments: argparse.Namespace) -> dict[str, Any]:
    """Returns the section with the options that are validated as if the plan contained them."""
    found = dict(section)
    for setting in arguments.app_set or ():
        path, sign, text = setting.partition("=")
        if not (path and sign):
            raise usage(f"--app-set {setting}: KEY=VALUE is expected", "for example, --app-set start_timeout_s=120")
        key, _, inner = path.partition(".")
        value = {**(before if isinstance(before := found.get(key), dict) else {}), inner: _scalar(text)} if inner else _scalar(text)
        found = {other: one for other, one in found.items() if ALIASES.get(other, other) != ALIASES.get(key, key)} | {key: value}
    if arguments.app_sink is not None:
        found["sink"] = _sink(arguments.app_sink)
        found.setdefault("outputs", [])
    return found


def _scalar(text: str) -> Scalar:
    scalar = Scalar(text)
    try:
        scalar.value = json.loads(text)
    except ValueError, RecursionError:
        scalar.value = text
    return scalar


def _sink(how: str) -> dict[str, Any]:
    kind, _, argument = how.partition(":")
    if how == "http":
        return {"http": True}
    if kind not in ("command", "file") or not argument.strip():
        raise usage(f"--app-sink '{how}' is not valid; use {SINKS}", "see docs/reference/application.md")
    # A placeholder is quoted when it is filled in, so it must stay outside of the quotes.
    path = "".join(part if n % 2 else shlex.quote(part) for n, part in enumerate(re.split(r"(\{\w+\})", argument)) if part)
    return {"command": argument if kind == "command" else f"cat -- {path}"}


def override(app: App, arguments: argparse.Namespace) -> None:
    def take(into: object, name: str, value: object) -> None:
        if value is not None:
            setattr(into, name, value)

    take(app, "command", arguments.app)
    take(app, "image", arguments.app_image)
    take(app, "service", arguments.app_service)
    take(app, "instances", arguments.app_instances)
    take(app, "bootstrap", arguments.app_bootstrap)
    take(app, "resume", arguments.app_resume)
    take(app, "rate", arguments.rate)
    take(app, "oracle", arguments.app_oracle)
    take(app, "ignore", arguments.app_ignore and arguments.app_ignore.split(","))
    take(app, "steps", None if arguments.app_steps is None else arguments.app_steps.split(","))
    take(app, "poison", arguments.app_poison)
    take(app, "python", arguments.app_python)
    take(app, "promise", guarantees.of_application(arguments.promise) or None)
    for source in app.inputs[:1]:
        take(source, "topic", arguments.app_input)
        take(source, "sample", arguments.app_sample and os.path.abspath(arguments.app_sample))
        take(source, "schema", arguments.app_schema and os.path.abspath(arguments.app_schema))
        take(source, "feed", arguments.app_feed)
    topics = [to for to in app.outputs if to.topic != SINK]
    if arguments.app_output is not None:
        if not topics:
            topics = [Destination()]
            app.outputs[:0] = topics
        topics[0].topic = arguments.app_output
    for to in app.outputs[:1]:
        take(to, "alternatives", arguments.app_alternative and arguments.app_alternative.split(","))
        take(to, "state", arguments.app_state and dict(part.partition("=")[::2] for part in arguments.app_state.split(",")))
    for to in topics or app.outputs:
        take(to, "match", arguments.app_match)
        take(to, "expect", arguments.app_expect)

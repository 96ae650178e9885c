"""Reads what a user says of their program, from a plan's `app:` and the command line, and refuses what cannot be meant."""

import argparse
import re
import shlex
import socket
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

from ordeal.app import inputs, matching
from ordeal.config.plans import Scalar
from ordeal.errors import OrdealError, meant, usage

PROMISES = ("exactly-once", "effectively-once", "at-least-once", "at-most-once")  # the strongest first
INSTANCES_MAX = 20
SINK = "the sink"  # as a destination's name, which no topic can have
GROUP = "ordeal-app"
TOPIC = re.compile(r"(?!__)[A-Za-z0-9._-]{1,249}")
OPTIONS = {
    "image": ("IMAGE", "run it from this Docker image; --app then has its arguments, if any"),
    "input": ("TOPIC", "the topic that it reads (default app-in)"),
    "output": ("TOPIC", "the topic that it writes (default app-out)"),
    "match": ("HOW", f"how an output names its input: {matching.FORMS} (default: found out)"),
    "expect": ("N", "outputs of each input: a number, or an expression such as 'amount >= 500' (default: found out)"),
    "instances": ("N", "how many of it run (default 2)"),
    "bootstrap": ("HOST:PORT", "a brokers' address that is built into it, such as localhost:9092: that leads to the cluster"),
}


@dataclass
class Source:
    """A topic that Ordeal writes inputs to."""

    topic: str = "app-in"
    key: str | None = "{key}"
    value: str = '{"id":{id},"key":"{key}","n":{n},"amount":{amount}}'
    python: str = ""  # a file whose make(input) gives key, value and headers instead


@dataclass
class Destination:
    """Where outputs go: a topic, or the sink, whose rows a command prints."""

    topic: str = "app-out"
    command: str = ""
    match: str = ""
    expect: str = ""


@dataclass
class App:
    command: str = ""
    image: str = ""
    folder: str = "."
    env: dict[str, str | None] = field(default_factory=dict)  # None: as in our own environment
    config: str = ""
    instances: int = 2
    spare: int = 1
    group: str = ""
    promise: str = ""
    ordered: bool = True
    inputs: list[Source] = field(default_factory=lambda: [Source()])
    outputs: list[Destination] = field(default_factory=lambda: [Destination()])
    joined: bool = False
    keys: int = 50
    rate: int = 300
    aborted: bool = True
    bootstrap: str = ""
    services: dict[str, str] = field(default_factory=dict)
    start_s: int = 60
    settle_s: int = 10
    patience_s: int = 120

    @classmethod
    def of(cls, stored: dict[str, Any]) -> "App":
        """From dataclasses.asdict(), as a trial's spec holds it."""
        app = cls(**stored)
        app.inputs, app.outputs = [Source(**one) for one in stored["inputs"]], [Destination(**one) for one in stored["outputs"]]
        return app

    @property
    def topics(self) -> list[str]:
        return [*(source.topic for source in self.inputs), *(to.topic for to in self.outputs if to.topic != SINK)]


def add_options(p: argparse.ArgumentParser) -> None:
    group = p.add_argument_group("your own program (docs/app.md)")
    group.add_argument("--app", metavar="COMMAND", help="judge this consume-transform-produce program: --app 'java -jar pipeline.jar'")
    for name, (metavar, text) in OPTIONS.items():
        group.add_argument(f"--app-{name}", metavar=metavar, type=int if name == "instances" else str, help=text)


def named(arguments: argparse.Namespace) -> bool:
    """Whether the command line names a program."""
    return any(getattr(arguments, name, None) is not None for name in ("app", "app_image"))


def wanted(arguments: argparse.Namespace, plan: dict[str, Any]) -> bool:
    if named(arguments) or "app" in plan:
        return True
    given = [f"--app-{name}" for name in OPTIONS if getattr(arguments, f"app_{name}", None) is not None]
    if arguments.promise in PROMISES[1:]:
        given.append(f"--promise {arguments.promise}")
    if given:
        raise usage(f"{given[0]} is about a program of yours", "name it with --app COMMAND")
    return False


def read(arguments: argparse.Namespace, section: object, beside: Path) -> App:
    """`beside`: the folder that the plan's paths are relative to."""
    given = dict(_mapping(section, "app"))
    sink = given.pop("sink", None)
    lists = {name: given.pop(name) for name in ("inputs", "outputs") if name in given}
    app = App(**_fields(App, given, "app"))
    if "inputs" in lists:
        app.inputs = [Source(**one) for one in _topics(Source, lists["inputs"], "app.inputs")]
    if "outputs" in lists:
        app.outputs = [Destination(**one) for one in _topics(Destination, lists["outputs"], "app.outputs")]
    if any(to.command for to in app.outputs):
        raise _refused("app.outputs: a command belongs to app.sink")
    app.folder = str((beside / app.folder).resolve() if "folder" in given or not named(arguments) else Path.cwd())
    _override(app, arguments)
    if sink is not None:
        if "topic" in _mapping(sink, "app.sink"):
            raise _refused("app.sink.topic: a sink has no topic; list topics in app.outputs")
        app.outputs.append(Destination(**_fields(Destination, _mapping(sink, "app.sink"), "app.sink") | {"topic": SINK}))
    own_keys = any(isinstance(one, dict) and "key" in one for one in lists.get("inputs", []))
    if not own_keys and (app.joined or any(to.match == "key" for to in app.outputs)):
        for source in app.inputs:
            source.key = "{id}"
    app.bootstrap = app.bootstrap and _address(app.bootstrap, "app.bootstrap")
    app.services = {name: _address(address, f"app.services.{name}") for name, address in app.services.items()}
    _check(app)
    return app


def _override(app: App, arguments: argparse.Namespace) -> None:
    def take(into: object, name: str, value: object) -> None:
        if value is not None:
            setattr(into, name, value)

    take(app, "command", arguments.app)
    take(app, "image", arguments.app_image)
    take(app, "instances", arguments.app_instances)
    take(app, "bootstrap", arguments.app_bootstrap)
    take(app, "rate", arguments.rate)
    take(app, "promise", arguments.promise if arguments.promise in PROMISES else None)
    for source in app.inputs[:1]:
        take(source, "topic", arguments.app_input)
    if arguments.app_output is not None:
        app.outputs = app.outputs or [Destination()]
        app.outputs[0].topic = arguments.app_output
    for to in app.outputs:
        take(to, "match", arguments.app_match)
        take(to, "expect", arguments.app_expect)


def _refused(message: str) -> OrdealError:
    return usage(message, "docs/app.md shows the form")


def _mapping(value: object, where: str) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise _refused(f"{where}: a mapping is expected, not {value!r}")
    return value


def _topics(kind: type, value: object, where: str) -> list[dict[str, Any]]:
    if not isinstance(value, list):
        raise _refused(f"{where}: a list is expected, not {value!r}")
    rows = [{"topic": one} if isinstance(one, str) else one for one in value]
    return [_fields(kind, _mapping(one, f"{where}[{n}]"), f"{where}[{n}]") for n, one in enumerate(rows)]


def _fields(kind: type, given: dict[str, Any], where: str) -> dict[str, Any]:
    """Each has the type of its default. A text is kept as written, even if it spells a number or a boolean."""
    known, defaults, found = [f.name for f in fields(kind)], kind(), {}
    for name, value in given.items():
        if name not in known:
            raise _refused(f"{where}: there is no field '{name}'{meant(str(name), [*known, 'sink'])}")
        form = type(getattr(defaults, name))
        if form is dict:
            value = {
                k: None if (name, v) == ("env", None) else _text(v, f"{where}.{name}.{k}")
                for k, v in _mapping(value, f"{where}.{name}").items()
            }
        elif isinstance(value, Scalar) and (form is str or type(value.value) is form):
            value = _text(value, f"{where}.{name}") if form is str else value.value
        elif type(value) is not form and (name, value) != ("key", None):
            expected = {str: "a text (in quotes, if it begins with a brace)", int: "a whole number", bool: "true or false"}[form]
            raise _refused(f"{where}.{name}: {expected} is expected, not {value!r}")
        found[name] = value
    return found


def _text(value: object, where: str) -> str:
    if not isinstance(value, str) or "\0" in value:
        raise _refused(f"{where}: a text (in quotes, if it begins with a brace or a bracket) is expected, not {repr(value)[:64]}")
    return str(value)


def _address(text: str, where: str) -> str:
    host, _, port = text.rpartition(":")
    if not host or not port.isdecimal() or not 0 < int(port) < 65536:
        raise _refused(f"{where}: HOST:PORT is expected, not {text!r}")
    try:
        return f"{socket.gethostbyname(host)}:{int(port)}"
    except (OSError, UnicodeError) as error:
        raise _refused(f"{where}: {host} has no IPv4 address ({error})") from error


def _check(app: App) -> None:
    sink = next((to for to in app.outputs if to.topic == SINK), None)
    wrong = next((name for name in app.topics if not TOPIC.fullmatch(name) or name == "t"), None)
    addresses = [*app.services.values(), app.bootstrap]
    rules = (
        (app.command.strip() or app.image, "which program? --app COMMAND names it, or app.command in the plan"),
        (Path(app.folder).is_dir(), f"app.folder: {app.folder} is no folder"),
        (not app.config or Path(app.folder, app.config).is_file(), f"app.config: there is no file {Path(app.folder, app.config)}"),
        (1 <= app.instances <= INSTANCES_MAX, f"a program has 1 to {INSTANCES_MAX} instances, not {app.instances}"),
        (0 <= app.spare <= INSTANCES_MAX, f"app.spare must be 0 to {INSTANCES_MAX}"),
        (1 <= app.rate <= 10_000, f"a program gets 1 to 10,000 inputs a second, not {app.rate}"),
        (1 <= app.keys <= 100_000, "app.keys must be 1 to 100,000"),
        (min(app.start_s, app.settle_s, app.patience_s) >= 1, "app.start_s, settle_s and patience_s must be 1 or more"),
        (app.promise in ("", *PROMISES), f"app.promise: '{app.promise}' is none of {', '.join(PROMISES)}"),
        (app.inputs, "app.inputs: a program needs a topic to read"),
        (app.outputs, "app.outputs: a program needs a topic to write, or a sink"),
        (wrong is None, f"'{wrong}' cannot be a program's topic: Kafka has no such names, and t is the trial's own"),
        (len(set(app.topics)) == len(app.topics), f"a topic is named twice among {', '.join(app.topics)}"),
        (not app.joined or len(app.inputs) > 1, "app.joined needs two inputs or more"),
        (not sink or sink.command, "app.sink needs the command that prints its rows"),
        (sink or app.promise != "effectively-once", "effectively-once is about what the program keeps: app.sink says how to read that"),
        (all(re.fullmatch(r"\w+", name, re.ASCII) for name in app.services), "app.services: a name has letters, digits and _ only"),
        (all(name and not {"=", "\0"} & set(name) for name in app.env), "app.env: a variable needs a name without '='"),
        (len(app.services) <= INSTANCES_MAX, f"app.services: at most {INSTANCES_MAX}"),
        (len(set(addresses)) == len(addresses), "app.services: an address is named twice"),
    )
    for holds, message in rules:
        if not holds:
            raise _refused(message)
    if app.image:
        try:
            shlex.split(app.command)
        except ValueError as error:
            raise _refused(f"the image's arguments cannot be read, {app.command}: {error}") from error
    for source in app.inputs:  # the user's own code fails now, if it does
        inputs.maker(source, Path(app.folder))(inputs.Fields.of(inputs.make_id(0), app.keys))
    for to in app.outputs:
        if to.match:
            matching.matcher(to.match, Path(app.folder))
        if to.expect:
            inputs.expectation(to.expect)(inputs.Fields.of(inputs.make_id(0), app.keys), app.inputs[0].topic)

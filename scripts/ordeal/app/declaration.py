"""Parses and validates the declaration of an application, from a plan's `app:` section and the command line."""

import argparse
import re
import shlex
import socket
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

from ordeal.app import aggregates, feeds, inputs, matching
from ordeal.config.plans import Scalar
from ordeal.errors import OrdealError, meant, usage

PROMISES = ("exactly-once", "effectively-once", "at-least-once", "at-most-once")  # the strongest first
INSTANCES_MAX = 20
SINK = "the sink"  # the name of this destination; it is not a valid topic name
FEED = "the feed"  # likewise, for inputs that do not go to a topic
GROUP = "ordeal-app"
TOPIC = re.compile(r"(?!__)[A-Za-z0-9._-]{1,249}")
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
OPTIONS = {
    "image": ("IMAGE", "run the application from this Docker image; --app then gives its arguments, if any"),
    "service": ("NAME", "with --compose: the application is this service of the project"),
    "input": ("TOPIC", "the topic that the application reads (default app-in)"),
    "output": ("TOPIC", "the topic that the application writes (default app-out)"),
    "match": ("HOW", f"where an output contains the id of its input: {matching.FORMS} (default: inferred)"),
    "expect": ("N", "the number of outputs per input, an expression such as 'amount >= 500', `window` or `last` (default: inferred)"),
    "alternative": ("TOPIC,...", "topics, such as a dead-letter topic, where an input may end instead (default: inferred)"),
    "state": ("FIELD=HOW,...", f"output fields with a running value per key: {aggregates.FORMS} (default: inferred)"),
    "resume": ("FROM", "what the application resumes from: Kafka's `offsets`, or its own `checkpoints` (default: inferred)"),
    "feed": ("HOW", f"give the inputs to a producer through {feeds.FORMS}, instead of a topic"),
    "instances": ("N", "the number of instances to run (default 2, or 1 of a Compose service)"),
    "bootstrap": (
        "HOST:PORT",
        "a bootstrap address that is hard-coded in the application, such as localhost:9092; Ordeal forwards it to the cluster",
    ),
}


@dataclass
class Source:
    """A topic that Ordeal writes inputs to, or the feed of a producer."""

    topic: str = "app-in"
    key: str | None = "{key}"
    value: str = '{"id":{id},"key":"{key}","n":{n},"amount":{amount}}'
    python: str = ""  # a file whose make(input) returns the key, value and headers, instead of the templates
    feed: str = ""


@dataclass
class Destination:
    """A topic that the application writes to, or the sink, whose rows a command prints."""

    topic: str = "app-out"
    command: str = ""
    match: str = ""
    expect: str = ""
    alternatives: list[str] = field(default_factory=list)  # a record in one of these topics counts as an output here
    state: dict[str, str] = field(default_factory=dict)  # how each field aggregates the inputs of its key


@dataclass
class App:
    command: str = ""
    image: str = ""
    service: str = ""  # the target sets `image` from it
    folder: str = "."
    env: dict[str, str | None] = field(default_factory=dict)  # None passes the variable on from Ordeal's environment
    config: str = ""
    instances: int = 2
    spare: int = 1
    group: str = ""
    promise: str = ""
    resume: str = ""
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
        """Restores the result of dataclasses.asdict(), which a trial's spec contains."""
        app = cls(**stored)
        app.inputs, app.outputs = [Source(**one) for one in stored["inputs"]], [Destination(**one) for one in stored["outputs"]]
        return app

    @property
    def topics(self) -> list[str]:
        return [*(source.topic for source in self.inputs if not source.feed), *self.output_topics]

    @property
    def output_topics(self) -> list[str]:
        alternatives = dict.fromkeys(name for to in self.outputs for name in to.alternatives)
        return [*(to.topic for to in self.outputs if to.topic != SINK), *alternatives]

    @property
    def is_fed(self) -> bool:
        return any(source.feed for source in self.inputs)


def add_options(p: argparse.ArgumentParser) -> None:
    group = p.add_argument_group("your application (docs/guides/application.md)")
    group.add_argument(
        "--app", metavar="COMMAND", help="test this consume-transform-produce application, for example --app 'java -jar pipeline.jar'"
    )
    for name, (metavar, text) in OPTIONS.items():
        group.add_argument(f"--app-{name}", metavar=metavar, type=int if name == "instances" else str, help=text)


def named(arguments: argparse.Namespace) -> bool:
    """Returns whether the command line specifies an application."""
    return any(getattr(arguments, name, None) is not None for name in ("app", "app_image", "app_service"))


def wanted(arguments: argparse.Namespace, plan: dict[str, Any]) -> bool:
    if named(arguments) or "app" in plan:
        return True
    given = [f"--app-{name}" for name in OPTIONS if getattr(arguments, f"app_{name}", None) is not None]
    if arguments.promise in PROMISES[1:]:
        given.append(f"--promise {arguments.promise}")
    if given:
        raise usage(f"{given[0]} requires an application", "specify it with --app COMMAND")
    return False


def read(arguments: argparse.Namespace, section: object, base: Path) -> App:
    """`base` is the directory that the plan's paths are relative to."""
    given = dict(_mapping(section, "app"))
    sink = given.pop("sink", None)
    lists = {name: given.pop(name) for name in ("inputs", "outputs") if name in given}
    spellings = {ALIASES[key]: key for key in given if key in ALIASES}
    if name := next((name for name in spellings if name in given), None):
        raise _invalid(f"app.{spellings[name]} is another name for {name}; give only one of them")
    values = _fields(App, given, "app")
    app = App(**values)
    if "inputs" in lists:
        app.inputs = [Source(**one) for one in _topics(Source, lists["inputs"], "app.inputs")]
    if "outputs" in lists:
        app.outputs = [Destination(**one) for one in _topics(Destination, lists["outputs"], "app.outputs")]
    if any(to.command for to in app.outputs):
        raise _invalid("app.outputs: an output topic has no command; use app.sink")
    app.folder = str((base / app.folder).resolve() if "folder" in values or not named(arguments) else Path.cwd())
    if "instances" not in values and (app.service or arguments.app_service):
        app.instances = 1  # the file may give the service an identity, such as a transactional id
    _override(app, arguments)
    if app.service and not getattr(arguments, "compose", None):
        raise usage(f"the application is the service {app.service}, which needs --target docker with --compose FILE")
    if sink is not None:
        if "topic" in _mapping(sink, "app.sink"):
            raise _invalid("app.sink.topic: a sink has no topic; list topics in app.outputs")
        app.outputs.append(Destination(topic=SINK, **_fields(Destination, _mapping(sink, "app.sink"), "app.sink")))
    if app.is_fed:
        app.inputs[0].topic, app.resume, app.aborted = FEED, app.resume or "checkpoints", False
    own_keys = any(isinstance(one, dict) and "key" in one for one in lists.get("inputs", []))
    if not own_keys and (app.joined or any(to.match == "key" for to in app.outputs)):
        for source in app.inputs:
            source.key = "{id}"
    app.bootstrap = app.bootstrap and _address(app.bootstrap, "app.bootstrap")
    app.services = {name: _address(address, f"app.services.{name}") for name, address in app.services.items()}
    _check(app, spellings)
    return app


def _override(app: App, arguments: argparse.Namespace) -> None:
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
    take(app, "promise", arguments.promise if arguments.promise in PROMISES else None)
    for source in app.inputs[:1]:
        take(source, "topic", arguments.app_input)
        take(source, "feed", arguments.app_feed)
    if arguments.app_output is not None:
        app.outputs = app.outputs or [Destination()]
        app.outputs[0].topic = arguments.app_output
    for to in app.outputs[:1]:
        take(to, "alternatives", arguments.app_alternative and arguments.app_alternative.split(","))
        take(to, "state", arguments.app_state and dict(part.partition("=")[::2] for part in arguments.app_state.split(",")))
    for to in app.outputs:
        take(to, "match", arguments.app_match)
        take(to, "expect", arguments.app_expect)


def _invalid(message: str) -> OrdealError:
    return usage(message, "see docs/reference/application.md")


def _mapping(value: object, where: str) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise _invalid(f"{where}: a mapping is expected, not {value!r}")
    return value


def _topics(kind: type, value: object, where: str) -> list[dict[str, Any]]:
    if not isinstance(value, list):
        raise _invalid(f"{where}: a list is expected, not {value!r}")
    rows = [{"topic": one} if isinstance(one, str) else one for one in value]
    return [_fields(kind, _mapping(one, f"{where}[{n}]"), f"{where}[{n}]") for n, one in enumerate(rows)]


def _fields(kind: type, given: dict[str, Any], where: str) -> dict[str, Any]:
    """Checks that each value has the type of its default. A string stays as written, even if it spells a number or a boolean."""
    known, defaults, found = [f.name for f in fields(kind)], kind(), {}
    aliases = ALIASES if kind is App else {}
    for key, value in given.items():
        name = aliases.get(key, key)
        if name not in known:
            raise _invalid(f"{where}: there is no field '{key}'{meant(str(key), [*known, *aliases, 'sink'])}")
        form = type(getattr(defaults, name))
        if form is dict:
            value = {
                k: None if (name, v) == ("env", None) else _text(v, f"{where}.{key}.{k}")
                for k, v in _mapping(value, f"{where}.{key}").items()
            }
        elif form is list:
            value = [_text(one, f"{where}.{key}") for one in (value if isinstance(value, list) else [value])]
        elif isinstance(value, Scalar) and (form is str or type(value.value) is form):
            value = _text(value, f"{where}.{key}") if form is str else value.value
        elif type(value) is not form and (name, value) != ("key", None):
            expected = {str: "a string (in quotes if it begins with a brace)", int: "an integer", bool: "true or false"}[form]
            raise _invalid(f"{where}.{key}: {expected} is expected, not {value!r}")
        found[name] = value
    return found


def _text(value: object, where: str) -> str:
    if not isinstance(value, str) or "\0" in value:
        raise _invalid(f"{where}: a string (in quotes if it begins with a brace or a bracket) is expected, not {repr(value)[:64]}")
    return str(value)


def _address(text: str, where: str) -> str:
    host, _, port = text.rpartition(":")
    if not host or not port.isdecimal() or not 0 < int(port) < 65536:
        raise _invalid(f"{where}: HOST:PORT is expected, not {text!r}")
    try:
        return f"{socket.gethostbyname(host)}:{int(port)}"
    except (OSError, UnicodeError) as error:
        raise _invalid(f"{where}: {host} has no IPv4 address ({error})") from error


def _check(app: App, spellings: dict[str, str]) -> None:
    """`spellings` maps a field to the alias that the plan uses, so that an error names the key as it was written."""
    sink = next((to for to in app.outputs if to.topic == SINK), None)
    wrong = next((name for name in app.topics if not TOPIC.fullmatch(name) or name == "t"), None)
    addresses = [*app.services.values(), app.bootstrap]
    rules = (
        (app.command.strip() or app.image or app.service, "no application was specified; use --app COMMAND, or app.command in the plan"),
        (not (app.image and app.service), "the application is either an image or a Compose service, not both"),
        (Path(app.folder).is_dir(), f"app.folder: {app.folder} is not a directory"),
        (not app.config or Path(app.folder, app.config).is_file(), f"app.config: there is no file {Path(app.folder, app.config)}"),
        (1 <= app.instances <= INSTANCES_MAX, f"the number of instances must be 1 to {INSTANCES_MAX}, not {app.instances}"),
        (0 <= app.spare <= INSTANCES_MAX, f"app.spare must be 0 to {INSTANCES_MAX}"),
        (1 <= app.rate <= 10_000, f"the rate of an application must be 1 to 10,000 inputs per second, not {app.rate}"),
        (1 <= app.keys <= 100_000, "app.keys must be 1 to 100,000"),
        *((getattr(app, name) >= 1, f"app.{name} must be at least 1") for name in ("start_s", "settle_s", "patience_s")),
        (app.promise in ("", *PROMISES), f"app.promise: '{app.promise}' is not one of {', '.join(PROMISES)}"),
        (app.resume in ("", "offsets", "checkpoints"), f"app.resume: '{app.resume}' is neither offsets nor checkpoints"),
        (not app.is_fed or len(app.inputs) == 1, "app.inputs: a feed must be the only input"),
        (not app.is_fed or app.resume == "checkpoints", "app.resume: an application with a feed has no offsets to resume from"),
        (
            len(app.inputs) < 2 or not any(to.state for to in app.outputs),
            "app.outputs: `state` needs a single input, which defines the order",
        ),
        (app.inputs, "app.inputs: at least one input topic is required"),
        (app.outputs, "app.outputs: at least one output topic or a sink is required"),
        (
            wrong is None,
            f"'{wrong}' cannot be an application's topic: the name must be valid in Kafka, must not begin with __, and must not be t",
        ),
        (len(set(app.topics)) == len(app.topics), f"a topic is listed twice in {', '.join(app.topics)}"),
        (not app.joined or len(app.inputs) > 1, "app.joined requires at least two input topics"),
        (not sink or sink.command, "app.sink needs the command that prints its rows"),
        (sink or app.promise != "effectively-once", "effectively-once applies to what the application stores, so it requires app.sink"),
        (all(re.fullmatch(r"\w+", name, re.ASCII) for name in app.services), "app.services: a name may contain only letters, digits and _"),
        (all(name and not {"=", "\0"} & set(name) for name in app.env), "app.env: a variable needs a name without '='"),
        (len(app.services) <= INSTANCES_MAX, f"app.services: at most {INSTANCES_MAX} services are supported"),
        (len(set(addresses)) == len(addresses), "app.services: an address is listed twice"),
    )
    for holds, message in rules:
        if not holds:
            raise _invalid(re.sub(r"(?<=^app\.)\w+", lambda key: spellings.get(key[0], key[0]), message))
    if app.image or app.service:
        try:
            shlex.split(app.command)
        except ValueError as error:
            raise _invalid(f"the image's arguments cannot be parsed ({error}): {app.command}") from error
    for source in app.inputs:  # run the user's code once, so that an error in it appears before the trial starts
        inputs.maker(source, Path(app.folder))(inputs.Fields.of(inputs.make_id(0), app.keys))
        if source.feed:
            feeds.parse(source.feed)
    for to in app.outputs:
        for name, how in to.state.items():
            aggregates.fold(name, how, Path(app.folder))
        if to.match:
            matching.matcher(to.match, Path(app.folder))
        if to.expect:
            inputs.expectation(to.expect)(inputs.Fields.of(inputs.make_id(0), app.keys), app.inputs[0].topic)

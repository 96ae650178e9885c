"""The declaration of an application: how it is started, what it reads and writes, and how that is checked."""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal.app.declared.user_code import Hooks
from ordeal.app.declared.values import Values
from ordeal.app.inputs import Fields, InputRecord, fill
from ordeal.app.schemas import registry
from ordeal.app.schemas.decoder import Decoder
from ordeal.errors import usage

PROMISES = ("exactly-once", "effectively-once", "at-least-once", "at-most-once")  # the strongest first
SINK = "the sink"  # the name of this destination; it is not a valid topic name
FEED = "the feed"  # likewise, for inputs that do not go to a topic
FEED_FORMS = "command:COMMAND, file:PATH, http:PORT/PATH or stdin"
GROUP = "ordeal-app"
TOTALS = "none"  # the match of outputs that name no input, and have a total per key instead
BY_CONTENT = "content"  # the match of outputs that name no input, and are looked up in the baseline
HTTP_SINK = "sink"  # the name of the service that provides the HTTP endpoint


@dataclass
class Source:
    """A topic that Ordeal writes inputs to, or the feed of a producer."""

    topic: str = "app-in"
    key: str | None = "{key}"
    value: str = '{"id":{id},"key":"{key}","n":{n},"amount":{amount}}'
    python: str = ""  # a file whose make(input) returns the key, value and headers, instead of the templates
    feed: str = ""
    sample: str = ""  # a file with JSON records, instead of the template of the value
    schema: str = ""


@dataclass
class Destination:
    """A topic that the application writes to, or the sink, whose rows a command prints."""

    topic: str = "app-out"
    command: str = ""
    http: bool = False  # Ordeal provides the sink, as an HTTP endpoint
    match: str = ""
    expect: str = ""
    alternatives: list[str] = field(default_factory=list)  # a record in one of these topics counts as an output here
    state: dict[str, str] = field(default_factory=dict)  # how each field aggregates the inputs of its key


@dataclass
class Stage:
    """One of several programs that an input passes through."""

    command: str = ""
    instances: int = 2


@dataclass
class App:
    command: str = ""
    image: str = ""
    service: str = ""  # the target sets `image` from it
    folder: str = "."
    env: dict[str, str | None] = field(default_factory=dict)  # None passes the variable on from Ordeal's environment
    config: str = ""
    python: str = ""  # the interpreter of the hooks, if it is not Ordeal's
    instances: int = 2
    spare: int = 1
    group: str = ""
    promise: str = ""
    resume: str = ""
    oracle: str = ""
    ignore: list[str] = field(default_factory=list)  # JSON fields that are not compared with the baseline or the warm-up
    ordered: bool = True
    infers_order: bool = False  # on unless `ordered` is given
    inputs: list[Source] = field(default_factory=lambda: [Source()])
    outputs: list[Destination] = field(default_factory=lambda: [Destination()])
    joined: bool = False
    keys: int = 50
    rate: int = 300
    adaptive_rate: bool = False  # on unless a rate is given
    aborted: bool = True
    poison: int = 0  # one input in so many cannot be parsed
    bootstrap: str = ""
    services: dict[str, str] = field(default_factory=dict)  # their addresses
    service_commands: dict[str, str] = field(default_factory=dict)  # of the services that Ordeal starts
    registry_url: str = ""  # of the service `registry`
    hosts: dict[str, str] = field(default_factory=dict)  # the addresses of host names
    start_s: int = 60
    settle_s: int = 10
    patience_s: int = 120
    liveness: str = ""
    stages: dict[str, Stage] = field(default_factory=dict)  # instead of `command`; `instances` is their total
    steps: list[str] = field(default_factory=list)  # the patterns of steps.py
    copies: int = 0  # that divide the steps among them; 0 means as many as the machine can run

    def __post_init__(self) -> None:
        self.tunnels: dict[str, str] = {}  # the addresses at which Ordeal's own process reaches the services that it has started
        self.service_ports: dict[str, int] = {}  # on which those listen, if `services` has the addresses of the proxy
        self._values: dict[tuple[str, str, str], Values] = {}

    @classmethod
    def of(cls, stored: dict[str, Any]) -> App:
        """Restores the result of dataclasses.asdict(), which a trial's spec contains."""
        app = cls(**stored)
        app.inputs, app.outputs = [Source(**one) for one in stored["inputs"]], [Destination(**one) for one in stored["outputs"]]
        app.services = dict(app.services)  # a trial may relocate them, and the spec must keep the declared addresses for a replay
        app.stages = {name: Stage(**one) for name, one in stored.get("stages", {}).items()}
        return app

    def stage_of(self, instance: int) -> str:
        """Instances are numbered by the names of their stages, and spare ones go to each stage in turn."""
        names = sorted(self.stages) or [""]
        regular = [name for name in sorted(self.stages) for _ in range(self.stages[name].instances)]
        return regular[instance - 1] if instance <= len(regular) else names[(instance - 1 - len(regular)) % len(names)]

    def command_of(self, instance: int) -> str:
        return self.stages[self.stage_of(instance)].command if self.stages else self.command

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

    @property
    def is_without_offsets(self) -> bool:
        return self.resume in ("checkpoints", "shares")

    @property
    def has_http_sink(self) -> bool:
        return any(to.http for to in self.outputs)

    @property
    def hooks(self) -> Hooks:
        return Hooks(Path(self.folder), self.python, tuple((self.services | self.tunnels).items()))

    @property
    def has_hooks(self) -> bool:
        ways = [how for to in self.outputs for how in (to.match, *to.state.values())]
        return any(source.python for source in self.inputs) or any(how.startswith("python:") for how in ways)

    @property
    def uses_registry(self) -> bool:
        """Unless an input has a schema, hooks and patterns get the outputs as they were written."""
        reads_bytes = self.has_hooks or any(to.match.startswith("regex:") for to in self.outputs)
        return registry.SERVICE in self.services and (any(source.schema for source in self.inputs) or not reads_bytes)

    def registry_client(self) -> registry.Registry:
        return registry.Registry((self.services | self.tunnels)[registry.SERVICE], self.registry_url)

    def values_of(self, source: Source) -> Values | None:
        if (source.sample or source.schema) and (files := (source.topic, source.sample, source.schema)) not in self._values:
            self._values[files] = Values(Path(self.folder), source.sample, source.schema, may_have_keys=not source.feed)
        return self._values.get((source.topic, source.sample, source.schema))

    @property
    def has_narrow_ids(self) -> bool:
        return any(values.has_narrow_ids for values in map(self.values_of, self.inputs) if values)

    def decoder(self) -> Decoder:
        return Decoder(self.registry_client() if self.uses_registry else None, not self.has_hooks, self.has_narrow_ids)

    def fields_of(self, number: int) -> Fields:
        """If outputs may name no input, keys are retired, so that a wrong value points to a few inputs and is never overwritten."""
        return Fields.of(number, self.keys, bool(self.oracle) or any(to.match == TOTALS for to in self.outputs))


def maker(source: Source, app: App, framed: bool = True) -> Callable[[Fields], InputRecord]:
    """Unless it is `framed`, a value lacks the id of its schema, and no registry is needed."""

    def from_templates(fields: Fields) -> InputRecord:
        values = {name: str(value) for name, value in vars(fields).items()}
        return None if source.key is None else fill(source.key, values).encode(), fill(source.value, values).encode(), {}

    if own := app.values_of(source):
        if source.schema and framed:
            own.use_registry(app.registry_client(), source.topic, may_register=registry.SERVICE in app.service_commands)
        if source.key == Source.key or (source.key == "{id}" and own.has_ids_in_keys):
            return lambda fields: own.record(fields, from_templates(fields)[0])
        return lambda fields: (from_templates(fields)[0], *own.record(fields)[1:])
    if not source.python:
        return from_templates
    make = app.hooks.function(source.python, "make")

    def as_bytes(value: object) -> bytes:
        if not isinstance(value, str | bytes):
            raise usage(f"{source.python}: make() returned {value!r} where str or bytes is expected", "see docs/reference/application.md")
        return value.encode() if isinstance(value, str) else value

    def from_python(fields: Fields) -> InputRecord:
        made = make(fields)
        made = made if isinstance(made, dict) else {"value": made}
        key, headers = made.get("key", from_templates(fields)[0]), made.get("headers") or {}
        if not isinstance(headers, dict):
            raise usage(
                f"{source.python}: make() returned {headers!r} as headers, where a dict is expected", "see docs/reference/application.md"
            )
        return None if key is None else as_bytes(key), as_bytes(made.get("value")), {str(k): as_bytes(v) for k, v in headers.items()}

    return from_python


def parse_feed(how: str) -> tuple[str, str]:
    if how != "stdin" and not _has_form(how, "command", "file"):
        raise usage(f"feed '{how}' is not valid; use {FEED_FORMS}", "see docs/reference/application.md")
    return how.partition(":")[::2]


def parse_probe(how: str) -> tuple[str, str]:
    if not _has_form(how, "command"):
        raise usage(f"app.liveness: '{how}' is not valid; use command:COMMAND or http:PORT/PATH", "see docs/reference/application.md")
    return how.partition(":")[::2]


def _has_form(how: str, *kinds_besides_http: str) -> bool:
    kind, _, argument = how.partition(":")
    port = re.fullmatch(r"(\d{1,5})(/[!-~]*)?", re.sub(r"^\{instance_port}", "1", argument))
    return bool(argument.strip() and (kind in kinds_besides_http or (kind == "http" and port and 0 < int(port[1]) < 65536)))

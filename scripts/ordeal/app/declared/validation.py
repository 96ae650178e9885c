"""Rejects a declaration that cannot work, before a trial starts."""

import re
import shlex
from pathlib import Path

from ordeal.app import inputs
from ordeal.app.declared import aggregates, matching, steps
from ordeal.app.declared.declaration import BY_CONTENT, PROMISES, SINK, TOTALS, App, Source, maker, parse_feed, parse_probe
from ordeal.app.declared.guarantees import DURABLE
from ordeal.app.schemas import registry
from ordeal.errors import OrdealError, usage

INSTANCES_MAX = 20
TOPIC = re.compile(r"(?!__)[A-Za-z0-9._-]{1,249}")
HOST = re.compile(r"[\w.-]+ (\d{1,3}\.){3}\d{1,3}", re.ASCII)


def invalid(message: str) -> OrdealError:
    return usage(message, "see docs/reference/application.md")


def check(app: App, spellings: dict[str, str]) -> None:
    """`spellings` maps a field to the alias that the plan uses, so that an error names the key as it was written."""
    sink = next((to for to in app.outputs if to.topic == SINK), None)
    wrong = next((name for name in app.topics if not TOPIC.fullmatch(name) or name == "t"), None)
    totals = [to for to in app.outputs if to.match == TOTALS]
    addresses = [*app.services.values(), app.bootstrap]
    rules = (
        (
            app.command.strip() or app.image or app.service or app.stages,
            "no application was specified; use --app COMMAND, or app.command in the plan",
        ),
        (not (app.image and app.service), "the application is either an image or a Compose service, not both"),
        (Path(app.folder).is_dir(), f"app.folder: {app.folder} is not a directory"),
        (not app.config or Path(app.folder, app.config).is_file(), f"app.config: there is no file {Path(app.folder, app.config)}"),
        (1 <= app.instances <= INSTANCES_MAX, f"the number of instances must be 1 to {INSTANCES_MAX}, not {app.instances}"),
        (0 <= app.spare <= INSTANCES_MAX, f"app.spare must be 0 to {INSTANCES_MAX}"),
        (1 <= app.rate <= 10_000, f"the rate of an application must be 1 to 10,000 inputs per second, not {app.rate}"),
        (0 <= app.copies <= steps.COPIES_MAX, f"app.copies must be 1 to {steps.COPIES_MAX}, or 0 for as many as the machine can run"),
        (1 <= app.keys <= 100_000, "app.keys must be 1 to 100,000"),
        *((getattr(app, name) >= 1, f"app.{name} must be at least 1") for name in ("start_s", "settle_s", "patience_s")),
        (app.promise in ("", *PROMISES, DURABLE), f"app.promise: '{app.promise}' is not one of {', '.join(PROMISES)}, {DURABLE}"),
        (app.resume in ("", "offsets", "checkpoints", "shares"), f"app.resume: '{app.resume}' is not one of offsets, checkpoints, shares"),
        (app.oracle in ("", "baseline"), f"app.oracle: '{app.oracle}' is unknown; the only oracle is baseline"),
        (app.oracle or all(to.match != BY_CONTENT for to in app.outputs), f"the match {BY_CONTENT} needs --app-oracle baseline"),
        (
            not app.oracle or not (app.is_fed or app.aborted or app.poison or totals),
            f"app.oracle: a baseline cannot be combined with a feed, aborted inputs, poison records or the match {TOTALS}",
        ),
        (
            not (app.oracle and sink and app.services.keys() - app.service_commands.keys()),
            "app.oracle: a running service would keep the rows of the baseline; give the service a `command`, so that Ordeal starts it",
        ),
        (app.poison == 0 or app.poison >= 2, "app.poison must be at least 2, or 0 for no poison records"),
        (not (app.poison and app.is_fed), "app.poison: poison records need an input topic"),
        (not (app.is_fed and app.inputs[0].feed == "stdin" and (app.image or app.service)), "a container cannot be fed through stdin"),
        (all(to.expect in ("", inputs.WINDOW) for to in totals), f"with the match {TOTALS}, the only expectation is {inputs.WINDOW}"),
        (not any(to.alternatives for to in totals), f"outputs with the match {TOTALS} cannot have alternatives"),
        (
            all({*to.state.values()} <= {*aggregates.ADDITIVE} for to in totals if to.expect),
            "the totals of windows must be a count or a sum",
        ),
        (not app.is_fed or len(app.inputs) == 1, "app.inputs: a feed must be the only input"),
        (not app.is_fed or app.resume == "checkpoints", "app.resume: an application with a feed has no offsets to resume from"),
        (
            len(app.inputs) < 2 or not (totals or any(to.state for to in app.outputs)),
            "app.outputs: `state` needs a single input, which defines the order",
        ),
        (
            not any((one.sample or one.schema) and (one.python or one.value != Source.value) for one in app.inputs),
            "app.inputs: a sample or a schema replaces `value` and `python`",
        ),
        (not any(one.schema and one.feed for one in app.inputs), "app.inputs: a schema needs an input topic, not a feed"),
        (
            registry.SERVICE in app.services or not any(one.schema for one in app.inputs),
            f"a schema needs a Schema Registry; add --app-set services.{registry.SERVICE}=HOST:PORT",
        ),
        (app.inputs, "app.inputs: at least one input topic is required"),
        (app.outputs, "app.outputs: at least one output topic or a sink is required"),
        (
            wrong is None,
            f"'{wrong}' cannot be an application's topic: the name must be valid in Kafka, must not begin with __, and must not be t",
        ),
        (len(set(app.topics)) == len(app.topics), f"a topic is listed twice in {', '.join(app.topics)}"),
        (not app.joined or len(app.inputs) > 1, "app.joined requires at least two input topics"),
        (not sink or bool(sink.command) != sink.http, "app.sink needs either the command that prints its rows, or `http: true`"),
        (all(HOST.fullmatch(f"{name} {at}") for name, at in app.hosts.items()), "app.hosts must map host names to IPv4 addresses"),
        (sink or app.promise != "effectively-once", "effectively-once applies to what the application stores, so it requires app.sink"),
        (all(re.fullmatch(r"\w+", name, re.ASCII) for name in app.services), "app.services: a name may contain only letters, digits and _"),
        (all(name and not {"=", "\0"} & set(name) for name in app.env), "app.env: a variable needs a name without '='"),
        (
            all(re.fullmatch(r"[a-z]\w*", name, re.ASCII) for name in app.stages),
            "app.stages: a name must begin with a-z, and have only letters, digits and _",
        ),
        (len(app.services) <= INSTANCES_MAX, f"app.services: at most {INSTANCES_MAX} services are supported"),
        (len(set(addresses)) == len(addresses), "app.services: an address is listed twice"),
    )
    for holds, message in rules:
        if not holds:
            raise invalid(re.sub(r"(?<=^app\.)\w+", lambda key: spellings.get(key[0], key[0]), message))
    steps.check_patterns(app)
    if app.liveness:
        parse_probe(app.liveness)
    for command in map(app.command_of, range(1, app.instances + 1)) if app.image or app.service else ():
        try:
            shlex.split(command)
        except ValueError as error:
            raise invalid(f"the image's arguments cannot be parsed ({error}): {command}") from error
    for source in app.inputs:
        if (values := app.values_of(source)) and values.has_own_keys and source.key == Source.key and totals:
            raise invalid(f"{source.sample}: with the match {TOTALS}, keys are retired, so each key of the sample must contain {{key}}")
        if source.feed:
            parse_feed(source.feed)
    for to in app.outputs:
        if to.expect:
            inputs.expectation(to.expect)(app.fields_of(inputs.make_id(0)), app.inputs[0].topic)
    if not (app.service_commands and app.has_hooks):  # otherwise, the trial starts the services first
        check_methods(app)


def check_methods(app: App) -> None:
    """Runs the user's code once, so that an error in it appears before the application starts."""
    for source in app.inputs:
        if source.python:
            maker(source, app)(app.fields_of(inputs.make_id(0)))
    for to in app.outputs:
        for name, how in to.state.items():
            aggregates.fold(name, how, app.hooks)
        if to.match not in ("", TOTALS, BY_CONTENT):
            matching.matcher(to.match, app.hooks)

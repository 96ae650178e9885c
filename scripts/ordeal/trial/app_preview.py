"""Shows for --dry-run how a trial would start an application, without starting it, contacting a cluster or writing a run."""

import argparse
import contextlib
import os
import shlex
from pathlib import Path
from typing import Any

from ordeal import credentials, paths, targets
from ordeal.app import inputs
from ordeal.app.declared.declaration import App, Source, maker
from ordeal.app.running import shared_network
from ordeal.app.running.instances import SECRETS, Instances
from ordeal.app.schemas import formats
from ordeal.config.spec import Spec
from ordeal.errors import usage
from ordeal.terminal import Terminal, count
from ordeal.trial import options, testbeds

HIDDEN = "********"
UNKNOWN_BROKERS = "BROKER:PORT"
INDENT = " " * 12


def resolve(arguments: argparse.Namespace) -> Spec:
    """Resolves the options of a dry run. Only the targets that disturb a user's brokers have that option themselves."""
    if "dry_run" in targets.find(targets.chosen(arguments)).OPTIONS:
        return options.resolve(arguments)
    if not (spec := options.resolve(argparse.Namespace(**vars(arguments) | {"dry_run": None}))).app:
        raise usage("--dry-run needs --app, or --target docker, ssh or kubernetes")
    return spec


def describe(spec: Spec) -> dict[str, Any]:
    """The environment and the configuration file are those of the first instance."""
    with contextlib.ExitStack() as reservations:
        testbeds.reserve(spec, reservations)
    app, target = App.of(spec.app), targets.find(spec.target)(spec)
    if spec.addresses.is_loopback:
        shared_network.fit(app, spec.addresses)
    bootstrap = target.bootstrap() if target.controlled else spec.target_options.get("bootstrap", UNKNOWN_BROKERS)
    instances = Instances(app, Path(spec.out or paths.runs_dir() / "RUN", "app"), bootstrap, spec.addresses)
    if target.controlled:
        target.security_settings()
    else:
        target.credentials = credentials.of_client_config(spec.target_options.get("client_config"))
    instances.credentials = target.workload_credentials

    def values(instance: int) -> dict[str, str]:
        return {name: HIDDEN if name in SECRETS else value for name, value in instances.values(instance).items()}

    firsts = {app.stage_of(instance): instance for instance in range(app.instances, 0, -1)}
    templates = [*map(app.command_of, firsts.values()), *filter(None, app.env.values()), instances.template()]
    return {
        "commands": {stage: instances.line(app.command_of(first), values(first)) for stage, first in sorted(firsts.items())},
        "image": app.image,
        "service": app.service,
        "directory": app.folder,
        "instances": app.instances,
        "services": {
            name: instances.line(line, values(1) | _own_state(instances, name)) for name, line in app.service_commands.items() if line
        },
        "environment": instances.environment(values(1)),
        "inherited": {name: name in os.environ for name, value in app.env.items() if value is None},
        "config": {"path": values(1)["config"], "text": inputs.fill(instances.template(), values(1))} if app.config else None,
        "unknown_placeholders": sorted({name for text in templates for name in inputs.PLACEHOLDER.findall(text)} - values(1).keys()),
        "inputs": [_input(app, source) for source in app.inputs],
        "inferred": [text for source in app.inputs if (own := app.values_of(source)) for text in own.remarks(source.topic)],
    }


def _own_state(instances: Instances, service: str) -> dict[str, str]:
    return {"state_dir": str(instances.service_directory(service) / "state")}


def _input(app: App, source: Source) -> dict[str, Any]:
    def text(data: bytes) -> str:
        return data.decode(errors="backslashreplace")

    place = {"feed": source.feed} if source.feed else {"topic": source.topic}
    if source.python and app.service_commands:
        return place | {"note": f"{source.python} was not run, because it may need the services that a trial starts"}
    fields = app.fields_of(inputs.make_id(0))
    key, value, headers = maker(source, app, framed=False)(fields)
    found: dict[str, Any] = {"value": text(value)}
    if (own := app.values_of(source)) and own.file:
        how = f"{count(len(value), 'byte')} for {formats.TITLES[own.file.kind]}, after the id of the subject {source.topic}-value"
        found = {"value": own.sample(fields).value, "note": f"it is written as {how} in {app.registry_url}"}
    if source.feed:
        return place | found
    named = {name: text(data) for name, data in headers.items()} | {inputs.HEADER: str(fields.id)}
    return place | {"key": None if key is None else text(key), "headers": named} | found


def show(found: dict[str, Any], terminal: Terminal) -> None:
    def section(label: str, title: str, lines: list[str]) -> None:
        terminal.phase(label, title)
        terminal.lines(f"{INDENT}  {line}".rstrip() for line in lines)

    where = f"the service {found['service']}" if found["service"] else f"the image {found['image']}" if found["image"] else ""
    commands = [(f"{stage}: " if stage else "") + (line or "(the image's own command)") for stage, line in found["commands"].items()]
    title = f"{count(found['instances'], 'instance')} {f'of {where}' if where else 'in ' + found['directory']}"
    section("command", title, "\n".join(commands).splitlines())
    for name, line in found["services"].items():
        section("service", name, line.splitlines())
    variables = [f"{name}={value if value == HIDDEN else shlex.quote(value)}" for name, value in found["environment"].items()]
    variables += [f"{name} is inherited{'' if is_set else ', but is not set'}" for name, is_set in found["inherited"].items()]
    section("env", f"of instance 1, in addition to {'that of ' + where if where else 'your own'}", variables)
    if found["config"]:
        section("config", found["config"]["path"], found["config"]["text"].splitlines())
    for one in found["inputs"]:
        lines = [f"key     {'(none)' if one['key'] is None else one['key']}"] if "key" in one else []
        lines += [f"header  {name}: {value}" for name, value in one.get("headers", {}).items()]
        lines += [f"{name:<8}{one[name]}" for name in ("value", "note") if name in one]
        section("input", f"in the topic {one['topic']}" if "topic" in one else f"through {one['feed']}", lines)
    for text in found["inferred"]:
        terminal.phase("inferred", text)
    if names := found["unknown_placeholders"]:
        terminal.phase("note", f"Ordeal has no value for {', '.join(f'{{{name}}}' for name in names)}, and leaves that text as it is")

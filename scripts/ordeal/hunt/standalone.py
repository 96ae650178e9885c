"""Moves the options of a case into its plan, so that the file alone repeats the failure.

An option moves only if the trial's specification stays the same, so the file is still the case that was measured. Options that
have no key in a plan stay on the command line; most of them select the system under test.
"""

import argparse
import dataclasses
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ordeal.app.declared import flags, guarantees
from ordeal.arguments import setting
from ordeal.cli import Parser
from ordeal.config import clients, group_protocol
from ordeal.config.settings import SETTINGS
from ordeal.config.spec import Spec
from ordeal.errors import USAGE, OrdealError
from ordeal.hunt.case import Case
from ordeal.trial import options

OF_THE_FILE = ("command", "places", "plan_name", "plan_text")  # fields of a specification
APP_KEYS = ("image", "service", "instances", "bootstrap", "resume", "oracle", "ignore", "poison", "python")
OF_INPUT = {"app_input": "topic", "app_sample": "sample", "app_schema": "schema", "app_feed": "feed"}
OF_OUTPUT = {"app_output": "topic", "app_match": "match", "app_expect": "expect", "app_alternative": "alternatives", "app_state": "state"}


def of(case: Case) -> Case:
    """A scenario is returned as it is, because it has other keys than a plan."""
    if case.flag != "--plan" or not case.arguments:
        return case
    options.add_run_options(parser := Parser("run", "", ""))
    given = parser.parse_args(case.arguments)
    with tempfile.TemporaryDirectory() as scratch:
        spec = case.spec(Path(scratch), 1)
        for dest in 2 * list(dict.fromkeys(action.dest for action in parser._actions)):  # one may need a later one in the plan
            rest = _without(case.arguments, [action for action in parser._actions if action.dest == dest])
            if rest != case.arguments:
                candidates = (dataclasses.replace(one, arguments=rest) for one in _with_option(case, dest, given, spec))
                case = next((one for one in candidates if _resolves_to(one, spec, Path(scratch))), case)
    return case


def _without(arguments: list[str], actions: list[argparse.Action]) -> list[str]:
    names = [name for action in actions for name in action.option_strings]
    return [one for one in arguments if one not in names] if actions[0].nargs == 0 else options.without(arguments, *names)


def _resolves_to(case: Case, spec: Spec, scratch: Path) -> bool:
    try:
        return _essence(case.spec(scratch, 1)) == _essence(spec)
    except OrdealError as error:
        if error.code != USAGE:
            raise
        return False  # a plan may not contain every value, such as a setting that names a path


def _essence(spec: Spec) -> dict[str, Any]:
    fields = dataclasses.asdict(spec) | {"workload_extra": _read_by_client(spec.workload_extra, spec)}
    return {name: value for name, value in fields.items() if name not in OF_THE_FILE}


def _read_by_client(workload: dict[str, Any], spec: Spec) -> dict[str, Any]:
    """A plan is rejected if it has properties for another client than its own."""
    is_read = {"librdkafka": spec.client == "librdkafka", "adapter": spec.client in clients.ADAPTERS}
    return {key: value for key, value in workload.items() if is_read.get(key, True)}


def _with_option(case: Case, dest: str, given: argparse.Namespace, spec: Spec) -> Iterator[Case]:
    """Yields the ways to write the option in the plan."""
    value = getattr(given, dest)
    if dest == "promise":
        case = case.with_value("guarantees", spec.promises)
        yield _with_app(case, {"promise": spec.app["promise"]}, spec) if guarantees.of_application(spec.app.get("promise")) else case
    elif dest == "settings":
        yield case.with_value("cluster.config", (case.get("cluster.config") or {}) | dict(map(setting, value)))
    elif spec.app and (dest in ("app", "rate") or dest.startswith("app_")):
        yield from (_with_app(case, fields, spec) for fields in _app_fields(case.get("app") or {}, dest, given, spec))
    elif dest == "group_protocol":
        yield _with_workload(case, {group_protocol.FIELD: value}, spec)
    elif dest in SETTINGS:
        fields = {SETTINGS[dest].key or dest: value}
        in_cluster = case.with_value("cluster", (case.get("cluster") or {}) | fields)
        ways = {"cluster": in_cluster, "workload": _with_workload(case, fields, spec)}
        yield from (ways[section] for section in sorted(SETTINGS[dest].sections))
        yield _with_workload(in_cluster, fields, spec)


def _with_workload(case: Case, fields: dict[str, Any], spec: Spec) -> Case:
    """Without a name, a plan that has this section would get the workload `log`."""
    return case.with_value("workload", _read_by_client((case.get("workload") or {}) | {"name": spec.workload} | fields, spec))


def _with_app(case: Case, fields: dict[str, Any], spec: Spec) -> Case:
    replaced = {flags.ALIASES.get(key, key) for key in fields}
    section = {key: value for key, value in (case.get("app") or {}).items() if flags.ALIASES.get(key, key) not in replaced}
    return case.with_value("app", section | fields | {"folder": spec.app["folder"]})


def _app_fields(section: dict[str, Any], dest: str, given: argparse.Namespace, spec: Spec) -> Iterator[dict[str, Any]]:
    key = "command" if dest == "app" else dest.removeprefix("app_")
    if key in ("command", "rate", *APP_KEYS):
        yield {key: spec.app[key] if key == "ignore" else getattr(given, dest)}
    elif key in ("set", "sink"):
        only = argparse.Namespace(**{"app_set": None, "app_sink": None} | {dest: getattr(given, dest)})
        yield {name: value for name, value in flags.merged(section, only).items() if value != section.get(name)} | (
            {"outputs": section.get("outputs", ["app-out"] if given.app_output else [])} if key == "sink" else {}
        )
    elif dest in OF_INPUT:
        value = os.path.abspath(getattr(given, dest)) if key in ("sample", "schema") else getattr(given, dest)
        yield {"inputs": _changed(section.get("inputs"), {OF_INPUT[dest]: value}, 1)}
    elif dest in OF_OUTPUT:
        fields = {OF_OUTPUT[dest]: spec.app["outputs"][0][OF_OUTPUT[dest]]}
        yield from ({"outputs": _changed(section.get("outputs"), fields, many)} for many in (1, len(spec.app["outputs"])))
        yield {"sink": section.get("sink", {}) | fields}


def _changed(topics: list[Any] | None, fields: dict[str, Any], many: int) -> list[Any]:
    """Returns the list with these fields in its first entries."""
    rows = [{"topic": one} if isinstance(one, str) else one for one in topics or [{}]]
    return [one | fields for one in rows[:many]] + rows[many:]

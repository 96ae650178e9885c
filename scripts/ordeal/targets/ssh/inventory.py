"""Reads the inventory of --target ssh (docs/reference/targets.md)."""

import shlex
from dataclasses import dataclass
from pathlib import Path

import yaml

from ordeal.config.plans import read_bounded
from ordeal.errors import OrdealError, meant, usage

SHELL = "ssh -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=5 {host}"
SHARED = ("shell", "python", "port", "unit", "start", "stop", "wipe")  # for one host, or at the top for all
HELP = "docs/reference/targets.md describes the inventory"


@dataclass(frozen=True)
class Host:
    name: str
    shell: list[str]  # a command line that runs `sh` there
    python: str
    port: int  # its process is the one that listens on this port
    node: int | None
    commands: dict[str, str]


def read(file: str) -> list[Host]:
    try:
        root = yaml.compose(read_bounded(Path(file)), yaml.BaseLoader)
    except yaml.MarkedYAMLError as error:
        raise _invalid(file, error.problem_mark, str(error.problem)) from error
    except (yaml.YAMLError, RecursionError) as error:
        raise _invalid(file, None, "the file is not YAML") from error
    shared = _mapping(file, root, (*SHARED, "hosts"))
    listed = shared.pop("hosts", None)
    if not isinstance(listed, yaml.SequenceNode) or not listed.value:
        raise _invalid(file, (listed or root).start_mark if root else None, "`hosts` must be a list of at least one host")
    hosts: dict[str, Host] = {}
    for entry in listed.value:
        own = {"host": entry} if isinstance(entry, yaml.ScalarNode) else _mapping(file, entry, (*SHARED, "host", "node"))
        host = _host(file, entry, shared | own)
        if hosts.setdefault(host.name, host) is not host:
            raise _invalid(file, entry.start_mark, f"{host.name} is listed twice")
    return list(hosts.values())


def _invalid(file: str, mark: yaml.Mark | None, cause: str) -> OrdealError:
    return usage(f"{file}{f':{mark.line + 1}:{mark.column + 1}' if mark else ''}: {cause}", HELP)


def _mapping(file: str, node: yaml.Node | None, known: tuple[str, ...]) -> dict[str, yaml.Node]:
    if not isinstance(node, yaml.MappingNode):
        raise _invalid(file, node.start_mark if node else None, "a mapping is expected")
    found = {}
    for key, value in node.value:
        if key.value not in known:
            raise _invalid(file, key.start_mark, f"unknown key {str(key.value)[:40]!r}{meant(str(key.value), known)}")
        if key.value in found:
            raise _invalid(file, key.start_mark, f"`{key.value}` is given twice")
        if key.value != "hosts" and not (isinstance(value, yaml.ScalarNode) and value.value and "\0" not in value.value):
            raise _invalid(file, value.start_mark, f"`{key.value}` must be a string or a number")
        found[key.value] = value
    return found


def _host(file: str, entry: yaml.Node, fields: dict[str, yaml.Node]) -> Host:
    def number(key: str, limit: int) -> int | None:
        if key in fields and not (fields[key].value.isdecimal() and len(fields[key].value) < 10 and int(fields[key].value) <= limit):
            raise _invalid(file, fields[key].start_mark, f"`{key}` must be a number from 0 to {limit}")
        return int(fields[key].value) if key in fields else None

    given = {key: str(value.value) for key, value in fields.items()}
    name = given.get("host", "")
    if not name or name.startswith("-"):
        raise _invalid(file, entry.start_mark, "`host` must be the name of a host")
    commands: dict[str, str] = {key: given[key].replace("{host}", name) for key in ("start", "stop", "wipe") if key in given}
    if "unit" in given:  # after a kill, stopping the unit prevents its automatic restart
        unit = shlex.quote(given["unit"].replace("{host}", name))
        stop, group = f"systemctl stop {unit}", f"systemctl show --property ControlGroup --value {unit}"
        commands = {"start": f"systemctl start {unit}", "stop": stop, "killed": stop, "group": group} | commands
    if "start" not in commands:
        raise _invalid(file, entry.start_mark, f"{name} needs `unit` or `start`")
    try:
        shell = [word.replace("{host}", name) for word in shlex.split(given.get("shell", SHELL))]
    except ValueError as error:
        raise _invalid(file, fields["shell"].start_mark, f"`shell`: {error}") from error
    return Host(name, [*shell, "sh"], given.get("python", "python3"), number("port", 65535) or 9092, number("node", 99999), commands)

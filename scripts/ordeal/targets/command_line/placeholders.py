"""The command line of --broker-command, and its placeholders."""

import argparse
import os
import re
import shlex
import shutil
from collections.abc import Mapping

from ordeal.errors import meant

PLACEHOLDERS = {
    "node": "the number of the node, from 1",
    "address": "the IP address on which it must listen",
    "client": "the port for clients",
    "advertised": "the port that it must advertise for clients, if it can be told one",
    "replication": "a port for other brokers",
    "control": "a port for controllers or a consensus protocol",
    "data": "an empty directory, which survives restarts",
    "voters": "NODE@ADDRESS:CONTROL of the nodes, with commas",
    "peers": "ADDRESS:CONTROL of the nodes, with commas",
    "config": "a server.properties in Apache Kafka's format, with all of these, the plan's settings and those of --set",
    "cluster_id": "an id in Apache Kafka's format",
    "rf": "the replication factor",
    "min_isr": "min.insync.replicas",
}
OF_CLUSTERS = {"voters", "peers", "config"}  # without one, a node cannot know the others
_PLACEHOLDER = re.compile(r"(?<!\$)\{([a-z_-]+)\}")  # JSON and a shell's ${name} have none


def used_in(command: str) -> set[str]:
    return set(_PLACEHOLDER.findall(command))


def checked(command: str) -> str:
    """Makes the paths of existing files absolute, because each node runs in a directory of its own."""
    try:
        words = shlex.split(command)
    except ValueError as error:
        raise argparse.ArgumentTypeError(f"{command!r} cannot be split into arguments: {error}") from error
    if not words:
        raise argparse.ArgumentTypeError("the command is empty")
    for name in sorted(used_in(command) - PLACEHOLDERS.keys()):
        raise argparse.ArgumentTypeError(f"{{{name}}} is not a placeholder{meant(name, PLACEHOLDERS) or '; known: ' + names()}")
    program, *arguments = words
    if not shutil.which(program):
        raise argparse.ArgumentTypeError(f"{program} is not an executable file, and is not on the PATH")
    program = os.path.abspath(program) if os.sep in program else program
    return " ".join(map(_quoted, [program, *(os.path.abspath(word) if _names_file(word) else word for word in arguments)]))


def _quoted(word: str) -> str:
    return word if re.fullmatch(r"[\w@%+=:,./{}-]+", word) else shlex.quote(word)


def _names_file(word: str) -> bool:
    """A bare word may be a subcommand that happens to have the name of a file."""
    return os.path.isfile(word) and (os.sep in word or "." in word)


def filled(command: str, values: Mapping[str, object]) -> list[str]:
    assert values.keys() == PLACEHOLDERS.keys()
    return [_PLACEHOLDER.sub(lambda found: str(values[found[1]]), word) for word in shlex.split(command)]


def names() -> str:
    return ", ".join(f"{{{name}}}" for name in PLACEHOLDERS)

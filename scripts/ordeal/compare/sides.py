"""Turns the description of one side, such as a Kafka version or a setting, into options of `ordeal run`."""

import itertools
import os
import re
import shlex
from pathlib import Path

from ordeal import targets
from ordeal.config import clients
from ordeal.errors import usage
from ordeal.targets.kafka import kafka_releases

HELP = "docs/guides/compare.md lists what can be compared"
SHARED = ("--seed", "--out", "--json")


def options_of(side: str) -> list[str]:
    if side.startswith("app:"):
        return ["--app", side.removeprefix("app:")]
    try:
        words = [side] if os.path.exists(side) else shlex.split(side)
    except ValueError as error:
        raise usage(f"{side}: {str(error).lower()}", HELP) from error
    if not words:
        raise usage("one side is empty", "write `default` for a side without options of its own")
    if shared := next((word for word in words if word.partition("=")[0] in SHARED), None):
        raise usage(f"{side}: {shared} applies to the whole comparison", "move it out of the quotes")
    short = list(itertools.takewhile(lambda word: not word.startswith("-"), words))
    return [option for word in short for option in _expand(word)] + words[len(short) :]


def _expand(word: str) -> list[str]:
    """Names take precedence over files, because a clone has a file named `ordeal`."""
    client, _, version = word.partition("@")
    if word == "default":
        return []
    if word in (*targets.all_targets(), *targets.OLDER_NAMES) or word.endswith(".py"):
        return ["--target", word]
    if client in clients.CHOICES:
        return ["--client", client, *(["--client-version", version] if version else [])]
    if kafka_releases.VERSION.fullmatch(word):
        return ["--target", "kafka", "--kafka-version", word]
    if re.match(r"\w[\w.-]*=", word):
        return ["--set", word]
    return _of_path(Path(word))


def _of_path(path: Path) -> list[str]:
    if path.is_dir():
        return ["--target", "kafka", "--kafka-home", str(path.resolve())]
    if not path.is_file():
        raise usage(f"{path} is not a file, directory, Kafka version, target, client or setting", HELP)
    if path.suffix == ".btm":
        return ["--target", "kafka", "--kafka-patch", str(path.resolve())]
    if ".so" in path.suffixes:
        return ["--client", "librdkafka", "--librdkafka", str(path.resolve())]
    return ["--target", targets.DEFAULT, "--broker-binary", str(path.resolve())]

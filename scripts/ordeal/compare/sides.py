"""Turns the description of one side, such as a Kafka version or a setting, into options of `ordeal run`."""

import itertools
import os
import re
import shlex
from pathlib import Path

from ordeal import targets
from ordeal.config import clients
from ordeal.errors import usage
from ordeal.targets.kafka import gradle_checkout, kafka_releases, patches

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
    options: list[str] = []
    for word in short:
        options += _expand(word, follows_build="--kafka-version" in options or "--kafka-home" in options)
    return options + words[len(short) :]


def _expand(word: str, follows_build: bool) -> list[str]:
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
    if _is_patch(Path(patches.split(word)[0]), follows_build):
        return ["--kafka-patch", patches.absolute(word)]  # --target would replace the build of a --case
    if re.match(r"\w[\w.-]*=", word):
        return ["--set", word]
    return _of_path(Path(word))


def _is_patch(path: Path, follows_build: bool) -> bool:
    if not os.path.isdir(path):  # unlike Path.is_dir, this accepts a setting that is too long for a file name
        return os.path.isfile(path) and path.suffix in (patches.JAR, patches.RULES)
    is_build = gradle_checkout.is_checkout(path) or any(any(libs.glob("kafka_2.*.jar")) for libs in (path, path / "libs"))
    return not is_build and (follows_build or any(path.rglob("*.class")))


def _of_path(path: Path) -> list[str]:
    if path.is_dir():
        return ["--target", "kafka", "--kafka-home", str(path.resolve())]
    if not path.is_file():
        raise usage(f"{path} is not a file, directory, Kafka version, target, client or setting", HELP)
    if ".so" in path.suffixes:
        return ["--client", "librdkafka", "--librdkafka", str(path.resolve())]
    return ["--target", targets.DEFAULT, "--broker-binary", str(path.resolve())]

"""Notices two sides that name different Kafka directories, but would test the same build in the same way."""

import dataclasses
import hashlib

from ordeal.config.spec import Spec
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal

BUILD = ("kafka_home", "kafka_version")
WARNING = "The jars of both sides are byte-identical, and nothing else differs, so this cannot show the effect of a change."


def warnings(a: Spec, b: Spec, terminal: Terminal) -> list[str]:
    """A side that is named twice is an intended control, and gets no warning."""
    if a.target_options.get("kafka_home") == b.target_options.get("kafka_home") or _without_build(a) != _without_build(b):
        return []
    return [WARNING] if _digests(a, terminal) == _digests(b, terminal) else []


def _without_build(spec: Spec) -> Spec:
    options = {name: value for name, value in spec.target_options.items() if name not in BUILD}
    return dataclasses.replace(spec, target_options=options, seed=0, command="")


def _digests(spec: Spec, terminal: Terminal) -> list[bytes]:
    home, version, java = map(spec.target_options.get, (*BUILD, "java"))
    return sorted(hashlib.sha256(jar.read_bytes()).digest() for jar in kafka_files.load(home, version, java, terminal).jars)

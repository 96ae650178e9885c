"""A build of Apache Kafka together with the patches that take precedence over it."""

import hashlib
import itertools
import json
from collections.abc import Sequence
from dataclasses import dataclass, field

from ordeal import paths
from ordeal.errors import usage
from ordeal.targets.kafka import byteman, class_files, class_load_log, patches
from ordeal.targets.kafka.kafka_files import Kafka
from ordeal.targets.kafka.patches import Agent, Classes, Patch, Rules

EVIDENCE = "patch-evidence"  # in the directory of each node, which is its working directory


@dataclass
class PatchedKafka(Kafka):
    patches: list[Patch] = field(default_factory=list)
    checksums: class_files.Checksums = field(default_factory=dict)  # of the build and of the patches' classes

    def of_kind[Kind: Patch](self, kind: type[Kind]) -> list[Kind]:
        return [patch for patch in self.patches if isinstance(patch, kind)]

    @property
    def jvm_options(self) -> list[str]:
        options = [f"-javaagent:{agent.path}{'=' if agent.options else ''}{agent.options}" for agent in self.of_kind(Agent)]
        if options or self.of_kind(Classes):
            options += class_load_log.jvm_options(self.runtime.major, EVIDENCE)
        if files := [patch.path for patch in self.of_kind(Rules)]:
            options += byteman.jvm_options(files, EVIDENCE)
        return [*options, *super().jvm_options]

    def versions(self) -> dict[str, str]:
        return {"kafka patch": ", ".join(f"{patch.path.name} ({patch.digest})" for patch in self.patches)}


def apply(given: Sequence[str], kafka: Kafka) -> PatchedKafka:
    """Rejects every patch that can be seen to have no effect without a trial."""
    of_build = class_files.checksums(kafka.jars)
    found = [patches.read(one, kafka, of_build) for one in given]
    if repeated := next((one for one in found if found.count(one) > 1), None):
        raise usage(f"--kafka-patch {paths.shown(repeated.path)} is given twice")
    build = PatchedKafka(kafka.version, kafka.jars, kafka.cache, kafka.runtime, found, of_build)
    if classes := build.of_kind(Classes):
        _reject_overlaps(classes)
        build.jars = [*(patch.path for patch in classes), *kafka.jars]
        # The build's class archive does not fit this class path, and the patches may add settings.
        build.cache = kafka.cache / "patched" / hashlib.sha256("".join(patch.digest for patch in classes).encode()).hexdigest()[:12]
        build.cache.mkdir(parents=True, exist_ok=True)
        for name, checksum in (item for patch in classes for item in patch.checksums.items()):
            build.checksums.setdefault(name, []).append(checksum)
    if files := build.of_kind(Rules):
        _check_once(files, build)
    return build


def _check_once(files: list[Rules], build: PatchedKafka) -> None:
    """The check starts a JVM, so a success is cached for these rules, classes and tools."""
    inputs = json.dumps([[file.digest for file in files], build.checksums, byteman.VERSION, build.runtime.version])
    marker = build.cache / f"rules-{hashlib.sha256(inputs.encode()).hexdigest()[:16]}.checked"
    if not marker.exists():
        byteman.check([file.path for file in files], [rule for file in files for rule in file.rules], build, build.checksums)
        marker.touch()


def _reject_overlaps(classes: list[Classes]) -> None:
    for earlier, later in itertools.combinations(classes, 2):
        if hidden := [name for name in later.changed if earlier.checksums.get(name) not in (None, later.checksums[name])]:
            problem = f"--kafka-patch {paths.shown(later.path)}: {paths.shown(earlier.path)} would hide its class {min(hidden)}"
            raise usage(problem, "keep the class in only one patch, or name the patch that changes it first")

"""Decides from what the nodes have recorded whether each patch took effect."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from ordeal.targets.kafka import byteman, class_load_log, patches
from ordeal.targets.kafka.class_load_log import LoadedClass
from ordeal.targets.kafka.patched_build import EVIDENCE, PatchedKafka
from ordeal.targets.kafka.patches import Agent, Classes, Patch, Rules

NAMES_MAX = 3

Places = Collection[tuple[int, str]]  # each is a node and a class


@dataclass(frozen=True)
class Result:
    is_verified: bool
    text: str


def verify(build: PatchedKafka, logs: Mapping[int, Path]) -> list[Result]:
    """`logs` has the log of each node that ran the build. One node suffices, because some code runs only on a leader or controller."""
    evidence = _Evidence(build, logs)
    return [Result(one.is_verified, f"the patch {patch.path.name} {one.text}") for patch in build.patches for one in evidence.of(patch)]


class _Evidence:
    def __init__(self, build: PatchedKafka, logs: Mapping[int, Path]):
        self._build = build
        self._logs = {node: log.read_text(errors="replace") for node, log in logs.items() if build.of_kind(Rules)}
        self._loaded: set[tuple[int, LoadedClass]] = set()
        self._injected: dict[str, set[tuple[int, str]]] = defaultdict(set)  # per rule
        for node, log in logs.items():
            self._loaded.update((node, one) for one in class_load_log.read(build.runtime.major, log.parent / EVIDENCE))
            for rule, name in byteman.injections(log.parent / EVIDENCE):
                self._injected[rule].add((node, name))

    def of(self, patch: Patch) -> list[Result]:
        if not patch.path.exists() or patches.digest_of(patch.path) != patch.digest:
            return [Result(False, "was modified during the trial")]
        if isinstance(patch, Classes):
            return [self._of_classes(patch)]
        if isinstance(patch, Agent):
            return [self._of_agent(patch)]
        assert isinstance(patch, Rules)
        return list(map(self._of_rule, patch.rules))

    def _of_classes(self, patch: Classes) -> Result:
        places = {(node, one.name) for node, one in self._loaded if one.name in patch.changed and one.source == patch.path}
        if not places:
            return Result(False, f"was never loaded: no node loaded a changed class from it ({_listed(patch.changed)})")
        return Result(
            True, f"was loaded, with {len({name for _, name in places})} of {len(patch.changed)} changed classes: {_where(places)}"
        )

    def _of_agent(self, patch: Agent) -> Result:
        """Agents cannot be told apart by their changes, but Byteman's are known."""
        if not (ran := {(node, one.name) for node, one in self._loaded if one.name == patch.premain_class}):
            return Result(False, f"was never loaded: no node ran {patch.premain_class}")
        if self._build.runtime.major < class_load_log.UNIFIED_LOGGING:
            return Result(True, f"ran as {_where(ran)}, but Java 8 does not report whether it changed a class")
        known = self._build.checksums
        places = {(node, one.name) for node, one in self._loaded if one.name in known and one.checksum not in (None, *known[one.name])}
        if not (places := places.difference(*self._injected.values())):
            return Result(False, "ran, but no node loaded a class of the build that it had changed")
        return Result(True, f"ran, and {'one of the agents' if len(self._build.of_kind(Agent)) > 1 else 'it'} changed {_where(places)}")

    def _of_rule(self, rule: byteman.Rule) -> Result:
        for node, log in self._logs.items():
            if failure := byteman.failure(rule, log):
                return Result(False, f"failed: on n{node}, its rule '{rule.name}' {failure}")
        if not (places := self._injected[rule.name]):
            return Result(False, f"was not applied: no node injected its rule '{rule.name}' into {rule.target}")
        return Result(True, f"injected its rule '{rule.name}' into {_where(places)}")


def _where(places: Places) -> str:
    return f"{_listed(name for _, name in places)} on {', '.join(f'n{node}' for node in sorted({node for node, _ in places}))}"


def _listed(names: Iterable[str]) -> str:
    ordered = sorted(set(names))
    return ", ".join(ordered[:NAMES_MAX]) + (f" and {len(ordered) - NAMES_MAX:,} more" if len(ordered) > NAMES_MAX else "")

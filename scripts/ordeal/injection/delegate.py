"""Runs the faults that the nemesis delegates, each on a thread of its own, and reports their outcome (docs/internals/nemesis.md)."""

import contextlib
import threading
from collections.abc import Callable, Collection, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal.errors import OrdealError
from ordeal.testbed.events import NemesisEvent
from ordeal.testbed.nemesis import Nemesis


@dataclass(frozen=True)
class Fault:
    id: str
    kind: str
    params: dict[str, Any]
    targets: list[str]
    links: list[tuple[str, str]]  # each from a sender to a receiver


class Missed(OrdealError):
    """The fault had no effect, or its effect was undone. Any other OrdealError means that the injection failed."""


class Superseded(Missed):
    """Another fault has already done what this one would do."""


class Injector:
    """begin() and heal() return the evidence of their effect. If begin() raises an error, it has undone its changes."""

    verbs: Collection[str] = ()

    def setup_fields(self, directory: Path) -> dict[str, object]:
        """Returns further fields for the nemesis's `setup`."""
        return {}

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        """Called when the trial's network exists."""

    def environment(self, host: str, given: Mapping[str, str]) -> dict[str, str]:
        """Returns further variables for the broker, the client or the instance on a host, which already gets those in `given`."""
        return {}

    def prepare(self) -> None:
        """Called when the brokers are running, before the first client starts."""

    def begin(self, fault: Fault) -> str:
        raise NotImplementedError

    def kill(self, fault: Fault) -> str:
        """Called between begin() and heal(), when the nemesis is ready to cut the targets' power."""
        raise NotImplementedError

    def heal(self, fault: Fault) -> str:
        raise NotImplementedError

    def pids(self, fault: Fault) -> dict[str, list[int]]:
        """Returns the processes of each target, if the nemesis's part of the fault needs them."""
        return {}

    def observe(self, trace_event: dict[str, Any]) -> None:
        """Gets every event of the brokers' traces."""

    def extends_trial(self) -> bool:
        """Whether the workload must continue beyond the trial's time."""
        return False

    def unmet(self) -> list[str]:
        """Returns reasons against a pass that the nemesis cannot know. Called after the last heal."""
        return []

    def notes(self) -> list[str]:
        """Returns what the verdict should mention without being changed by it."""
        return []

    def close(self) -> None:
        """Called however the trial ends."""


def with_environment(spawn: dict[str, Any], injectors: Iterable[Injector]) -> dict[str, Any]:
    """Adds the injectors' variables to the arguments of the nemesis command `spawn`, whose id must be the name of a host."""
    for injector in injectors:
        if added := injector.environment(spawn["id"], spawn.get("env", {})):
            spawn = spawn | {"env": spawn.get("env", {}) | added}
    return spawn


def in_parallel[Item, Result](work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    every = list(items)
    with ThreadPoolExecutor(max(1, len(every))) as pool:
        return list(pool.map(work, every))


class Delegate:
    def __init__(self, nemesis: Nemesis, injectors: Collection[Injector]):
        self._nemesis = nemesis
        self._injectors = {verb: injector for injector in injectors for verb in injector.verbs}
        self._active: dict[str, Fault] = {}
        self.failures: list[str] = []  # a trial with one of these does not pass
        self._error: Exception | None = None

    def on_event(self, event: NemesisEvent) -> None:
        """Returns at once, because it runs on the thread that reads from the nemesis."""
        if event.get("event") == "delegate":
            resolved = event["resolution"]
            links = [(sender, receiver) for sender, receiver in resolved.get("cuts", [])]
            fault = Fault(event["id"], event["kind"], event["params"], resolved["targets"], links)
            self._start(self._report, fault, event["phase"])
        elif event.get("event") in ("fault.missed", "fault.failed") and not event.get("acted") and event["id"] in self._active:
            self._start(self._heal, self._active[event["id"]])  # the nemesis could not inject its own part

    def check(self) -> None:
        """Raises an error that no report to the nemesis could carry."""
        if self._error:
            raise self._error

    def _start(self, work: Callable[..., object], *arguments: object) -> None:
        def run() -> None:
            try:
                work(*arguments)
            except Exception as error:
                self._error = self._error or error

        threading.Thread(target=run, daemon=True).start()

    def _begin(self, fault: Fault) -> str:
        evidence = self._injectors[fault.kind].begin(fault)
        self._active[fault.id] = fault
        return evidence

    def _heal(self, fault: Fault) -> str:
        return self._injectors[fault.kind].heal(self._active.pop(fault.id))

    def _report(self, fault: Fault, phase: str) -> None:
        injector, pids = self._injectors[fault.kind], {}
        try:
            status, evidence = "done", {"begin": self._begin, "kill": injector.kill, "heal": self._heal}[phase](fault)
            pids = injector.pids(fault) if phase == "begin" else {}
        except OrdealError as error:
            status = "superseded" if isinstance(error, Superseded) else "missed" if isinstance(error, Missed) else "failed"
            evidence = error.message
        if status == "failed":
            self.failures.append(f"the fault {fault.id} ({fault.kind}) failed: {evidence}")
        with contextlib.suppress(OrdealError):  # the trial notices by itself that the nemesis has exited
            self._nemesis.tell("report", id=fault.id, status=status, evidence=evidence, pids=pids)

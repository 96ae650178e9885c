"""Runs the user's own disruption, the command of --during, as a fault."""

import subprocess
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.config import plans, scenarios
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Injector, Superseded
from ordeal.terminal import count
from ordeal.testbed.nemesis import Nemesis

VERB = "command.run"
EFFECT_S = 15  # after the command has exited
EFFECT_POLL_S = 0.1


def added_to(plan: plans.Plan) -> plans.Plan:
    """Gives the plan a step that runs the command, unless it has one."""
    if VERB in scenarios.fault_kinds(plan.fields):
        return plan
    fields = plan.fields | {"steps": [*plan.fields.get("steps", ()), plans.read("during").fields["steps"][0] | {"id": VERB}]}
    return replace(plan, text=plans.as_text(fields), fields=fields)


class UserCommand(Injector):
    """The fault counts only if the watcher sees an effect. Otherwise a command that does nothing would pass."""

    verbs = (VERB,)

    def __init__(self, command: str, await_end: Callable[[], str], is_alone: bool):
        """`await_end` waits for the work that the command has started, and describes it. `is_alone`: no other fault affects brokers."""
        self._command, self._await_end, self._is_attributed = command, await_end, is_alone
        self._log = Path()
        self._child: subprocess.Popen[bytes] | None = None
        self._active = self._healing = False
        self._partitions: dict[tuple[str, int], tuple[int, set[str]]] = {}  # the leader and the ISR
        self._seen = {"leader change": 0, "ISR shrink": 0, "broker outage": 0}

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        self._log = directory / "during.log"

    def begin(self, fault: Fault) -> str:
        if self._active:
            raise Superseded("the command is still running")
        self._active, self._seen = True, dict.fromkeys(self._seen, 0)
        with self._log.open("ab") as log:
            self._child = subprocess.Popen(self._command, shell=True, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return f"the command runs as pid {self._child.pid}"

    def heal(self, fault: Fault) -> str:
        assert self._child
        self._healing = True
        try:
            if code := self._child.wait():
                raise OrdealError(f"the command of --during exited with code {code}; its output is in {paths.shown(self._log)}")
            if effect := self._await_end():
                self._is_attributed = True
                return f"the command exited with 0, and caused {effect}"
            deadline = time.monotonic() + EFFECT_S
            while not any(self._seen.values()):
                if time.monotonic() > deadline:
                    raise OrdealError("the command of --during had no visible effect: no leader or ISR changed, and every broker responded")
                time.sleep(EFFECT_POLL_S)
            return "the command exited with 0 after " + ", ".join(count(times, what) for what, times in self._seen.items() if times)
        finally:
            self._active = self._healing = False

    def observe(self, trace_event: dict[str, Any]) -> None:
        kind = trace_event.get("k")
        self._seen["broker outage"] += kind == "broker.silent"
        if kind in ("partition.leader", "partition.isr"):
            key, now = (trace_event["topic"], trace_event["partition"]), (trace_event["n"], set(trace_event["isr"].split(",")))
            before, self._partitions[key] = self._partitions.get(key, now), now
            self._seen["leader change"] += before[0] != now[0]
            self._seen["ISR shrink"] += bool(before[1] - now[1])

    def notes(self) -> list[str]:
        return (
            [] if self._is_attributed else ["the command of --during replaced no pod, so the other faults may have caused all its effects"]
        )

    def extends_trial(self) -> bool:
        """A step without `hold` is healed only when the trial ends."""
        return self._healing or bool(self._child and self._child.poll() is None)

    def close(self) -> None:
        if self._child and self._child.poll() is None:
            self._child.terminate()

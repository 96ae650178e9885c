"""Attributes findings to the steps that an application was taken through."""

import bisect
from collections import Counter
from collections.abc import Mapping

from ordeal.app.checking.causes import SLACK_MS, Causes
from ordeal.app.checking.checks import Finding
from ordeal.app.checking.properties import DIVERTED, LOST, OF_RECOVERY, Property
from ordeal.app.declared.steps import NO_TIME
from ordeal.app.recorded.evidence import StepRun
from ordeal.terminal import count
from ordeal.verdict_document import AppStep


class StepResults:
    def __init__(self, causes: Causes):
        self._causes, self._evidence, self._disruptions = causes, causes.evidence, causes.disruptions
        self._begun = [run for run in self._evidence.steps if run.from_ms]

    def step_of(self, of: Property, finding: Finding) -> StepRun | None:
        if of is DIVERTED and not self._evidence.diversion_at(finding.input.time_ms):
            return None  # any step may have begun it
        if of in OF_RECOVERY:  # a stall may have been noticed only in a later step
            began_ms = finding.from_ms if finding.absence or of is DIVERTED else finding.to_ms + SLACK_MS
            return next((run for run in reversed(self._begun) if run.from_ms <= began_ms), None)
        in_ns = self._evidence.monotonic_ns
        at_ns = in_ns(finding.to_ms)
        may_precede_fault = not self._causes.commits_follow_writes if of is LOST else finding.to_ms == finding.input.time_ms
        if may_precede_fault:
            faults = self._disruptions.overlapping(in_ns(finding.input.time_ms), in_ns(finding.to_ms + SLACK_MS))
            at_ns = max(at_ns, min((one.from_ns for one in faults), default=0))
        at = bisect.bisect(self._begun, at_ns, key=lambda run: in_ns(run.from_ms))
        return self._begun[at - 1] if at else None

    def is_confirmed(self, of: Property, step: StepRun | None) -> bool:
        """Whether the step or the fault has led to the anomaly in a trial that had no other."""
        return len({run.name for run in self._begun} or self._disruptions.faults) == 1 or self._has_recurred(of, step)

    def _has_recurred(self, of: Property, step: StepRun | None) -> bool:
        again = self._evidence.repetition
        return bool(step and again and again.step == step.name and of.name in again.properties)

    def advice(self, of: Property, step: StepRun) -> list[str]:
        again, command = self._evidence.repetition, f"To repeat only this step, add --app-steps {step.name}"
        if not again or again.step != step.name:
            return [command]
        if self._has_recurred(of, step):
            return ["Repeated alone on a new cluster, this step led to the same violation.", command]
        if again.failure:
            return [f"Repeating this step alone had no result: {again.failure}.", command]
        return ["Repeated once on a new cluster, this step alone did not lead to this violation, so it is not confirmed.", command]

    def rows(self, findings: Mapping[Property, list[Finding]], violated: list[Property]) -> list[AppStep]:
        found: dict[str, dict[Property, set[int]]] = {run.name: {} for run in self._evidence.steps}
        for of, some in findings.items():
            for finding in some:
                if run := self.step_of(of, finding):
                    found[run.name].setdefault(of, set()).add(finding.subject)
        return [self._row([run for run in self._evidence.steps if run.name == name], of_step, violated) for name, of_step in found.items()]

    def _row(self, runs: list[StepRun], found: dict[Property, set[int]], violated: list[Property]) -> AppStep:
        reached, in_ns = [run for run in runs if not run.missed], self._evidence.monotonic_ns
        exits = sum(in_ns(run.from_ms) <= one.from_ns < in_ns(run.to_ms) for run in runs for one in self._disruptions.exits)
        outcomes = [] if reached else [f"not reached: {runs[0].missed}"]
        outcomes += [f"{count(len(subjects), of.unit)} {of.violation}" for of, subjects in found.items()]
        if exits:
            outcomes.append(f"exited {count(exits, 'time')} and was restarted")
        return {
            "name": runs[0].name,
            "description": runs[0].description,
            "reached": len(reached),
            "violated": any(of in violated for of in found),
            "outcome": "; ".join([*(outcomes or ["no anomaly"]), *_remarks(runs)]),
            "duration_s": round(max(run.to_ms - run.from_ms for run in runs) / 1000, 1),
        }


def notes(runs: list[StepRun], copies: int) -> list[str]:
    if not runs:
        return []
    names, reached = {run.name for run in runs}, {run.name for run in runs if not run.missed}
    summary = f"reached {len(reached)} of {count(len(names), 'step')}"
    if copies > 1:
        summary += f", in {copies} copies of the application"
    if reasons := dict.fromkeys(run.missed for run in runs if run.name not in reached):
        summary += f"; the report lists the others ({'; '.join(reasons)})"
    advice = ["to run every step, leave out --time; --shard I/N divides the steps among CI jobs"] if NO_TIME in reasons else []
    return [summary, *advice, *(f"in {count(many, 'step')}, {text}" for text, many in _remarks(runs).items())]


def _remarks(runs: list[StepRun]) -> Counter[str]:
    return Counter(text for run in runs for text in run.remarks)

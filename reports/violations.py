"""Arranges a violation for the reader: its steps in time order, the faults that preceded it, and what to do next.

The sentences come from the checker and may have been written by an earlier release. This module only orders and groups them.
"""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .model import Run, kind_words, words_of

Row = dict[str, Any]
TIMESTAMP = re.compile(r"\b(\d{2,}):(\d\d\.\d{3})")
# The line of an explanation that lists the active faults, as the checker and the application's checks write it or once wrote it.
FAULT_LINE = re.compile(r"(?:active|around then|faults?)\b[a-z ]*: (.*)|no fault was active.*", re.IGNORECASE)
APPLICATION_ADVICE = {
    "app-lost-input": "Check that the application commits an offset only after the outputs of that input have been acknowledged.",
    "app-doubled-output": "Check that the application commits outputs and offsets in one transaction, and that old instances are fenced.",
    "app-doubled-in-sink": "Check that writes to the sink are idempotent, for example through a unique key.",
    "app-output-without-commit": "Commit each input's offset in the transaction of its outputs (sendOffsetsToTransaction).",
    "app-key-order": "Check that one idempotent producer sends the outputs of a key in the order of their inputs.",
}


@dataclass(frozen=True)
class Explanation:
    introduction: list[str]  # the lines without a timestamp that precede the first step
    steps: list[str]  # the lines with a timestamp, in time order
    conclusion: list[str]  # the other lines without a timestamp
    faults: str  # the line that lists the active faults, or an empty string

    def lines(self) -> list[str]:
        return [*self.introduction, *self.steps, *self.conclusion, *filter(None, [self.faults])]


@dataclass(frozen=True)
class Faults:
    remark: str
    items: list[str]


@dataclass(frozen=True)
class NextStep:
    text: str
    command: str = ""


def is_of_application(violation: Row) -> bool:
    return "inputs" in violation


def explanation(violation: Row) -> Explanation:
    lines = [str(line) for line in violation.get("story", [])]
    faults = next((line for line in lines if FAULT_LINE.fullmatch(line)), "")
    lines = [line for line in lines if line != faults]
    if is_of_application(violation):  # These lines are a finding followed by its cause, not a sequence of events.
        return Explanation(lines, [], [], faults)
    first_step = next((index for index, line in enumerate(lines) if TIMESTAMP.search(line)), len(lines))
    steps = sorted(filter(TIMESTAMP.search, lines), key=_first_time)
    return Explanation(lines[:first_step], steps, [line for line in lines[first_step:] if not TIMESTAMP.search(line)], faults)


def _first_time(line: str) -> tuple[int, float]:
    minutes, seconds = TIMESTAMP.findall(line)[0]
    return int(minutes), float(seconds)


def leading(run: Run) -> Row | None:
    """Returns the violation that the report opens with. A run can fail without one, for example because of its settings."""
    return run.violations[0] if run.kind == "fail" and run.violations and run.violations[0].get("status") == "violated" else None


def operations(violation: Row) -> list[Row]:
    """Returns the operations in time order. Transaction markers have no timestamp and come last, because the final audit reads them."""
    return sorted(violation.get("operations", []), key=lambda operation: (not operation.get("time_ns"), operation.get("time_ns") or 0))


def heading_of_others(run: Run) -> str:
    """Returns the heading of the violations that follow the guarantees, or an empty string if there are none."""
    others = run.violations[1:] if leading(run) else run.violations
    if any(violation.get("status") == "violated" for violation in others):
        return "Other violations"
    return "Anomalies" if others else ""


def guarantee(run: Run, violation: Row) -> Row:
    return next((row for row in run.properties if row.get("name") == violation.get("property")), {})


def faults(run: Run, violation: Row) -> Faults:
    """Returns the faults that were active during the violation. If there were none, returns the last fault before it."""
    line = FAULT_LINE.fullmatch(explanation(violation).faults)
    if is_of_application(violation):  # Its line also names the exits of instances, which are not faults.
        if not line:
            return Faults("The evidence does not link this to a fault.", [])
        if line[1]:
            return Faults("", line[1].removesuffix(".").split("; "))
    injected = sorted((fault for fault in run.faults() if fault.get("begin_ns")), key=lambda fault: fault["begin_ns"])
    if names := violation.get("faults"):
        active = [_describe(run, fault) for fault in injected if fault.get("id") in names]
        return Faults("", active or (line[1].split(" · ") if line and line[1] else names))
    earlier = [fault for fault in injected if fault.get("verified") and fault["begin_ns"] <= (violation.get("from_ns") or 0)]
    if earlier:
        return Faults("No fault was active. The last fault before it was:", [_describe(run, earlier[-1])])
    return Faults("No fault was active.", [])


def _describe(run: Run, fault: Row) -> str:
    target = fault.get("resolved") or fault.get("targets")
    until = f" to {run.moment(fault['heal_ns'])}" if (fault.get("heal_ns") or 0) > fault["begin_ns"] else ""
    what = (f"{words_of(target)}: " if target else "") + kind_words(fault.get("kind", ""))
    return f"{run.moment(fault['begin_ns'])}{until}, {what} (fault {fault.get('id')})"


def next_steps(run: Run, violation: Row) -> list[NextStep]:
    steps = (
        [NextStep(one["text"], one.get("code", one["command"])) for one in run.verdict.get("next", [])] if violation is leading(run) else []
    )
    if advice := APPLICATION_ADVICE.get(violation.get("property", "")):
        steps.append(NextStep(advice))
    if any(row.get("name") == "settings" and row.get("status") == "violated" for row in run.properties):
        steps.append(NextStep("Change the settings that the headline names: they are too weak for the requested guarantees."))
    if run.trial.get("world") == "sim":
        steps.append(NextStep("Replay the simulation, which repeats exactly:", run.command("replay")))
        steps.append(NextStep("Shrink it to a small scenario with the same violation:", run.command("shrink")))
    else:
        steps.append(NextStep("Replay the same faults. Timing varies, so it may take several attempts:", run.command("replay")))
    patterns = (
        [str(Path(violation.get("copy", ""), "app/instance-*/output.log"))]
        if is_of_application(violation)
        else ["nodes/*/broker.log", "nodes/*/trace.jsonl"]
    )
    if pattern := next((pattern for pattern in patterns if any(run.folder.glob(pattern))), None):
        steps.append(NextStep(f"Read {pattern} in the run directory."))
    return steps

"""Writes and reads the file with the outcomes of a trial's situations (docs/internals/formats.md)."""

import dataclasses
import json
import threading
import time
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Unpack

from ordeal import paths
from ordeal.defects.explanation import Explainer, Explanation
from ordeal.defects.finding import Finding
from ordeal.errors import OrdealError
from ordeal.situations.choices import Choices, Offered
from ordeal.situations.events import REQUIRED, Details, Event, Kind

FILE = "situations.jsonl"


class Journal:
    """It is thread-safe."""

    def __init__(self, run: Path, catalog: Mapping[str, str], explainer: Explainer | None = None):
        self.reached: Counter[str] = Counter()
        self.alarm = ""  # the first violation that is not accepted
        self.has_new_finding = False  # which is neither a known defect nor accepted
        self.findings: Counter[str] = Counter()
        self.run, self._explainer = run, explainer or Explainer(run, "")
        self.diagnosing = threading.Lock()  # held while an episode is repeated to find a cause
        self._lock, self._explaining = threading.Lock(), threading.Lock()
        self._append("start", schema=1, situations=dict(catalog), has_observations=True)

    def record_offered(self, offered: Offered) -> None:
        self._append("offered", choices=dict(offered))

    def record_reached(self, situation: str, variation: str = "", choices: Choices | None = None) -> None:
        self.reached[situation] += 1
        details: Details = {"situation": situation, "variation": variation}
        if choices:
            details["choices"] = dict(choices)
        self._append("reached", **details)

    def record_missed(self, situation: str, why: str) -> None:
        self._append("missed", situation=situation, why=why)

    def record_unsupported(self, situation: str, why: str) -> None:
        self._append("missed", situation=situation, why=why, is_unsupported=True)

    def record_turned_off(self, situation: str, why: str, option: str) -> None:
        self._append("missed", situation=situation, why=why, option=option)

    def record_undecided(self, situation: str, why: str) -> None:
        """The situation has shown something that may be a violation."""
        self._append("missed", situation=situation, why=why, is_undecided=True)

    def dated(self, finding: Finding) -> Finding:
        """What the brokers log from now on cannot explain the finding, however late it is recorded."""
        if finding.unix_s:
            return finding
        with self._explaining:
            return dataclasses.replace(
                finding, t=finding.t or time.monotonic_ns(), unix_s=time.time(), log_sizes=self._explainer.logs.read()
            )

    def record_violation(self, finding: Finding, is_derived: bool = False) -> Explanation:
        """A derived violation follows from the stored observations of replication."""
        self.reached[finding.situation] += 1
        finding = self.dated(finding)
        with self._explaining:
            explanation = self._explainer.explain(finding)
            self._append("violation", **finding.as_row(), defect=explanation.defect, is_derived=is_derived)
            if not explanation.accepted_by:
                self.alarm = self.alarm or f"{finding.property}: {finding.description()}"
            self.has_new_finding |= not (explanation.defect or explanation.accepted_by)
            self.findings[explanation.name_of(finding)] += 1
        return explanation

    def explain(self, finding: Finding) -> Explanation:
        """It records nothing."""
        with self._explaining:
            self._explainer.logs.read()
            return self._explainer.explain(finding)

    def is_known_defect(self, finding: Finding) -> bool:
        return bool(self.explain(finding).defect)

    def record_compared(self, cases: int) -> None:
        self._append("compared", cases=cases)

    def record_difference(self, finding: Finding) -> None:
        """The tested broker has responded to a generated case in another way than Ordeal's."""
        self._append("difference", situation=finding.situation, text=finding.text, steps=finding.steps)

    def record_round(self, name: str, topic: str) -> None:
        self._append("round", name=name, topic=topic)

    def record_failing(self, name: str) -> None:
        self._append("failing", name=name)

    def record_minimized(self) -> None:
        self._append("minimized")

    def record_step(self, name: str) -> None:
        self._append("step", name=name)

    def record_end(self) -> None:
        self._append("end")

    def _append(self, event: Kind, **fields: Unpack[Details]) -> None:
        with self._lock, (self.run / FILE).open("a") as out:
            out.write(json.dumps({"t": time.monotonic_ns(), "event": event, **fields}) + "\n")


def _are_choices(choices: Any, is_offer: bool) -> bool:
    lists = [values if is_offer else [values] for values in dict.values(choices)]
    return all(isinstance(values, list) and all(isinstance(one, str) for one in values) for values in lists)


def read_events(run: Path) -> list[Event]:
    """An interrupted trial may have left no file, or an incomplete last line. Neither has the event `end`."""
    path, events = run / FILE, list[Event]()
    for number, line in enumerate(path.read_bytes().splitlines(keepends=True) if path.exists() else [], 1):
        if not line.strip():
            continue
        try:
            event = json.loads(line)
            valid = all(isinstance(event[name], kind) for name, kind in REQUIRED[event["event"]].items())
            valid = valid and (event["event"] == "start") == (not events) and event.get("schema", 1) == 1
            if valid and event["event"] == "violation":
                Finding.of_row(event)
            elif valid and "choices" in event:
                valid = _are_choices(event["choices"], is_offer=event["event"] == "offered")
        except ValueError, LookupError, TypeError, RecursionError:
            valid = False
        if valid:
            events.append(event)
        elif line.endswith((b"\n", b"\r")):
            raise OrdealError(f"{paths.shown(path)}:{number}: this is not an event of version 1, so there is no verdict")
    return events

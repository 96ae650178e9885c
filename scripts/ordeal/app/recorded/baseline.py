"""Compares an application's outputs with those of a run that had the same inputs and no faults.

An output of the baseline that names no input is assigned to one by its position among the outputs of its key. An equal output of the trial
counts as an output of that input, so the usual checks for loss and duplicates apply.
"""

import json
import re
import time
from collections import Counter, defaultdict
from dataclasses import dataclass, field

from ordeal.app import inputs
from ordeal.app.declared import matching
from ordeal.app.declared.declaration import BY_CONTENT, App
from ordeal.app.logs import VISIBLE, Record
from ordeal.app.recorded import keys
from ordeal.app.recorded.evidence import Evidence, StateCheck, WrongValue

HOW = "baseline"  # of a StateCheck
DAY_S = 86_400
VOLATILE = re.compile(
    rb"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?"  # ISO 8601
    rb"|[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"  # a UUID
    rb"|(?<![\d.])(?P<seconds>\d{10})(?:\d{3}){0,3}(?:\.\d+)?(?!\d)"  # Unix time, from seconds to nanoseconds
)


def content(record: Record, ignored: list[str]) -> str:
    """Returns the key and the value without timestamps, UUIDs and the ignored fields."""

    def masked(found: re.Match[bytes]) -> bytes:
        return b"*" if not found["seconds"] or abs(int(found["seconds"]) - time.time()) < DAY_S else found[0]

    value = record.value or b""
    if isinstance(parsed := matching.json_of(record), dict):
        for path in ignored:
            parent, _, name = ("", "", path) if path in parsed else path.rpartition(".")
            if isinstance(inner := matching.field_of(parsed, parent) if parent else parsed, dict):
                inner.pop(name, None)
        value = json.dumps(parsed, sort_keys=True).encode()
    return VOLATILE.sub(masked, (record.key + b": " if record.key else b"") + value).decode(errors="backslashreplace")


def _candidates(evidence: Evidence, group: keys.Group) -> list[int]:
    """Returns the inputs that a group's outputs may belong to: those of its key, or all if it has no key."""
    return [one.id for one in [evidence.inputs[at] for at in group.inputs] or evidence.inputs]


@dataclass
class Outputs:
    """What the baseline has written to one destination."""

    owners: dict[str, list[int]] = field(default_factory=lambda: defaultdict(list))  # by content: an input per occurrence
    contents: dict[int, list[str]] = field(default_factory=lambda: defaultdict(list))  # by input

    @classmethod
    def of(cls, app: App, evidence: Evidence, to: int, outputs: list[tuple[int, Record]]) -> Outputs:
        found, visible = cls(), [(at, record) for at, record in outputs if record.batch.outcome in VISIBLE]
        owned = [(number, record) for at, record in visible for number in evidence.outputs[at].ids or ()]
        for group in keys.grouped(app, evidence, visible).values() if app.outputs[to].match == BY_CONTENT else ():
            ids = _candidates(evidence, group)
            records = sorted((record for _, record in group.outputs), key=lambda record: record.batch.time_ms)
            owned += [(ids[(n * len(ids) - 1) // len(records)], record) for n, record in enumerate(records, 1)]
        for number, record in owned:
            text = content(record, app.ignore)
            found.owners[text].append(number)
            found.contents[number].append(text)
        return found


@dataclass
class Baseline:
    app: App  # completed by the warm-up
    inputs: int
    warm_inputs: int  # the application may have skipped or repeated the first inputs while it was starting
    outputs: list[Outputs]
    inferred: list[str]


class Comparison:
    def __init__(self, baseline: Baseline, evidence: Evidence, to: int, outputs: list[tuple[int, Record]]):
        self._app, self._evidence, self._to, self._outputs = baseline.app, evidence, to, outputs
        self._known, self._warm_inputs = baseline.outputs[to], baseline.warm_inputs
        self._by_content = self._app.outputs[to].match == BY_CONTENT
        self._missing = Counter({text: len(owners) for text, owners in self._known.owners.items()})
        self.equal = 0
        self.different: list[tuple[int, Record]] = []

    def attribute(self) -> None:
        evidence = self._evidence
        for at, one in enumerate(evidence.inputs) if not self._app.outputs[self._to].expect else ():
            evidence.expect(at, self._to, self._bounds(one.id))
        for at, record in self._outputs:
            text, is_visible = content(record, self._app.ignore), record.batch.outcome in VISIBLE
            owners, named = self._known.owners.get(text), evidence.outputs[at].ids or ()
            if owners and all(text in self._known.contents.get(number, ()) for number in named):  # a header may name the input
                if self._by_content:
                    evidence.attribute(at, [owners[-max(1, self._missing[text])]])
                self._missing[text] -= is_visible
                self.equal += is_visible
            elif is_visible and (self._by_content or any(self._bounds(n) != inputs.ANY for n in named)):
                self.different.append((at, record))

    def _bounds(self, number: int) -> inputs.Bounds:
        contents = self._known.contents.get(number, ())
        if inputs.serial_of(number) >= self._warm_inputs:
            return len(contents), len(contents)
        return (0 if self._by_content else len(set(contents)), len(contents)) if contents else inputs.ANY

    def conclude(self, overdue: set[int]) -> list[StateCheck]:
        """`overdue` has the inputs whose output cannot be merely late. A different output stands in for a missing one of its key."""
        evidence, wrong = self._evidence, []
        missing = Counter(number for text, many in self._missing.items() if many > 0 for number in self._known.owners[text][-many:])
        for group in keys.grouped(self._app, evidence, self.different).values() if self._by_content else ():
            ids = _candidates(evidence, group) if group.outputs else []
            gaps = [number for number in ids for _ in range(missing[number])]
            for n, (at, _) in enumerate(group.outputs):
                number = gaps[n] if n < len(gaps) else ids[-1]
                if number in overdue or not missing[number] or inputs.serial_of(number) < self._warm_inputs:
                    evidence.attribute(at, [number])
        for at, record in self.different:
            for number in (evidence.outputs[at].ids or ())[:1]:
                expected = " and ".join(self._known.contents.get(number, ())) or "no output"
                wrong.append(WrongValue(at, content(record, self._app.ignore)[:300], expected[:300], 0))
        return [StateCheck(self._to, "", HOW, self.equal + len(wrong), tuple(wrong))]

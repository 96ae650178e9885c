"""Learns from the warm-up which fields of an output follow from its input, and compares the later outputs with that."""

import json
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping

from ordeal.app.declared import aggregates
from ordeal.app.declared.declaration import BY_CONTENT, TOTALS, App
from ordeal.app.logs import Record
from ordeal.app.recorded.evidence import Evidence, Input, StateCheck, WrongValue

BASES = ("key", "amount")  # the fields of an input whose values repeat
PRESENT = "present"  # the basis of a field that had one value throughout, as a process id has until a restart
AGREEMENTS_MIN = 20  # inputs that could have refuted a basis, and did not
ABSENT = "null"
DIGITS = re.compile(r"\d+")
Fields = Mapping[str, str]  # as JSON, by path
Table = dict[object, frozenset[str]]  # the values that the outputs of an input have in one field, by its basis


def check(app: App, evidence: Evidence, records: list[Record]) -> list[StateCheck]:
    """`records` are those of evidence.outputs. A result with an empty `how` is a field that could not be compared."""
    named = (to for to, one in enumerate(app.outputs) if one.match not in (TOTALS, BY_CONTENT) and not app.oracle)
    return [one for to in named for one in _Destination(app, evidence, records, to).check()]


def is_contradiction(field: StateCheck, wrong: WrongValue) -> bool:
    """The digits in a text may be those of a time or a process, which the warm-up is too short to show."""
    only_digits_differ = wrong.found.startswith('"') and DIGITS.sub("0", wrong.found) == DIGITS.sub("0", wrong.expected)
    return field.how in BASES and not only_digits_differ


class _Destination:
    def __init__(self, app: App, evidence: Evidence, records: list[Record], to: int):
        self._app, self._evidence, self._records, self._to = app, evidence, records, to
        self._outputs = {number: indexes for (of, number), indexes in evidence.single_outputs.items() if of == to}
        poisoned = set(evidence.poisoned)
        self._inputs = [one for one in evidence.visible_inputs if one.id in self._outputs and one.id not in poisoned]

    def check(self) -> Iterator[StateCheck]:
        sample = [(one, [self._fields(one, at) for at in self._outputs[one.id]]) for one in self._inputs if self._is_early(one)]
        skipped = (*self._app.outputs[self._to].state, *self._app.ignore)
        names = {name for _, rows in sample for row in rows for name in row}
        names -= {name for name in names for other in skipped if f"{name}.".startswith(f"{other}.")}
        models = {name: self._learn([(one, frozenset(row.get(name, ABSENT) for row in rows)) for one, rows in sample]) for name in names}
        widths = {len(row) for _, rows in sample for row in rows}
        checked: Counter[str] = Counter()
        wrong: dict[str, list[WrongValue]] = defaultdict(list)
        for one in self._inputs if any(basis for basis, _ in models.values()) else ():
            for index in () if self._is_early(one) else self._outputs[one.id]:
                row = self._fields(one, index)
                if "1" in row and len(row) not in widths:  # its columns have shifted
                    continue
                for name, (basis, table) in models.items():
                    if expected := table.get(self._basis_of(one, basis)):
                        checked[name] += 1
                        if (found := row.get(name, ABSENT)) not in expected and (basis != PRESENT or found == ABSENT):
                            wrong[name].append(WrongValue(index, found[:200], " or ".join(sorted(expected))[:200], 0))
        return (StateCheck(self._to, name, models[name][0], checked[name], tuple(wrong[name])) for name in sorted(models))

    def _is_early(self, one: Input) -> bool:
        return self._evidence.is_processed_in_warmup(one, self._to)

    def _basis_of(self, one: Input, basis: str) -> object:
        return (one.places[0].topic, getattr(self._app.fields_of(one.id), basis)) if basis in BASES else None

    def _fields(self, one: Input, index: int) -> Fields:
        found = aggregates.values_in(self._records[index])
        return {name: json.dumps(value, sort_keys=True).replace(str(one.id), "{id}") for name, value in found.items()}

    def _learn(self, sample: list[tuple[Input, frozenset[str]]]) -> tuple[str, Table]:
        """Returns the basis that decides a field. Neither its most common value nor the owner of the partition proves one."""
        (common, _), *others = Counter(values for _, values in sample).most_common()
        if not others:
            return (PRESENT, {None: common}) if len(sample) >= AGREEMENTS_MIN and ABSENT not in common else ("", {})
        if len({(one.places[0][:2], values) for one, values in sample}) == len({one.places[0][:2] for one, _ in sample}):
            return "", {}
        for basis in BASES:
            table: Table = {}
            if all(table.setdefault(self._basis_of(one, basis), values) == values for one, values in sample):
                repeated = sum(values != common for _, values in sample) - sum(values != common for values in table.values())
                if repeated >= AGREEMENTS_MIN:
                    return basis, table
        return "", {}

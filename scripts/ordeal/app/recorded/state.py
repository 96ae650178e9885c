"""Compares the running values in an application's outputs with those that its inputs imply."""

import itertools
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from ordeal.app.declared import aggregates
from ordeal.app.declared.aggregates import ADDITIVE, Fold
from ordeal.app.declared.declaration import TOTALS, App
from ordeal.app.logs import Record
from ordeal.app.recorded.evidence import Evidence, Input, StateCheck, WrongValue

RUN_MIN = 3  # a field is taken for a running value only if a key has this many outputs


class States:
    def __init__(self, app: App, evidence: Evidence, records: list[list[Record]]):
        """`records` has those of each destination, from which the evidence was collected."""
        self._app, self._evidence = app, evidence
        self._records: list[Record] = list(itertools.chain.from_iterable(records))
        self._poisoned = set(evidence.poisoned)

    @property
    def _outputs(self) -> dict[tuple[int, int], list[int]]:
        return self._evidence.single_outputs

    def check(self) -> list[StateCheck]:
        named = ((to, destination) for to, destination in enumerate(self._app.outputs) if destination.match != TOTALS)
        return [self._check(to, name, how) for to, destination in named for name, how in destination.state.items()]

    def can_infer(self, to: int) -> bool:
        return any(sum((to, one.id) in self._outputs for one in run) >= RUN_MIN for run, _ in self._runs(to))

    def is_coalescing(self, to: int) -> bool:
        """Whether a key has enough inputs but too few outputs. A cache turns the backlog of a slow start into one output per key."""
        return any(len(run) >= RUN_MIN > sum((to, one.id) in self._outputs for one in run) > 0 for run, _ in self._runs(to))

    def infer(self, to: int, rebalances_ms: Sequence[int] = ()) -> dict[str, str]:
        """Returns the fields whose values are explained by a count or a sum. Call it before any fault."""
        if not self.can_infer(to) or len(self._app.inputs) > 1:
            return {}
        first = next(indexes[0] for (destination, _), indexes in self._outputs.items() if destination == to)
        names = [name for name in aggregates.fields_in(self._records[first]) if not self._is_copied(to, name)]
        checks = (self._check(to, name, how) for name in names for how in ADDITIVE)
        return {check.field: check.how for check in checks if not self.unexplained(check, rebalances_ms)}

    def _is_copied(self, to: int, name: str) -> bool:
        """For a consumer that starts at the end of the log, the input's own `n` would pass for a count."""
        pairs = ((number, index) for (of, number), indexes in self._outputs.items() if of == to for index in indexes)
        return all(aggregates.value_in(self._records[index], name) == self._app.fields_of(number).n for number, index in pairs)

    def unexplained(self, check: StateCheck, rebalances_ms: Sequence[int]) -> WrongValue | None:
        """Returns a value that refutes the declaration. A key that goes wrong when its partition moves shows a bug instead."""
        wrong, outputs, longest = {one.output: one for one in check.wrong}, self._evidence.outputs, 0
        for run, _ in self._runs(check.destination):
            indexes = [index for one in run for index in self._outputs.get((check.destination, one.id), ())]
            right = list(itertools.takewhile(lambda index: index not in wrong, indexes))
            longest = max(longest, len(right))
            if len(right) < len(indexes):
                before, after = outputs[indexes[max(0, len(right) - 1)]], outputs[indexes[len(right)]]
                moved = before.producer != after.producer or any(before.time_ms < at < after.time_ms for at in rebalances_ms)
                if not moved:
                    return wrong[indexes[len(right)]]
        return None if longest >= RUN_MIN else next(iter(check.wrong), None)

    def _check(self, to: int, name: str, how: str) -> StateCheck:
        fold, checked, unchecked_keys, wrong = aggregates.fold(name, how, self._app.hooks), 0, 0, []
        for run, is_complete in self._runs(to):
            unchecked_keys += not is_complete
            for one, expected in self._values(run[self._start(run, to, name, fold) :], fold):
                for index in self._outputs.get((to, one.id), ()):
                    checked, found = checked + is_complete, aggregates.value_in(self._records[index], name)
                    if found != expected:
                        excess = aggregates.excess(how, found, expected)
                        wrong.append(WrongValue(index, aggregates.shown(found), aggregates.shown(expected), excess))
        return StateCheck(to, name, how, checked, tuple(wrong), unchecked_keys)

    def _runs(self, to: int) -> Iterator[tuple[list[Input], bool]]:
        """Yields the inputs that count for each key, up to the first one of which that is not known, and whether those are all."""
        by_key: dict[str, list[Input]] = defaultdict(list)
        for one in sorted(self._evidence.inputs, key=lambda one: one.places[0]):
            if one.key is not None and one.id not in self._poisoned and (one.state != "aborted" or (to, one.id) in self._outputs):
                by_key[one.key].append(one)

        def is_clear(one: Input) -> bool:
            return one.state != "unclear" and ((to, one.id) in self._outputs or not self._evidence.count(one, to))

        for every in by_key.values():
            run = list(itertools.takewhile(is_clear, every))
            yield run, len(run) == len(every)

    def _start(self, run: list[Input], to: int, name: str, fold: Fold) -> int:
        """A consumer may have started at the end of the log, so a key's state may omit the inputs before its first output."""
        first = next((at for at, one in enumerate(run) if (to, one.id) in self._outputs), 0)
        if not first or 0 < self._evidence.faults_from_ms < run[first].time_ms:
            return 0
        found = aggregates.value_in(self._records[self._outputs[to, run[first].id][0]], name)
        return next((at for at in range(first + 1) if list(self._values(run[at : first + 1], fold))[-1][1] == found), 0)

    def _values(self, run: Sequence[Input], fold: Fold) -> Iterator[tuple[Input, Any]]:
        value = None
        for one in run:
            yield one, (value := fold(value, self._app.fields_of(one.id)))

"""Compares the running values in an application's outputs with those that its inputs imply."""

import itertools
import json
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ordeal.app import aggregates
from ordeal.app.aggregates import BUILT_IN, Fold
from ordeal.app.declaration import App
from ordeal.app.evidence import Evidence, Input, StateCheck, WrongValue
from ordeal.app.inputs import Fields
from ordeal.app.logs import VISIBLE, Record

RUN_MIN = 3  # a field is taken for a running value only if a key has this many outputs


class States:
    def __init__(self, app: App, evidence: Evidence, records: list[list[Record]]):
        """`records` has those of each destination, from which the evidence was collected."""
        self._app, self._evidence = app, evidence
        self._records: list[Record] = list(itertools.chain.from_iterable(records))
        self._outputs: dict[tuple[int, int], list[int]] = defaultdict(list)  # indexes, by destination and input id
        for index, output in enumerate(evidence.outputs):
            if output.outcome in VISIBLE and len(output.ids or ()) == 1 and output.place.topic == evidence.destinations[output.destination]:
                assert output.ids
                self._outputs[output.destination, output.ids[0]].append(index)

    def check(self) -> list[StateCheck]:
        declared = ((to, name, how) for to, destination in enumerate(self._app.outputs) for name, how in destination.state.items())
        return [self._check(*one) for one in declared]

    def infer(self, to: int) -> dict[str, str]:
        """Returns the fields whose values are all explained by a built-in aggregate. Call it before any fault."""
        first = next((indexes[0] for (destination, _), indexes in self._outputs.items() if destination == to), None)
        longest = max((sum((to, one.id) in self._outputs for one in run) for run, _ in self._runs(to)), default=0)
        if first is None or longest < RUN_MIN or len(self._app.inputs) > 1:
            return {}
        return {
            name: how for name in aggregates.fields_in(self._records[first]) for how in BUILT_IN if not self._check(to, name, how).wrong
        }

    def _check(self, to: int, name: str, how: str) -> StateCheck:
        fold, checked, wrong = aggregates.fold(name, how, Path(self._app.folder)), 0, []
        for run, is_complete in self._runs(to):
            for one, expected in self._values(run[self._start(run, to, name, fold) :], fold):
                for index in self._outputs.get((to, one.id), ()):
                    checked, found = checked + is_complete, aggregates.value_in(self._records[index], name)
                    if found != expected:
                        excess = found - expected if how in BUILT_IN and type(found) is int else 0
                        wrong.append(WrongValue(index, _shown(found), _shown(expected), max(-(2**62), min(2**62, excess))))
        return StateCheck(to, name, how, checked, wrong)

    def _runs(self, to: int) -> Iterator[tuple[list[Input], bool]]:
        """Yields the inputs that count for each key, up to the first one of which that is not known, and whether those are all."""
        by_key: dict[str, list[Input]] = defaultdict(list)
        for one in sorted(self._evidence.inputs, key=lambda one: one.places[0]):
            if one.key is not None and (one.state != "aborted" or (to, one.id) in self._outputs):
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
            yield one, (value := fold(value, Fields.of(one.id, self._app.keys)))


def _shown(value: object) -> str:
    return json.dumps(value, default=repr)[:200]

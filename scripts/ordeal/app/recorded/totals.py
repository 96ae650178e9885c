"""Checks outputs that name no input, and have a running value of their key or the total of a window.

A key has only a few inputs, so the values that it can take are known. The outputs of a key whose values are right are attributed to its
inputs, and the usual checks apply to them. The inputs of any other key lack an output, until conclude() reports its value as wrong.
"""

import itertools
from collections.abc import Iterator, Sequence
from typing import Any

from ordeal.app import inputs
from ordeal.app.declared import aggregates
from ordeal.app.declared.aggregates import ADDITIVE
from ordeal.app.declared.declaration import SINK, App
from ordeal.app.logs import VISIBLE, Record
from ordeal.app.recorded import keys
from ordeal.app.recorded.evidence import Evidence, Input, StateCheck, WrongValue
from ordeal.app.recorded.keys import Group

Values = tuple[Any, ...]  # one per field of the state
RIGHT_KEYS = 50  # so many consecutive keys must be right before the faults begin


class Totals:
    def __init__(self, app: App, evidence: Evidence, to: int, outputs: list[tuple[int, Record]]):
        self._app, self._evidence, self._to = app, evidence, to
        self._groups = keys.grouped(app, evidence, outputs)
        self._strays, self._poisoned = self._groups.pop(keys.NO_KEY), set(evidence.poisoned)
        self._wrong: list[Group] = []
        self._checked = self._unclear = 0
        self._use(app.outputs[to].state, app.outputs[to].expect == inputs.WINDOW)

    def _use(self, state: dict[str, str], windowed: bool) -> None:
        self._state, self._windowed = state, windowed
        self._folds = [aggregates.fold(name, how, self._app.hooks) for name, how in state.items()]
        # Whether the application reads uncommitted records is decided by the majority of the keys that have one.
        telling = [group for group in self._groups.values() if any(self._evidence.inputs[at].state == "aborted" for at in group.inputs)]
        right = {}
        for with_aborted in (False, True):
            self._with_aborted = with_aborted
            right[with_aborted] = sum(self._runs(group) is not None for group in telling if state)
        self._with_aborted = right[True] > right[False]

    def settle(self) -> int | None:
        """Completes the declaration without faults. Returns the serial number of the first input from which the values are right."""
        declared = self._app.outputs[self._to]
        records = (record for group in self._groups.values() for _, record in group.outputs)
        names = [name for record in itertools.islice(records, 1) for name in aggregates.fields_in(record)]
        for windowed in (True,) if declared.expect == inputs.WINDOW else (False, True):
            state = declared.state or {
                name: how for name in names for how in ADDITIVE if self._right_from({name: how}, windowed) is not None
            }
            if state and (first := self._right_from(state, windowed)) is not None:
                declared.state, declared.expect = state, inputs.WINDOW if windowed else "1"
                return first
        return None

    def _right_from(self, state: dict[str, str], windowed: bool) -> int | None:
        self._use(state, windowed)
        for is_right, some in itertools.groupby(self._groups.values(), lambda group: self._is_retired(group) and bool(self._runs(group))):
            if is_right and len(run := list(some)) >= min(RIGHT_KEYS, max(self._app.keys, 5)):
                return self._serial(run[0])
        return None

    def example(self) -> str:
        """Describes the latest retired key that has an output."""
        for name, group in reversed(self._groups.items()):
            if self._is_retired(group) and (visible := self._visible(group)):
                amounts = [self._app.fields_of(one.id).amount for one in self._inputs(group)]
                return f"{name} has {len(amounts)} inputs with the sum {sum(amounts)}, and its last output is {visible[-1][1].value!r:.200}"
        return f"no output belongs to a key that has had all of its {inputs.KEY_LIFETIME} inputs"

    def attribute(self, from_serial: int) -> None:
        """Keys that began before `from_serial` are not checked, because the application may have started in their middle."""
        evidence = self._evidence
        for at, _ in self._strays.outputs:
            evidence.attribute(at, None)
        for every in self._groups.values():
            own = [evidence.inputs[at] for at in every.inputs]
            group = Group([at for at in every.inputs if evidence.inputs[at].state != "unclear"], every.outputs)
            is_unclear, runs = len(group.inputs) < len(own) and not self._is_too_low(group), self._runs(group)
            may_be_open = self._windowed and runs is None and 0 < evidence.markers_from_ms <= max(one.time_ms for one in own)
            self._unclear += is_unclear
            if is_unclear or may_be_open or self._serial(every) < from_serial:
                self._release(group.inputs)
                continue
            self._checked += 1
            self._release([at for at in group.inputs if evidence.inputs[at].id in self._poisoned])
            for at, ids in runs or ():
                evidence.attribute(at, ids)
            for at, record in group.outputs:
                if record.batch.outcome == "open":
                    evidence.attribute(at, [one.id for one in self._inputs(group)])
            if runs is None and self._visible(group) and self._inputs(group):
                self._wrong.append(group)

    def conclude(self, overdue: set[int]) -> list[StateCheck]:
        """`overdue` has the inputs whose output cannot be merely late."""
        wrong: dict[str, list[WrongValue]] = {name: [] for name in self._state}
        for group in self._wrong:
            last = self._inputs(group)[-1]
            found = dict(self._differences(group))
            if last.id not in overdue and all(one.excess <= 0 for one in found.values()):
                self._release([at for at in group.inputs if self._evidence.inputs[at].id != last.id])
                continue
            self._release(group.inputs)
            for name, one in found.items():
                self._evidence.attribute(one.output, [last.id])
                wrong[name].append(one)
        return [StateCheck(self._to, name, how, self._checked, tuple(wrong[name]), self._unclear) for name, how in self._state.items()]

    def _is_too_low(self, group: Group) -> bool:
        """This can be decided even if the key has further inputs that may or may not count."""
        path, observed = self._path(group), self._observed(group) if group.inputs else []
        if not (path and observed):
            return bool(path)
        return any(aggregates.excess(how, *pair) < 0 for how, *pair in zip(self._state.values(), observed[-1][1], path[-1], strict=True))

    def _differences(self, group: Group) -> Iterator[tuple[str, WrongValue]]:
        """Compares the last values. If they are right, it compares the first ones that the key cannot have had."""
        path, observed = self._path(group), self._observed(group)
        at, values = observed[-1]
        if values == path[-1]:
            at, values = next(pair for pair in observed if pair[1] not in path)
        for field, (name, how) in enumerate(self._state.items()):
            if values[field] != path[-1][field]:
                excess = aggregates.excess(how, values[field], path[-1][field]) if (at, values) == observed[-1] else 0
                decreased = any(aggregates.excess(how, b[field], a[field]) < 0 for (_, a), (_, b) in itertools.pairwise(observed))
                yield name, WrongValue(at, aggregates.shown(values[field]), aggregates.shown(path[-1][field]), excess, decreased)

    def _runs(self, group: Group) -> list[tuple[int, list[int]]] | None:
        """Returns the outputs of a key with the inputs that each adds or repeats, or None if a value is wrong or not final yet."""
        ids, path, observed = [one.id for one in self._inputs(group)], self._path(group), self._observed(group)
        if not (path and observed and observed[-1][1] == path[-1] and all(values in path for _, values in observed)):
            return None
        runs, done, newest = [], 0, 0
        for at, values in observed:
            if values in path[done:]:
                end = path.index(values, done) + 1
                runs.append((at, ids[done:end]))
                done, newest = end, len(runs) - 1
            else:
                runs.append((at, [ids[path.index(values)]]))
        runs[newest][1].extend(ids[done:])  # these inputs have not changed the value
        return runs

    def _path(self, group: Group) -> list[Values]:
        """Returns the values after each input."""
        values: Values = (None,) * len(self._folds)
        path = []
        for fields in (self._app.fields_of(one.id) for one in self._inputs(group)):
            path.append(values := tuple(fold(value, fields) for fold, value in zip(self._folds, values, strict=True)))
        return path

    def _observed(self, group: Group) -> list[tuple[int, Values]]:
        """Returns the values of the outputs in order. The windows of a key are added up to one."""
        visible = self._visible(group)
        found = [(at, tuple(aggregates.value_in(record, name) for name in self._state)) for at, record in visible]
        if self._windowed and found:
            # Kafka Streams appends the window to the key, and a later record of that key replaces an earlier one.
            key = (self._evidence.inputs[group.inputs[0]].key or "").encode()
            windows = {r.key if r.key and r.key != key and r.key.startswith(key) else at: v for (at, r), (_, v) in zip(visible, found)}
            columns = zip(*windows.values(), strict=True)
            return [(found[-1][0], tuple(sum(column) if all(type(one) is int for one in column) else None for column in columns))]
        if any(record.topic == SINK or record.batch.partition != visible[0][1].batch.partition for _, record in visible):
            path = self._path(group)  # these outputs have no order
            found.sort(key=lambda pair: path.index(pair[1]) if pair[1] in path else len(path))
        return found

    def _inputs(self, group: Group) -> list[Input]:
        own = (self._evidence.inputs[at] for at in group.inputs)
        return [one for one in own if one.id not in self._poisoned and (one.state != "aborted" or self._with_aborted)]

    @staticmethod
    def _visible(group: Group) -> list[tuple[int, Record]]:
        return [(at, record) for at, record in group.outputs if record.batch.outcome in VISIBLE]

    def _is_retired(self, group: Group) -> bool:
        return sum(self._evidence.inputs[at].state == "there" for at in group.inputs) == inputs.KEY_LIFETIME

    def _serial(self, group: Group) -> int:
        return min(inputs.serial_of(self._evidence.inputs[at].id) for at in group.inputs)

    def _release(self, indexes: Sequence[int]) -> None:
        for at in indexes:
            self._evidence.expect(at, self._to, inputs.ANY)

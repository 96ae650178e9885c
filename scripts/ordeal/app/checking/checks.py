"""Finds an application's anomalies, regardless of the requested guarantee. coverage.py reports what a check could have missed."""

import bisect
import itertools
import sys
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from ordeal.app.declared.declaration import SINK
from ordeal.app.logs import Partition
from ordeal.app.recorded import values
from ordeal.app.recorded.evidence import Absence, Committed, Evidence, Input, Output, Stall, StateCheck, WrongValue

DIVERSION_MARGIN = 0.1  # by which a share of the inputs may exceed twice that of the warm-up


@dataclass(frozen=True)
class Finding:
    input: Input
    from_ms: int
    to_ms: int
    destination: int = 0
    outputs: Sequence[Output] = ()
    commit: Committed | None = None
    other: Input | None = None
    state: tuple[StateCheck, WrongValue] | None = None
    absence: Absence | None = None
    stall: Stall | None = None
    stage: str = ""  # the group at which it arose, if the application has several stages
    copy: str = ""  # the directory of its copy, unless that is the first

    @property
    def subject(self) -> int:
        return self.absence.instance if self.absence else self.input.id


def _stage_of(evidence: Evidence, one: Input, kind: str) -> tuple[str, Committed | None]:
    found = evidence.in_stages.get((one.id, kind))
    return (found.group, found.commit) if found else ("", evidence.passing(one))


def written_at(output: Output, one: Input) -> int:
    return output.time_ms or one.time_ms


def missing_outputs(evidence: Evidence) -> Iterator[tuple[Input, int, bool]]:
    """Yields the outputs that are missing although the group has committed past their input, and whether each loss is certain."""
    open_ones = {(o.destination, number) for o in evidence.outputs if o.outcome == "open" for number in o.ids or ()}
    unmatched = {output.destination for output in evidence.outputs if output.ids is None and output.outcome != "aborted"}
    # An output that waits for later inputs, as in a window, is not lost.
    newest: dict[tuple[int, str, int], int] = {}
    for one in evidence.visible_inputs:
        newest |= {(to, *one.places[0][:2]): one.id for to in range(len(one.expected)) if evidence.count(one, to)}
    tail_ms = max((one.time_ms for one in evidence.visible_inputs), default=0) - evidence.settle_s * 1000
    # An open transaction blocks a later stage, or the restoration of a state store, after the first stage has committed.
    blocked = bool(evidence.held_up) and (evidence.stages or any(set(t.writes) - set(evidence.destinations) for t in evidence.transactions))
    of_key = evidence.last_with_output(evidence.windows)
    # The proxy does not record the destination of a failed write.
    attempted = set(itertools.chain(*evidence.hit_inputs.values())) if len(evidence.destinations) == 1 else set()
    unfiltered = {number for _, number in evidence.perhaps_filtered if number in attempted}
    for one in evidence.visible_inputs:
        for to in ([0] if one.id in unfiltered else evidence.lacking(one)) if evidence.passed(one) else ():
            if not evidence.before_first_commit(one):
                is_newest = newest.get((to, *one.places[0][:2]), 0) <= one.id
                if to not in evidence.windows:
                    held_back = is_newest and one.time_ms > tail_ms
                else:  # the keys of totals are retired, so they have no later windows
                    held_back = is_newest if to in evidence.totals else of_key.get((to, one.key), 0) <= one.id
                yield one, to, not (held_back or blocked or to in unmatched or (to, one.id) in open_ones)
            elif 0 < evidence.faults_from_ms < one.time_ms:
                yield one, to, False  # the partition had no committed offset yet when the faults began


def lost(evidence: Evidence) -> Iterator[Finding]:
    """A restart resumes after the commit, so an output that is missing then, and that nothing can hold back, never comes."""
    aborted = defaultdict(list)
    for output in evidence.outputs:
        for number in (output.ids or ()) if output.outcome == "aborted" else ():
            aborted[output.destination, number].append(output)
    for one, to, certain in missing_outputs(evidence):
        stage, commit = _stage_of(evidence, one, "lost")
        if certain and (commit or evidence.checkpoints):
            yield Finding(one, (commit or one).time_ms, (commit or one).time_ms, to, aborted[to, one.id], commit, stage=stage)


def _of_fields(evidence: Evidence, fields: list[StateCheck], counts: Callable[[StateCheck, WrongValue], bool]) -> Iterator[Finding]:
    by_id = {one.id: one for one in evidence.inputs} if fields else {}
    for field in fields:
        for wrong in field.wrong:
            output = evidence.outputs[wrong.output]
            if counts(field, wrong) and output.ids and (one := by_id.get(output.ids[0])):
                when = one.time_ms if field.destination in evidence.totals else written_at(output, one)
                yield Finding(one, when, written_at(output, one), field.destination, [output], state=(field, wrong))


def wrong_state(evidence: Evidence, sign: int) -> Iterator[Finding]:
    """Yields the running values that are too low (-1), too high (1), or wrong in another way (0)."""
    return _of_fields(evidence, evidence.states, lambda _, wrong: (wrong.excess > 0) - (wrong.excess < 0) == sign)


def wrong_values(evidence: Evidence) -> Iterator[Finding]:
    return _of_fields(evidence, evidence.values, values.is_contradiction)


def _too_many(evidence: Evidence, in_sink: bool) -> Iterator[Finding]:
    """Only visible outputs count, so an aborted attempt is no duplicate. An input without a known maximum is not checked."""
    for one in evidence.visible_inputs:
        for to, (_, most) in enumerate(one.expected):
            if most and evidence.count(one, to) > most and (evidence.destinations[to] == SINK) == in_sink:
                outputs = sorted(evidence.visible_outputs[to, one.id], key=lambda output: output.time_ms)
                stage, commit = _stage_of(evidence, one, "duplicated")
                until = outputs[most].time_ms or (commit or one).time_ms
                yield Finding(one, written_at(outputs[0], one), until, to, outputs, commit, stage=stage)


def duplicated(evidence: Evidence) -> Iterator[Finding]:
    return _too_many(evidence, False)


def duplicated_in_sink(evidence: Evidence) -> Iterator[Finding]:
    return _too_many(evidence, True)


def _in_topics(evidence: Evidence, one: Input) -> list[Output]:
    """Returns the outputs that have a time and an order, and that certainly belong to the input."""
    topics = (to for to, name in enumerate(evidence.destinations) if name != SINK and to not in evidence.by_content)
    return [output for to in topics for output in evidence.visible_outputs.get((to, one.id), ())]


def commits_and_first_outputs(evidence: Evidence) -> Iterator[tuple[Input, Committed, Output]]:
    """Yields the inputs whose offset was committed outside of a transaction and whose first output has an append time."""
    for one in evidence.visible_inputs:
        outputs, commit = _in_topics(evidence, one), evidence.passing(one)
        first = min(outputs, key=lambda output: output.time_ms, default=None)
        if first and first.time_ms and commit and commit.producer < 0 and evidence.comparable(first.time_ms, commit.time_ms):
            yield one, commit, first


def ahead(evidence: Evidence) -> Iterator[Finding]:
    """Compares broker timestamps. An application with state, or with stages that form no chain, can do this without loss."""
    for one, commit, first in commits_and_first_outputs(evidence):
        if found := evidence.in_stages.get((one.id, "ahead")):
            yield Finding(one, found.commit.time_ms, first.time_ms, first.destination, [first], found.commit, stage=found.group)
        elif first.time_ms > commit.time_ms and not evidence.chain:
            yield Finding(one, commit.time_ms, first.time_ms, first.destination, [first], commit)


def aborted_and_passed(evidence: Evidence) -> list[Input]:
    """Returns the aborted inputs that would have an output if the application read uncommitted records."""
    parts = max((len(one.places) for one in evidence.visible_inputs), default=1)
    complete = [one for one in evidence.inputs if one.state == "aborted" and len(one.places) == parts]
    passed = [one for one in complete if evidence.passed(one) and not evidence.before_first_commit(one)]
    return [one for one in passed if any(most != 0 for _, most in one.expected)]


def of_aborted(evidence: Evidence) -> Iterator[Finding]:
    """A read_committed consumer never gets an aborted input, so any visible output of one proves a dirty read."""
    for one in evidence.inputs:
        for to in range(len(evidence.destinations)) if one.state == "aborted" else ():
            if outputs := evidence.visible_outputs.get((to, one.id)):
                yield Finding(one, written_at(outputs[0], one), written_at(outputs[0], one), to, outputs)
                break


def _writer(evidence: Evidence, one: Input, output: Output) -> tuple[int, int] | Committed | None:
    """Identifies the writer of an output. Without a producer id it uses the commit, since one instance processed all its inputs."""
    return (output.producer, output.epoch) if output.producer >= 0 else evidence.passing(one)


def _streams(evidence: Evidence) -> tuple[list[list[tuple[Input, Output]]], int]:
    """Groups the outputs by the keys of input and output. Returns the groups that lie in one partition, and the number of others.

    Across partitions, a repetition can land before the only copy of an earlier input. If any output without a key has gone to
    another partition, the producer chooses partitions freely, so those that stayed together did so by chance.
    """
    streams: dict[tuple[object, ...], list[tuple[Input, Output]]] = defaultdict(list)
    for one in evidence.visible_inputs:
        for output in _in_topics(evidence, one) if one.key is not None and len(one.places) == 1 else ():
            if len(output.ids or ()) == 1 and not evidence.is_dead_letter(output):
                streams[output.destination, output.key, one.key, *one.places[0][:2]].append((one, output))
    spread = {name for name, stream in streams.items() if len({output.place.partition for _, output in stream}) > 1}
    keyless = {name[:2] for name in spread if not name[1]}
    ordered = [stream for name, stream in streams.items() if name not in spread and name[:2] not in keyless]
    return ordered, len(streams) - len(ordered)


def spread_keys(evidence: Evidence) -> int:
    return _streams(evidence)[1]


def _keyed(evidence: Evidence, by_writer: bool) -> Iterator[list[tuple[Input, list[Output]]]]:
    """Yields the inputs whose outputs must be in order, in offset order and with those outputs."""
    for stream in _streams(evidence)[0]:
        runs: dict[object, dict[int, tuple[Input, list[Output]]]] = defaultdict(dict)
        for one, output in stream:
            if writer := _writer(evidence, one, output) if by_writer else "any":
                runs[writer].setdefault(one.places[0].offset, (one, []))[1].append(output)
        yield from ([run[offset] for offset in sorted(run)] for run in runs.values() if len(run) > 1)


def order_shows(evidence: Evidence, by_writer: bool) -> bool:
    return next(_keyed(evidence, by_writer), None) is not None


def reordered(evidence: Evidence, by_writer: bool) -> Iterator[Finding]:
    """A key is in order if one output per input can be chosen such that their offsets ascend. Duplicates may appear anywhere.

    With `by_writer`, order is checked per writer: an instance that commits first and is then paused writes after its successor.
    """
    for run in _keyed(evidence, by_writer):
        before, picked = run[0][0], run[0][1][0]
        for one, outputs in run[1:]:
            at = bisect.bisect_right(outputs, picked.place.offset, key=lambda output: output.place.offset)
            if at < len(outputs):
                before, picked = one, outputs[at]
            else:
                early = outputs[-1]
                yield Finding(one, written_at(early, one), written_at(picked, before), early.destination, [early, picked], other=before)


def stuck(evidence: Evidence) -> Iterator[Finding]:
    """A finding ends with the last sign of work on its partition, or with its partition's first waiting input."""
    waiting = [one.id for one in evidence.untouched()] if evidence.recovery == "stuck" else []
    last = Stall(sys.maxsize, evidence.waited_s, waiting, (), evidence.last_activities)
    for stall in (one for one in (*evidence.stalls, last) if one.inputs):
        ids, began_ms = set(stall.inputs), defaultdict[Partition, int](int)
        inputs = [one for one in evidence.visible_inputs if one.id in ids]
        began_ms |= {one.places[0][:2]: one.time_ms for one in reversed(inputs)}
        for one in evidence.visible_inputs:
            if (first_ms := min((output.time_ms for output in _in_topics(evidence, one)), default=0)) < stall.at_ms:
                began_ms[one.places[0][:2]] = max(began_ms[one.places[0][:2]], first_ms)
        yield from (Finding(one, one.time_ms, began_ms[one.places[0][:2]], (*evidence.lacking(one), 0)[0], stall=stall) for one in inputs)


def absent(evidence: Evidence) -> Iterator[Finding]:
    """No input is concerned, so the findings have the last one."""
    relapses = evidence.calm.relapses if evidence.calm else ()
    last = Stall(sys.maxsize, 0, (), (*relapses, *evidence.absences), evidence.last_activities)
    for stall, latest in itertools.product((*evidence.stalls, last), evidence.inputs[-1:]):
        yield from (Finding(latest, one.from_ms, one.to_ms, absence=one, stall=stall) for one in stall.absences)


def is_diversion(elsewhere: int, inputs: int, usually_elsewhere: int, usual_inputs: int) -> bool:
    return elsewhere / max(1, inputs) > 2 * usually_elsewhere / max(1, usual_inputs) + DIVERSION_MARGIN


def calm_diversions(evidence: Evidence) -> Iterator[Finding]:
    return diversions(evidence, evidence.calm.from_ms if evidence.calm else 0, sys.maxsize)


def diversions(evidence: Evidence, from_ms: int, to_ms: int) -> Iterator[Finding]:
    """Yields the inputs of an interval that ended in a dead-letter topic, if their share is far above that of the warm-up."""
    poisoned = set(evidence.poisoned)
    for to, name in enumerate(evidence.destinations) if from_ms else ():
        written = [one for one in evidence.visible_inputs if evidence.count(one, to) and one.id not in poisoned]
        diverted = {one.id for one in written if all(output.place.topic != name for output in evidence.visible_outputs[to, one.id])}
        early = [one.id for one in written if evidence.is_processed_in_warmup(one, to)]
        late = [one for one in written if from_ms <= one.time_ms < to_ms]
        found = [Finding(one, one.time_ms, one.time_ms, to, evidence.visible_outputs[to, one.id]) for one in late if one.id in diverted]
        yield from found if is_diversion(len(found), len(late), len(diverted.intersection(early)), len(early)) else ()


def lasting_diversions(evidence: Evidence) -> Iterator[Finding]:
    """A circuit breaker may stay open for a while, so only a diversion that has outlasted the recovery timeout is a violation."""
    yield from diversions(evidence, evidence.diversion.from_ms, evidence.diversion.to_ms) if evidence.diversion else ()
    yield from calm_diversions(evidence) if evidence.calm and evidence.calm.is_diverting else ()

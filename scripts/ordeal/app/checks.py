"""Finds what a program did wrong, whatever it promised. Each check gives findings; what cannot be decided is a doubt."""

import bisect
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ordeal.app.declaration import SINK
from ordeal.app.drain import untouched
from ordeal.app.evidence import Committed, Evidence, Input, Output
from ordeal.app.logs import THERE


@dataclass(frozen=True)
class Finding:
    input: Input
    from_ms: int
    to_ms: int
    destination: int = 0
    outputs: Sequence[Output] = ()
    commit: Committed | None = None
    other: Input | None = None


def _when(output: Output, one: Input) -> int:
    return output.time_ms or one.time_ms


def _owed(evidence: Evidence) -> Iterator[tuple[Input, int, bool]]:
    """Outputs that are missing although the group has passed their input, each with whether that is certain."""
    open_ones = {(o.destination, number) for o in evidence.outputs if o.fate == "open" for number in o.ids or ()}
    unmatched = {output.destination for output in evidence.outputs if output.ids is None and output.fate != "aborted"}
    # What is held back until more comes, as in a window, is not lost.
    newest: dict[tuple[int, str, int], int] = {}
    for one in evidence.there:
        newest |= {(to, *one.places[0][:2]): one.id for to in range(len(one.expected)) if evidence.count(one, to)}
    tail_ms = max((one.time_ms for one in evidence.there), default=0) - evidence.settle_s * 1000
    for one in evidence.there:
        for to in evidence.lacking(one):
            if evidence.passed(one) and not evidence.before_first_commit(one):
                held_back = one.time_ms > tail_ms and newest.get((to, *one.places[0][:2]), 0) <= one.id
                yield one, to, not (held_back or to in unmatched or (to, one.id) in open_ones)


def _passing(evidence: Evidence, one: Input) -> Committed | None:
    """The commit with which the group had passed all its parts."""
    commits = [evidence.first_beyond(place) for place in one.places]
    return None if None in commits else max(filter(None, commits), key=lambda commit: commit.time_ms)


def lost(evidence: Evidence) -> Iterator[Finding]:
    aborted = defaultdict(list)
    for output in evidence.outputs:
        for number in (output.ids or ()) if output.fate == "aborted" else ():
            aborted[output.destination, number].append(output)
    for one, to, certain in _owed(evidence):
        if certain and (commit := _passing(evidence, one)):
            yield Finding(one, commit.time_ms, commit.time_ms, to, aborted[to, one.id], commit)


def _too_many(evidence: Evidence, in_sink: bool) -> Iterator[Finding]:
    for one in evidence.there:
        for to, (_, most) in enumerate(one.expected):
            if most and evidence.count(one, to) > most and (evidence.destinations[to] == SINK) == in_sink:
                outputs = sorted(evidence.made[to, one.id], key=lambda output: output.time_ms)
                commit = _passing(evidence, one)
                until = outputs[most].time_ms or (commit or one).time_ms
                yield Finding(one, _when(outputs[0], one), until, to, outputs, commit)


def doubled(evidence: Evidence) -> Iterator[Finding]:
    return _too_many(evidence, False)


def doubled_in_sink(evidence: Evidence) -> Iterator[Finding]:
    return _too_many(evidence, True)


def _in_topics(evidence: Evidence, one: Input) -> list[Output]:
    return [output for to, name in enumerate(evidence.destinations) if name != SINK for output in evidence.made.get((to, one.id), ())]


def without_commit(evidence: Evidence) -> Iterator[Finding]:
    """Outputs outside of any transaction, in transactions that hold no offsets, or of inputs that the group never passed."""
    for one in evidence.there:
        never_passed = not any(map(evidence.first_beyond, one.places))
        for output in _in_topics(evidence, one):
            if output.fate == "plain" or not evidence.offsets_in_transactions or never_passed:
                yield Finding(one, _when(output, one), _when(output, one), output.destination, [output], _passing(evidence, one))
                break


def ahead(evidence: Evidence) -> Iterator[Finding]:
    """By the brokers' clock, which is one. A program with state or several steps does this and loses nothing."""
    for one in evidence.there:
        outputs, commit = _in_topics(evidence, one), _passing(evidence, one)
        first = min(outputs, key=lambda output: output.time_ms, default=None)
        if first and commit and commit.producer < 0 and first.time_ms > commit.time_ms:
            yield Finding(one, commit.time_ms, first.time_ms, first.destination, [first], commit)


def of_aborted(evidence: Evidence) -> Iterator[Finding]:
    for one in evidence.inputs:
        for to in range(len(evidence.destinations)) if one.state == "aborted" else ():
            if outputs := evidence.made.get((to, one.id)):
                yield Finding(one, _when(outputs[0], one), _when(outputs[0], one), to, outputs)
                break


def _keyed(evidence: Evidence, by_producer: bool) -> Iterator[list[tuple[Input, list[Output]]]]:
    """For each key and partition of outputs: its inputs in their order, with their outputs there."""
    runs: dict[tuple[object, ...], dict[int, tuple[Input, list[Output]]]] = defaultdict(dict)
    for one in evidence.there:
        for output in _in_topics(evidence, one) if one.key is not None and len(one.places) == 1 else ():
            if len(output.ids or ()) == 1 and not (by_producer and output.producer < 0):
                run = (one.key, *one.places[0][:2], *output.place[:2], *((output.producer, output.epoch) if by_producer else ()))
                runs[run].setdefault(one.places[0].offset, (one, []))[1].append(output)
    return ([run[offset] for offset in sorted(run)] for run in runs.values() if len(run) > 1)


def order_shows(evidence: Evidence, by_producer: bool) -> bool:
    return next(_keyed(evidence, by_producer), None) is not None


def reordered(evidence: Evidence, by_producer: bool) -> Iterator[Finding]:
    """In order is a key of which one output of each input can be picked so that they ascend: repetitions may stand anywhere.

    `by_producer`: who commits first and then stands still writes after its successor, and cannot help it.
    """
    for run in _keyed(evidence, by_producer):
        before, picked = run[0][0], run[0][1][0]
        for one, outputs in run[1:]:
            at = bisect.bisect_right(outputs, picked.place.offset, key=lambda output: output.place.offset)
            if at < len(outputs):
                before, picked = one, outputs[at]
            else:
                early = outputs[-1]
                yield Finding(one, _when(early, one), _when(picked, before), early.destination, [early, picked], other=before)


def stuck(evidence: Evidence) -> Iterator[Finding]:
    for one in untouched(evidence) if evidence.recovery == "stuck" else ():
        yield Finding(one, one.time_ms, one.time_ms, evidence.lacking(one)[0])


def doubts_of_loss(evidence: Evidence) -> list[str]:
    doubts = []
    if undecided := sum(not certain for _, _, certain in _owed(evidence)):
        doubts.append(f"{undecided:,} missing outputs may be held back, unmatched or in an open transaction")
    for to, name in enumerate(evidence.destinations):
        if evidence.there and all(one.expected[to][0] == 0 for one in evidence.there):
            doubts.append(f"it is not known which inputs are to have an output in {name}, so a loss would not show (--app-expect)")
    return doubts


def doubts_of_doubles(evidence: Evidence) -> list[str]:
    unbounded = [name for to, name in enumerate(evidence.destinations) if all(one.expected[to][1] is None for one in evidence.there)]
    return [f"an input may have any number of outputs in {name}, so a double would not show (--app-expect)" for name in unbounded]


def doubts_of_matching(evidence: Evidence) -> list[str]:
    known, doubts = {one.id for one in evidence.inputs}, []
    strange = [o for o in evidence.outputs if o.fate in THERE and (o.ids is None or not known.issuperset(o.ids))]
    if strange:
        doubts.append(f"{len(strange):,} outputs name no input, the first at {strange[0].place} (--app-match)")
    unwanted = [one for one in evidence.there for to, (_, most) in enumerate(one.expected) if most == 0 and evidence.count(one, to)]
    if unwanted:
        doubts.append(f"{len(unwanted):,} inputs have an output although none is expected, the first is {unwanted[0].id} (--app-expect)")
    return doubts

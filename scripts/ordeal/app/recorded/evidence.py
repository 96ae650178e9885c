"""Joins inputs, outputs and committed offsets. The stored form needs none of the user's code, so any run can be checked again."""

import bisect
import itertools
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from typing import NamedTuple

from ordeal.app.inputs import Bounds
from ordeal.app.logs import VISIBLE, Partition
from ordeal.app.recorded import clocks
from ordeal.app.recorded.transactions import UNIDENTIFIED, Transaction


class Place(NamedTuple):
    topic: str
    partition: int
    offset: int

    def __str__(self) -> str:
        return f"offset {self.offset:,} of {self.topic}/{self.partition}"


class Input(NamedTuple):
    id: int
    key: str | None
    time_ms: int
    state: str  # "there" (visible), "aborted", or "unclear": in an open transaction, missing a part of a join, or in the log twice
    places: Sequence[Place]  # several for a join
    expected: Sequence[Bounds]  # by destination


class Output(NamedTuple):
    destination: int
    place: Place
    time_ms: int  # when the leader appended it, or 0 if unknown
    producer: int
    epoch: int
    outcome: str
    ids: Sequence[int] | None  # None if it cannot be matched to an input
    transaction: int = UNIDENTIFIED  # index into Evidence.transactions
    key: int = 0  # a positive digest, or 0 if it has no key or that was not recorded


class Committed(NamedTuple):
    place: Place
    time_ms: int
    producer: int  # -1 outside of a transaction
    instance: int  # the instance that owned the partition, or 0 if unknown
    transaction: int = UNIDENTIFIED


class WrongValue(NamedTuple):
    output: int  # index into Evidence.outputs
    found: str
    expected: str
    excess: int  # by how much a count or a sum is too high; 0 if the values cannot be compared
    decreased: bool = False  # a total was lower than in the previous output of its key


class StateCheck(NamedTuple):
    destination: int
    field: str
    how: str
    checked: int  # the number of outputs of the keys that could be followed to their last input
    wrong: Sequence[WrongValue]
    unchecked_keys: int = 0


class StepRun(NamedTuple):
    name: str
    description: str
    missed: str = ""  # why it was not reached
    from_ms: int = 0  # it stays 0 if nothing was injected
    to_ms: int = 0  # when the application had recovered, or the wait for that ended
    remarks: Sequence[str] = ()  # how it differed from its description


class Absence(NamedTuple):
    """A running instance that has not rejoined its group, or one that keeps exiting or leaving it."""

    instance: int
    group: str
    members: int
    members_before: int
    from_ms: int
    to_ms: int
    relapses: int = 0


class LastActivity(NamedTuple):
    instance: int
    request: str  # empty without the message proxy
    request_ms: int
    log: Sequence[str]
    stalled: Sequence[Partition] = ()  # the partitions that it owns, and in which inputs are waiting
    fetch_ms: int = 0  # the time of its last such request, or 0
    heartbeat_ms: int = 0
    first_error: Sequence[str] = ()  # in its log
    error_after_ms: int = 0  # from when it was sought: the start of the latest step, or of the faults


class Stall(NamedTuple):
    at_ms: int  # when the trial stopped waiting
    waited_s: float  # for the inputs, without progress
    inputs: Sequence[int]
    absences: Sequence[Absence]
    activities: Sequence[LastActivity]


class Calm(NamedTuple):
    from_ms: int  # the beginning of the last attempt at a calm period, or 0
    waited_s: float
    is_complete: bool
    is_diverting: bool  # other topics still got far more records than in the warm-up when the recovery timeout had passed
    relapses: Sequence[Absence]


class Diversion(NamedTuple):
    """After a step, other topics still got far more records than in the warm-up when the recovery timeout had passed."""

    from_ms: int  # of the last interval that was measured
    to_ms: int
    waited_s: float


class Repetition(NamedTuple):
    """A second trial, which had only one step."""

    step: str
    properties: Sequence[str]  # those with an anomaly in that step
    failure: str = ""  # why it has no result


class Sharing(NamedTuple):
    """The copies of the application may have disturbed each other."""

    sign: str
    from_ms: int  # when the other copies were started


class StageAnomaly(NamedTuple):
    input: int
    kind: str  # "lost", "duplicated" or "ahead"
    group: str
    commit: Committed  # the first one of that group past the input


@lru_cache(maxsize=1000)
def shared(expected: tuple[Bounds, ...]) -> tuple[Bounds, ...]:
    """Returns one object for all equal expectations, to save memory."""
    return expected


@dataclass
class Evidence:
    destinations: list[str]
    inputs: list[Input]
    outputs: list[Output]
    commits: list[Committed]  # the offset commits that took effect, in log order
    stages: bool = False  # offsets of other topics are committed too: the application has more than one stage
    transactions: list[Transaction] = field(default_factory=list)
    other_topics: dict[str, int] = field(default_factory=dict)  # record counts of undeclared topics that no group reads
    transactional_ids: dict[str, str] = field(default_factory=dict)  # by producer id
    members: list[int] = field(default_factory=list)  # the instances that were assigned partitions
    session_timeout_ms: int = 0
    rebalances_ms: list[int] = field(default_factory=list)  # when those of the classic protocol ended, in ascending order
    skewed_from_ms: int = 0  # when a broker's clock was first changed, or 0
    checkpoints: bool = False  # the application resumes from its own state, so `commits` is empty and only the outputs count
    markers_from_ms: int = 0  # later inputs were written after all faults had been healed
    windows: list[int] = field(default_factory=list)  # the destinations whose outputs are windows that list their inputs
    totals: list[int] = field(default_factory=list)  # those whose outputs have a total per key and name no input
    by_content: list[int] = field(default_factory=list)  # those whose outputs name no input and are looked up in the baseline
    poisoned: list[int] = field(default_factory=list)  # the inputs that cannot be parsed
    perhaps_filtered: list[tuple[int, int]] = field(default_factory=list)  # destinations and input ids; see interpolation.py
    # The trial sets the remaining fields.
    states: list[StateCheck] = field(default_factory=list)
    sign_of_state: str = ""  # what shows that the application keeps state
    promise: str = ""
    values: list[StateCheck] = field(default_factory=list)  # see values.py
    ordered: bool = True
    infers_order: bool = False  # the user has not asked for order, so the warm-up can refute it
    aborted: bool = True  # whether the plan enables aborted inputs
    copied_markers: int = 0  # outputs that have the key and the value of a transaction marker; they are not in `outputs`
    settle_s: int = 0
    faults_from_ms: int = 0  # 0 if unknown
    wall_to_monotonic_ns: int = 0
    recovery: str = "recovered"  # "recovered", "stuck" or "undecided"
    recovery_s: float = 0  # from the healing of the faults to the last progress
    waited_s: float = 0  # how long the trial waited after the last progress
    held_up: list[str] = field(default_factory=list)  # the topics with an open transaction when the wait ended
    proposed: list[str] = field(default_factory=list)
    sink_times_ms: list[int] = field(default_factory=list)  # when the HTTP sink stored rows
    notes: list[str] = field(default_factory=list)
    repeating: list[str] = field(default_factory=list)  # destinations whose inferred number of outputs may count duplicates
    doubts: list[str] = field(default_factory=list)  # reasons that rule out a pass
    cluster_doubts: list[str] = field(default_factory=list)  # reasons that rule out both a pass and a violation
    steps: list[StepRun] = field(default_factory=list)
    repetition: Repetition | None = None
    copies: list[int] = field(default_factory=list)  # the numbers of the other copies that have run steps
    sharing: Sharing | None = None
    members_checked: bool = False
    absences: list[Absence] = field(default_factory=list)
    last_activities: list[LastActivity] = field(default_factory=list)  # of the instances that have not recovered
    stalls: list[Stall] = field(default_factory=list)  # those that a restart has ended
    diversion: Diversion | None = None  # which a restart has ended
    calm: Calm | None = None
    acks: list[int] = field(default_factory=list)  # the values in the first Produce requests
    isolation_levels: list[int] = field(default_factory=list)  # those in the first Fetch requests
    stable_offsets: list[bool] = field(default_factory=list)  # the values of RequireStable in the first OffsetFetch requests
    fired_ns: dict[str, int] = field(default_factory=dict)  # by the id of an app.request, whose begin is recorded a little later
    hit_inputs: dict[str, list[int]] = field(default_factory=dict)  # likewise: those with an output in its requests, if that is known
    hidden_offsets: str = ""  # why `commits` lacks offsets that were committed
    chain: list[str] = field(default_factory=list)  # the intermediate topics, if every input passes them in this order
    stage_anomalies: list[StageAnomaly] = field(default_factory=list)

    def expect(self, at: int, destination: int, bounds: Bounds) -> None:
        """Changes the expectation of inputs[at]. This and attribute() must be called before any result is cached."""
        assert "visible_inputs" not in vars(self)
        one = self.inputs[at]
        self.inputs[at] = one._replace(expected=shared((*one.expected[:destination], bounds, *one.expected[destination + 1 :])))

    def attribute(self, at: int, ids: Sequence[int] | None) -> None:
        assert not vars(self).keys() & {"visible_outputs", "single_outputs"}
        self.outputs[at] = self.outputs[at]._replace(ids=None if ids is None else tuple(ids))

    @cached_property
    def visible_outputs(self) -> dict[tuple[int, int], list[Output]]:
        """The visible outputs, by destination and input id."""
        found: dict[tuple[int, int], list[Output]] = {}
        for output in self.outputs:
            for number in (output.ids or ()) if output.outcome in VISIBLE else ():
                if (output.destination, number) in found:
                    found[output.destination, number].append(output)
                else:
                    found[output.destination, number] = [output]  # appending to an empty list would reserve room for four
        return found

    @cached_property
    def single_outputs(self) -> dict[tuple[int, int], list[int]]:
        """The indexes of the visible outputs that name one input and are no dead letters, by destination and input id."""
        found = defaultdict(list)
        for index, output in enumerate(self.outputs):
            if output.outcome in VISIBLE and output.ids and len(output.ids) == 1 and not self.is_dead_letter(output):
                found[output.destination, output.ids[0]].append(index)
        return dict(found)

    def is_dead_letter(self, output: Output) -> bool:
        return output.place.topic != self.destinations[output.destination]

    @cached_property
    def commits_of(self) -> dict[Partition, list[Committed]]:
        found = defaultdict(list)
        for commit in self.commits:
            found[commit.place[:2]].append(commit)
        return dict(found)

    @cached_property
    def commits_in(self) -> dict[int, list[Committed]]:
        """The commits of each identified transaction."""
        found = defaultdict(list)
        for commit in self.commits:
            if commit.transaction != UNIDENTIFIED:
                found[commit.transaction].append(commit)
        return dict(found)

    @cached_property
    def _highest(self) -> dict[Partition, list[int]]:
        return {of: list(itertools.accumulate((c.place.offset for c in commits), max)) for of, commits in self.commits_of.items()}

    @cached_property
    def visible_inputs(self) -> list[Input]:
        return [one for one in self.inputs if one.state == "there"]

    @cached_property
    def _processed(self) -> dict[Partition, tuple[int, int]]:
        """The first offset that has an output, and the last one that is also a marker, or -1."""
        found: dict[Partition, tuple[int, int]] = {}
        for one in filter(self._is_complete, self.visible_inputs):
            for place in one.places:
                first, last = found.get(place[:2], (place.offset, -1))
                found[place[:2]] = min(first, place.offset), max(last, place.offset if one.time_ms >= self.markers_from_ms else -1)
        return found

    @cached_property
    def in_stages(self) -> dict[tuple[int, str], StageAnomaly]:
        """The anomaly at the earliest stage, by input id and kind."""
        return {(one.input, one.kind): one for one in reversed(self.stage_anomalies)}

    def _is_complete(self, one: Input) -> bool:
        return not self.lacking(one) and any(self.count(one, to) for to in range(len(self.destinations)))

    def diversion_at(self, time_ms: int) -> Diversion | None:
        return self.diversion if self.diversion and self.diversion.from_ms <= time_ms < self.diversion.to_ms else None

    def monotonic_ns(self, wall_ms: int) -> int:
        return wall_ms * 10**6 + self.wall_to_monotonic_ns

    def comparable(self, *times_ms: int) -> bool:
        return clocks.comparable(self.skewed_from_ms, *times_ms)

    def first_beyond(self, place: Place) -> Committed | None:
        """Returns the first commit of a higher offset in that partition."""
        highest = self._highest.get(place[:2], [])
        at = bisect.bisect_right(highest, place.offset)
        return self.commits_of[place[:2]][at] if at < len(highest) else None

    def passing(self, one: Input) -> Committed | None:
        """Returns the first commit after which all records of the input were below the group's committed offsets."""
        commits = [self.first_beyond(place) for place in one.places]
        return None if None in commits else max(filter(None, commits), key=lambda commit: commit.time_ms)

    def passed(self, one: Input) -> bool:
        """Returns whether the group's latest committed offsets are past the input, or else whether a later marker has its output."""
        if self.checkpoints:
            return all(self._processed.get(place[:2], (0, -1))[1] >= place.offset for place in one.places)
        return all(place[:2] in self.commits_of and self.commits_of[place[:2]][-1].place.offset > place.offset for place in one.places)

    def before_first_commit(self, one: Input) -> bool:
        """A group without a committed offset may start at the end of the log, so inputs before its first commit need no output."""
        if self.checkpoints:
            return any(self._processed.get(place[:2], (0, -1))[0] > place.offset for place in one.places)
        return any(place[:2] in self.commits_of and self.commits_of[place[:2]][0].place.offset > place.offset for place in one.places)

    def count(self, one: Input, destination: int) -> int:
        return len(self.visible_outputs.get((destination, one.id), ()))

    def is_processed_in_warmup(self, one: Input, destination: int) -> bool:
        """The rows of a sink have no time, so that of the input stands in for it."""
        times = [output.time_ms or one.time_ms for output in self.visible_outputs.get((destination, one.id), ())]
        return bool(times) and max(times) < self.faults_from_ms

    def last_with_output(self, destinations: Iterable[int]) -> dict[tuple[int, str | None], int]:
        """Returns the last input that has an output, by destination and key. The windows of the key's earlier inputs are closed."""
        return {(to, one.key): one.id for to in destinations for one in self.visible_inputs if self.count(one, to)}

    def lacking(self, one: Input) -> list[int]:
        """Returns the destinations that have too few outputs for the input."""
        return [to for to, (least, _) in enumerate(one.expected) if self.count(one, to) < least]

    def untouched(self) -> list[Input]:
        """Returns the inputs that lack an output and are not committed yet. They are late, not lost."""
        return [one for one in self.visible_inputs if self.lacking(one) and not self.passed(one)]

    def leave_recovery_undecided(self, why: str = "") -> None:
        """Records that inputs are unprocessed for a reason that may lie outside of the application."""
        if not why and self.held_up:
            why = f"an open transaction in {self.held_up[0]} may have blocked it "
            why += "(lower transaction.timeout.ms, or raise app.recovery_timeout_s)"
        self.recovery = "undecided"
        self.doubts.append(f"the application left {len(self.untouched()):,} inputs unprocessed" + (f", but {why}" if why else ""))

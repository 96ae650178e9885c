"""Joins inputs, outputs and committed offsets. What is kept of it holds no code of the user's, so any run can be judged again."""

import bisect
import itertools
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from ordeal.app import stored
from ordeal.app.inputs import Bounds
from ordeal.app.logs import THERE, Partition
from ordeal.app.transactions import UNIDENTIFIED, Transaction

FILE = "app/evidence.json"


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
    state: str  # there; aborted; unclear: its transaction is open, a part of a join is missing, or the log has it twice
    places: Sequence[Place]  # several for a join
    expected: Sequence[Bounds]  # by destination


class Output(NamedTuple):
    destination: int
    place: Place
    time_ms: int  # when its leader appended it; 0: not known
    producer: int
    epoch: int
    fate: str
    ids: Sequence[int] | None  # None: it cannot be matched
    transaction: int = UNIDENTIFIED  # index into Evidence.transactions


class Committed(NamedTuple):
    place: Place
    time_ms: int
    producer: int  # -1: outside of a transaction
    instance: int  # that owned the partition; 0: not known
    transaction: int = UNIDENTIFIED


@dataclass
class Evidence:
    destinations: list[str]
    inputs: list[Input]
    outputs: list[Output]
    commits: list[Committed]  # those that count, in the order of the log
    stages: bool = False  # offsets of other topics are committed too: the program has more than one step
    transactions: list[Transaction] = field(default_factory=list)
    other_topics: dict[str, int] = field(default_factory=dict)  # record counts of undeclared topics that no group reads
    transactional_ids: dict[str, str] = field(default_factory=dict)  # by producer id
    members: list[int] = field(default_factory=list)  # the instances that the group gave partitions to
    session_timeout_ms: int = 0
    # The trial adds the rest.
    promise: str = ""
    ordered: bool = True
    aborted: bool = True  # the plan asks for aborted inputs
    settle_s: int = 0
    faults_from_ms: int = 0  # 0: not known
    wall_to_monotonic_ns: int = 0
    recovery: str = "recovered"  # or stuck, or undecided
    recovery_s: float = 0  # from the heal to its last progress
    waited_s: float = 0  # without progress after that
    held_up: list[str] = field(default_factory=list)  # the topics with an open transaction when the wait ended
    proposed: list[str] = field(default_factory=list)
    repeating: list[str] = field(default_factory=list)  # destinations whose proposed number of outputs may count duplicates
    doubts: list[str] = field(default_factory=list)  # no pass
    cluster_doubts: list[str] = field(default_factory=list)  # neither a pass nor an accusation

    @cached_property
    def made(self) -> dict[tuple[int, int], list[Output]]:
        """The outputs that are there, by destination and input."""
        found = defaultdict(list)
        for output in self.outputs:
            for number in (output.ids or ()) if output.fate in THERE else ():
                found[output.destination, number].append(output)
        return dict(found)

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
    def there(self) -> list[Input]:
        return [one for one in self.inputs if one.state == "there"]

    def monotonic_ns(self, wall_ms: int) -> int:
        return wall_ms * 10**6 + self.wall_to_monotonic_ns

    def first_beyond(self, place: Place) -> Committed | None:
        """The first commit that passed it."""
        highest = self._highest.get(place[:2], [])
        at = bisect.bisect_right(highest, place.offset)
        return self.commits_of[place[:2]][at] if at < len(highest) else None

    def passing(self, one: Input) -> Committed | None:
        """The commit with which the group had passed all its parts."""
        commits = [self.first_beyond(place) for place in one.places]
        return None if None in commits else max(filter(None, commits), key=lambda commit: commit.time_ms)

    def passed(self, one: Input) -> bool:
        """Whether the group's last word is that it is done with it."""
        return all(place[:2] in self.commits_of and self.commits_of[place[:2]][-1].place.offset > place.offset for place in one.places)

    def before_first_commit(self, one: Input) -> bool:
        """A group without a position may begin at the log's end: nothing before its first commit is owed."""
        return any(place[:2] in self.commits_of and self.commits_of[place[:2]][0].place.offset > place.offset for place in one.places)

    def count(self, one: Input, destination: int) -> int:
        return len(self.made.get((destination, one.id), ()))

    def lacking(self, one: Input) -> list[int]:
        """The destinations that have too few outputs of it."""
        return [to for to, (least, _) in enumerate(one.expected) if self.count(one, to) < least]

    def untouched(self) -> list[Input]:
        """Inputs that lack an output and that the group has not passed: late, not lost."""
        return [one for one in self.there if self.lacking(one) and not self.passed(one)]

    def leave_recovery_undecided(self, why: str = "") -> None:
        """Records that inputs are unprocessed for a reason that may lie outside of the program."""
        if not why and self.held_up:
            why = f"an open transaction in {self.held_up[0]} may have blocked it (lower transaction.timeout.ms, or raise app.patience_s)"
        self.recovery = "undecided"
        self.doubts.append(f"the program left {len(self.untouched()):,} inputs undone" + (f", but {why}" if why else ""))

    def write(self, run: Path) -> None:
        stored.write(self, run / FILE)

    @classmethod
    def read(cls, run: Path) -> "Evidence":
        return stored.read(cls, run / FILE, run)

"""Checks that the eligible leader replicas (ELR, KIP-966) of one partition have every committed record.

A replica enters the ELR when it leaves an ISR that is then below its minimum. Nothing is committed until the ISR has its minimum again,
which empties the ELR. So a member has everything that is committed, and the controller elects it without an unclean election.

The checks hold on a correct cluster under every fault of the rounds:

- Stale metadata may list a replica that has since left the ELR and fallen behind. So a record counts only if it was committed before the
  listing was current: before a stamp that the listing broker had applied, or in an earlier leader epoch than that of the listing.
- A member that loses its disk stays listed until it registers again, and one that is reassigned may start with an empty log. So the log
  end of such a replica proves nothing. Its fetches do, because they show what it had when it became eligible.
- A kill loses nothing that was written, and the rounds cut the power only of brokers that sync a record before they confirm it.
- The last known ELR guarantees nothing, and is not read.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from ordeal.situations.outcomes import Violation
from ordeal.situations.replication.model import EndOffset, PartitionModel
from ordeal.situations.replication.wire import WireModel

ELR_INSPECTED = "elr-inspected"


class Listing(NamedTuple):
    """The ELR of a partition according to one broker."""

    members: Sequence[int]
    isr: Sequence[int]
    epoch: int
    since_ns: int  # it was current at this time or later; 0 if its age is unknown


class Eligibility:
    """Each check returns whether a member seems to lack a committed record, which only a newer listing can decide."""

    def __init__(self, model: PartitionModel, wire: WireModel, reached: Callable[[str], None]):
        self._model, self._wire, self._reached = model, wire, reached
        self._noted: set[int] = set()
        self._reported: dict[int, int] = {}  # by replica: the highest end offset that it has returned as the leader

    def on_end_offset(self, leader: int, offset: int) -> None:
        self._reported[leader] = max(self._reported.get(leader, 0), offset)

    def on_listed(self, listing: Listing) -> None:
        if set(listing.members) != self._noted:
            self._noted = set(listing.members)
            self._model.note(f"the ELR is {sorted(listing.members)} in epoch {listing.epoch}, beside the ISR {sorted(listing.isr)}")

    def check_fetches(self, listing: Listing) -> bool:
        """Every fetch from before the listing was read must have been observed. It also covers members that are down."""
        commits = self._model.commits()
        if not commits:
            return False
        self._reached(ELR_INSPECTED)
        earlier = [one for one in commits if one.time_ns < listing.since_ns]
        for node in listing.members:
            if earlier and not self._has_copied(node, max(earlier), listing.since_ns):
                raise self._violation(node, listing, max(earlier), "it has not fetched that record")
        return not all(self._has_copied(node, max(commits), listing.since_ns or max(commits).time_ns) for node in listing.members)

    def check_log_end(self, node: int, listing: Listing, end: int, epoch: int, sent_ns: int) -> bool:
        """The log end and its last epoch were requested at `sent_ns`, after the listing had been read."""
        commits = [one for one in self._model.commits() if one.time_ns < sent_ns]
        if not commits or self._wire.may_lose_log(node):
            return False
        self._reached(ELR_INSPECTED)
        earlier = [one for one in commits if one.time_ns < listing.since_ns or one.epoch < listing.epoch]
        if earlier and self._model.lacks(max(earlier).offset - 1, end, epoch):
            raise self._violation(node, listing, max(earlier), f"its log ends before offset {end} in epoch {epoch}")
        return self._model.lacks(max(commits).offset - 1, end, epoch)

    def _has_copied(self, node: int, commit: EndOffset, since_ns: int) -> bool:
        return self._reported.get(node, 0) >= commit.offset or self._wire.has_copied(node, commit.offset, since_ns)

    def _violation(self, node: int, listing: Listing, commit: EndOffset, evidence: str) -> Violation:
        self._model.since_ns = commit.time_ns
        text = (
            f"offset {commit.offset - 1} of {self._model.at} was committed in epoch {commit.epoch}, and n{node} is then an eligible leader "
            f"replica beside the ISR {sorted(listing.isr)} in epoch {listing.epoch}, but {evidence}"
        )
        return Violation("incomplete-elr", text, offset=commit.offset - 1)

"""What clients have learned of one partition. It checks each new observation, and recognizes situations from the outside."""

import time
from collections import deque
from collections.abc import Callable
from typing import NamedTuple

from ordeal.defects.finding import Circumstance
from ordeal.kafka.client import Partition, Roles
from ordeal.situations.outcomes import Violation, require

SITUATIONS = {
    "unreplicated-tail": "A leader is deposed with records that its successor lacks.",
    "competing-tails": "Two leaders write different records at one offset, and neither is committed.",
    "elected-before-truncation": "A replica is elected before it has followed the previous leader, so an older epoch's records win.",
    "epoch-without-records": "A leader is replaced before any of its records is committed.",
    "missed-epochs": "A running follower misses at least two leader epochs.",
    "joiner-elected": "A replica is elected right after it has joined the ISR.",
    "below-minimum-isr": "A leader gets writes while its ISR is below the minimum.",
    "elected-outside-isr": "The last in-sync replica fails, and a replica outside the ISR takes over.",
    "election-during-reassignment": "The leader changes while an added replica is catching up.",
    "retry-of-uncommitted-batch": "A batch that a deposed leader had appended is retried at its successor.",
    "end-offset-of-new-leader": "A new leader is queried for the end offset before its high watermark has caught up.",
    "follower-read": "A consumer reads from a follower.",
    "isr-inspected": "After an election, the log end of each in-sync replica is compared with the committed records.",
    "elr-inspected": "While a partition has eligible leader replicas, their fetches or log ends are compared with the committed records.",
    "fetches-inspected": "The fetches of the followers are compared with the acknowledgements, the leader epochs and the ISR.",
    "metadata-of-absent-broker": "A client requests metadata from a broker that has lost the controller or is starting.",
    "replicas-compared": "Every replica is read to its end, and compared with the others and with all acknowledgements.",
}
JOINED_RECENTLY_S = 0.5
STEPS_KEPT = 400


class Entry(NamedTuple):
    value: str
    epoch: int  # -1 if it is unknown
    source: str  # describes how a client learned of it
    time_ns: int


class EndOffset(NamedTuple):
    """A leader's response to a consumer. The records below it are committed."""

    offset: int
    epoch: int
    time_ns: int


class PartitionModel:
    def __init__(self, at: Partition, reached: Callable[[str], None], now_ns: Callable[[], int] = time.monotonic_ns):
        self.at = at
        self.roles = Roles()
        self.end = 0  # every record that is known to be committed is below it
        self.joined: dict[int, float] = {}  # when each replica was seen to enter the ISR
        self.steps: deque[tuple[int, str]] = deque(maxlen=STEPS_KEPT)
        self.since_ns = 0  # the time of the observation that a violation contradicts
        self._reached, self._now_ns = reached, now_ns
        self._acknowledged: dict[int, Entry] = {}
        self._read: dict[int, Entry] = {}
        self._offsets: dict[str, int] = {}
        self._appended: dict[int, dict[str, int]] = {}  # with acks=1: by offset, each value with its leader epoch
        self._elections: set[int] = set()  # the epochs that began with a new leader
        self._added: set[int] = set()  # replicas that have never been in sync
        self._end_offsets: deque[EndOffset] = deque(maxlen=50)

    def note(self, step: str) -> None:
        self.steps.append((self._now_ns(), step))

    def on_roles(self, roles: Roles) -> None:
        before, now = self.roles, self._now_ns() / 1e9
        if roles.epoch < before.epoch or roles.leader < 0:
            return
        self.roles = roles
        if (roles.leader, roles.epoch, set(roles.isr)) != (before.leader, before.epoch, set(before.isr)):
            self.note(f"n{roles.leader} leads{f' in epoch {roles.epoch}' if roles.epoch >= 0 else ''} with the ISR {sorted(roles.isr)}")
        if not before.replicas:
            return
        self._added = (self._added | set(roles.replicas) - set(before.replicas)) & set(roles.replicas) - set(roles.isr)
        if roles.leader != before.leader:
            self._elections.add(roles.epoch)
            if now - self.joined.get(roles.leader, 0) < JOINED_RECENTLY_S:
                self._reached("joiner-elected")
            if len(before.isr) == len(roles.isr) == 1:
                self._reached("elected-outside-isr")
            if self._added:
                self._reached("election-during-reassignment")
        self.joined.update(dict.fromkeys(set(roles.isr) - set(before.isr), now))

    def on_appended(self, node: int, epoch: int, offset: int, value: str) -> None:
        self.note(f"n{node} appended {value} at offset {offset} (acks=1)")
        self._appended.setdefault(offset, {})[value] = epoch

    def on_acknowledged(self, node: int, offset: int, value: str) -> None:
        """With acks=all, the record is committed, and no fault of the rounds may replace a committed record."""
        entry = Entry(value, -1, f"n{node} acknowledged {value} at offset {offset} (acks=all)", self._now_ns())
        self.note(entry.source)
        self._agree(self._acknowledged.setdefault(offset, entry), entry, "lost-write", offset)
        self._agree(self._read.get(offset, entry), entry, "inconsistent-offsets", offset)
        self.end = max(self.end, offset + 1)

    def on_read(self, node: int, offset: int, value: str, epoch: int) -> None:
        """A consumer gets only committed records. Values are unique, and only an idempotent producer repeats one."""
        entry = Entry(value, epoch, f"n{node} delivered {value} of epoch {epoch} at offset {offset}", self._now_ns())
        self._agree(self._acknowledged.get(offset, entry), entry, "lost-write", offset)
        self._agree(self._read.setdefault(offset, entry), entry, "inconsistent-offsets", offset)
        first = self._offsets.setdefault(value, offset)
        require(first == offset, "duplicate", f"{self.at} delivered {value} at the offsets {first} and {offset}")
        self.end = max(self.end, offset + 1)
        discarded = [of_epoch for other, of_epoch in self._appended.pop(offset, {}).items() if other != value]
        if discarded:
            self._reached("unreplicated-tail")
        if len(discarded) > 1:
            self._reached("competing-tails")
        if max(discarded, default=-1) > epoch >= 0:
            self._reached("elected-before-truncation")
        if not self._elections.isdisjoint(range(self._read.get(offset - 1, entry).epoch + 1, min(epoch, self.roles.epoch))):
            self._reached("epoch-without-records")

    def on_end_offset(self, node: int, epoch: int, offset: int, sent_ns: int) -> None:
        """A deposed leader may return less than its successor, so only the responses of epochs up to its own count."""
        for earlier, its_epoch, time_ns in self._end_offsets:
            if earlier > offset and its_epoch <= epoch and time_ns < sent_ns:
                self.since_ns = time_ns
                text = (
                    f"the end offset of {self.at} was {earlier} in epoch {its_epoch}, and then n{node} returned {offset} in epoch {epoch}"
                )
                raise Violation("end-offset-regression", text, offset=earlier - 1)
        self._end_offsets.append(EndOffset(offset, epoch, self._now_ns()))

    def commits(self) -> list[EndOffset]:
        """Returns the recent end offsets that have a record below them."""
        return [one for one in self._end_offsets if one.offset > 0]

    def on_log_end(self, node: int, isr_epoch: int, end: int, epoch: int, sent_ns: int) -> bool:
        """Checks the end of an in-sync replica's log and its last epoch. Returns whether it seems to lack a committed record.

        The replica was in an ISR of `isr_epoch` before the request. It may have left since, so only records that were committed in
        earlier leader epochs prove anything.
        """
        committed = [(offset, its_epoch, time_ns) for offset, its_epoch, time_ns in self._end_offsets if time_ns < sent_ns]
        if earlier := [one for one in committed if one[1] < isr_epoch]:
            self._reached("isr-inspected")
            offset, its_epoch, time_ns = max(earlier)
            if self.lacks(offset - 1, end, epoch):
                self.since_ns = time_ns
                text = f"offset {offset - 1} of {self.at} was committed in epoch {its_epoch}, and n{node} is in the ISR of epoch"
                text += f" {isr_epoch}, but its log ends before offset {end} in epoch {epoch}"
                raise Violation("incomplete-isr", text, offset=offset - 1)
        return bool(committed) and self.lacks(max(committed)[0] - 1, end, epoch)

    def lacks(self, offset: int, end: int, epoch: int) -> bool:
        """Whether a log with this end and this last epoch cannot have the committed record at the offset."""
        return end <= offset or (offset in self._read and 0 <= epoch < self._read[offset].epoch)

    def _agree(self, earlier: Entry, later: Entry, violated: str, offset: int) -> None:
        if earlier.value != later.value or (earlier.epoch != later.epoch and min(earlier.epoch, later.epoch) >= 0):
            self.since_ns = earlier.time_ns
            raise Violation(violated, f"in {self.at}, {earlier.source}, and then {later.source}", Circumstance.RECORD_REPLACED, offset)

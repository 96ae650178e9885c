"""Finds, in a reader's raw batches, the rule whose violation has given a key of a compacted partition a wrong value."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from ordeal.kafka import batches, codec
from ordeal.situations.clients.logs import ABORT_MARKER, FILLER, Record, complete_batches, delivered

CHANGED, ABORTED_READ, HIDDEN = "changed-record", "aborted-transaction-read", "lost-commit"
LOST, RESURRECTED, DIVERGED, UNEXPLAINED = "lost-latest-value", "resurrected-key", "diverged-replicas", "wrong-table"
# If several rules are broken, an earlier one can be the cause of a later one: a delivered aborted record replaces the latest value.
RULES = (CHANGED, ABORTED_READ, HIDDEN, LOST, RESURRECTED, DIVERGED, UNEXPLAINED)


class Write(NamedTuple):
    """A record that was acknowledged."""

    record: Record
    producer: int
    is_aborted: bool = False

    def __str__(self) -> str:
        return f"{_describe(self.record)} of producer {self.producer}"


class Marker(NamedTuple):
    offset: int
    producer: int
    is_abort: bool


class Diagnosis(NamedTuple):
    rule: str
    offset: int  # of the record that shows it
    text: str


class Scan:
    """What one replica has served to a read_committed consumer."""

    def __init__(self, responses: Iterable[codec.Values]):
        self.stored: dict[int, Record] = {}  # by offset, whether or not it is delivered
        self.delivered: list[Record] = []
        self.markers: list[Marker] = []
        self._aborted: dict[int, list[tuple[int, int]]] = {}  # by offset: the producers and first offsets that its response listed
        for response in responses:
            self.delivered += [one for one in delivered(response) if one.offset >= response["FetchOffset"] and one.key != FILLER]
            self._add_batches(response)
        self.table = {record.key: record for record in self.delivered}

    def _add_batches(self, response: codec.Values) -> None:
        listed = [(row["ProducerId"], row["FirstOffset"]) for row in response["AbortedTransactions"] or ()]
        for batch in complete_batches(response):
            for one in batch["Records"]:
                offset = batch["BaseOffset"] + one["OffsetDelta"]
                if batch["Attributes"] & batches.CONTROL:
                    self.markers.append(Marker(offset, batch["ProducerId"], one["Key"] == ABORT_MARKER))
                else:
                    self.stored[offset] = Record(offset, one["Key"], one["Value"])
                    self._aborted[offset] = listed

    def aborted_from(self, write: Write) -> int | None:
        """Returns the start of the producer's latest aborted transaction up to this stored record, according to its response."""
        offset = write.record.offset
        return max((first for producer, first in self._aborted[offset] if producer == write.producer and first <= offset), default=None)


def wrong_keys(scan: Scan, writes: Sequence[Write]) -> list[str]:
    """A deleted key equals one that was never written."""
    expected = {write.record.key: write.record.value for write in writes if not write.is_aborted}
    found = {key: record.value for key, record in scan.table.items()}
    return [key for key in sorted({*found, *expected}, key=str) if found.get(key) != expected.get(key)]


def diagnose(scan: Scan, writes: Sequence[Write], correct: Mapping[int, Scan]) -> Diagnosis:
    """The scan must have a wrong key. `correct` has the other replicas that have none, by broker."""
    found = (_diagnose_key(key, scan, writes) for key in wrong_keys(scan, writes))
    first = min(found, key=lambda one: (RULES.index(one.rule), one.offset))
    for node, other in correct.items():
        # Replicas compact at different times, so one that is still correct proves a divergence only if it has got as far.
        if first.rule == RESURRECTED and all(record.key != scan.stored[first.offset].key for record in other.stored.values()):
            return Diagnosis(DIVERGED, first.offset, f"{first.text}; n{node} has removed both")
    if correct:
        return first._replace(text=f"{first.text}; the table is right on {', '.join(f'n{node}' for node in correct)}")
    return first


def _diagnose_key(key: str, scan: Scan, writes: Sequence[Write]) -> Diagnosis:
    own = {write.record.offset: write for write in writes if write.record.key == key}
    if changed := next(_changes(key, scan, own), None):
        return changed
    found = scan.table.get(key)
    if found and own[found.offset].is_aborted:
        write = own[found.offset]
        return Diagnosis(ABORTED_READ, found.offset, f"{write} is delivered although it was aborted: {_why_delivered(write, scan, writes)}")
    latest = [write for write in own.values() if not write.is_aborted][-1]
    offset = latest.record.offset
    instead = f"a reader gets {_describe(found)}" if found else "a reader gets no value"
    if offset not in scan.stored:
        if found and latest.record.value is None:
            return Diagnosis(RESURRECTED, found.offset, f"{latest} is gone, but not the value that it deleted, {own[found.offset]}")
        text = f"{latest} is gone although it is the last committed record of its key, and {instead}"
        if later := [at for at in own if at > offset]:
            text += f"; the later record of the key at offset {later[0]} was aborted"
        return Diagnosis(LOST, offset, text)
    if latest.record not in scan.delivered and (first := scan.aborted_from(latest)) is not None:
        return Diagnosis(HIDDEN, offset, f"{latest} is committed and in the log, but {instead}: {_why_hidden(latest, first, writes)}")
    return Diagnosis(UNEXPLAINED, offset, f"{latest} is the last committed record of its key, and is in the log, but {instead}")


def _changes(key: str, scan: Scan, own: Mapping[int, Write]) -> Iterator[Diagnosis]:
    """Yields the stored records that have this key, or the offset of one of its writes, and were not written like that."""
    for record in (*scan.stored.values(), *scan.delivered):  # overlapping responses may differ at one offset
        offset = record.offset
        if offset in own and record != own[offset].record:
            yield Diagnosis(CHANGED, offset, f"{own[offset]} has become {_describe(record)}")
        elif offset not in own and record.key == key:
            same = [write for write in own.values() if write.record.value == record.value]
            text = f"{same[-1]} appears at offset {offset}" if same else f"{_describe(record)} was never written"
            yield Diagnosis(CHANGED, offset, text)


def _why_delivered(write: Write, scan: Scan, writes: Sequence[Write]) -> str:
    """A marker after a later committed record of the producer belongs to that later transaction."""
    offset = write.record.offset
    later = [one.record.offset for one in writes if one.producer == write.producer and one.record.offset > offset and not one.is_aborted]
    marker = next((one for one in scan.markers if one.producer == write.producer and one.offset > offset), None)
    if marker is None or (later and marker.offset > later[0]):
        return "its abort marker is gone"
    if not marker.is_abort:
        return f"its marker at offset {marker.offset} is a commit"
    return f"its abort marker is at offset {marker.offset}, but the aborted transactions of the fetch response do not cover it"


def _why_hidden(write: Write, first: int, writes: Sequence[Write]) -> str:
    listed = f"the fetch response lists an aborted transaction of that producer from offset {first}"
    if any(one.is_aborted and one.producer == write.producer and first <= one.record.offset < write.record.offset for one in writes):
        return f"{listed}, whose abort marker is gone"
    return f"{listed}, although the producer aborted nothing between that offset and the record"


def _describe(record: Record) -> str:
    if record.value is None:
        return f"the tombstone of the key {record.key} at offset {record.offset}"
    return f"{record.key}={record.value} at offset {record.offset}"

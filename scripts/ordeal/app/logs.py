"""Parses the output of `ordeal-workload follow` and `transcript` into records, transaction outcomes and committed offsets."""

import base64
import re
import sys
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from ordeal.app.inputs import HEADER, POISON_HEADER, ids_in
from ordeal.app.schemas.decoder import Decoder
from ordeal.kafka.primitives import Malformed, Reader

OFFSETS, TRANSACTIONS = "__consumer_offsets", "__transaction_state"
VISIBLE = ("plain", "committed")  # the outcomes that a read_committed consumer sees; the others are "aborted" and "open"
CONSUMER_GROUP_MEMBER, SHARE_GROUP_MEMBER = 5, 10  # kinds of key in __consumer_offsets
PREPARE_COMMIT = 2  # a state in TransactionLogValue
MARKER_KEYS = (b"\0\0\0\0", b"\0\0\0\1")
OURS = re.compile(r"__|ordeal-\d+-\d{8}T\d{6}")  # internal topics, and those of the workload on an external cluster
Partition = tuple[str, int]


@dataclass(slots=True)
class Batch:
    """The attributes that the records of one batch share."""

    topic: str
    partition: int = 0
    time_ms: int = 0
    append_time: bool = False  # whether the leader set the timestamp (LogAppendTime)
    producer: int = -1
    epoch: int = -1
    outcome: str = "plain"
    transaction: int = -1  # set by transactions.identify()


@dataclass(slots=True)
class Record:
    """The argument of a user's match()."""

    batch: Batch
    offset: int
    key: bytes | None
    value: bytes | None
    flat_headers: tuple[Any, ...] = ()  # names and values in turn; a dict per record would double the memory of a trial
    ids: Sequence[int] | None = None  # of an input, or those that the collector has found in an output
    matched_by: str = ""  # the method that has found them

    @property
    def headers(self) -> dict[str, bytes | None]:
        return dict(zip(self.flat_headers[::2], self.flat_headers[1::2], strict=True))

    @property
    def topic(self) -> str:
        return self.batch.topic

    @property
    def is_copied_marker(self) -> bool:
        """Whether it has the key and the value of a control record, which a client should never deliver."""
        return self.key in MARKER_KEYS and self.value is not None and len(self.value) == 6 and self.value.startswith(b"\0\0")


@dataclass(slots=True)
class Commit:
    batch: Batch
    group: str
    of: Partition
    offset: int
    owner: str  # the address of the member that owned the partition, or an empty string if unknown
    log_offset: int  # in its partition of __consumer_offsets


@dataclass
class Generation:
    time_ms: int
    owners: dict[Partition, str]
    session_timeout_ms: int


@dataclass(slots=True)
class Span:
    """The batches of one transaction in one partition."""

    batches: list[Batch]
    ended_ms: int | None = None  # the time of its marker


@dataclass(slots=True)
class Decision:
    """A PrepareCommit record of the transaction coordinator."""

    producer: int
    time_ms: int
    partitions: list[Partition]


class Logs:
    def __init__(self, skewed_from_ms: int = 0, input_topics: Iterable[str] = ()) -> None:
        """Of the records in `input_topics`, only the keys and ids are stored."""
        self._input_topics = set(input_topics)
        self._keys: dict[str | None, bytes | None] = {}  # so that equal keys share their memory
        self.decoder = Decoder()
        self.skewed_from_ms = skewed_from_ms  # see clocks.py
        self.records: dict[str, list[Record]] = defaultdict(list)  # by topic, in offset order within a partition
        self.sizes: Counter[str] = Counter()  # record counts per topic, including topics whose records are not stored
        self.positions: Counter[Partition] = Counter()  # the offset up to which each partition has been read
        self.commits: list[Commit] = []
        self.generations: dict[str, list[Generation]] = defaultdict(list)
        self.joined: set[str] = set()  # the groups that have had members, with any protocol
        self.share_groups: set[str] = set()
        self.transactional_ids: dict[int, str] = {}
        self.gaps: dict[Partition, str] = {}  # the partitions whose log is incomplete, with the reason
        self.spans: dict[tuple[int, str, int], list[Span]] = defaultdict(list)  # committed and open ones, by producer and partition
        self.decisions: list[Decision] = []
        self._open: dict[tuple[int, str, int], Span] = {}
        self._states: dict[int, int] = {}  # the latest transaction state, by producer id

    def count(self, topics: Iterable[str]) -> int:
        return sum(self.sizes[topic] for topic in topics)

    def open_topics(self) -> set[str]:
        """Returns the topics that have an open transaction."""
        return {topic for _, topic, _ in self._open}

    def has_transaction_from_before(self, time_ms: int) -> bool:
        return any(span.batches[0].time_ms < time_ms for span in self._open.values())

    def other_topics(self, declared: list[str]) -> dict[str, int]:
        """Counts the records of the topics that the application writes without declaring them, and that no group reads."""
        known = {"t", *declared, *(commit.of[0] for commit in self.commits)}
        return {topic: many for topic, many in sorted(self.sizes.items()) if topic not in known and not OURS.match(topic)}

    def add(self, line: dict[str, Any]) -> None:
        topic, partition = sys.intern(line["topic"]), line["partition"]
        if "moved_to" in line:
            self.positions[topic, partition] = line["moved_to"]
            self.gaps[topic, partition] = f"offset {line['moved_from']} no longer exists"
            self._open = {key: span for key, span in self._open.items() if key[1:] != (topic, partition)}  # the gap may hold their markers
        if "unreadable" in line:
            self.gaps[topic, partition] = line["unreadable"]
        if "producer" not in line:
            return
        self.positions[topic, partition] = line["offset"] + line["count"]
        key = (line["producer"], topic, partition)
        if "marker" in line:
            self._end(key, line["marker"] == "commit", line["time_ms"])
            return
        batch = Batch(topic, partition, line["time_ms"], line["append_time"], line["producer"], line["epoch"])
        if line["transactional"]:
            batch.outcome = "open"
            if key not in self._open:
                self._open[key] = Span([])
                self.spans[key].append(self._open[key])
            self._open[key].batches.append(batch)
        self.sizes[topic] += line["count"]
        for row in line["records"]:
            headers = tuple(part for name, value in row["headers"] for part in (sys.intern(name), _bytes(value)))
            record_key = self._keys.setdefault(row["key"], _bytes(row["key"]))
            record = Record(batch, row["offset"], record_key, None, headers)
            if topic in self._input_topics:
                record.ids = tuple(ids_in(record.headers.get(HEADER)))
                record.flat_headers = (POISON_HEADER, None) if POISON_HEADER in headers else ()
            else:
                record.value = _bytes(row["value"])
            if topic not in (OFFSETS, TRANSACTIONS):
                if self.decoder.is_needed:
                    record.key, record.value, record.flat_headers = self.decoder.decoded(record.key, record.value, record.flat_headers)
                self.records[topic].append(record)
            elif record.key and record.value:  # tombstones are skipped
                try:
                    self._internal(batch, record.offset, Reader(record.key), Reader(record.value))
                except Malformed as error:
                    self.gaps[topic, partition] = f"the record at offset {record.offset} cannot be read: {error}"

    def _end(self, key: tuple[int, str, int], committed: bool, time_ms: int) -> None:
        if not (span := self._open.pop(key, None)):
            return  # a repeated marker, or the transaction wrote nothing here
        span.ended_ms = time_ms
        for batch in span.batches:
            batch.outcome = "committed" if committed else "aborted"
        if not committed:
            assert self.spans[key][-1] is span
            self.spans[key].pop()

    def _transaction_state(self, time_ms: int, name: str, version: int, value: Reader) -> None:
        """Reads Kafka's TransactionLogValue."""
        producer, compact = value.number("int64"), version >= 1
        self.transactional_ids[producer] = name
        value.take(6)  # epoch, timeout
        before, self._states[producer] = self._states.get(producer), value.number("int8")
        if self._states[producer] != PREPARE_COMMIT or before == PREPARE_COMMIT:
            return
        partitions = []
        for _ in range(_size(value, "int32", compact)):
            topic = _text(value, compact)
            partitions += [(topic, value.number("int32")) for _ in range(_size(value, "int32", compact))]
            value.skip_tags(compact)
        self.decisions.append(Decision(producer, time_ms, partitions))

    def _internal(self, batch: Batch, offset: int, key: Reader, value: Reader) -> None:
        kind, version = key.number("int16"), value.number("int16")
        if batch.topic == TRANSACTIONS:
            self._transaction_state(batch.time_ms, _text(key), version, value)
        elif kind in (0, 1):
            group, of = _text(key), (_text(key), key.number("int32"))
            owners = self.generations[group][-1].owners if self.generations[group] else {}
            self.commits.append(Commit(batch, group, of, value.number("int64"), owners.get(of, ""), offset))
        elif kind == 2:
            group, generation = _text(key), _generation(batch.time_ms, version, value)
            self.generations[group].append(generation)
            self.joined |= {group} if generation.session_timeout_ms else set()
        elif kind == CONSUMER_GROUP_MEMBER:  # the other records of KIP-848 groups would only add the partition owners
            self.joined.add(_text(key))
        elif kind == SHARE_GROUP_MEMBER:
            self.share_groups.add(_text(key))
            self.joined |= self.share_groups


def _bytes(text: str | None) -> bytes | None:
    return None if text is None else base64.b64decode(text)


def _size(reader: Reader, kind: str, compact: bool) -> int:
    return max(0, reader.uvarint() - 1 if compact else reader.number(kind))


def _text(reader: Reader, compact: bool = False) -> str:
    return reader.take(_size(reader, "int16", compact)).decode(errors="replace")


def _generation(time_ms: int, version: int, value: Reader) -> Generation:
    """Reads Kafka's GroupMetadataValue."""
    compact, found = version >= 4, Generation(time_ms, {}, 0)
    of_consumers = _text(value, compact) == "consumer"
    value.take(4)  # generation
    _text(value, compact), _text(value, compact)  # assignor, leader
    value.take(8 if version >= 2 else 0)  # time
    for _ in range(_size(value, "int32", compact) if of_consumers else 0):
        *_, host = (_text(value, compact) for _ in range(4 if version >= 3 else 3))
        value.take(4 if version >= 1 else 0)  # rebalance timeout
        found.session_timeout_ms = max(found.session_timeout_ms, value.number("int32"))
        _, assignment = (Reader(value.take(_size(value, "int32", compact))) for _ in range(2))
        value.skip_tags(compact)
        if assignment.left:
            assignment.take(2)  # version
            for _ in range(assignment.number("int32")):
                topic = _text(assignment)
                found.owners |= {(topic, assignment.number("int32")): host.lstrip("/") for _ in range(assignment.number("int32"))}
    return found

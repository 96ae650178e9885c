"""Idempotent and plain producers, and the readers of their partitions."""

import bisect
import contextlib
import copy
import itertools
import random
import zlib
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka import batches
from ordeal.kafka.error_codes import Error
from ordeal.situations import disturbances
from ordeal.situations.clients.logs import FILLER, Batch, Log, complete_batches, delivered, offset_of
from ordeal.situations.clients.producers import Producer
from ordeal.situations.cluster import Partition, only
from ordeal.situations.episode import EARLIEST, LATEST, Reply
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.operations.base import Clients
from ordeal.situations.search.run import Difference, Run, View

DELETION = "a deletion of consumed records"
MAX_TIMESTAMP = -3  # as a timestamp of ListOffsets
IN_FLIGHT = 5
EPOCH_BUMPS_MAX = 6  # per producer, which may begin near the highest epoch
RECORD_INTERVAL_MS, TIMESTAMP_JITTER_MS = 100, 500  # so that timestamps rise, but not in order
OF_LOGS = (disturbances.ELECTION, disturbances.RETURN, disturbances.REBUILD, disturbances.MOVE, disturbances.ROLL, disturbances.GROWTH)


class TrackedLog(Log):
    """It numbers the acknowledged records. Their numbers are the same in each run, whatever else takes offsets."""

    def __init__(self, run: Run, at: Partition):
        super().__init__(run, at, is_empty=True)
        self.offsets: list[int] = []
        self.timestamps: list[int] = []
        self.epochs: list[int] = []  # the leader epoch of each record
        self.deleted = 0  # records, in each run
        self.consumed = 0  # records that no operation uses any more, and which a disturbance may delete
        run.positions[at] = self.position

    def position(self, offset: int) -> int:
        """Returns the number of records before the offset. The log may start anywhere among the consumed ones."""
        count = bisect.bisect_left(self.offsets, offset)
        return self.deleted if self.deleted <= count <= self.consumed else count

    def offset_at(self, position: int) -> int:
        if position < len(self.offsets):
            return self.offsets[position]
        return self.offsets[-1] + 1 if self.offsets else 0

    def track(self, batch: Batch, reply: Reply) -> bool:
        """Returns whether the batch was appended, and is no retry."""
        if reply.error or (first := offset_of(reply)) < self.offset_at(len(self.offsets)):
            return False
        self.offsets += range(first, first + len(batch["Records"]))
        self.timestamps += (record.get("Timestamp", batch["BaseTimestamp"]) for record in batch["Records"])
        return True

    def counts_deleted(self, sought: int, results: tuple[int, int]) -> bool:
        """Whether a lookup that includes the deleted records explains one of these two timestamps."""
        deleted = self.timestamps[: self.deleted]
        if sought == MAX_TIMESTAMP:
            return max(results) in deleted and max(results) >= max(self.timestamps[self.deleted :], default=0)
        return min(results) == -1 and max(deleted, default=-1) >= sought

    def records(self, first: int, isolation: int, node: int = 0) -> tuple[View, dict[int, Batch]]:
        """Reads to the end. Returns the ends of the log, and the records by offset."""
        offset, found = self.offset_at(first), dict[int, Batch]()
        while True:
            fetched = self.fetch(offset, self.fetch_limit, node, IsolationLevel=isolation)
            if fetched["ErrorCode"]:
                return {"ErrorCode": Error(fetched["ErrorCode"]).name}, {}
            offsets, complete = {one.offset for one in delivered(fetched)}, complete_batches(fetched)
            for batch in complete:
                by_offset = {batch["BaseOffset"] + record["OffsetDelta"]: record for record in batch["Records"]}
                found |= {at: record for at, record in by_offset.items() if at in offsets and at >= offset and record["Key"] != FILLER}
            end = max((batch["BaseOffset"] + batch["LastOffsetDelta"] + 1 for batch in complete), default=0)
            if end <= offset or end >= fetched["LastStableOffset" if isolation else "HighWatermark"]:
                return {name: self.position(fetched[name]) for name in ("HighWatermark", "LastStableOffset")}, found
            offset = end


class Writer:
    """A producer, and the batches of its current epoch or transaction."""

    def __init__(self, producer: Producer):
        self.producer, self.bumps = producer, 0
        self.stale: Producer | None = None  # the producer in its previous epoch
        self.sent: dict[TrackedLog, list[tuple[Batch, int]]] = defaultdict(list)  # with the number of the first record
        self.last_written: dict[TrackedLog, int] = {}  # the number of the first record of the last batch, in any epoch


class LogClients(Clients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "write": 8, "write_plain": 2, "retry": 3, "skip_sequence": 1, "bump_epoch": 1, "write_in_old_epoch": 1, "write_invalid": 0.5,
        "read": 2, "look_up_time": 2, "look_up_ends": 1, "look_up_epoch": 1.5, "describe_producers": 1, "consume": 1, "delete_records": 1,
    }  # fmt: skip
    CHECKS: ClassVar[Sequence[str]] = (
        "retry", "read", "look_up_time", "look_up_ends", "look_up_epoch", "describe_producers", "write_in_old_epoch", "skip_sequence",
    )  # fmt: skip
    DISTURBANCES: ClassVar[Sequence[str]] = (*OF_LOGS, DELETION)
    PARTITIONS = 1
    SETTINGS: ClassVar[Mapping[str, object]] = {}
    RETRIED_BATCHES = IN_FLIGHT
    TOMBSTONES = 2  # per 18 other records

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.partitions = run.topic(self.PARTITIONS, self.SETTINGS)
        self.logs = [TrackedLog(run, at) for at in self.partitions]
        self.writers: dict[str, Writer] = {}
        self.has_failed = run.cluster.watch_failures()
        self._numbers = itertools.count()

    def new_record(self, chance: random.Random) -> Batch:
        number = next(self._numbers)
        [value] = chance.choices((f"v{number}", None, "", chance.randbytes(3000).hex()), (16, self.TOMBSTONES, 1, 1))
        timestamp = self.first_timestamp + RECORD_INTERVAL_MS * number + chance.randrange(TIMESTAMP_JITTER_MS)
        return {"Key": self.new_key(number, chance), "Value": value, "Timestamp": timestamp}

    def new_key(self, number: int, chance: random.Random) -> str | None:
        return None if chance.random() < 0.1 else f"k{number}"

    def new_batch(self, chance: random.Random, log: TrackedLog, producer: Producer | None = None) -> Batch:
        [count] = chance.choices((1, 2, 3, 40), (8, 5, 3, 1))
        header = producer.batch(log, dict.fromkeys(map(str, range(count)))) if producer else {}
        records = [self.new_record(chance) for _ in range(count)]
        return header | {"Records": records, "BaseTimestamp": records[0]["Timestamp"]}

    def writer(self, chance: random.Random) -> Writer:
        if (name := chance.choice("aab")) not in self.writers:
            with self.run.uncompared(is_shown=True):
                self.writers[name] = Writer(Producer(self.run))
        return self.writers[name]

    def any_writer(self, chance: random.Random) -> Writer | None:
        return chance.choice(list(self.writers.values())) if self.writers else None

    def send(self, log: TrackedLog, batch: Batch, producer: Producer | None) -> bool:
        """Returns whether the batch was appended."""
        if not log.track(batch, producer.send(log, batch) if producer else log.produce(batch)):
            return False
        if "look_up_epoch" in self.OPERATIONS:
            with self.run.uncompared():
                found = self.run.until(lambda: complete_batches(log.fetch(log.offsets[-1], 1, IsolationLevel=0)), NotReached("no record"))
            log.epochs += [found[0]["PartitionLeaderEpoch"]] * len(batch["Records"])
        return True

    def write(self, chance: random.Random) -> None:
        self.write_as(self.writer(chance), chance)

    def write_as(self, writer: Writer, chance: random.Random) -> None:
        first = len((log := chance.choice(self.logs)).offsets)
        if self.send(log, batch := self.new_batch(chance, log, writer.producer), writer.producer):
            writer.sent[log].append((batch, first))
            writer.last_written[log] = first

    def write_plain(self, chance: random.Random) -> None:
        self.send(log := chance.choice(self.logs), self.new_batch(chance, log), None)

    def write_invalid(self, chance: random.Random) -> None:
        flaw = chance.choice(({"Crc": 1}, {"LastOffsetDelta": 99}, {"Attributes": batches.CONTROL}))
        self.send(log := chance.choice(self.logs), self.new_batch(chance, log) | flaw | {"Codec": "none"}, None)

    def written(self, chance: random.Random) -> tuple[Writer, TrackedLog] | None:
        """Returns a producer, and a partition that must know its current epoch."""
        pairs = [(one, log) for one in self.writers.values() for log in self.logs if one.sent[log]]
        return chance.choice(pairs) if pairs else None

    def retry(self, chance: random.Random) -> None:
        if not (found := self.written(chance)):
            return
        writer, log = found
        *earlier, last = [batch for batch, first in writer.sent[log][-self.RETRIED_BATCHES :] if first >= log.consumed]
        self.send(log, last, writer.producer)
        if earlier:
            try:
                self.send(log, chance.choice(earlier), writer.producer)
            except Difference as difference:
                if difference.found == Error.OUT_OF_ORDER_SEQUENCE_NUMBER.name and self.has_failed():
                    difference.circumstance = Circumstance.EARLIER_BATCH_REJECTED
                raise

    def skip_sequence(self, chance: random.Random) -> None:
        if found := self.written(chance):
            writer, log = found
            ahead = copy.copy(writer.producer)
            ahead.sequences = ahead.sequences.copy()
            ahead.batch(log)
            self.send(log, self.new_batch(chance, log, ahead), ahead)

    def bump_epoch(self, chance: random.Random) -> None:
        if (writer := self.any_writer(chance)) and writer.bumps < EPOCH_BUMPS_MAX:
            writer.stale, writer.bumps = copy.copy(writer.producer), writer.bumps + 1
            writer.producer.bump_epoch()
            writer.sent.clear()
            self.write_as(writer, chance)

    def write_in_old_epoch(self, chance: random.Random) -> None:
        if (found := self.written(chance)) and (stale := copy.copy(found[0].stale)):
            stale.sequences = stale.sequences.copy()
            self.send(found[1], self.new_batch(chance, found[1], stale), stale)

    def read(self, chance: random.Random) -> None:
        for log in self.logs:
            first = log.consumed if chance.random() < 0.6 else chance.randint(log.consumed, len(log.offsets))
            self.compare_records(log, first, isolation=int(chance.random() < 0.8))

    def compare_records(self, log: TrackedLog, first: int, isolation: int) -> None:
        def view() -> View:
            ends, records = log.records(first, isolation)
            numbers = {offset: number for number, offset in enumerate(log.offsets)}
            return ends | {f"record {numbers.get(at, f'at offset {at}')}": summary(record) for at, record in records.items()}

        self.run.compare("Fetch", f"read {log.at} from record {first}", view)

    def look_up_time(self, chance: random.Random) -> None:
        log = chance.choice(self.logs)
        if log.consumed == log.deleted:  # otherwise the result may be a record that only one run has
            for _ in range(3):
                timestamp = self.first_timestamp + int(chance.random() * RECORD_INTERVAL_MS * (len(log.offsets) + 5))
                self._look_up(log, timestamp, chance.randrange(2))
            if self.run.cluster.offers("ListOffsets", 7):
                self._look_up(log, MAX_TIMESTAMP, 0, version=7)

    def _look_up(self, log: TrackedLog, timestamp: int, isolation: int, version: int | None = None) -> None:
        try:
            self.run.list_offset(log.at, timestamp, isolation, version)
        except Difference as difference:
            if difference.field.endswith("Timestamp") and log.counts_deleted(timestamp, (difference.expected, difference.found)):
                difference.circumstance = Circumstance.DELETED_RECORD_COUNTED
            raise

    def look_up_ends(self, chance: random.Random) -> None:
        log = chance.choice(self.logs)
        for timestamp, isolation in ((EARLIEST, 0), (LATEST, chance.randrange(2))):
            self.run.list_offset(log.at, timestamp, isolation)

    def look_up_epoch(self, chance: random.Random) -> None:
        """The runs have different elections, so each is compared with the epochs of its own records."""
        log = chance.choice(self.logs)
        if log.consumed == len(log.offsets):
            return
        found = {}

        def view() -> View:
            for epoch in sorted(set(log.epochs[log.consumed :])):
                request = {
                    "ReplicaId": -1,
                    "Topics": [{"Topic": log.at.topic, "Partitions": [{"Partition": log.at.number, "LeaderEpoch": epoch}]}],
                }
                reply = self.run.call(log.at, "OffsetForLeaderEpoch", request, f"look up the end of epoch {epoch}")
                found["end"], found["records"] = (
                    only(reply.ok(), "Topics", "Partitions")["EndOffset"],
                    bisect.bisect_right(log.epochs, epoch),
                )
                if beyond := bisect.bisect_left(log.offsets, found["end"]) - found["records"]:
                    return {"records between the true and the returned end": beyond}
            return {"records between the true and the returned end": 0}

        try:
            self.run.compare("OffsetForLeaderEpoch", f"look up the end of each leader epoch of {log.at}", view)
        except Difference as difference:
            if difference.found > 0:
                with self.run.uncompared(), contextlib.suppress(NotReached):  # the difference is reported in any case
                    remaining = log.records(found["records"], isolation=0)[1]
                    if found["end"] <= min(remaining, default=log.end):
                        difference.circumstance = Circumstance.END_IN_COMPACTED_EPOCH
            raise

    def describe_producers(self, chance: random.Random) -> None:
        log = chance.choice(self.logs)
        writers = {one.producer.id: (name, one) for name, one in self.writers.items() if one.sent[log]}

        def view() -> View:
            request = {"Topics": [{"Name": log.at.topic, "PartitionIndexes": [log.at.number]}]}
            described = only(self.run.call(log.at, "DescribeProducers", request, "describe the producers").ok(), "Topics", "Partitions")
            rows = [row for row in described["ActiveProducers"] if row["ProducerId"] in writers]
            return {f"producer {writers[row['ProducerId']][0]}": _state_of(row, writers[row["ProducerId"]][1], log) for row in rows}

        if writers and self.run.cluster.version("DescribeProducers") >= 0:
            self.run.compare("DescribeProducers", f"describe the producers of {log.at}", view)

    def consumable(self, log: TrackedLog) -> int:
        return len(log.offsets)

    def consume(self, chance: random.Random) -> None:
        self._consume(chance.choice(self.logs), chance)

    def _consume(self, log: TrackedLog, chance: random.Random) -> None:
        """A new replica knows only the producers that have a record left, so the others stop."""
        log.consumed = chance.randint(log.consumed, self.consumable(log))
        for name in [name for name, one in self.writers.items() if one.last_written.get(log, log.consumed) < log.consumed]:
            self.retire(name)

    def retire(self, name: str) -> None:
        del self.writers[name]

    def delete_records(self, chance: random.Random) -> None:
        self._consume(log := chance.choice(self.logs), chance)
        if log.consumed:
            log.delete_records(log.offset_at(log.consumed))
            log.deleted = log.consumed

    def delete_consumed(self) -> None:
        for log in (one for one in self.logs if one.consumed > one.deleted):
            log.delete_records(log.offset_at(log.consumed))


def summary(record: Batch) -> str:
    value = record["Value"]
    if value and len(value) > 20:
        value = f"{len(value)} bytes with the checksum {zlib.crc32(value.encode()):x}"
    return f"{record['Key']}={value} at {record['Timestamp']}"


def _state_of(row: Mapping[str, Any], writer: Writer, log: TrackedLog) -> View:
    first = row["CurrentTxnStartOffset"]
    return {
        "epochs behind": writer.producer.epoch - row["ProducerEpoch"],
        "LastSequence": row["LastSequence"],
        "CurrentTxnStartOffset": log.position(first) if first >= 0 else first,
    }

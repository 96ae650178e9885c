"""Idempotent and plain producers, and the readers of their partitions."""

import bisect
import contextlib
import random
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka import batches
from ordeal.kafka.client import EARLIEST, LATEST, Partition
from ordeal.kafka.error_codes import Error
from ordeal.situations import disturbances
from ordeal.situations.clients.logs import FILLER, Batch, batch_of, complete_batches, offset_of
from ordeal.situations.clients.producers import Producer
from ordeal.situations.cluster import only
from ordeal.situations.outcomes import NotReached
from ordeal.situations.replies import Reply
from ordeal.situations.search.operations.base import Clients
from ordeal.situations.search.operations.tracked_log import MAX_TIMESTAMP, TrackedLog
from ordeal.situations.search.run import Difference, Run, View

DELETION, RETENTION = "a deletion of consumed records", "the expiry of consumed records"
IN_FLIGHT = 5
EPOCH_BUMPS_MAX = 6  # per producer, which may begin near the highest epoch
RECORD_INTERVAL_MS, TIMESTAMP_JITTER_MS = 30_000, 150_000  # so that timestamps rise, but not in order
RECORD_AGE_MS = 12 * 3_600_000  # of the first; none can be taken for the broker's own time, and no producer expires
RETENTION_MARGIN_MS, RETENTION_PASS_S = 120_000, 1.2  # for the time in which the setting applies, and the brokers' interval
# The weights of the numbers of records in a batch. Where all have one size, the sequence numbers of different batches coincide.
BATCH_SIZES = ({1: 8, 2: 5, 3: 3, 40: 1}, {1: 2, 2: 3, 5: 3}, {1: 1}, {2: 1})
OF_LOGS = (disturbances.ELECTION, disturbances.RETURN, disturbances.REBUILD, disturbances.MOVE, disturbances.ROLL, disturbances.GROWTH)
NULL_KEY_SHARE = 0.1
FROM_POSITION_SHARE = 0.6  # of the reads; the others may begin inside a batch or a transaction
READ_COMMITTED_SHARE = 0.8  # it checks more, because it also needs the aborted transactions


class Writer:
    """A producer, and the batches of its current epoch or transaction."""

    def __init__(self, producer: Producer):
        self.producer, self.bumps = producer, 0
        self.stale: Producer | None = None  # the producer in its previous epoch
        self.sent: dict[TrackedLog, list[tuple[Batch, int]]] = defaultdict(list)  # with the number of the first record
        self.last_written: dict[TrackedLog, int] = {}  # the number of the first record of the last batch, in any epoch


class LogClients(Clients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "write": 8, "write_plain": 2, "retry": 3, "skip_sequence": 1, "bump_epoch": 2, "write_in_old_epoch": 1, "write_invalid": 0.5,
        "read": 2, "look_up_time": 2, "look_up_ends": 1, "look_up_epoch": 1.5, "describe_producers": 1, "consume": 1, "delete_records": 1,
    }  # fmt: skip
    CHECKS: ClassVar[Sequence[str]] = (
        "retry", "read", "look_up_time", "look_up_ends", "look_up_epoch", "describe_producers", "write_in_old_epoch", "skip_sequence",
    )  # fmt: skip
    DISTURBANCES: ClassVar[Sequence[str]] = (*OF_LOGS, DELETION, RETENTION)
    PARTITIONS = 1
    SETTINGS: ClassVar[Mapping[str, object]] = {}
    RETRIED_BATCHES = IN_FLIGHT
    TOMBSTONES = 2  # per 18 other records

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.partitions = self.create_partitions()
        self.logs = [TrackedLog(run, at) for at in self.partitions]
        self.writers: dict[str, Writer] = {}
        self.has_failed = run.cluster.watch_failures()
        self._records, self._sizes = 0, self.style.choice(BATCH_SIZES)

    def create_partitions(self) -> list[Partition]:
        return self.run.topic(self.PARTITIONS, self.SETTINGS)

    def new_record(self, chance: random.Random) -> Batch:
        number, self._records = self._records, self._records + 1
        [value] = chance.choices((f"v{number}", None, "", chance.randbytes(3000).hex()), (16, self.TOMBSTONES, 1, 1))
        timestamp = self.first_timestamp + RECORD_INTERVAL_MS * number + chance.randrange(TIMESTAMP_JITTER_MS)
        return {"Key": self.new_key(number, chance), "Value": value, "Timestamp": timestamp}

    def new_key(self, number: int, chance: random.Random) -> str | None:
        return None if chance.random() < NULL_KEY_SHARE else f"k{number}"

    def new_batch(
        self, chance: random.Random, log: TrackedLog, producer: Producer | None = None, record: Callable[[], Batch] | None = None
    ) -> Batch:
        [count] = chance.choices(list(self._sizes), list(self._sizes.values()))
        header = producer.batch(log, dict.fromkeys(map(str, range(count)))) if producer else {}
        records = [record() if record else self.new_record(chance) for _ in range(count)]
        return header | {"Records": records, "BaseTimestamp": records[0]["Timestamp"]}

    def writer(self, chance: random.Random) -> Writer:
        if (name := chance.choice("aab")) not in self.writers:
            with self.run.uncompared(is_shown=True):
                self.writers[name] = Writer(Producer(self.run))
        return self.writers[name]

    def any_writer(self, chance: random.Random) -> Writer | None:
        return chance.choice(list(self.writers.values())) if self.writers else None

    def send(self, log: TrackedLog, batch: Batch, producer: Producer | None) -> bool:
        """Sends a new batch, and returns whether it was appended."""
        reply = _produce(log, batch, producer)
        if reply.error:
            return False
        if not log.track(batch, reply):
            earlier = f"{offset_of(reply)}, the offset of an earlier batch,"
            raise Difference("Produce", reply.request, "BaseOffset", "the end of the log", earlier, rule="lost-write")
        if "look_up_epoch" in self.OPERATIONS:
            with self.run.uncompared():
                found = self.run.until(lambda: complete_batches(log.fetch(log.offsets[-1], 1, IsolationLevel=0)), NotReached("no record"))
            log.epochs += [found[0]["PartitionLeaderEpoch"]] * len(batch["Records"])
        return True

    def send_forbidden(self, log: TrackedLog, producer: Producer | None, chance: random.Random, **flaws: object) -> None:
        self.expect_rejection("Produce", _produce(log, self.new_batch(chance, log, producer) | flaws, producer))

    def expect_rejection(self, api: str, reply: Reply) -> None:
        if not reply.error:
            raise Difference(api, reply.request, "ErrorCode", "an error", 0)

    def resend(self, log: TrackedLog, writer: Writer, batch: Batch, first: int) -> None:
        if not (reply := writer.producer.send(log, batch)).error:
            self.run.expect("Produce", reply.request, {"BaseOffset": log.offsets[first]}, {"BaseOffset": offset_of(reply)})

    def write_uncommitted(self, node: int, partitions: Sequence[Partition]) -> None:
        """The batches have the keys and sequence numbers of later ones, and the largest timestamp."""
        chance, latest = self.run.random, {"Timestamp": self.first_timestamp + RECORD_AGE_MS}
        for log in (one for one in self.logs if one.at in partitions):
            producers = [one.producer.copy() for one in self.writers.values() if one.sent[log]]
            for producer in [*producers, None]:
                batch = self.new_batch(chance, log, producer, lambda: {"Key": self.new_key(0, chance), "Value": "uncommitted", **latest})
                if not (reply := _produce(log, batch, producer, attempts=1, node=node, acks=1)).error:
                    log.uncommitted += range(offset_of(reply), offset_of(reply) + len(batch["Records"]))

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
        self.send_forbidden(chance.choice(self.logs), None, chance, Codec="none", **flaw)

    def written(self, chance: random.Random) -> tuple[Writer, TrackedLog] | None:
        """Returns a producer, and a partition that must know its current epoch."""
        pairs = [(one, log) for one in self.writers.values() for log in self.logs if one.sent[log]]
        return chance.choice(pairs) if pairs else None

    def retry(self, chance: random.Random) -> None:
        if not (found := self.written(chance)):
            return
        writer, log = found
        *earlier, last = [(batch, first) for batch, first in writer.sent[log][-self.RETRIED_BATCHES :] if first >= log.consumed]
        self.resend(log, writer, *last)
        if earlier:
            try:
                self.resend(log, writer, *chance.choice(earlier))
            except Difference as difference:
                if difference.found == Error.OUT_OF_ORDER_SEQUENCE_NUMBER.name and self.has_failed():
                    difference.circumstance = Circumstance.EARLIER_BATCH_REJECTED
                raise

    def skip_sequence(self, chance: random.Random) -> None:
        if found := self.written(chance):
            writer, log = found
            (ahead := writer.producer.copy()).batch(log)
            self.send_forbidden(log, ahead, chance)

    def bump_epoch(self, chance: random.Random) -> None:
        if (writer := self.any_writer(chance)) and writer.bumps < EPOCH_BUMPS_MAX:
            writer.stale, writer.bumps = writer.producer.copy(), writer.bumps + 1
            writer.producer.bump_epoch()
            writer.sent.clear()
            for _ in range(chance.randint(1, 3)):
                self.write_as(writer, chance)

    def write_in_old_epoch(self, chance: random.Random) -> None:
        if (found := self.written(chance)) and (stale := found[0].stale):
            self.send_forbidden(found[1], stale.copy(), chance)

    def read(self, chance: random.Random) -> None:
        for log in self.logs:
            first = log.consumed if chance.random() < FROM_POSITION_SHARE else chance.randint(log.consumed, len(log.offsets))
            self.compare_records(log, first, isolation=int(chance.random() < READ_COMMITTED_SHARE))

    def compare_records(self, log: TrackedLog, first: int, isolation: int) -> None:
        predicted = log.view_of(log.predicted(first, isolation, self.consumable(log)))
        what = f"read {log.at} from record {first}"
        self.run.compare("Fetch", what, lambda: log.view_of(log.records(first, isolation)), predicted=predicted)

    def look_up_time(self, chance: random.Random) -> None:
        log = chance.choice(self.logs)
        if log.consumed == log.deleted:  # otherwise the result may be a record that only one run has
            for _ in range(3):
                timestamp = self.first_timestamp + int(chance.random() * RECORD_INTERVAL_MS * (len(log.offsets) + 5))
                self._look_up(log, chance.choice([timestamp, *log.timestamps[-3:]]), chance.randrange(2))
            is_local = log.at.topic not in self.run.cluster.activity.tiered_topics  # Apache Kafka seeks the largest only in local segments
            if is_local and self.run.cluster.offers("ListOffsets", 7):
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
        try:
            self.run.list_offset(log.at, EARLIEST)
        except Difference as difference:
            if difference.field.endswith("Offset") and isinstance(difference.found, int) and 0 <= difference.found < log.deleted:
                self.run.focus_on(log.at)
                difference.circumstance = Circumstance.START_REGRESSED
            raise
        self.run.list_offset(log.at, LATEST, chance.randrange(2))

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
        for log in self.logs:
            self._consume(log, chance)

    def _consume(self, log: TrackedLog, chance: random.Random) -> None:
        """A new replica knows only the producers that have a record left, so the others stop."""
        last = self.consumable(log)
        log.consumed = max(log.consumed, chance.choice((last, last - 1, chance.randint(0, last))))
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
        """If all are consumed, the markers go too, and an absent replica ends before the start of the log."""
        for log in (one for one in self.logs if one.consumed > one.deleted):
            if log.consumed == len(log.offsets):
                log.start = offset_of(log.produce(batch_of({FILLER: ""}, BaseTimestamp=log.timestamps[-1]))) + 1
            log.delete_records(log.offset_at(log.consumed))

    def expire_consumed(self) -> None:
        """Retention may delete the segments whose records are all older than any that is still needed."""
        needed = [timestamp for log in self.logs for timestamp in log.timestamps[log.consumed :]]
        oldest = min([*needed, self.first_timestamp + RECORD_INTERVAL_MS * self._records])
        retention_ms = int(time.time() * 1000) - oldest + RETENTION_MARGIN_MS * self.run.cluster.time_scale
        self.run.configure_topic(self.partitions[0], {"retention.ms": retention_ms})
        self.run.pause(RETENTION_PASS_S)
        self.run.configure_topic(self.partitions[0], {"retention.ms": -1})


def _produce(log: TrackedLog, batch: Batch, producer: Producer | None, **options: int) -> Reply:
    return producer.send(log, batch, **options) if producer else log.produce(batch, None, None, **options)


def _state_of(row: Mapping[str, Any], writer: Writer, log: TrackedLog) -> View:
    first = row["CurrentTxnStartOffset"]
    return {
        "epochs behind": writer.producer.epoch - row["ProducerEpoch"],
        "LastSequence": row["LastSequence"],
        "CurrentTxnStartOffset": log.position(first) if first >= 0 else first,
    }

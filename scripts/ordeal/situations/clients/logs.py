"""Writes batches to one partition, and reads them as a consumer does."""

import contextlib
import itertools
import random
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ordeal.defects.finding import Circumstance
from ordeal.kafka import batches, codec, versions
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.situations import choices
from ordeal.situations.cluster import only
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Overdue, Violation, require
from ordeal.situations.replies import Reply

Batch = dict[str, Any]  # as ordeal.kafka.batches describes it
ABORT_MARKER, COMMIT_MARKER = "hex:00000000", "hex:00000001"
FILLER = "filler"  # the key of records that only move the end of the log
FOLLOWER_FETCH = 11  # from this version on, a consumer may fetch from any replica
COMPACTED = {"cleanup.policy": "compact", "segment.ms": 100, "min.cleanable.dirty.ratio": 0, "delete.retention.ms": 100}
LARGE_HEADER_BYTES = 2500  # in hexadecimal, a record is then larger than a page and than the usual index interval


class Record(NamedTuple):
    offset: int
    key: str
    value: str | None


def batch_of(entries: Mapping[str, str | None], **header: object) -> Batch:
    records = [{"Key": key, "Value": value} for key, value in entries.items()]
    return {"Records": records, "BaseTimestamp": int(time.time() * 1000), **header}


def shaped(batch: Batch, shape: choices.Choices) -> Batch:
    """Compresses the batch, and adds headers that depend only on the key, so that a retry has the same ones."""
    size = choices.value_of(shape, choices.HEADERS)

    def with_headers(record: Batch) -> Batch:
        headers = {"key": record["Key"], "null": None, "": ""}
        if size == "large":
            headers["large"] = random.Random(record["Key"] or "").randbytes(LARGE_HEADER_BYTES).hex()
        return record | {"Headers": headers}

    if size != choices.NONE:
        batch = batch | {"Records": list(map(with_headers, batch["Records"]))}
    return ({"Codec": shape[choices.CODEC]} if choices.CODEC in shape else {}) | batch


def keys_of(*written: Batch) -> list[str]:
    return [record["Key"] for batch in written for record in batch["Records"]]


def offset_of(produced: Reply) -> int:
    return int(only(produced.ok(), "Responses", "PartitionResponses")["BaseOffset"])


def complete_batches(fetched: codec.Values) -> list[Batch]:
    found = [batch for batch in fetched["Records"] or () if "Incomplete" not in batch]
    for batch in found:
        require(batch["Sound"], "corrupt-value", f"the batch at offset {batch['BaseOffset']} does not match its checksum")
    return found


def delivered(fetched: codec.Values) -> Iterator[Record]:
    """Yields the records of one partition's fetch response that a consumer passes on."""
    listed = sorted((row["FirstOffset"], row["ProducerId"]) for row in fetched["AbortedTransactions"] or ())
    aborted = set()
    for batch in complete_batches(fetched):
        while listed and listed[0][0] <= batch["BaseOffset"] + batch["LastOffsetDelta"]:
            aborted.add(listed.pop(0)[1])
        if batch["Attributes"] & batches.CONTROL:
            if keys_of(batch) == [ABORT_MARKER]:
                aborted.discard(batch["ProducerId"])
        elif not (batch["Attributes"] & batches.TRANSACTIONAL and batch["ProducerId"] in aborted):
            yield from (Record(batch["BaseOffset"] + one["OffsetDelta"], one["Key"], one["Value"]) for one in batch["Records"])


def ended_by_repeated_marker(log: Sequence[Batch]) -> set[str]:
    """Returns the keys of transactions that a copy of the previous marker has ended, just before their own and opposite marker."""
    found: set[str] = set()
    for producer in {(batch["ProducerId"], batch["ProducerEpoch"]) for batch in log}:
        own = [batch for batch in log if (batch["ProducerId"], batch["ProducerEpoch"]) == producer]
        runs = [list(run) for _, run in itertools.groupby(own, lambda batch: batch["Attributes"] & batches.CONTROL)]
        for before, written, after in zip(runs, runs[1:], runs[2:]):
            if before[0]["Attributes"] & batches.CONTROL and len(set(keys_of(*after))) > 1:
                is_copy = all(before[-1]["Records"][0][part] == after[0]["Records"][0][part] for part in ("Key", "Value"))
                found.update(keys_of(*written) if is_copy else ())
    return found


class Log:
    """The part of a partition that one episode writes."""

    def __init__(self, episode: Episode, at: Partition, is_empty: bool = False):
        self.at = at
        self._episode = episode
        self._numbers = itertools.count(1)
        self.fetch_limit = int(choices.value_of(episode.shape, choices.FETCH_LIMIT))
        self.end = 0  # all acknowledged records are below it
        self._acknowledged: dict[int, Batch] = {}  # the records, by offset
        self.start = 0 if is_empty else self.fill()

    def new_entries(self) -> dict[str, str]:
        keys = [f"p{self.at.number}r{next(self._numbers)}" for _ in range(self._episode.random.randint(1, 3))]
        return dict.fromkeys(keys, self._episode.name)

    def produce(
        self,
        batch: Batch,
        transactional_id: str | None = None,
        version: int | None = None,
        attempts: int = 0,
        node: int | None = None,
        acks: int = -1,
    ) -> Reply:
        batch = shaped(batch, self._episode.shape)
        topics = [{"Name": self.at.topic, "PartitionData": [{"Index": self.at.number, "Records": batch}]}]
        request = {"TransactionalId": transactional_id, "Acks": acks, "TimeoutMs": 2000, "TopicData": topics}
        sender = (
            " as producer {ProducerId}, epoch {ProducerEpoch}, sequence {BaseSequence}".format(**batch) if "ProducerId" in batch else ""
        )
        what = f"write {versions.shown(keys_of(batch)).strip('[]')}{sender}"
        reply = self._episode.call(self.at if node is None else node, "Produce", request, what, version, attempts)
        if not reply.error and acks == -1:
            self.end = max(self.end, offset_of(reply) + len(batch["Records"]))
            for offset, record in enumerate(batch["Records"], offset_of(reply)):
                self._acknowledged.setdefault(offset, {"Timestamp": batch["BaseTimestamp"]} | record)
        return reply

    def fill(self) -> int:
        """Appends a record that reads ignore, and returns its offset."""
        end, offset = self.end, offset_of(self.produce(batch_of({FILLER: ""})))
        # With acks=all and clean elections, every leader has all acknowledged records.
        require(offset >= end, "inconsistent-offsets", f"{self.at} assigned offset {offset} after it had acknowledged {end - 1}")
        return offset

    def fetch(self, offset: int, max_bytes: int = 1 << 20, node: int | None = None, **fields: object) -> codec.Values:
        partitions = [{"Partition": self.at.number, "FetchOffset": offset, "PartitionMaxBytes": max_bytes}]
        request = {"IsolationLevel": 1, "Topics": [{"Topic": self.at.topic, "Partitions": partitions}], **fields}
        version = None if node is None else self._episode.cluster.version("Fetch")  # a follower rejects the versions before FOLLOWER_FETCH
        reply = self._episode.call(self.at if node is None else node, "Fetch", request, f"fetch {self.at} at offset {offset}", version)
        response = reply.body if reply.error == Error.OFFSET_OUT_OF_RANGE else reply.ok()
        fetched = only(response, "Responses", "Partitions")
        if not fetched["Records"]:  # a replica that no longer leads may be behind
            self._episode.cluster.roles(self.at)
        for batch in complete_batches(fetched):
            for record in batch["Records"]:
                self._require_unchanged(batch["BaseOffset"] + record["OffsetDelta"], record)
        return fetched

    def _require_unchanged(self, offset: int, record: Batch) -> None:
        """Another key at the offset is a lost write, which the caller's checks name."""
        written = self._acknowledged.get(offset)
        if written and written["Key"] == record["Key"]:
            expected = written | {"Headers": [list(pair) for pair in written["Headers"].items()] if "Headers" in written else None}
            for field in ("Value", "Timestamp", "Headers"):
                if record.get(field) != expected[field]:
                    was, now = versions.shown(expected[field]), versions.shown(record.get(field))
                    raise Violation("corrupt-value", f"offset {offset} of {self.at} was written with {field}={was}, but is read with {now}")

    def read(self, start: int | None = None, node: int | None = None) -> list[Record]:
        """Returns the committed records."""
        found = (record for fetched in self.scan(start, node) for record in delivered(fetched) if record.offset >= fetched["FetchOffset"])
        return [record for record in found if record.key != FILLER]

    def scan(self, start: int | None = None, node: int | None = None) -> list[codec.Values]:
        """Returns a consumer's responses, up to a record that is appended first, so that the result cannot be stale."""
        position, last, blocked = self.start if start is None else start, self.fill(), False
        found: list[codec.Values] = []

        def read_on() -> bool:
            nonlocal position, blocked
            while position <= last:
                fetched = self.fetch(position, self.fetch_limit, node)
                end = max((batch["BaseOffset"] + batch["LastOffsetDelta"] + 1 for batch in complete_batches(fetched)), default=0)
                if end <= position:
                    blocked = fetched["HighWatermark"] > position >= fetched["LastStableOffset"]
                    return False
                found.append(fetched | {"FetchOffset": position})
                position = end
            return True

        def stall() -> Violation:
            text = f"a reader of {self.at} cannot get past offset {position}, although every transaction has ended"
            return Violation("hanging-transaction" if blocked else "stalled", text)

        try:
            self._episode.until(read_on, TimeoutError(), lambda: position, lambda: blocked and self._episode.is_known_defect(stall()))
        except TimeoutError:
            raise stall() from None
        return found

    def read_replicas(self) -> Iterator[list[Record]]:
        """Yields the records of each follower that can be read to its end."""
        roles = self._episode.cluster.roles(self.at)
        for node in roles.replicas if self._episode.cluster.version("Fetch") >= FOLLOWER_FETCH else ():
            with contextlib.suppress(Violation, NotReached):  # the caller is explaining a violation that it will report
                if node != roles.leader:
                    yield self.read(node=node)

    def await_replicas(self, offset: int) -> None:
        """Waits until every replica has the record, also one that is out of sync. Another broker's followers need not serve reads."""
        cluster = self._episode.cluster
        wanted = [{"Partition": self.at.number, "FetchOffset": offset, "PartitionMaxBytes": 1}]
        request = {"Topics": [{"Topic": self.at.topic, "Partitions": wanted}]}

        def has_record(node: int) -> bool:
            if cluster.is_foreign or cluster.version("Fetch") < FOLLOWER_FETCH:
                return node in cluster.roles(self.at).isr
            topics = cluster.call(node, "Fetch", request).get("Responses", ())
            return any(partition["Records"] for topic in topics for partition in topic["Partitions"])

        self._episode.until(lambda: all(map(has_record, cluster.roles(self.at).replicas)), NotReached("a replica did not catch up"))

    def expect(self, keys: Sequence[str], missing: str = "lost-write", unexpected: str = "aborted-read", start: int | None = None) -> None:
        """Requires that a consumer reads exactly these records, in this order."""
        self._episode.await_offload(self.at)
        found = [record.key for record in self.read(start)]
        for violated, problem, affected in (
            (missing, "lacks", [key for key in keys if key not in found]),
            (unexpected, "must not deliver", [key for key in found if key not in keys]),
            ("duplicate", "has duplicates of", [key for key, count in Counter(found).items() if count > 1]),
            ("nonmonotonic-send", "has reordered", [key for key, other in zip(keys, found) if key != other]),
        ):
            if affected:
                raise Violation(violated, f"{self.at} {problem} {', '.join(affected[:6])}", self._circumstance_of(affected))

    def _circumstance_of(self, keys: Sequence[str]) -> Circumstance:
        if self._episode.transaction_version == 1:
            with contextlib.suppress(Violation, NotReached):  # the caller is explaining a violation that it will report
                log = [batch for fetched in self.scan() for batch in complete_batches(fetched)]
                if ended_by_repeated_marker(log).issuperset(keys):
                    return Circumstance.MARKER_REPEATED
        return Circumstance.NONE

    def epoch_of(self, offset: int) -> int:
        """Returns the leader epoch of an acknowledged record."""
        found = self._episode.until(lambda: complete_batches(self.fetch(offset, 1)), Overdue(f"offset {offset} of {self.at} is not served"))
        return int(found[0]["PartitionLeaderEpoch"])

    def list_offset(self, timestamp: int) -> int:
        return self._episode.list_offset(self.at, timestamp)

    def delete_records(self, below: int) -> None:
        topics = [{"Name": self.at.topic, "Partitions": [{"PartitionIndex": self.at.number, "Offset": below}]}]
        self._episode.call(self.at, "DeleteRecords", {"Topics": topics, "TimeoutMs": 2000}, f"delete the records below {below}").ok()
        self.start = below

    def await_outage(self) -> None:
        """Keeps writing until all brokers fail together, so that the log has files that the kernel has not yet written back."""
        cluster, outages = self._episode.cluster, self._episode.cluster.faults.outages

        def has_failed() -> bool:
            self.fill()
            cluster.faults.over.wait(cluster.time_scale)
            return cluster.faults.outages > outages

        self._episode.during_faults(has_failed, "all brokers failed")

    def compact(self, offset: int | None = None) -> None:
        """Keeps writing until the leader has removed the record at that offset, or else has compacted all current records."""
        removed = self.fill() if offset is None else offset

        def is_removed() -> bool:
            self.fill()
            fetched = self.fetch(removed, 1, IsolationLevel=0)
            return bool(complete_batches(fetched)) and all(record.offset != removed for record in delivered(fetched))

        self._episode.until_configured(is_removed, f"{self.at} was not compacted")
        self._episode.note(f"compaction has removed offset {removed}")


def logs(episode: Episode, count: int = 1, settings: Mapping[str, object] | None = None, replicas: int = 3) -> list[Log]:
    is_reused = settings is None and episode.reusable_topic
    partitions = episode.topic(count, settings, replicas)
    if is_reused and episode.cluster.version("IncrementalAlterConfigs") >= 0:
        episode.configure_topic(partitions[0], choices.topic_settings(episode.shape))
    return [Log(episode, at) for at in partitions]

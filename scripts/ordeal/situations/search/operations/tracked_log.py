"""A partition of a generated case, and what its acknowledged writes predict for a reader."""

import bisect
import zlib
from typing import Any

from ordeal.kafka import codec
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.kafka.versions import shown
from ordeal.situations.clients.logs import FILLER, Batch, Log, complete_batches, delivered, offset_of
from ordeal.situations.replies import Reply
from ordeal.situations.search.run import Run, View

MAX_TIMESTAMP = -3  # as a timestamp of ListOffsets
ENDS = ("HighWatermark", "LastStableOffset")
Contents = tuple[View, dict[int, Batch]]  # the ends of a log, and records by offset


class TrackedLog(Log):
    """It numbers the acknowledged records. Their numbers are the same in each run, whatever else takes offsets."""

    def __init__(self, run: Run, at: Partition):
        super().__init__(run, at, is_empty=True)
        self.offsets: list[int] = []
        self.written: list[Batch] = []  # the records
        self.aborted: set[int] = set()  # as numbers of records
        self.epochs: list[int] = []  # the leader epoch of each record
        self.uncommitted: list[int] = []  # the offsets that an isolated leader has assigned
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
        return max(self.start, self.offsets[-1] + 1 if self.offsets else 0)

    def track(self, batch: Batch, reply: Reply) -> bool:
        """Returns whether the batch was appended, and is no retry."""
        if reply.error or (first := offset_of(reply)) < self.offset_at(len(self.offsets)):
            return False
        self.offsets += range(first, first + len(batch["Records"]))
        self.written += ({"Timestamp": batch["BaseTimestamp"]} | record for record in batch["Records"])
        return True

    @property
    def timestamps(self) -> list[int]:
        return [record["Timestamp"] for record in self.written]

    def hides_divergence(self) -> bool:
        """Whether a truncation to the log start offset would leave uncommitted records."""
        return self.start - 1 in self.uncommitted

    def counts_deleted(self, sought: int, results: tuple[Any, Any]) -> bool:
        """Whether a lookup that includes the deleted records explains one of these two timestamps."""
        if not all(isinstance(one, int) for one in results):  # a view has the broker's own time as text
            return False
        deleted = self.timestamps[: self.deleted]
        if sought == MAX_TIMESTAMP:
            return max(results) in deleted and max(results) >= max(self.timestamps[self.deleted :], default=0)
        return min(results) == -1 and max(deleted, default=-1) >= sought

    def records(self, first: int, isolation: int, node: int | None = None) -> Contents:
        """Reads to the end."""
        offset, found = self.offset_at(first), dict[int, Batch]()
        while True:
            fetched = self.fetch(offset, self.fetch_limit, node, IsolationLevel=isolation)
            if fetched["ErrorCode"]:
                return {"ErrorCode": Error(fetched["ErrorCode"]).name}, {}
            found |= records_in(fetched, offset)
            if not offset < (offset := end_of(fetched)) < fetched[ENDS[isolation]]:
                return self.ends_in(fetched), found

    def ends_in(self, fetched: codec.Values) -> View:
        return {name: self.position(fetched[name]) for name in ENDS}

    def predicted(self, first: int, isolation: int, stable: int) -> Contents:
        """The first open transaction begins after the `stable` records."""
        ends = dict(zip(ENDS, map(self.offset_at, (len(self.offsets), stable))))
        numbers = [one for one in range(first, stable) if one not in self.aborted] if isolation else range(first, len(self.offsets))
        return self.ends_in(ends), {self.offsets[number]: self.written[number] for number in numbers}

    def view_of(self, contents: Contents) -> View:
        ends, records = contents
        numbers = {offset: number for number, offset in enumerate(self.offsets)}
        return {f"record {numbers.get(at, f'at offset {at}')}": summary(record) for at, record in records.items()} | ends


def end_of(fetched: codec.Values) -> int:
    return max((batch["BaseOffset"] + batch["LastOffsetDelta"] + 1 for batch in complete_batches(fetched)), default=0)


def records_in(fetched: codec.Values, first_offset: int) -> dict[int, Batch]:
    """Returns the records that a consumer passes on, by offset."""
    offsets = {one.offset for one in delivered(fetched) if one.offset >= first_offset and one.key != FILLER}
    found = {batch["BaseOffset"] + record["OffsetDelta"]: record for batch in complete_batches(fetched) for record in batch["Records"]}
    return {offset: record for offset, record in found.items() if offset in offsets}


def summary(record: Batch) -> str:
    value = record["Value"]
    if value and len(value) > 20:
        value = f"{len(value)} bytes with the checksum {zlib.crc32(value.encode()):x}"
    return f"{shown(record['Key'])}={value} at {record['Timestamp']}"

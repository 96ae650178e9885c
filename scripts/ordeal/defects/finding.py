"""One violation, with the typed facts that a known defect can be recognized by. Its text is only for people."""

import dataclasses
import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any, Self

from ordeal.defects.transactions import Span

# These are stages of one failure, and timing decides which check sees it first.
UNSAFE_COMMIT = ("incomplete-isr.fetches-inspected", "incomplete-isr.isr-inspected", "committed-truncation.fetches-inspected",
                 "incomplete-elr.elr-inspected", "lost-write.replicas-compared")  # fmt: skip


class Circumstance(StrEnum):
    """What a check has observed beyond the violated property."""

    NONE = ""
    FIRST_BATCH_OVERTAKEN = "first-batch-overtaken"  # the partition had no batch of that producer
    WRITE_AFTER_MARKER = "write-after-marker"  # and before the producer's next transaction
    UNCOMMITTED_OVERWRITE = "uncommitted-overwrite"  # every later record of the key was above the high watermark
    IN_FETCH_SESSION = "in-fetch-session"  # the same fetch was fenced outside a session
    AWAITING_SYNC = "awaiting-sync"  # the group's leader sends heartbeats, but no SyncGroup
    REPLICA_WAS_ABSENT = "replica-was-absent"  # during compaction, and another replica has the right records
    OUTLIVED_TOMBSTONE = "outlived-tombstone"  # the replica has the value, but no longer its tombstone
    VALUE_REMOVED = "value-removed"  # the replica no longer has a value that was neither overwritten nor deleted
    END_IN_COMPACTED_EPOCH = "end-in-compacted-epoch"  # the returned offset lies among the removed records of the next epoch
    DELETED_RECORD_COUNTED = "deleted-record-counted"  # a lookup by time would have matched a record below the log start offset
    CREDENTIAL_LOST = "credential-lost"  # and one of the same SCRAM mechanism has been deleted
    SETTING_INHERITED = "setting-inherited"  # a deleted topic of the same name had that value, and its successor has none
    START_REGRESSED = "start-regressed"  # the log start offset is below one that DeleteRecords has acknowledged
    DIVERGED_BELOW_START = "diverged-below-start"  # the replica had uncommitted records up to its successor's log start offset
    RECORD_REPLACED = "record-replaced"  # clients have seen two records at the offset
    MARKER_REPEATED = "marker-repeated"  # with transaction version 1, and it has ended every affected record
    EARLIER_BATCH_REJECTED = "earlier-batch-rejected"  # after a broker failure, although the retry of the last batch was recognized


@dataclass(frozen=True)
class Finding:
    """Partitions are written as `topic/number`, and times are monotonic nanoseconds."""

    property: str
    text: str
    since: int = 0
    t: int = 0
    situation: str = ""  # empty in the workload's history
    circumstance: str = Circumstance.NONE
    offsets: dict[str, list[int]] = field(default_factory=dict)  # by affected partition; the list is empty if no offset is known
    responders: list[int] = field(default_factory=list)  # the brokers that have accepted writes or fetches of that partition
    producer_ids: list[int] = field(default_factory=list)  # of the affected records
    staged_by: list[str] = field(default_factory=list)  # the transactional ids of the affected offset commits
    transactions: Sequence[Span] = ()  # of the history, whose missing marker could have caused it; not stored
    prefix: str = ""  # of the topics, groups and transactional ids that were in use
    steps: list[str] = field(default_factory=list)
    step_times: list[int] = field(default_factory=list)
    needs: list[str] = field(default_factory=list)  # the choices without which it did not recur, such as `with gzip compression`
    unix_s: float = 0
    log_sizes: dict[str, int] = field(default_factory=dict)  # in bytes, by broker; what it logged later explains nothing
    recorded_defect: str = ""  # version 0.3.0 stored its match in place of the facts

    @classmethod
    def of_row(cls, row: Mapping[str, Any]) -> Self:
        """Raises TypeError if a field has another type."""
        given = {one.name: row[one.name] for one in dataclasses.fields(cls) if one.name in row and one.name != "transactions"}
        found = cls(**given | ({} if "circumstance" in row else {"recorded_defect": row["defect"]}))
        typed = (
            (str, [found.circumstance, found.prefix, found.recorded_defect, *found.staged_by, *found.steps, *found.needs]),
            (int, [*found.responders, *found.producer_ids, *found.step_times, *dict.values(found.log_sizes)]),
            (int, [*itertools.chain(*dict.values(found.offsets))]),
            ((int, float), [found.unix_s]),
        )
        if not all(isinstance(value, kind) for kind, values in typed for value in values):
            raise TypeError("a field of the violation has a wrong type")
        return found

    def as_row(self) -> dict[str, Any]:
        return {name: value for name, value in dataclasses.asdict(self).items() if name not in ("recorded_defect", "transactions")}

    def description(self) -> str:
        return f"{self.text}, only {' and '.join(self.needs)}" if self.needs else self.text

    def name(self) -> str:
        """Violations with one name count as one finding, unless a known defect explains some of them."""
        name = f"{self.property}.{self.situation}" if self.situation else self.property
        return "unsafe-commit" if name in UNSAFE_COMMIT else name

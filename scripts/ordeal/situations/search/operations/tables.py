"""Producers of a compacted partition. Compaction may remove anything but the last committed value of each key."""

import contextlib
import random
from collections.abc import Mapping
from typing import ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka.client import Partition
from ordeal.kafka.differences import ABSENT
from ordeal.kafka.versions import shown
from ordeal.situations import choices
from ordeal.situations.clients.logs import ABORT_MARKER, COMMIT_MARKER, COMPACTED, FOLLOWER_FETCH
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.operations.base import CLEANER_PASS_S, COMPACTION
from ordeal.situations.search.operations.logs import OF_LOGS, Writer
from ordeal.situations.search.operations.tracked_log import Contents, TrackedLog, summary
from ordeal.situations.search.operations.transactions import TransactionClients
from ordeal.situations.search.run import Difference, View

KEYS = ("a", "A", "", "a" * 200, ABORT_MARKER, COMMIT_MARKER)  # a cleaner can confuse these with each other, with none or with markers
KEYS_USED = 4
HOUR_MS, DAY_MS = 3_600_000, 86_400_000  # the timestamps of the records are between these two ages
HELD = {"min.compaction.lag.ms": DAY_MS}  # so that only a disturbance compacts
PASSES = 2  # the first one leaves tombstones and markers
RETAINED_TOMBSTONES_SHARE = 0.25  # of the tables; in the others, compaction may remove tombstones at once


class TableClients(TransactionClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "write": 8, "write_plain": 3, "write_in_transaction": 5, "end": 6, "retry": 1.5, "skip_sequence": 0.5, "bump_epoch": 0.5,
        "write_in_old_epoch": 0.5, "read": 2, "look_up_ends": 0.5, "look_up_epoch": 1, "describe_producers": 0.5,
    }  # fmt: skip
    CHECKS = ("read", "retry", "look_up_epoch", "describe_producers", "skip_sequence", "end", "read")
    DISTURBANCES = (*OF_LOGS, COMPACTION)
    SETTINGS: ClassVar[Mapping[str, object]] = {key: value for key, value in COMPACTED.items() if key != "segment.ms"} | HELD
    IS_COMPACTED = True
    TOMBSTONES = 9
    RETRIED_BATCHES = 1  # compaction retains only the last batch of a producer

    def create_partitions(self) -> list[Partition]:
        self._keys, self._retains_tombstones = self.style.sample(KEYS, KEYS_USED), self.style.random() < RETAINED_TOMBSTONES_SHARE
        return self.run.topic(1, {**self.SETTINGS, **({"delete.retention.ms": HOUR_MS} if self._retains_tombstones else {})})

    def new_key(self, number: int, chance: random.Random) -> str:
        return chance.choice(self._keys)

    def any_writer(self, chance: random.Random) -> Writer | None:
        idempotent = [writer for name, writer in self.writers.items() if name not in self.transactional]
        return chance.choice(idempotent) if idempotent else None

    def compact(self) -> None:
        (log,) = self.logs
        self.run.configure_topic(log.at, {"segment.ms": COMPACTED["segment.ms"], "min.compaction.lag.ms": 0})
        for _ in range(PASSES):
            if self.consumable(log) == len(log.offsets):
                log.compact()
            else:  # nothing shows the progress before an open transaction
                log.fill()
                self.run.pause(CLEANER_PASS_S)
        self.run.configure_topic(log.at, {"segment.ms": choices.value_of(self.run.shape, "segment.ms"), **HELD})

    def compare_records(self, log: TrackedLog, first: int, isolation: int) -> None:
        def table(contents: Contents) -> View:
            ends, records = contents
            last = {record["Key"]: (offset, record) for offset, record in sorted(records.items())}
            present = {key: pair for key, pair in last.items() if pair[1]["Value"] is not None or self._retains_tombstones}
            return {f"key {shown(key)}": f"{summary(record)}, record {log.position(at)}" for key, (at, record) in present.items()} | ends

        def view(node: int | None = None) -> View:
            return table(log.records(first, isolation=1, node=node))

        predicted = table(log.predicted(first, 1, self.consumable(log)))
        try:
            self.run.compare("Fetch", f"read the table in {log.at} from record {first}", view, predicted=predicted)
        except Difference as difference:
            if difference.field.removeprefix("key ") in (ABORT_MARKER, COMMIT_MARKER):
                difference.what += ", where a key equals that of a transaction marker"
            if self.has_failed() and self.run.cluster.version("Fetch") >= FOLLOWER_FETCH:
                with self.run.uncompared(), contextlib.suppress(NotReached):  # the difference is reported in any case
                    roles = self.run.cluster.roles(log.at)
                    others = (view(node) for node in roles.isr if node != roles.leader)
                    if any(other.get(difference.field, ABSENT) == difference.expected for other in others):
                        difference.circumstance = Circumstance.REPLICA_WAS_ABSENT
            raise

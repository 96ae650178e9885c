"""The consumer of a share group."""

import itertools
import random
from collections import Counter
from collections.abc import Collection, Mapping
from typing import ClassVar

from ordeal.kafka import codec, primitives, versions
from ordeal.kafka.admin import COORDINATOR_TOPICS
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.kafka.routing import GROUP_KEY, SHARE_STATE_KEY, Coordinator
from ordeal.situations.clients.shares import ACCEPT, DELIVERY_LIMIT, REJECT, RELEASE, VERBS
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.replies import Reply
from ordeal.situations.search.operations.base import COMPACTION, RELOAD
from ordeal.situations.search.operations.logs import OF_LOGS
from ordeal.situations.search.operations.tracked_log import TrackedLog
from ordeal.situations.search.operations.transactions import TransactionClients
from ordeal.situations.search.run import Run, View

OPEN, CLOSE = 0, -1  # as epochs of a share session
GAP = 0  # acknowledges an offset without a record
RECORDS_MAX = 500  # more than a case writes
RANGES_SHARE = 0.6  # of the acknowledgements; the others have one batch per offset
SETTING_SHARE = 0.5  # per setting of the group


def need_share_groups(cluster: Cluster) -> None:
    cluster.need("ShareFetch")
    cluster.need("AlterShareGroupOffsets")
    if not cluster.features.get("share.version"):
        raise Unsupported("share groups are not enabled")


class ShareSession:
    """It acknowledges all that it has acquired, because a failover ends any lock."""

    def __init__(self, run: Run, log: TrackedLog):
        self._run, self._log, self._epoch = run, log, OPEN
        self._identity = {"GroupId": run.name, "MemberId": primitives.of_id(run.random.randbytes(16))}
        self._counts: dict[int, int] = {}  # of deliveries, by acquired offset

    def _call(self, api: str, what: str, acknowledgements: list[codec.Values], **fields: object) -> Reply:
        at = self._log.at
        partitions = [{"PartitionIndex": at.number, "AcknowledgementBatches": acknowledgements}]
        topics = [{"TopicId": self._run.cluster.topic_ids[at.topic], "Partitions": partitions}]
        reply = self._run.call(at, api, {**self._identity, "ShareSessionEpoch": self._epoch, "Topics": topics, **fields}, what, attempts=1)
        self._epoch = OPEN if reply.body["ErrorCode"] else self._epoch + 1
        return reply

    def _fetch(self, limit: int) -> bool:
        reply = self._call("ShareFetch", "fetch", [], MaxWaitMs=50, MinBytes=1, MaxRecords=limit, BatchSize=limit)
        if reply.error:
            self._run.lines.pop()
            if self._counts or reply.error == Error.NETWORK_EXCEPTION:
                raise NotReached("a share fetch failed while records may have been locked")
            return False
        rows = [row for topic in reply.body["Responses"] for partition in topic["Partitions"] for row in partition["AcquiredRecords"]]
        for row in rows:
            self._counts.update(dict.fromkeys(range(row["FirstOffset"], row["LastOffset"] + 1), row["DeliveryCount"]))
        if rows:
            self._run.note(f"the consumer has acquired {versions.shown(rows)}")
        elif self._epoch > OPEN + 1:
            self._run.lines.pop()
        return True

    def acquire(self, due: Mapping[int, int], optional: Collection[int], chance: random.Random) -> None:
        """`due` has the delivery counts of the available records, by their numbers. The `optional` records may be delivered too."""
        log, limit = self._log, chance.choice((2, RECORDS_MAX, RECORDS_MAX))

        def named(counts: Mapping[int, int]) -> View:
            return {f"the delivery count of record {number}": count for number, count in counts.items() if number not in optional}

        def deliveries() -> View:
            self._run.soon(
                lambda: self._fetch(limit) and all(log.offsets[one] in self._counts for one in due), progress=self._counts.__len__
            )
            if self._epoch == OPEN:
                raise NotReached("no share fetch succeeded in time")
            return named({number: self._counts[offset] for number, offset in enumerate(log.offsets) if offset in self._counts})

        self._run.compare("ShareFetch", f"acquire the available records of {log.at}", deliveries, waits=0, predicted=named(due))

    def close(self, kinds: Mapping[int, int], chance: random.Random) -> None:
        """Acknowledges the records with these numbers, and accepts the others."""
        numbers = {offset: number for number, offset in enumerate(self._log.offsets)}
        by_offset = {at: kinds.get(numbers[at], ACCEPT) if at in numbers else GAP for at in sorted(self._counts)}
        rows: list[codec.Values] = []
        has_ranges = chance.random() < RANGES_SHARE
        for _, run in itertools.groupby(enumerate(by_offset), lambda pair: pair[1] - (pair[0] if has_ranges else 0)):
            offsets = [offset for _, offset in run]
            types = [by_offset[offset] for offset in offsets]
            rows.append(
                {"FirstOffset": offsets[0], "LastOffset": offsets[-1], "AcknowledgeTypes": types if len({*types}) > 1 else types[:1]}
            )
        what = "the consumer " + ", ".join([*(f"{VERBS[kind]} {at}" for at, kind in by_offset.items() if kind != GAP), "leaves"])
        self._epoch = CLOSE
        with self._run.uncompared(is_shown=True):
            reply = self._call("ShareAcknowledge", what, rows)
        if reply.error:  # the leader may have changed since the fetch
            raise NotReached(str(reply))


class ShareClients(TransactionClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "receive": 6, "write": 2, "write_plain": 1, "write_in_transaction": 2.5, "end": 2.5, "delete_records": 0.5, "reset": 0.7,
    }  # fmt: skip
    CHECKS = ("receive",)
    ONLY_ON_REFERENCE = ("reset",)  # Apache Kafka's leader keeps its state until the consumers' connections are closed
    DISTURBANCES = (*OF_LOGS, RELOAD, COMPACTION)

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        (self._log,) = self.logs
        self._coordinator = Coordinator(run.name, GROUP_KEY)
        self._deliveries: Counter[int] = Counter()  # by the number of the record
        self._settled: set[int] = set()
        self.await_leaders()
        self._start_at(0)
        has_own_topic = run.cluster.partitions(COORDINATOR_TOPICS[SHARE_STATE_KEY], refresh=False)  # Ordeal's broker uses the group's log
        key = f"{run.name}:{run.cluster.topic_ids[run.name]}:0"
        self.coordinators.append(Coordinator(key, SHARE_STATE_KEY) if has_own_topic else self._coordinator)

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        need_share_groups(cluster)

    def create_partitions(self) -> list[Partition]:
        wanted = {"isolation.level": "read_committed", "delivery.count.limit": "2"}
        settings = self.configure_group("share", {key: value for key, value in wanted.items() if self.style.random() < SETTING_SHARE})
        self._isolation, self._limit = int("isolation.level" in settings), int(settings.get("delivery.count.limit", DELIVERY_LIMIT))
        return self.run.topic(1, {})

    def _start_at(self, number: int) -> None:
        offset = self._log.offset_at(number)
        request = {"GroupId": self.run.name, "Topics": [{"TopicName": self._log.at.topic, "Partitions": [{"StartOffset": offset}]}]}
        with self.run.uncompared(is_shown=bool(self._log.offsets)):
            self.run.call(self._coordinator, "AlterShareGroupOffsets", request, f"start the share group at offset {offset}").ok()
        self._settled = set(range(number))
        self._deliveries.clear()

    def reset(self, chance: random.Random) -> None:
        self._start_at(chance.randint(self._log.deleted, self.consumable(self._log)))

    def receive(self, chance: random.Random) -> None:
        """It writes a batch first, so that whatever is delivered wrongly comes before the last record that is awaited."""
        self.write(chance)
        log, session = self._log, ShareSession(self.run, self._log)
        readable = map(log.offsets.index, log.predicted(log.deleted, self._isolation, self.consumable(log))[1])
        due = {number: self._deliveries[number] + 1 for number in readable if number not in self._settled}
        session.acquire(due, range(log.deleted), chance)  # a batch may remain in part
        kinds = {number: chance.choice((ACCEPT, ACCEPT, REJECT, RELEASE, RELEASE)) for number in due}
        session.close(kinds, chance)
        self._deliveries.update(due.keys())
        self._settled.update(number for number, kind in kinds.items() if kind != RELEASE or due[number] >= self._limit)

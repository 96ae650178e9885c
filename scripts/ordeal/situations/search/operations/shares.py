"""The consumer of a share group."""

import random
from collections.abc import Mapping
from typing import ClassVar

from ordeal.kafka import primitives
from ordeal.kafka.admin import COORDINATOR_TOPICS
from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.shares import ACCEPT, REJECT, RELEASE, VERBS
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import Coordinator, Reply
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.search.operations.base import OF_GROUP, OF_SHARE_STATE, RELOAD
from ordeal.situations.search.operations.logs import OF_LOGS, LogClients
from ordeal.situations.search.run import Run, View

OPEN, CLOSE = 0, -1  # as epochs of a share session
RECORDS_MAX = 500  # more than a case writes


class ShareClients(LogClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {"write": 2, "write_plain": 1, "receive": 4}
    CHECKS = ("receive",)
    DISTURBANCES = (*OF_LOGS, RELOAD)

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        (self._log,) = self.logs
        self._topic_id, self._session_epoch = run.cluster.topic_ids[self._log.at.topic], OPEN
        self._identity = {"GroupId": run.name, "MemberId": primitives.of_id(run.random.randbytes(16))}
        request = {"GroupId": run.name, "Topics": [{"TopicName": self._log.at.topic, "Partitions": [{"StartOffset": 0}]}]}
        self.await_leaders()
        run.call(group := Coordinator(run.name, OF_GROUP), "AlterShareGroupOffsets", request, "start the share group at offset 0").ok()
        has_own_topic = run.cluster.partitions(COORDINATOR_TOPICS[OF_SHARE_STATE], refresh=False)  # Ordeal's broker uses the group's log
        self.coordinators.append(Coordinator(f"{run.name}:{self._topic_id}:0", OF_SHARE_STATE) if has_own_topic else group)

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        cluster.need("ShareFetch")
        cluster.need("AlterShareGroupOffsets")
        if not cluster.features.get("share.version"):
            raise Unsupported("share groups are not enabled")

    def _call(self, api: str, what: str, acknowledgements: list[dict[str, object]], **fields: object) -> Reply:
        topics = [{"TopicId": self._topic_id, "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": acknowledgements}]}]
        request = {**self._identity, "ShareSessionEpoch": self._session_epoch, "Topics": topics, **fields}
        reply = self.run.call(self._log.at, api, request, what, attempts=1)
        self._session_epoch = OPEN if reply.body["ErrorCode"] else self._session_epoch + 1
        return reply

    def receive(self, chance: random.Random) -> None:
        """Writes a batch, and acquires the available records up to that. It acknowledges them all, because a failover ends any lock."""
        self.write(chance)
        counts: dict[int, int] = {}

        def has_last() -> bool:
            reply = self._call("ShareFetch", "fetch", [], MaxWaitMs=100, MinBytes=1, MaxRecords=RECORDS_MAX, BatchSize=RECORDS_MAX)
            if reply.error:
                self.run.lines.pop()
                if counts or reply.error == Error.NETWORK_EXCEPTION:
                    raise NotReached("a share fetch failed while records may have been locked")
                return False
            for row in (
                one for topic in reply.body["Responses"] for partition in topic["Partitions"] for one in partition["AcquiredRecords"]
            ):
                counts.update(dict.fromkeys(range(row["FirstOffset"], row["LastOffset"] + 1), row["DeliveryCount"]))
            return self._log.offsets[-1] in counts

        def deliveries() -> View:
            self.run.soon(has_last)
            return {f"delivery count of record {self._log.position(offset)}": count for offset, count in counts.items()}

        self.run.compare("ShareFetch", "acquire the available records", deliveries, is_read=False)
        if self._log.offsets[-1] not in counts:
            raise NotReached("the share consumer did not get the last record in time")
        self._acknowledge({offset: chance.choice((ACCEPT, ACCEPT, REJECT, RELEASE, RELEASE)) for offset in sorted(counts)})

    def _acknowledge(self, kinds: Mapping[int, int]) -> None:
        rows: list[dict[str, object]] = [{"FirstOffset": at, "LastOffset": at, "AcknowledgeTypes": [kind]} for at, kind in kinds.items()]
        what = "the consumer " + ", ".join(f"{VERBS[kind]} {at}" for at, kind in kinds.items())
        self._session_epoch = CLOSE
        with self.run.uncompared(is_shown=True):
            reply = self._call("ShareAcknowledge", what, rows)
        self._session_epoch = OPEN
        if reply.error:  # the leader may have changed since the fetch
            raise NotReached(str(reply))

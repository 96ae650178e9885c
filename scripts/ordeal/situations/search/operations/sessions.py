"""A read_committed consumer with an incremental fetch session at each leader (KIP-227)."""

import bisect
import random
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from typing import ClassVar

from ordeal.kafka import codec
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import RETRIABLE, Error
from ordeal.situations import disturbances
from ordeal.situations.clients.logs import Batch
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import require
from ordeal.situations.search.operations.logs import DELETION
from ordeal.situations.search.operations.tracked_log import TrackedLog, end_of, records_in
from ordeal.situations.search.operations.transactions import TransactionClients
from ordeal.situations.search.run import Difference, Run, View

RESPONSE_LIMITS = (1, 1, 300, 1 << 20)  # in bytes
BACKLOG = 5  # batches, which are more than the partitions
SESSION_ERRORS = (Error.FETCH_SESSION_ID_NOT_FOUND, Error.INVALID_FETCH_SESSION_EPOCH)


class Session:
    """A request has only the partitions whose position has changed, and a response only those with news."""

    def __init__(self, run: Run, node: int):
        self._run, self._node = run, node
        self._id = self._epoch = 0
        self._version: int | None = None
        self._sent: dict[TrackedLog, int] = {}

    @property
    def is_incremental(self) -> bool:
        return self._epoch > 0

    def fetch(self, positions: Mapping[TrackedLog, int], max_bytes: int) -> dict[int, codec.Values] | None:
        """Returns the responses by the numbers of their partitions, or None if the session has ended."""
        topic = self._run.name
        changed = {log: offset for log, offset in positions.items() if self._sent.get(log) != offset}
        rows = [
            {"Partition": log.at.number, "FetchOffset": offset, "PartitionMaxBytes": log.fetch_limit} for log, offset in changed.items()
        ]
        forgotten = [log.at.number for log in self._sent if log not in positions]
        request = {
            "MaxBytes": max_bytes,
            "IsolationLevel": 1,
            "SessionId": self._id,
            "SessionEpoch": self._epoch,
            "Topics": [{"Topic": topic, "Partitions": rows}] if rows else [],
            "ForgottenTopicsData": [{"Topic": topic, "Partitions": forgotten}] if forgotten else [],
        }
        self._version = self._version or self._run.version_for("Fetch", request)
        reply = self._run.call(self._node, "Fetch", request, "fetch in a session", self._version, attempts=1)
        if reply.error in SESSION_ERRORS or reply.error in RETRIABLE:
            self._id, self._epoch, self._sent = 0, 0, {}
            return None
        self._id = reply.ok()["SessionId"] or self._id
        self._epoch, self._sent = (self._epoch + 1, dict(positions)) if self._id else (0, {})  # the broker may decline a session
        return {row["PartitionIndex"]: row for response in reply.body["Responses"] for row in response["Partitions"]}


class SessionClients(TransactionClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "poll": 6, "write_plain": 4, "write_backlog": 3, "write_in_transaction": 3, "end": 3, "seek": 2, "pause": 1.5,
        "consume": 0.3, "delete_records": 0.7,
    }  # fmt: skip
    CHECKS = ("poll",)
    DISTURBANCES = (disturbances.ELECTION, disturbances.RETURN, disturbances.ROLL, DELETION)
    PARTITIONS = 3

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self._sessions = {node: Session(run, node) for node in run.cluster.nodes}
        self._positions = dict.fromkeys(self.logs, 0)  # as offsets
        self._latest: dict[TrackedLog, codec.Values] = {}  # the responses
        self._paused: set[TrackedLog] = set()

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        super().need(cluster)
        cluster.need("Fetch", 7)

    def create_partitions(self) -> list[Partition]:
        """One broker leads them all."""
        nodes = self.run.random.sample(self.run.cluster.nodes, len(self.run.cluster.nodes))
        self.run.create_topic([nodes[: disturbances.REPLICAS]] * self.PARTITIONS, {})
        return [Partition(self.run.name, number) for number in range(self.PARTITIONS)]

    def write_backlog(self, chance: random.Random) -> None:
        log = chance.choice(self.logs)
        for _ in range(BACKLOG):
            self.send(log, self.new_batch(chance, log), None)

    def seek(self, chance: random.Random) -> None:
        log = chance.choice(self.logs)
        self._positions[log] = log.offset_at(chance.choice((log.consumed, chance.randint(log.consumed, len(log.offsets)))))

    def pause(self, chance: random.Random) -> None:
        """It resumes a partition that is paused."""
        self._paused ^= {chance.choice(self.logs)}

    def poll(self, chance: random.Random) -> None:
        """Fetches until no position advances."""
        active, max_bytes = [log for log in self.logs if log not in self._paused], chance.choice(RESPONSE_LIMITS)
        received: dict[TrackedLog, dict[int, Batch]] = {log: {} for log in active}
        predicted: View = {}
        for log in active:
            self._positions[log] = max(self._positions[log], log.offset_at(log.consumed))
            first = bisect.bisect_left(log.offsets, self._positions[log])
            predicted[f"partition {log.at.number}"] = [log.view_of(log.predicted(first, 1, self.consumable(log)))]

        def view() -> View:
            by_leader = defaultdict(list)
            for log in active:
                by_leader[self.run.cluster.roles(log.at).leader].append(log)
            for node in by_leader.keys() & self._sessions.keys():
                self._drain(self._sessions[node], by_leader[node], max_bytes, received)
            ends = {log: log.ends_in(self._latest[log]) if log in self._latest else {} for log in active}
            return {f"partition {log.at.number}": [log.view_of((ends[log], received[log]))] for log in active}

        try:
            self.run.compare("Fetch", "poll in a fetch session", view, predicted=predicted)
        except Difference as difference:
            self.run.focus_on(next(log.at for log in active if difference.field.startswith(f"partition {log.at.number}")))
            raise

    def _drain(self, session: Session, logs: Sequence[TrackedLog], max_bytes: int, received: dict[TrackedLog, dict[int, Batch]]) -> None:
        passed_over: Counter[TrackedLog] = Counter()
        while True:
            was_incremental, before = session.is_incremental, {log: self._positions[log] for log in logs}
            if (responses := session.fetch(before, max_bytes)) is None:
                return
            for log in (one for one in logs if one.at.number in responses):
                self._latest[log] = fetched = responses[log.at.number]
                received[log] |= records_in(fetched, before[log])
                self._positions[log] = max(before[log], end_of(fetched))
            waiting = [log for log in logs if self._positions[log] == before[log]]
            if len(waiting) == len(logs):
                return
            due = [
                log for log in waiting if was_incremental and log in self._latest and before[log] < self._latest[log]["LastStableOffset"]
            ]
            passed_over = Counter({log: passed_over[log] + 1 for log in due})
            for log, count in passed_over.items():
                text = f"{log.at} has records, but other partitions of its fetch session have filled {count} responses in a row"
                # A session moves a partition that it has served to the end of its order (KIP-227), so each is due within one turn.
                require(count <= len(logs), "starved-partition", text)

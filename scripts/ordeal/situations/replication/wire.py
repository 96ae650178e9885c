"""Checks the replication of one partition by the fetches that the proxy records (docs/internals/nemesis.md, `fetches.tap`).

The proxy records a message before it forwards it. If a client has seen an effect, every message that caused it is therefore in the file.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal.situations.episode import TOPIC_PREFIX
from ordeal.situations.outcomes import Violation, require
from ordeal.situations.replication.model import PartitionModel

TOPIC = f"{TOPIC_PREFIX}replication"  # that of a listed round also has its number
COMMITS_KEPT = 200
Row = Mapping[str, Any]


def file_of(run: Path, topic: str) -> Path:
    return run / "fetches.jsonl" if topic == TOPIC else run / "fetches" / f"{topic.rpartition('.')[2]}.jsonl"


@dataclass
class Replica:
    """What a replica has claimed to have."""

    served: int = 0  # the highest offset that it has treated as committed when it led
    fetched: int = 0
    epoch: int = -1  # the highest in its fetches
    epoch_since_ns: int = 0
    ends: Counter[int] = field(default_factory=Counter)  # in that epoch: the highest fetch offset, by the epoch of the last record
    committed: int = 0  # a leader has confirmed that its log has the committed records below this offset
    confirmed_in: tuple[int, int] = (0, 0)  # that leader's epoch, and the connection


class WireModel:
    def __init__(self, model: PartitionModel, reassigned: bool):
        self._model = model
        self.wiped: set[int] = set()  # the brokers that have lost their disk
        self._reassigned = reassigned
        self._replicas: dict[int, Replica] = defaultdict(Replica)
        self._commits: deque[tuple[int, int]] = deque([(0, 0)], COMMITS_KEPT)  # rising end offsets, and when each was seen

    def may_lose_log(self, node: int) -> bool:
        return self._reassigned or node in self.wiped

    def on_fetch(self, follower: int, row: Row) -> None:
        replica, epoch, offset = self._replicas[follower], row["epoch"], row["offset"]
        # A fetch on another connection may have been delayed, unless it has a later epoch.
        is_later = epoch > replica.confirmed_in[0] or row["connection"] == replica.confirmed_in[1]
        if is_later and not self.may_lose_log(follower):
            text = f"n{follower} had the committed records of {self._model.at} below offset {replica.committed}"
            text += f", and then fetched from offset {offset}"
            require(offset >= replica.committed, "committed-truncation", text, offset=replica.committed - 1)
        if epoch > replica.epoch:
            replica.epoch, replica.epoch_since_ns, replica.ends = epoch, row["t"], Counter()
        if epoch == replica.epoch:
            replica.ends[row["last_epoch"]] = max(replica.ends[row["last_epoch"]], offset)
        replica.fetched = max(replica.fetched, offset)

    def on_response(self, follower: int, leader: int, row: Row) -> None:
        replica, epoch = self._replicas[follower], row["epoch"]
        self._on_committed(leader, row["high_watermark"], row["t"])
        text = f"n{leader} served records of leader epoch {row['last_epoch']} to n{follower}, which fetched {self._model.at} in epoch"
        require(not row["last_epoch"] > epoch >= 0, "unfenced-fetch", f"{text} {epoch}")
        if (committed := min(row["offset"], row["high_watermark"])) > replica.committed:
            replica.committed, replica.confirmed_in = committed, (epoch, row["connection"])

    def on_acknowledged(self, leader: int, offset: int, time_ns: int) -> None:
        """The partition's minimum ISR must be 2."""
        is_copied = any(max(replica.fetched, replica.served) > offset for node, replica in self._replicas.items() if node != leader)
        text = f"n{leader} acknowledged offset {offset} of {self._model.at} with acks=all before any follower had fetched past it"
        require(is_copied, "early-acknowledgement", text)
        self._on_committed(leader, offset + 1, time_ns)

    def _on_committed(self, leader: int, end: int, time_ns: int) -> None:
        self._replicas[leader].served = max(self._replicas[leader].served, end)
        if end > self._commits[-1][0]:
            self._commits.append((end, time_ns))

    def incomplete(self, followers: Iterable[int], since_ns: int) -> Violation | None:
        """Looks for a follower that cannot have been in sync at any time since then."""
        end = next((end for end, time_ns in reversed(self._commits) if time_ns < since_ns), 0)
        for node in followers:
            if not self.has_copied(node, end, since_ns):
                text = f"offset {end - 1} of {self._model.at} was committed, and n{node} is in the ISR without having fetched that record"
                return Violation("incomplete-isr", text, offset=end - 1)
        return None

    def has_copied(self, node: int, end: int, since_ns: int) -> bool:
        """Whether the replica may have had the committed records below `end` at some time since then."""
        replica = self._replicas[node]
        has_record = any(not self._model.lacks(end - 1, offset, epoch) for epoch, offset in replica.ends.items())
        return has_record or replica.served >= end or (replica.epoch_since_ns >= since_ns and replica.fetched >= end)

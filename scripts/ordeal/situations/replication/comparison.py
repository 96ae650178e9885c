"""The last check of a walk: every in-sync replica is read, and compared with the others and with all acknowledgements."""

import math
from collections import defaultdict
from collections.abc import Sequence

from ordeal.situations.clients.logs import FOLLOWER_FETCH
from ordeal.situations.outcomes import NotReached, Violation
from ordeal.situations.replication.checks import Batch
from ordeal.situations.replication.walk import CONSUMER, DEBUGGING_REPLICA, Subject, Walk

SECOND_WRITE_S = 2  # a follower normally learns the high watermark with its next fetch


class Comparison:
    """Nothing else may use the walk meanwhile. Partitions with a violation take part, but are not waited for."""

    def __init__(self, walk: Walk):
        self._walk, self._cluster = walk, walk.episode.cluster
        self._replica_id = CONSUMER if self._cluster.version("Fetch") >= FOLLOWER_FETCH or self._cluster.is_foreign else DEBUGGING_REPLICA
        self._logs: dict[Subject, dict[int, list[Batch]]] = {}  # of the partitions that have their last record, by replica
        self._second_write_at = math.inf

    def run(self) -> None:
        walk, episode = self._walk, self._walk.episode
        if walk.under_replicated():
            self._compare()  # the others need not wait for a replica that may never return
            stalled = Violation("stalled", f"a replica of {episode.name} does not rejoin its ISR although the cluster is healthy")
            episode.until(lambda: not walk.under_replicated(), stalled)
        self._compare()
        walk.record_coverage()
        walk.record_elr_coverage()

    def _compare(self) -> None:
        episode = self._walk.episode
        self._logs = {subject: defaultdict(list) for subject in self._walk.write_to_each()}
        self._second_write_at = self._cluster.pace.now() + SECOND_WRITE_S * self._cluster.time_scale
        try:
            while not self._is_read():
                episode.until(self._advance, NotReached("an in-sync replica could not be read to its end"))
            self._read()
        finally:
            for subject, logs in self._logs.items():
                self._walk.observe(subject, "replicas", list(logs.items()))
                for node, batches in logs.items():
                    self._walk.observe(subject, "delivered", node, 0, batches)

    def _advance(self) -> bool:
        """A leader sends a high watermark only when it changes, and a follower of Kafka may miss it while its log changes directory."""
        if self._read() or self._is_read():
            return True
        if self._cluster.pace.now() > self._second_write_at:
            self._second_write_at = math.inf  # a replica that always lags must not prolong the comparison
            self._walk.write_to_each()
        return False

    def _unread(self, node: int) -> dict[Subject, int]:
        ends = {one: _end_of(logs[node]) for one, logs in self._logs.items() if node in self._readable(one)}
        return {one: end for one, end in ends.items() if end < one.model.end}

    def _readable(self, subject: Subject) -> Sequence[int]:
        """The protocol does not require that followers serve consumers."""
        roles = subject.model.roles
        return [roles.leader] if self._cluster.is_foreign else roles.isr

    def _is_read(self) -> bool:
        return all(subject.violated for node in self._cluster.nodes for subject in self._unread(node))

    def _read(self) -> bool:
        """Returns whether it has made progress."""
        self._walk.refresh()
        has_advanced = False
        for node in self._cluster.nodes:
            for subject, batches in self._walk.fetch(node, ends := self._unread(node), self._replica_id).items():
                self._logs[subject][node] += batches
                has_advanced |= _end_of(batches) > ends[subject]
        return has_advanced


def _end_of(batches: list[Batch]) -> int:
    return max((end for _, end, _, _ in batches), default=0)

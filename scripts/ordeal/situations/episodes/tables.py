"""A compacted partition, with the writes that an episode has made to it."""

import contextlib
from collections.abc import Callable, Mapping

from ordeal.defects.finding import Circumstance
from ordeal.situations.clients.logs import FOLLOWER_FETCH, Log, Record
from ordeal.situations.clients.producers import Producer, Transactional
from ordeal.situations.episode import Episode
from ordeal.situations.episodes.table_rules import Scan, Write, diagnose, wrong_keys
from ordeal.situations.outcomes import NotReached, Violation

READS = 3  # a read that takes longer than delete.retention.ms may miss a tombstone or a marker


class Table:
    def __init__(self, episode: Episode, log: Log):
        self.writes: list[Write] = []
        self._cluster, self._log = episode.cluster, log

    def write(self, producer: Producer, entries: Mapping[str, str | None]) -> None:
        self.writes += self._send(producer, entries)

    def write_transaction(self, producer: Transactional, entries: Mapping[str, str | None], commit: bool) -> None:
        sent = self._send(producer, entries)
        producer.end(commit).ok()
        self.writes += [write._replace(is_aborted=not commit) for write in sent]

    def _send(self, producer: Producer, entries: Mapping[str, str | None]) -> list[Write]:
        """The offsets only explain a wrong table. They never decide whether it is wrong."""
        records = producer.write(self._log, producer.batch(self._log, entries))["Records"]
        first = self._log.end - len(records)
        return [Write(Record(offset, one["Key"], one["Value"]), producer.id) for offset, one in enumerate(records, first)]

    def expect(self, was_absent: Callable[[], bool] = lambda: False) -> None:
        """Requires that a consumer gets the last committed value of each key. `was_absent` is whether a replica may have been away."""
        try:
            scan = self._wrong_scan()
        except Violation as violation:
            if was_absent() and self._correct_followers():
                violation.circumstance = Circumstance.REPLICA_WAS_ABSENT
            raise
        if scan is None:
            return
        has_missed = was_absent()
        correct = self._correct_followers()
        rule, offset, text = diagnose(scan, self.writes, correct)
        with contextlib.suppress(Violation, NotReached):  # a finding has the partition and the steps of the last requests
            self._log.fetch(offset, 1)
        circumstance = Circumstance.REPLICA_WAS_ABSENT if has_missed and correct else Circumstance.NONE
        raise Violation(rule, f"in the compacted partition {self._log.at}, {text}", circumstance, offset)

    def _wrong_scan(self) -> Scan | None:
        """Returns the last of several reads if each of them has a wrong key."""
        for _ in range(READS):
            scan = Scan(self._log.scan())
            if not wrong_keys(scan, self.writes):
                return None
        return scan

    def _correct_followers(self) -> dict[int, Scan]:
        """Returns those that can be read to their end and have the right table, by broker."""
        if self._cluster.version("Fetch") < FOLLOWER_FETCH:
            return {}
        roles, found = self._cluster.roles(self._log.at), {}
        for node in (node for node in roles.replicas if node != roles.leader):
            with contextlib.suppress(Violation, NotReached):  # the caller is explaining a violation that it will report
                scan = Scan(self._log.scan(node=node))
                if not wrong_keys(scan, self.writes):
                    found[node] = scan
        return found

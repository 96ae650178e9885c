"""Transactional producers and their zombies."""

import functools
import random
from collections.abc import Mapping, Sequence
from typing import ClassVar

from ordeal.situations.clients.groups import Group
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.episode import Coordinator
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.operations.base import OF_TRANSACTION, RELOAD, fetch_offsets, offset_fields
from ordeal.situations.search.operations.logs import DELETION, OF_LOGS, LogClients, TrackedLog, Writer
from ordeal.situations.search.run import Run

TIMEOUTS_MS = (400_000, 600_000)  # longer than any run, and below Kafka's default limit


class TransactionalWriter(Writer):
    producer: Transactional

    def __init__(self, producer: Transactional):
        super().__init__(producer)
        self.is_open = False
        self.fenced: Transactional | None = None  # in an epoch before the latest InitProducerId
        self.ended: tuple[Transactional, bool, list[TrackedLog]] | None = None  # just before its last EndTxn, if it can be repeated


class TransactionClients(LogClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "write_in_transaction": 10, "stage_offsets": 3, "end": 6, "repeat_end": 2, "write_after_end": 1, "replace": 1.5, "bump": 1,
        "act_as_zombie": 2, "retry": 1, "skip_sequence": 0.5, "write_plain": 1, "commit_offsets": 1, "fetch_offsets": 2, "read": 3,
        "describe_transactions": 2, "describe_producers": 1, "look_up_ends": 1, "consume": 0.7, "delete_records": 0.5,
    }  # fmt: skip
    CHECKS: ClassVar[Sequence[str]] = (
        "describe_transactions", "read", "fetch_offsets", "repeat_end", "act_as_zombie", "describe_producers", "retry", "end", "read",
    )  # fmt: skip
    DISTURBANCES: ClassVar[Sequence[str]] = (*OF_LOGS, DELETION, RELOAD)
    PARTITIONS = 2

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.transactional: dict[str, TransactionalWriter] = {}

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        super().need(cluster)
        cluster.need("DescribeTransactions")

    @functools.cached_property
    def group(self) -> Group:
        return self.new_group()

    def close(self) -> None:
        """An open transaction would hold back the readers and the compaction of its offsets partition."""
        for coordinator in (one for one in self.coordinators if one.key_type == OF_TRANSACTION):
            request = {"TransactionalId": coordinator.key, "TransactionTimeoutMs": TIMEOUTS_MS[0]}
            self.run.call(coordinator, "InitProducerId", request, "abort the last transaction")

    def _initialize(self, name: str, chance: random.Random) -> TransactionalWriter:
        if (coordinator := Coordinator(f"{self.run.name}.{name}", OF_TRANSACTION)) not in self.coordinators:
            self.coordinators.append(coordinator)
        writer = TransactionalWriter(Transactional(self.run, name, chance.choice(TIMEOUTS_MS)))
        self.writers[name] = self.transactional[name] = writer
        return writer

    def _writer(self, chance: random.Random) -> TransactionalWriter:
        name = chance.choice("xxy")
        return self.transactional.get(name) or self._initialize(name, chance)

    def _existing(self, chance: random.Random) -> TransactionalWriter | None:
        return chance.choice(list(self.transactional.values())) if self.transactional else None

    def _begin(self, writer: TransactionalWriter) -> None:
        writer.is_open = True
        if self.run.transaction_version == 1:  # which cannot tell a late request from one of this transaction
            writer.ended = None

    def write_in_transaction(self, chance: random.Random) -> None:
        self._begin(writer := self._writer(chance))
        self.write_as(writer, chance)

    def stage_offsets(self, chance: random.Random) -> None:
        self._begin(writer := self._writer(chance))
        writer.producer.stage_fields(self.group, {"GroupId": self.group.coordinator.key, **offset_fields(self.group, chance)})

    def end(self, chance: random.Random) -> None:
        if writers := [one for one in self.transactional.values() if one.is_open]:
            self._end(chance.choice(writers), commit=chance.random() < 0.6)

    def _end(self, writer: TransactionalWriter, commit: bool) -> None:
        writer.ended = writer.producer.zombie(), commit, [log for log in self.logs if writer.sent[log]]
        writer.producer.end(commit).ok()
        writer.is_open = False
        writer.sent.clear()
        self._await_markers(writer)

    def _await_markers(self, writer: TransactionalWriter) -> None:
        def state() -> str:
            request = {"TransactionalIds": [writer.producer.coordinator.key]}
            described = self.run.call(writer.producer.coordinator, "DescribeTransactions", request, "describe the transaction")
            return str(only(described.ok(), "TransactionStates")["TransactionState"])

        def view() -> dict[str, bool]:
            with self.run.uncompared():
                return {"completion of the transaction": self.run.soon(lambda: not state().startswith("Prepare"))}

        if not all(self.run.compare("DescribeTransactions", "wait for the markers", view, is_read=False).values()):
            raise NotReached("a transaction did not complete in time")

    def repeat_end(self, chance: random.Random) -> None:
        if (writer := self._existing(chance)) and writer.ended:
            late, commit, _ = writer.ended
            late.zombie().end(commit if chance.random() < 0.6 else not commit)

    def write_after_end(self, chance: random.Random) -> None:
        if (writer := self._existing(chance)) and writer.ended and writer.ended[2]:
            late, log = writer.ended[0].zombie(), chance.choice(writer.ended[2])
            self.send(log, self.new_batch(chance, log, late), late)

    def replace(self, chance: random.Random) -> None:
        """Another instance takes the transactional id, which aborts an open transaction."""
        if self.transactional:
            old = self.transactional[name := chance.choice(sorted(self.transactional))]
            self._initialize(name, chance).fenced = old.producer.zombie()

    def bump(self, chance: random.Random) -> None:
        """The producer recovers from an error with a new epoch (KIP-360), and may lose the response."""
        if (writer := self._existing(chance)) and not writer.is_open:
            writer.fenced, writer.ended = writer.producer.zombie(), None
            writer.producer.reinitialize().ok()

    def act_as_zombie(self, chance: random.Random) -> None:
        if not (writer := self._existing(chance)) or not writer.fenced:
            return
        zombie, log = writer.fenced.zombie(), chance.choice(self.logs)
        match chance.randrange(3):
            case 0:
                self.send(log, self.new_batch(chance, log, zombie), zombie)
            case 1:
                zombie.stage(self.group, 1)
            case _:
                zombie.end(commit=True)

    def commit_offsets(self, chance: random.Random) -> None:
        self.group.call("OffsetCommit", "commit offsets", offset_fields(self.group, chance))

    def fetch_offsets(self, chance: random.Random) -> None:
        if "group" in vars(self):
            fetch_offsets(self.group, chance)
            self.group.fetch(stable=True, partition=chance.randrange(3), attempts=1)

    def describe_transactions(self, chance: random.Random) -> None:
        for writer in self.transactional.values():
            coordinator = writer.producer.coordinator
            self.run.call(coordinator, "DescribeTransactions", {"TransactionalIds": [coordinator.key]}, "describe the transaction")

    def consumable(self, log: TrackedLog) -> int:
        """No consumer gets past an open transaction."""
        opened = [one.sent[log][0][1] for one in self.transactional.values() if one.sent[log]]
        return min(opened, default=len(log.offsets))

    def retire(self, name: str) -> None:
        if (writer := self.transactional.pop(name, None)) and writer.is_open:
            self._end(writer, commit=False)
        super().retire(name)

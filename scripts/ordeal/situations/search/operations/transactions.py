"""Transactional producers and their zombies."""

import functools
import random
from collections.abc import Mapping, Sequence
from typing import ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.kafka.routing import TRANSACTION_KEY, Coordinator
from ordeal.situations.clients.groups import Group
from ordeal.situations.clients.logs import Log
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.disturbances import REPLICAS
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.operations.base import COMPACTION, RELOAD, delete_offset, fetch_offsets, offset_fields
from ordeal.situations.search.operations.logs import DELETION, OF_LOGS, RETENTION, LogClients, Writer
from ordeal.situations.search.operations.tracked_log import TrackedLog
from ordeal.situations.search.run import EVENTUAL_FACTOR, Difference, Run, View

TIMEOUTS_MS = (400_000, 600_000)  # longer than any run, and below Kafka's default limit
COMMIT_SHARE = 0.6  # most transactions leave records for the later reads
SAME_DECISION_SHARE = 0.6  # of the repeated EndTxn requests; the others contradict the first
ZOMBIE_OFFSET_SHARE = 0.5  # of the fenced producers, which then also try to commit an offset


class TransactionalWriter(Writer):
    producer: Transactional

    def __init__(self, producer: Transactional):
        super().__init__(producer)
        self.is_open = False
        self.ended: tuple[Transactional, bool, list[TrackedLog]] | None = None  # just before its last EndTxn, if it can be repeated


class TransactionClients(LogClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "write_in_transaction": 10, "stage_offsets": 3, "end": 6, "repeat_end": 2, "write_after_end": 1, "replace": 1.5, "bump": 1,
        "act_as_zombie": 2, "retry": 1, "skip_sequence": 0.5, "write_plain": 1, "commit_offsets": 1, "fetch_offsets": 2, "read": 3,
        "describe_transactions": 2, "describe_producers": 1, "look_up_ends": 1, "consume": 0.7, "delete_records": 0.5,
        "fence": 1.5, "abort_after_end": 2, "write_to_deleted_topic": 0.5, "list_transactions": 0.5, "delete_offsets": 0.7,
    }  # fmt: skip
    CHECKS: ClassVar[Sequence[str]] = (
        "describe_transactions", "read", "fetch_offsets", "repeat_end", "act_as_zombie", "describe_producers", "retry", "end", "read",
    )  # fmt: skip
    DISTURBANCES: ClassVar[Sequence[str]] = (*OF_LOGS, DELETION, RETENTION, RELOAD, COMPACTION)
    ONLY_ON_REFERENCE: ClassVar[Sequence[str]] = ("write_to_deleted_topic",)  # Apache Kafka logs its marker as it does in KAFKA-20734
    PARTITIONS = 2

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.transactional: dict[str, TransactionalWriter] = {}
        self._zombies: list[Transactional] = []  # in an epoch before the latest InitProducerId of their id
        self._deleted_topics = 0

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        super().need(cluster)
        cluster.need("DescribeTransactions")

    @functools.cached_property
    def group(self) -> Group:
        return self.new_group()

    def close(self) -> None:
        """An open transaction would hold back the readers and the compaction of its offsets partition."""
        for coordinator in (one for one in self.coordinators if one.key_type == TRANSACTION_KEY):
            request = {"TransactionalId": coordinator.key, "TransactionTimeoutMs": TIMEOUTS_MS[0]}
            self.run.call(coordinator, "InitProducerId", request, "abort the last transaction")
        super().close()

    def _initialize(self, name: str, chance: random.Random) -> TransactionalWriter:
        if (coordinator := Coordinator(f"{self.run.name}.{name}", TRANSACTION_KEY)) not in self.coordinators:
            self.coordinators.append(coordinator)
            with self.run.uncompared():
                self.await_leaders()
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
            self._end(chance.choice(writers), commit=chance.random() < COMMIT_SHARE)

    def _end(self, writer: TransactionalWriter, commit: bool) -> None:
        writer.ended = writer.producer.zombie(), commit, [log for log in self.logs if writer.sent[log]]
        writer.producer.end(commit).ok()
        self._settle(writer, commit)

    def _settle(self, writer: TransactionalWriter, is_committed: bool) -> None:
        for log, sent in writer.sent.items() if not is_committed else ():
            log.aborted.update(number for batch, first in sent for number in range(first, first + len(batch["Records"])))
        writer.is_open = False
        writer.sent.clear()
        self._await_markers(writer)

    def _await_markers(self, writer: TransactionalWriter) -> None:
        def state() -> str:
            request = {"TransactionalIds": [writer.producer.coordinator.key]}
            described = self.run.call(writer.producer.coordinator, "DescribeTransactions", request, "describe the transaction")
            return str(only(described.ok(), "TransactionStates")["TransactionState"])

        def view() -> View:
            return {"completion of the transaction": not state().startswith("Prepare")}

        self.run.compare("DescribeTransactions", "wait for the markers", view, EVENTUAL_FACTOR, {"completion of the transaction": True})

    def abort_after_end(self, chance: random.Random) -> None:
        """With version 2, a producer may abort a transaction without partitions while the markers of its last one are written."""
        if self.run.transaction_version == 2 and (writers := [one for one in self.transactional.values() if one.is_open]):
            writer, commit = chance.choice(writers), chance.random() < COMMIT_SHARE
            writer.producer.end(commit).ok()
            writer.producer.end(commit=False).ok()
            writer.ended = None
            self._settle(writer, commit)

    def repeat_end(self, chance: random.Random) -> None:
        if (writer := self._existing(chance)) and writer.ended:
            late, commit, _ = writer.ended
            late.zombie().end(commit if chance.random() < SAME_DECISION_SHARE else not commit)

    def write_after_end(self, chance: random.Random) -> None:
        if (writer := self._existing(chance)) and writer.ended and writer.ended[2]:
            late, log = writer.ended[0].zombie(), chance.choice(writer.ended[2])
            try:
                self.send_forbidden(log, late, chance)
            except Difference as difference:
                if not difference.found and self.run.transaction_version == 1:
                    difference.rule, difference.circumstance = "hanging-transaction", Circumstance.WRITE_AFTER_MARKER
                raise

    def replace(self, chance: random.Random) -> None:
        """Another instance takes the transactional id, which aborts an open transaction."""
        if self.transactional:
            old = self.transactional[name := chance.choice(sorted(self.transactional))]
            self._initialize(name, chance)
            self._zombies.append(old.producer.zombie())
            self._settle(old, is_committed=False)

    def fence(self, chance: random.Random) -> None:
        """Another instance sends one InitProducerId during a transaction, and does not retry it."""
        if not (names := [name for name, one in self.transactional.items() if one.is_open]):
            return
        del self.writers[name := chance.choice(names)]
        coordinator = (old := self.transactional.pop(name)).producer.coordinator
        request = {"TransactionalId": coordinator.key, "TransactionTimeoutMs": TIMEOUTS_MS[0]}
        self._await_markers(old)  # and for a coordinator that has loaded its state
        with self.run.uncompared(is_shown=True):
            reply = self.run.call(coordinator, "InitProducerId", request, f"another instance initializes {coordinator.key}", attempts=1)
        if reply.error not in (Error.NONE, Error.CONCURRENT_TRANSACTIONS):
            raise NotReached(str(reply))
        self._zombies.append(old.producer.zombie())
        self._settle(old, is_committed=False)
        self.act_as_zombie(chance)

    def bump(self, chance: random.Random) -> None:
        """The producer recovers from an error with a new epoch (KIP-360), and may lose the response."""
        if (writer := self._existing(chance)) and not writer.is_open:
            self._zombies.append(writer.producer.zombie())
            writer.ended = None
            writer.producer.reinitialize().ok()

    def act_as_zombie(self, chance: random.Random) -> None:
        if not self._zombies:
            return
        zombie = chance.choice([*self._zombies[-2:], self._zombies[-1]]).zombie()
        self.send_forbidden(chance.choice(self.logs), zombie.copy(), chance)
        if chance.random() < ZOMBIE_OFFSET_SHARE:
            self.expect_rejection("TxnOffsetCommit", zombie.stage(self.group, 1))
        self.expect_rejection("EndTxn", zombie.end(commit=True))

    def write_to_deleted_topic(self, chance: random.Random) -> None:
        """The transaction must complete without the marker of that partition."""
        self._deleted_topics += 1  # a name is used once: a producer would continue its sequence in the recreated topic
        run, name = self.run, f"{self.run.name}.deleted{self._deleted_topics}"
        self._begin(writer := self._writer(chance))
        with run.uncompared(is_shown=True):
            run.create_topic([run.cluster.nodes[:REPLICAS]], {}, name)
            writer.producer.write(Log(run, Partition(name, 0), is_empty=True))
        run.delete_topic(name)

    def list_transactions(self, chance: random.Random) -> None:
        for name, writer in self.transactional.items():
            self._expect_listing(name, writer, chance.choice(([], ["Ongoing"])))

    def _expect_listing(self, name: str, writer: TransactionalWriter, states: list[str]) -> None:
        def view() -> View:
            request = {"StateFilters": states, "ProducerIdFilters": [writer.producer.id]}
            listed = self.run.call(writer.producer.coordinator, "ListTransactions", request, f"list the transaction of {name}").ok()
            return {"ongoing": [row["TransactionState"] == "Ongoing" for row in listed["TransactionStates"]]}

        predicted = {"ongoing": [writer.is_open] if writer.is_open or not states else []}
        self.run.compare("ListTransactions", f"list the transaction of {name}", view, predicted=predicted)

    def delete_offsets(self, chance: random.Random) -> None:
        if "group" in vars(self):
            delete_offset(self.group, chance)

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

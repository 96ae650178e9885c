"""An idempotent and a transactional producer."""

import copy
from collections import Counter
from collections.abc import Mapping
from typing import Self

from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.kafka.routing import TRANSACTION_KEY, Coordinator
from ordeal.situations import choices
from ordeal.situations.clients.groups import Group, Member
from ordeal.situations.clients.logs import Batch, Log, batch_of
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import require
from ordeal.situations.replies import Reply

SEQUENCES = 2**31
VERSION_2 = {"Produce": 12, "EndTxn": 5, "TxnOffsetCommit": 5}  # the requests of KIP-890
ZOMBIE_ATTEMPTS = 12  # a broker need not ever give a stale request a final response


class Producer:
    def __init__(self, episode: Episode, coordinator: Coordinator | None = None, timeout_ms: int = 0):
        request = {"TransactionalId": coordinator and coordinator.key, "TransactionTimeoutMs": timeout_ms}
        response = episode.call(
            coordinator, "InitProducerId", request, f"initialize {coordinator.key if coordinator else 'a producer'}"
        ).ok()
        self.id, self.epoch = response["ProducerId"], response["ProducerEpoch"]
        # Producers that share an id would be deduplicated against each other. Only one transactional id gets the same id again.
        owner = coordinator or object()
        is_unique = episode.cluster.activity.producer_ids.setdefault(self.id, owner) == owner
        if not is_unique and episode.cluster.is_foreign:  # otherwise one restart would end every later episode
            episode.cluster.activity.producer_ids.clear()
        require(is_unique, "reissued-producer-id", f"InitProducerId has returned the producer id {self.id} to two producers")
        if not coordinator:
            self.epoch += int(choices.value_of(episode.shape, choices.PRODUCER_EPOCH))
        self.sequences: Counter[Partition] = Counter()
        self._episode = episode

    def batch(self, log: Log, entries: Mapping[str, str | None] | None = None) -> Batch:
        """Returns the next batch for the partition, without sending it."""
        made = batch_of(entries or log.new_entries(), ProducerId=self.id, ProducerEpoch=self.epoch, BaseSequence=self.sequences[log.at])
        self.sequences[log.at] = (self.sequences[log.at] + len(made["Records"])) % SEQUENCES
        return made

    def copy(self) -> Self:
        found = copy.copy(self)
        found.sequences = self.sequences.copy()
        return found

    def send(self, log: Log, batch: Batch, **options: int) -> Reply:
        """The options are those of Log.produce()."""
        return log.produce(batch, None, None, **options)

    def write(self, log: Log, batch: Batch | None = None) -> Batch:
        """Sends a batch that is next in sequence."""
        batch = batch or self.batch(log)
        reply = self.send(log, batch)
        # The previous batch was acknowledged by all in-sync replicas, so every leader expects this sequence number.
        require(reply.error != Error.OUT_OF_ORDER_SEQUENCE_NUMBER, "broken-sequence", f"a batch in sequence was rejected ({reply})")
        reply.ok()
        return batch

    def bump_epoch(self) -> None:
        self.epoch += 1
        self.sequences = Counter()


class Transactional(Producer):
    def __init__(self, episode: Episode, name: str = "a", timeout_ms: int = 0):
        episode.cluster.need("EndTxn")
        self.coordinator = Coordinator(f"{episode.name}.{name}", TRANSACTION_KEY)
        self._timeout_ms = timeout_ms or 120_000 * episode.cluster.time_scale
        super().__init__(episode, self.coordinator, self._timeout_ms)
        self._versions = VERSION_2 if episode.transaction_version == 2 else {}
        self._added: frozenset[Partition] = frozenset()
        self._attempts = 0

    def zombie(self) -> Self:
        """Returns a producer whose requests are those that this one would send now, however late they arrive."""
        found = self.copy()
        found._attempts = ZOMBIE_ATTEMPTS
        return found

    def _call(self, api: str, what: str, fields: Mapping[str, object], to: Coordinator | None = None, prefix: str = "") -> Reply:
        request = {"TransactionalId": self.coordinator.key, "ProducerId": self.id, "ProducerEpoch": self.epoch, **fields}
        request = {prefix + name: value for name, value in request.items()}
        what = f"{what} as producer {self.id}, epoch {self.epoch}"
        return self._episode.call(to or self.coordinator, api, request, what, self._versions.get(api), self._attempts)

    def add(self, log: Log) -> Reply | None:
        """Adds the partition to the transaction, if the protocol needs that. Returns the reply if it is an error."""
        if not self._versions and log.at not in self._added:
            topics = [{"Name": log.at.topic, "Partitions": [log.at.number]}]
            reply = self._call("AddPartitionsToTxn", f"add {log.at}", {"Topics": topics}, prefix="V3AndBelow")
            if reply.error:
                return reply
            self._added |= {log.at}
        return None

    def send(self, log: Log, batch: Batch, **options: int) -> Reply:
        transactional, options = batch | {"Transactional": True}, {"attempts": self._attempts} | options
        return self.add(log) or log.produce(transactional, self.coordinator.key, self._versions.get("Produce"), **options)

    def reinitialize(self) -> Reply:
        """Gets a new epoch without becoming another instance (KIP-360)."""
        reply = self._call("InitProducerId", "get a new epoch", {"TransactionTimeoutMs": self._timeout_ms})
        if not reply.error:
            self.id, self.epoch, self.sequences = reply.body["ProducerId"], reply.body["ProducerEpoch"], Counter()
        return reply

    def stage(self, group: Group, offset: int, member: Member | None = None) -> Reply:
        return self.stage_fields(group, group.commit_fields(offset, member), f"stage offset {offset}")

    def stage_fields(self, group: Group, fields: Mapping[str, object], what: str = "stage offsets") -> Reply:
        if not self._versions and (reply := self._call("AddOffsetsToTxn", "add the group", {"GroupId": group.coordinator.key})).error:
            return reply
        return self._call("TxnOffsetCommit", what, fields, group.coordinator)

    def end(self, commit: bool) -> Reply:
        reply = self._call("EndTxn", "commit" if commit else "abort", {"Committed": commit})
        if not reply.error:
            self._added = frozenset()
            self._episode.cluster.activity.transactions += not self._attempts
            if self._versions and (reply.body["ProducerId"], reply.body["ProducerEpoch"]) != (self.id, self.epoch):
                self.id, self.epoch, self.sequences = reply.body["ProducerId"], reply.body["ProducerEpoch"], Counter()
        return reply

"""A consumer with an assignment of its own, or as a member of a group.

What a rebalance gave or took is told with the next answer that has a place for it, before the records.
"""

import contextlib
import functools
import struct

import confluent_kafka
from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition
from host import Host, Stuck
from settings import properties
from speech import encoded, say

FROM_START = -2
CLOSE_S, COMMIT_S = 10, 20
METADATA = struct.Struct("=7si")  # of librdkafka's serialised membership: its mark and the generation


class ConsumerHost(Host):
    def __init__(self, number: int, config: dict):
        super().__init__(number)
        self.records: list[dict] = []  # of the poll that runs
        self.rebalances: list[dict] = []
        self.subscribed = self.left = self.closed = False
        self.member = {"member": "", "generation": -1}
        self.fatal = ""
        self.metadata: bytes | None = None  # as it was after the last call: in this name that call's positions are committed
        self.cooperative = "Cooperative" in config.get("partition.assignment.strategy", "") or config.get("group.protocol") == "consumer"
        self.consumer = Consumer(properties(config, consumer=True) | {"error_cb": self.on_error})

    def perform(self, command: dict) -> None:
        what = command["cmd"]
        if what == "assign":
            self.consumer.assign(places(command["positions"]))
            say("ready", id=self.number)
        elif what == "seek":
            self.consumer.seek(place(command))
            say("ready", id=self.number)
        elif what == "subscribe":
            self.consumer.subscribe(command["topics"], on_assign=self.noting("assigned"), on_revoke=self.noting("revoked"), on_lost=self.noting("lost"))
            self.subscribed = True
            say("ready", id=self.number)
        elif what == "poll":
            self.poll(command["timeout_ms"] / 1000, command["max"])
        elif what == "commit_offsets":
            self.commit(places(command["offsets"]))
        elif what == "fetch_offsets":
            self.committed(places(command["partitions"]), command["timeout_ms"] / 1000)
        elif what == "leave":
            self.left = True
            self.close(0)
            self.subscribed = False
            say("left", id=self.number, rebalances=self.take_rebalances())
        else:
            raise ValueError(f"unknown consumer command: {what}")

    # ---- groups

    def noting(self, kind: str):
        """Runs inside poll() and close(), before what it tells is in force."""
        def note(consumer: Consumer, partitions: list[TopicPartition]) -> None:
            named = [{"topic": p.topic, "partition": p.partition} for p in partitions]
            self.rebalances.append({"kind": kind, "partitions": named, **self.membership()})
            if kind == "assigned":
                self.begin(consumer, partitions)
            else:
                self.records = [r for r in self.records if {"topic": r["topic"], "partition": r["partition"]} not in named]

        return note

    def begin(self, consumer: Consumer, partitions: list[TopicPartition]) -> None:
        """At what is committed, or at the start. A partition that the client could not place itself cannot be sought in any more."""
        try:
            held = consumer.committed(partitions, timeout=4)
        except KafkaException:
            return  # it asks once more by itself
        places = [TopicPartition(p.topic, p.partition, p.offset if p.offset >= 0 else confluent_kafka.OFFSET_BEGINNING) for p in held]
        (consumer.incremental_assign if self.cooperative else consumer.assign)(places)

    def membership(self) -> dict:
        if not self.subscribed:
            return {}
        if not self.left:  # a client that is closing may not answer any more
            self.metadata = self.consumer.consumer_group_metadata()
            mark, generation = METADATA.unpack_from(self.metadata)
            if mark != b"CGMDv2:":
                raise ValueError(f"this librdkafka serializes group metadata in the unsupported format {mark!r}")
            self.member = {"member": self.consumer.memberid() or "", "generation": generation}
        return self.member | ({"fatal": self.fatal} if self.fatal else {})

    def take_rebalances(self) -> list[dict]:
        told, self.rebalances = self.rebalances, []
        return told

    def on_error(self, error: KafkaError) -> None:
        if error.fatal():  # a static member whose name somebody else has taken
            self.fatal = self.fatal or f"{error.name()}: {error.str()}"

    def commit(self, offsets: list[TopicPartition]) -> None:
        told = {}
        try:
            failed = [p.error for p in self.within(COMMIT_S, functools.partial(self.consumer.commit, offsets=offsets, asynchronous=False)) if p.error]
        except KafkaException as raised:
            failed = [raised.args[0]]
        except Stuck as stuck:  # nothing more can be asked of it
            failed, self.closed, self.fatal = [], True, str(stuck)
            told = {"error": "_STUCK", "text": self.fatal}
        if failed:
            told = {"error": failed[0].name(), "text": failed[0].str()}
        say("committed", id=self.number, **told, **self.membership())

    def committed(self, partitions: list[TopicPartition], timeout: float) -> None:
        told = {}
        try:
            held = self.consumer.committed(partitions, timeout=timeout)
            told["offsets"] = [{"topic": p.topic, "partition": p.partition, "offset": max(-1, p.offset)} for p in held]
            failed = [p.error for p in held if p.error]
        except KafkaException as raised:
            failed = [raised.args[0]]
        if failed:
            told |= {"error": failed[0].name(), "text": failed[0].str()}
        say("offsets", id=self.number, **told)

    # ---- records

    def poll(self, timeout: float, most: int) -> None:
        """The first record ends the wait. Members take them one by one: a batch may hold what a rebalance in its middle took away."""
        self.records, errors = [], []
        first = self.consumer.poll(timeout)
        self.take(first, errors)
        if first is not None and self.subscribed:
            for _ in range(most - 1):
                message = self.consumer.poll(0)
                if message is None:
                    break
                self.take(message, errors)
        elif first is not None and most > 1:
            for message in self.consumer.consume(most - 1, 0):
                self.take(message, errors)
        member = {"rebalances": self.take_rebalances(), **self.membership()} if self.subscribed else {}
        say("polled", id=self.number, records=self.records, errors=errors, **member)

    def take(self, message, errors: list) -> None:
        if message is None:
            return
        where = {"topic": message.topic(), "partition": message.partition()} if message.topic() is not None else {}
        if message.error() is None:
            row = where | {"offset": message.offset(), "value": encoded(message.value())}
            if message.key() is not None:
                row["key"] = encoded(message.key())
            epoch = message.leader_epoch()
            if epoch is not None and epoch >= 0:
                row["leader_epoch"] = epoch
            self.records.append(row)
        elif message.error().code() != KafkaError._PARTITION_EOF:
            self.on_error(message.error())
            errors.append(where | {"error": message.error().name(), "text": message.error().str()})

    def close(self, timeout: float) -> None:
        if self.closed:
            return
        self.closed = True
        with contextlib.suppress(Stuck):  # then the group learns of it by the session's end
            self.within(CLOSE_S, self.consumer.close)

    def crash(self) -> None:
        """A consumer that is dropped without close() does not leave its group, which learns of it by the session's end."""

    def release(self) -> None:
        self.consumer = None


def place(fields: dict) -> TopicPartition:
    offset = fields.get("offset", confluent_kafka.OFFSET_INVALID)
    return TopicPartition(fields["topic"], fields["partition"], confluent_kafka.OFFSET_BEGINNING if offset == FROM_START else offset)


def places(positions: list[dict]) -> list[TopicPartition]:
    return [place(p) for p in positions]

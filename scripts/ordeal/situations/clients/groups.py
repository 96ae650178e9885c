"""A consumer group's offsets, and members of both rebalance protocols."""

import struct
from collections.abc import Collection, Mapping

from ordeal.kafka import codec, primitives
from ordeal.kafka.error_codes import Error
from ordeal.kafka.routing import Coordinator
from ordeal.situations.cluster import only
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Refused, Unsupported, Violation, require
from ordeal.situations.replies import Reply

PARTITIONS = frozenset(range(4))
TESTED, SPARE = 0, 1  # the partition whose offset is checked, and one whose commits show that a coordinator is current
SESSION_MS = 120_000
REJOIN = (Error.REBALANCE_IN_PROGRESS, Error.ILLEGAL_GENERATION, Error.UNKNOWN_MEMBER_ID, Error.MEMBER_ID_REQUIRED)


class Member:
    commit_version: int | None = None

    def __init__(self, group: Group, name: str, instance: str | None = None):
        self.name, self.instance = name, instance
        self.id, self.epoch = "", 0  # with the classic protocol, the epoch is the generation
        self.owned: frozenset[int] = frozenset()
        self._group = group

    def _call(self, api: str, what: str, **fields: object) -> Reply:
        return self._group.call(api, f"member {self.name} {what}", {"MemberId": self.id, **fields})


class Group:
    def __init__(self, episode: Episode):
        self.episode = episode
        self.topic = episode.topic(len(PARTITIONS))[0].topic
        self.coordinator = Coordinator(episode.name)

    def call(self, api: str, what: str, fields: Mapping[str, object], version: int | None = None, attempts: int = 0) -> Reply:
        return self.episode.call(self.coordinator, api, {"GroupId": self.coordinator.key, **fields}, what, version, attempts)

    def commit_fields(self, offset: int, member: Member | None = None, partition: int = TESTED) -> codec.Values:
        topics = [{"Name": self.topic, "Partitions": [{"PartitionIndex": partition, "CommittedOffset": offset}]}]
        sender = {"GenerationIdOrMemberEpoch": member.epoch, "MemberId": member.id, "GroupInstanceId": member.instance} if member else {}
        return {"GroupId": self.coordinator.key, "Topics": topics, **sender}

    def commit(self, offset: int, member: Member | None = None, partition: int = TESTED, attempts: int = 0) -> Reply:
        what = f"commit offset {offset} of partition {partition}" + (f" as member {member.name}, epoch {member.epoch}" if member else "")
        version = member.commit_version if member else None
        return self.call("OffsetCommit", what, self.commit_fields(offset, member, partition), version, attempts)

    def fetch(self, stable: bool, partition: int = TESTED, attempts: int = 0) -> Reply:
        fields = {"Topics": [{"Name": self.topic, "PartitionIndexes": [partition]}], "RequireStable": stable}
        return self.call(
            "OffsetFetch", f"fetch the {'stable ' if stable else ''}offset of partition {partition}", fields, attempts=attempts
        )

    def committed(self, member: Member | None = None, stable: bool = True) -> int:
        """Returns the offset from a coordinator that has just accepted a commit, so that it cannot be stale."""

        def from_current() -> Reply | None:
            written = self.commit(0, member, SPARE)
            written.ok()
            fetched = self.fetch(stable)
            return fetched if fetched.node == written.node else None

        return committed_offset(self.episode.until(from_current, NotReached("the coordinator kept changing")))

    def expect(self, offset: int, member: Member | None = None, stable: bool = True) -> None:
        found = self.committed(member, stable)
        violated = "committed-offset-regression" if found < offset else "uncommitted-offset"
        require(found == offset, violated, f"group {self.coordinator.key} has the offset {found} instead of {offset}")


def committed_offset(fetched: Reply) -> int:
    return int(only(fetched.ok(), "Topics", "Partitions")["CommittedOffset"])


def _partitions_in(assignment: bytes) -> frozenset[int]:
    reader, found = primitives.Reader(assignment[2:]), set[int]()
    try:
        for _ in range(reader.number("int32")):
            reader.take(reader.number("int16"))
            found.update(reader.number("int32") for _ in range(reader.number("int32")))
    except primitives.Malformed as error:
        raise Refused(f"SyncGroup returned a malformed assignment ({error})") from error
    return frozenset(found)


class ClassicMember(Member):
    """As the group's leader, it assigns every partition to itself by default."""

    rebalance_ms = 1500

    def join(self) -> bool:
        subscription = self._with_topic(b"")
        timeouts = {"SessionTimeoutMs": SESSION_MS, "RebalanceTimeoutMs": self.rebalance_ms * self._group.episode.cluster.time_scale}
        protocols = [{"Name": "range", "Metadata": subscription}]
        self.owned, had_id = frozenset(), bool(self.id)
        reply = self._call("JoinGroup", "joins", **timeouts, GroupInstanceId=self.instance, ProtocolType="consumer", Protocols=protocols)
        if reply.error in (Error.NONE, Error.MEMBER_ID_REQUIRED):
            self.id, self.epoch = reply.body["MemberId"], reply.body["GenerationId"]
        if reply.error == Error.MEMBER_ID_REQUIRED and not had_id and self.id:  # at once, or the empty group may expire
            return self.join()
        return self._succeeded(reply)

    def sync(self, assigned: Mapping[str, Collection[int]] | None = None) -> bool:
        """`assigned` has the partitions by member id."""
        encoded = {to: struct.pack(f">{1 + len(some)}i", len(some), *some) for to, some in (assigned or {self.id: PARTITIONS}).items()}
        assignments = [{"MemberId": to, "Assignment": self._with_topic(partitions)} for to, partitions in encoded.items()]
        fields = {"ProtocolType": "consumer", "ProtocolName": "range", "Assignments": assignments}
        reply = self._call("SyncGroup", "syncs", GenerationId=self.epoch, GroupInstanceId=self.instance, **fields)
        if not reply.error and (assignment := primitives.to_bytes(reply.body["Assignment"] or "")):
            self.owned = _partitions_in(assignment)
        return self._succeeded(reply)

    def heartbeat(self) -> bool:
        return self._succeeded(self._call("Heartbeat", "sends a heartbeat", GenerationId=self.epoch, GroupInstanceId=self.instance))

    def rebalance(self) -> None:
        self._group.episode.until(lambda: self.join() and self.sync(), Violation("stalled", f"member {self.name} cannot join its group"))

    def poll(self) -> frozenset[int]:
        if not (self.id and self.heartbeat()):
            self.rebalance()
        return self.owned

    def leave(self) -> None:
        self._succeeded(self._call("LeaveGroup", "leaves"))

    def _succeeded(self, reply: Reply) -> bool:
        if reply.error == Error.UNKNOWN_MEMBER_ID:
            self.id = ""
        if reply.error not in REJOIN:
            reply.ok()
        return not reply.error

    def _with_topic(self, partitions: bytes) -> bytes:
        """Encodes version 0 of a subscription or an assignment."""
        topic = self._group.topic.encode()
        return struct.pack(">hih", 0, 1, len(topic)) + topic + partitions + struct.pack(">i", -1)


class ConsumerMember(Member):
    """A member of KIP-848. It takes new partitions at once, and gives up others only in revoke()."""

    assigned: frozenset[int] = frozenset()
    commit_version = 9  # earlier ones are rejected

    def heartbeat(self) -> Reply:
        episode, topic = self._group.episode, self._group.topic
        self.id = self.id or primitives.of_id(episode.random.randbytes(16))
        owned = [{"TopicId": episode.cluster.topic_ids[topic], "Partitions": sorted(self.owned)}] if self.owned else []
        fields = {"InstanceId": self.instance, "RebalanceTimeoutMs": SESSION_MS, "SubscribedTopicNames": [topic], "TopicPartitions": owned}
        reply = self._call("ConsumerGroupHeartbeat", f"owns {sorted(self.owned)} in epoch {self.epoch}", MemberEpoch=self.epoch, **fields)
        if reply.error == Error.GROUP_ID_NOT_FOUND and not self.epoch and episode.cluster.is_foreign:
            raise Unsupported("the brokers do not convert a classic group to the consumer protocol")
        if not reply.error:
            self.epoch = reply.body["MemberEpoch"]
            if (assignment := reply.body["Assignment"]) is not None:
                self.assigned = frozenset(number for row in assignment["TopicPartitions"] for number in row["Partitions"])
                self.owned |= self.assigned
                episode.note(f"member {self.name} is assigned {sorted(self.assigned)}")
        return reply

    def revoke(self) -> None:
        self.owned = self.assigned

    def poll(self) -> frozenset[int]:
        self.revoke()
        self.heartbeat().ok()
        return self.owned

    def leave(self, epoch: int = -1) -> None:
        """With the epoch -2, a static member announces that it will return."""
        self.owned = frozenset()
        reply = self._call("ConsumerGroupHeartbeat", "leaves", MemberEpoch=epoch, InstanceId=self.instance)
        if reply.error != Error.UNKNOWN_MEMBER_ID:  # an earlier attempt has succeeded
            reply.ok()

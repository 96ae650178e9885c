"""Groups whose topics appear, grow and vanish. Any assignment is valid that gives each subscribed partition to a subscriber."""

import functools
import itertools
import random
import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import ClassVar

from ordeal.situations import disturbances
from ordeal.situations.clients.groups import PARTITIONS, SESSION_MS, ConsumerMember
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.search.operations.base import COMPACTION, PROMPT_GROUP, RELOAD
from ordeal.situations.search.operations.groups import MEMBERS_MAX, ConsumerGroupClients
from ordeal.situations.search.operations.shares import ShareSession, need_share_groups
from ordeal.situations.search.operations.subscribers import (
    ClassicSubscriber,
    ConsumerSubscriber,
    ShareSubscriber,
    StreamsSubscriber,
    Subscriber,
    Task,
)
from ordeal.situations.search.operations.topics import NAMES, Topic, TopicClients
from ordeal.situations.search.operations.tracked_log import TrackedLog
from ordeal.situations.search.run import EVENTUAL_FACTOR, Run, View

OF_TOPICS = {"create_topic": 2, "add_partition": 3, "delete_topic": 1, "recreate_topic": 1}
OF_MEMBERS = {"join": 3, "leave": 1, "heartbeat": 1.5, "reconcile": 4}
OF_OFFSETS = {"commit": 3, "fetch_offsets": 1}
ASSIGNORS = (None, "uniform", "range")
STRAYS = "the number of owned partitions without a subscription"
RECONCILED_SHARE = 0.6  # of the added partitions, which alone must then cause a new assignment
FROM_LATEST_SHARE = 0.7  # of the share groups on Ordeal's broker


class Subscriptions(TopicClients):
    HAS_MEMBERS = True
    CHECKS: ClassVar[Sequence[str]] = ("reconcile", "fetch_offsets")
    DISTURBANCES: ClassVar[Sequence[str]] = (RELOAD, disturbances.RETURN, COMPACTION)
    IS_SPECIFIED = False
    TYPE: ClassVar[str]
    MEMBER: ClassVar[type[Subscriber]]
    HAS_ONE_OWNER = True  # per partition

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.settings = self.configure_group(self.TYPE, PROMPT_GROUP | self.group_settings())
        self.group = self.new_group(has_offset=self.TYPE == "consumer")
        self.members: list[Subscriber] = []
        self._offsets: View = {}  # as the committed ones are shown
        self._names = map("m{}".format, itertools.count())

    def group_settings(self) -> dict[str, str]:
        return {}

    def new_member(self, name: str, chance: random.Random) -> Subscriber:
        self.subscribe(member := self.MEMBER(self.group, name), chance)
        return member

    def subscribe(self, member: Subscriber, chance: random.Random) -> None:
        member.topics = set(chance.sample([self.group.topic, *map(self.full_name, NAMES)], chance.choice((1, 1, 2, 3))))
        member.unsent["SubscribedTopicNames"] = sorted(member.topics)

    def join(self, chance: random.Random) -> None:
        if len(self.members) < MEMBERS_MAX:
            self.admit(self.new_member(next(self._names), chance))

    def admit(self, member: Subscriber) -> None:
        self.members.append(member)
        self.send_heartbeat(member)

    def change_subscription(self, chance: random.Random) -> None:
        if members := [member for member in self.members if isinstance(member, self.MEMBER)]:
            self.subscribe(member := chance.choice(members), chance)
            self.send_heartbeat(member)

    def leave(self, chance: random.Random) -> None:
        if self.members:
            self.send_heartbeat(member := chance.choice(self.members))
            self.members.remove(member)
            with self.run.uncompared(is_shown=True):
                member.leave()

    def heartbeat(self, chance: random.Random) -> None:
        if self.members:
            self.send_heartbeat(chance.choice(self.members))

    def send_heartbeat(self, member: Subscriber) -> None:
        with self.run.uncompared(is_shown=True):
            member.heartbeat()
        if self.HAS_ONE_OWNER:
            taken = {task for other in self.members if other is not member for task in other.owned | other.reported}
            field, what = "the number of assigned partitions that another member owns", f"member {member.name} sends a heartbeat"
            self.run.expect(self.MEMBER.API, what, {field: 0}, {field: len(member.owned & taken)}, "wrong-assignment")

    def partition_counts(self) -> dict[str, int]:
        return {self.group.topic: len(PARTITIONS)} | {topic.name: len(topic.logs) for topic in self.topics.values()}

    def tasks_of(self, member: Subscriber) -> dict[Task, str]:
        """Returns those that the member may own, with their names."""
        ids, counts = self.run.cluster.topic_ids, self.partition_counts()
        return {(ids[topic], n): self.shown(topic, n) for topic in sorted(member.topics & counts.keys()) for n in range(counts[topic])}

    def shown(self, topic: str, number: int) -> str:
        return f"partition {number} of the topic {topic.rpartition('.')[2]}"

    def reconcile(self, chance: random.Random) -> None:
        if not self.members:
            self.join(chance)
        allowed = {member: self.tasks_of(member) for member in self.members}
        tasks = {task: name for some in allowed.values() for task, name in some.items()}

        def described(owners: Mapping[Task, int], strays: int) -> View:
            return {f"the number of owners of {name}": owners[task] for task, name in tasks.items()} | {STRAYS: strays}

        def view() -> View:
            for member in self.members:
                self.send_heartbeat(member)
            owners = {task: min(1, sum(task in member.owned for member in self.members)) for task in tasks}
            return described(owners, sum(len(member.owned - allowed[member].keys()) for member in self.members))

        predicted = described(dict.fromkeys(tasks, 1), 0)
        self.run.compare(self.MEMBER.API, "the members reconcile their assignments", view, EVENTUAL_FACTOR, predicted)

    def commit(self, chance: random.Random) -> None:
        """A member commits for a partition whoever owns it."""
        members = [member for member in self.members if isinstance(member, self.MEMBER)]
        if not (members and (topic := self.any_topic(chance))):
            return
        self.send_heartbeat(member := chance.choice(members))
        number, offset = chance.randrange(len(topic.logs)), chance.randrange(1000)
        topics = [{"Name": topic.name, "Partitions": [{"PartitionIndex": number, "CommittedOffset": offset}]}]
        fields = {"MemberId": member.id, "GenerationIdOrMemberEpoch": member.epoch, "Topics": topics}
        with self.run.uncompared(is_shown=True):
            self.group.call("OffsetCommit", f"member {member.name} commits offset {offset}", fields, ConsumerMember.commit_version).ok()
        self._offsets[f"the offset of {self.shown(topic.name, number)}"] = offset

    def add_partition(self, chance: random.Random) -> None:
        """Often, nothing else is pending that would lead to a new assignment."""
        around = [self.reconcile] if self.members and chance.random() < RECONCILED_SHARE else []
        for operation in (*around, super().add_partition, *around):
            operation(chance)

    def delete(self, name: str, chance: random.Random) -> None:
        """The offsets go with their topic."""
        super().delete(name, chance)
        if deleted := [key for key in self._offsets if key.endswith(f" topic {name}")]:
            self._offsets = {key: offset for key, offset in self._offsets.items() if key not in deleted}
            self.fetch_offsets(chance)

    def fetch_offsets(self, chance: random.Random) -> None:
        def view() -> View:
            fetched = self.group.call("OffsetFetch", "fetch all offsets", {"Topics": None, "RequireStable": False}).ok()
            rows = [(topic["Name"], row) for topic in fetched["Topics"] if topic["Name"] != self.group.topic for row in topic["Partitions"]]
            return {f"the offset of {self.shown(name, row['PartitionIndex'])}": row["CommittedOffset"] for name, row in rows}

        self.run.compare("OffsetFetch", "fetch all offsets", view, EVENTUAL_FACTOR, self._offsets.copy())


class ConsumerSubscriptions(Subscriptions):
    NOT_ON_FOREIGN = ("join_classic",)  # a broker need not convert groups
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        **OF_TOPICS, **OF_MEMBERS, **OF_OFFSETS, "change_subscription": 1, "subscribe_by_pattern": 3, "join_classic": 1,
    }  # fmt: skip
    ONLY_ON_REFERENCE = ("subscribe_by_pattern",)  # Apache Kafka resolves a pattern only every 10 s
    TYPE, MEMBER = "consumer", ConsumerSubscriber

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        super().need(cluster)
        ConsumerGroupClients.need(cluster)

    def subscribe(self, member: Subscriber, chance: random.Random) -> None:
        super().subscribe(member, chance)
        member.unsent |= {"SubscribedTopicRegex": ""} if member.epoch else self._fields_of_join(chance)

    def _fields_of_join(self, chance: random.Random) -> dict[str, object]:
        return {"RebalanceTimeoutMs": SESSION_MS, "TopicPartitions": [], "ServerAssignor": chance.choice(ASSIGNORS)}

    def subscribe_by_pattern(self, chance: random.Random) -> None:
        if not (members := [member for member in self.members if isinstance(member, self.MEMBER)]):
            self.members.append(member := self.MEMBER(self.group, next(self._names), **self._fields_of_join(chance)))
            members.append(member)
        member, names = chance.choice(members), chance.choice((NAMES, NAMES, NAMES[:1]))
        member.topics = set(map(self.full_name, names))
        member.unsent |= {"SubscribedTopicNames": [], "SubscribedTopicRegex": f"{re.escape(self.full_name(''))}({'|'.join(names)})"}
        self.send_heartbeat(member)

    def join_classic(self, chance: random.Random) -> None:
        """A second classic member would make a join wait for the first."""
        if not any(isinstance(member, ClassicSubscriber) for member in self.members):
            self.admit(ClassicSubscriber(self.group, next(self._names)))


class StreamsSubscriptions(Subscriptions):
    OPERATIONS: ClassVar[Mapping[str, float]] = {**OF_TOPICS, **OF_MEMBERS, **OF_OFFSETS}
    TYPE, MEMBER = "streams", StreamsSubscriber

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        super().need(cluster)
        cluster.need(cls.MEMBER.API)
        if not cluster.features.get("streams.version"):
            raise Unsupported("streams groups are not enabled")

    def group_settings(self) -> dict[str, str]:
        return {"initial.rebalance.delay.ms": "0", "num.standby.replicas": self.style.choice("01")}

    def new_member(self, name: str, chance: random.Random) -> Subscriber:
        """Each source topic has its own subtopology, and two members may share a process."""
        topics = [self.group.topic, self.full_name(NAMES[0])]
        topology = {"Subtopologies": [{"SubtopologyId": topic, "SourceTopics": [topic]} for topic in topics]}
        fields = {"RebalanceTimeoutMs": SESSION_MS, "Topology": topology, "ProcessId": chance.choice("pq"), "ClientTags": []}
        member = self.MEMBER(self.group, name, **fields, **{key: [] for key in StreamsSubscriber.TASK_LISTS})
        member.topics = set(topics)
        return member

    def send_heartbeat(self, member: Subscriber) -> None:
        """A recreated topic may have fewer partitions, and the report of a task beyond them is an invalid request (KAFKA-19044)."""
        counts = self.partition_counts()
        for row in (row for name in StreamsSubscriber.TASK_LISTS for row in member.unsent.get(name) or ()):
            row["Partitions"] = [number for number in row["Partitions"] if number < counts.get(row["SubtopologyId"], 0)]
        super().send_heartbeat(member)

    def tasks_of(self, member: Subscriber) -> dict[Task, str]:
        """Nothing is assigned while a source topic is missing."""
        counts = self.partition_counts()
        topics = sorted(member.topics) if member.topics <= counts.keys() else ()
        return {(topic, number): self.shown(topic, number) for topic in topics for number in range(counts[topic])}


class ShareSubscriptions(Subscriptions):
    OPERATIONS: ClassVar[Mapping[str, float]] = {**OF_TOPICS, **OF_MEMBERS, "change_subscription": 1, "write_plain": 4, "receive": 4}
    CHECKS = ("write_plain", "receive")
    DISTURBANCES = (*Subscriptions.DISTURBANCES, disturbances.ELECTION)
    TYPE, MEMBER = "share", ShareSubscriber
    HAS_ONE_OWNER = False

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self._starts: dict[TrackedLog, int] = {}  # the number of the first record that must be delivered
        self._received: dict[TrackedLog, int] = defaultdict(int)  # the number of records up to the last fetch

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        super().need(cluster)
        need_share_groups(cluster)

    def group_settings(self) -> dict[str, str]:
        """Apache Kafka does not persist a start at the latest offset before the first acknowledgement."""
        return {} if self.run.cluster.is_reference and self.style.random() < FROM_LATEST_SHARE else {"auto.offset.reset": "earliest"}

    def grow(self, topic: Topic, chance: random.Random) -> None:
        """A new partition of a topic that the group reads is delivered from its beginning, whatever the setting."""
        super().grow(topic, chance)
        if topic.logs[0] in self._starts:
            self._starts[topic.logs[-1]] = 0
        self.send(topic.logs[-1], self.new_batch(chance, topic.logs[-1]), None)

    def receive(self, chance: random.Random) -> None:
        self.reconcile(chance)
        subscribed = {topic for member in self.members for topic in member.topics}
        for log in (one for one in self.logs if one.at.topic in subscribed):
            is_at_latest = log not in self._starts and "auto.offset.reset" not in self.settings
            start = self._starts.setdefault(log, len(log.offsets) if is_at_latest else 0)
            session = ShareSession(self.run, log)
            session.acquire(dict.fromkeys(range(max(start, self._received[log]), len(log.offsets)), 1), range(start), chance)
            session.close({}, chance)
            self._received[log] = len(log.offsets)
            if is_at_latest and not self.run.soon(functools.partial(self._has_start, log)):
                raise NotReached("a share partition got no start offset in time")

    def _has_start(self, log: TrackedLog) -> bool:
        """The first fetch can return before the leader has chosen the start offset."""
        groups = [{"GroupId": self.run.name, "Topics": [{"TopicName": log.at.topic, "Partitions": [log.at.number]}]}]
        with self.run.uncompared():
            reply = self.run.call(self.group.coordinator, "DescribeShareGroupOffsets", {"Groups": groups}, "describe the start offset")
        return int(only(reply.ok(), "Groups", "Topics", "Partitions")["StartOffset"]) >= 0

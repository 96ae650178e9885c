"""Topics that are created, configured, grown and deleted during a case."""

import contextlib
import random
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka import codec
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.situations import disturbances
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.disturbances import REPLICAS
from ordeal.situations.episode import TOPIC
from ordeal.situations.outcomes import Overdue, Unsupported
from ordeal.situations.search.operations.logs import LogClients
from ordeal.situations.search.operations.tracked_log import TrackedLog
from ordeal.situations.search.run import DELETION_BY_ID, Difference, Run, View

NAMES = ("a", "b")  # they follow the name of the run
PARTITIONS_MAX = 4
UNTIERED = {"cleanup.policy": "delete"}  # so that the topic can be deleted
HARMLESS = "delete.retention.ms"  # a setting without an effect on these topics
OWN_SETTING = 1  # as a source in DescribeConfigs
BY_ID_SHARE = 0.5  # of the deletions


@dataclass
class Topic:
    name: str
    setting: str | None  # the value of HARMLESS
    logs: list[TrackedLog] = field(default_factory=list)
    needs_all_replicas: bool = False  # as its min.insync.replicas


class TopicClients(LogClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "create_topic": 4, "add_partition": 2, "delete_topic": 2, "write_plain": 4, "raise_min_isr": 2, "configure": 1, "describe": 1,
        "recreate_topic": 2, "read": 0.5,
    }  # fmt: skip
    CHECKS: ClassVar[Sequence[str]] = ("describe", "read")
    ONLY_ON_REFERENCE: ClassVar[Sequence[str]] = ("raise_min_isr",)  # it breaks Apache Kafka's controllers (docs/evidence/findings.md)
    DISTURBANCES: ClassVar[Sequence[str]] = (disturbances.ELECTION, disturbances.REBUILD)

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.topics: dict[str, Topic] = {}  # those that exist, by NAMES
        self._deleted_settings: set[tuple[str, str | None]] = set()  # with the full names of their topics
        self._create(NAMES[0], self.style)

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        if not cluster.orders_changes:
            raise Unsupported("the brokers may delete a topic in the background")
        for api in ("DeleteTopics", "CreatePartitions", "IncrementalAlterConfigs"):
            cluster.need(api)
        cluster.need("Metadata", 10)  # it has topic ids

    def create_partitions(self) -> list[Partition]:
        return []

    def full_name(self, name: str) -> str:
        return f"{self.run.name}.{name}"

    def any_topic(self, chance: random.Random) -> Topic | None:
        return chance.choice(list(self.topics.values())) if self.topics else None

    def _note_change(self) -> None:
        """While an ISR is below its minimum, a new leader may not know the high watermark, so no disturbance waits for one."""
        self.logs = [log for topic in self.topics.values() for log in topic.logs]
        self.partitions = [topic.logs[-1].at for topic in self.topics.values() if not topic.needs_all_replicas]

    def _replicas(self, chance: random.Random) -> list[int]:
        """The cluster's size has no influence on the later choices."""
        nodes = self.run.cluster.nodes
        return random.Random(chance.random()).sample(nodes, min(REPLICAS, len(nodes)))

    def create_topic(self, chance: random.Random) -> None:
        if missing := [name for name in NAMES if name not in self.topics]:
            self._create(chance.choice(missing), chance)

    def _create(self, name: str, chance: random.Random) -> None:
        topic = self.topics[name] = Topic(self.full_name(name), chance.choice((None, str(chance.randrange(10**6)))))
        with self.run.uncompared(is_shown=True):
            self.run.create_topic([self._replicas(chance)], UNTIERED | ({HARMLESS: topic.setting} if topic.setting else {}), topic.name)
        self._add_log(topic)

    def add_partition(self, chance: random.Random) -> None:
        if (topic := self.any_topic(chance)) and len(topic.logs) < PARTITIONS_MAX:
            self.grow(topic, chance)

    def grow(self, topic: Topic, chance: random.Random) -> None:
        row = {"Name": topic.name, "Count": len(topic.logs) + 1, "Assignments": [{"BrokerIds": self._replicas(chance)}]}
        with self.run.uncompared(is_shown=True):
            self.run.call(None, "CreatePartitions", {"Topics": [row], "TimeoutMs": 2000}, f"add a partition to {topic.name}").ok()
        self._add_log(topic)

    def _add_log(self, topic: Topic) -> None:
        cluster, at = self.run.cluster, Partition(topic.name, len(topic.logs))

        def is_listed() -> bool:
            return all(at.number in cluster.metadata(node, at.topic) for node in cluster.present())

        self.run.until(is_listed, Overdue(f"{at} was created, but a broker does not list it"))
        topic.logs.append(TrackedLog(self.run, at))
        self._note_change()
        self._expect_live_candidates(at, "after its creation")

    def delete_topic(self, chance: random.Random) -> None:
        if self.topics:
            self.delete(chance.choice(sorted(self.topics)), chance)

    def recreate_topic(self, chance: random.Random) -> None:
        if self.topics:
            self.delete(name := chance.choice(sorted(self.topics)), chance)
            self._create(name, chance)

    def delete(self, name: str, chance: random.Random) -> None:
        by_id = chance.random() < BY_ID_SHARE and self.run.cluster.offers("DeleteTopics", DELETION_BY_ID)
        topic = self.topics.pop(name)
        self._deleted_settings.add((topic.name, topic.setting))
        self.run.delete_topic(topic.name, by_id)
        self._note_change()

    def configure(self, chance: random.Random) -> None:
        if topic := self.any_topic(chance):
            topic.setting = chance.choice((None, str(chance.randrange(10**6))))
            self.run.configure_topic(topic.logs[0].at, {HARMLESS: topic.setting})

    def raise_min_isr(self, chance: random.Random) -> None:
        """A replica that then leaves the ISR is eligible as a leader, until the minimum is lowered for a write."""
        if topic := self.any_topic(chance):
            topic.needs_all_replicas = True
            self._note_change()
            self._set_min_isr(topic, REPLICAS)

    def _set_min_isr(self, topic: Topic, count: int) -> None:
        if topic.needs_all_replicas:
            self.run.configure_topic(topic.logs[0].at, {"min.insync.replicas": min(count, len(self.run.cluster.nodes))})

    @contextlib.contextmanager
    def _available(self, topic: Topic) -> Iterator[None]:
        self._set_min_isr(topic, REPLICAS - 1)
        yield
        self._set_min_isr(topic, REPLICAS)

    def write_plain(self, chance: random.Random) -> None:
        if topic := self.any_topic(chance):
            with self._available(topic):
                if self.send(log := chance.choice(topic.logs), self.new_batch(chance, log), None):
                    self._expect_live_candidates(log.at, "after a write that a fenced broker cannot have")

    def read(self, chance: random.Random) -> None:
        for topic in self.topics.values():
            with self._available(topic):
                for log in topic.logs:
                    self.compare_records(log, 0, isolation=0)

    def _expect_live_candidates(self, at: Partition, when: str) -> None:
        cluster, lists = self.run.cluster, ("IsrNodes", "EligibleLeaderReplicas")

        def view() -> View:
            live = cluster.live_brokers(node := cluster.any_node()) or set(cluster.nodes)
            row = self._describe(node, at.topic, PARTITIONS_MAX).get(at.number, {})
            return {f"the number of fenced brokers in {name}": len({*(row.get(name) or ())} - live) for name in lists}

        predicted = {f"the number of fenced brokers in {name}": 0 for name in lists}
        self.run.compare("DescribeTopicPartitions", f"describe {at} {when}", view, predicted=predicted)

    def _describe(self, node: int, topic: str, page_size: int) -> dict[int, codec.Values]:
        """Returns the partitions by their numbers."""
        run, api, what = self.run, "DescribeTopicPartitions", f"describe {topic}"
        if run.cluster.version(api) < 0:
            return {
                number: {"ReplicaNodes": one.replicas, "IsrNodes": one.isr} for number, one in run.cluster.metadata(node, topic).items()
            }
        found, cursor = dict[int, codec.Values](), None
        for _ in range(PARTITIONS_MAX + 1):
            reply = run.call(
                node, api, {"Topics": [{"Name": topic}], "ResponsePartitionLimit": page_size, "Cursor": cursor}, what, attempts=1
            )
            found |= {row["PartitionIndex"]: row for listed in reply.body.get("Topics", ()) for row in listed["Partitions"]}
            if not (cursor := reply.body.get("NextCursor")):
                break
        return found

    def describe(self, chance: random.Random) -> None:
        """All brokers that are present must come to agree."""
        page_size, replicas = chance.randint(1, PARTITIONS_MAX), min(REPLICAS, len(self.run.cluster.nodes))
        for name in NAMES:
            topic = self.topics.get(name)
            predicted = _description([replicas] * len(topic.logs), len(topic.logs), topic.setting) if topic else _description([], 0, None)
            self._expect_description(self.full_name(name), predicted, page_size)

    def _expect_description(self, topic: str, predicted: View, page_size: int) -> None:
        def according_to(node: int) -> View:
            resource = {"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": [HARMLESS]}
            reply = self.run.call(node, "DescribeConfigs", {"Resources": [resource]}, f"describe the settings of {topic}", attempts=1)
            rows = () if reply.error == Error.UNKNOWN_TOPIC_OR_PARTITION else only(reply.ok(), "Results")["Configs"]
            setting = next((row["Value"] for row in rows if row["ConfigSource"] == OWN_SETTING), None)
            listed = self.run.cluster.call(node, "Metadata", {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
            replicas = [len({*row["ReplicaNodes"]}) for row in self._describe(node, topic, page_size).values()]
            return _description(replicas, sum(len(row["Partitions"]) for row in listed.get("Topics", ())), setting)

        def view() -> View:
            return next((one for one in map(according_to, self.run.cluster.present()) if one != predicted), predicted)

        try:
            self.run.compare("DescribeTopicPartitions", f"each broker describes {topic}", view, predicted=predicted)
        except Difference as difference:
            if is_inherited(difference, {value for name, value in self._deleted_settings if name == topic}):
                difference.circumstance = Circumstance.SETTING_INHERITED
            raise


def is_inherited(difference: Difference, of_deleted_topics: Collection[str | None]) -> bool:
    return (difference.field, difference.expected) == (HARMLESS, None) and difference.found in of_deleted_topics


def _description(replicas: list[int], partitions: int, setting: str | None) -> View:
    return {"the number of replicas per partition": replicas, "the number of partitions in Metadata": partitions, HARMLESS: setting}

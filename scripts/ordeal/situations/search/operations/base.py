"""What the clients of every subject have in common."""

import itertools
import random
from collections.abc import Mapping, Sequence
from typing import ClassVar

from ordeal.kafka.client import LATEST, Partition
from ordeal.kafka.routing import GROUP_KEY, SHARE_STATE_KEY, TRANSACTION_KEY, Coordinator
from ordeal.situations.clients.groups import PARTITIONS, Group
from ordeal.situations.clients.logs import COMPACTED
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.episode import GROUP, TOPIC_PREFIX, Episode
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.run import Run

RELOAD, COMPACTION = "a coordinator's reload", "a compaction"
SUBSCRIBED_TOPIC = f"{TOPIC_PREFIX}subscribed"  # it has no records, so all groups share it
ANCHOR = max(PARTITIONS)  # the partition whose offset keeps a group from expiring
CLEANER_PASS_S = 0.5  # the cleaner's interval, twice and more
EAGER_CLEANER = {key: COMPACTED[key] for key in ("segment.ms", "min.cleanable.dirty.ratio")}
# Apache Kafka otherwise computes an assignment later, and ends a session after 45 s. Each key follows the type of the group.
PROMPT_GROUP = {"assignment.interval.ms": "0", "assignor.offload.enable": "false", "session.timeout.ms": "60000"}
WITH_EPOCH_SHARE = 0.4  # of the committed offsets; a commit without one must clear the earlier one


class Clients:
    """An operation is a method that takes a source of randomness. It does nothing if the earlier ones have not made it possible.

    It ends when all of its effects are visible, and leaves no state that Kafka does not persist, such as a rebalance or a lock.
    """

    OPERATIONS: ClassVar[Mapping[str, float]]  # with their weights
    CHECKS: ClassVar[Sequence[str]]  # the operations that show most of the state, and change little
    DISTURBANCES: ClassVar[Sequence[str]]  # besides restarts
    ONLY_ON_REFERENCE: ClassVar[Sequence[str]] = ()  # the operations that only Ordeal's broker gets
    NOT_ON_FOREIGN: ClassVar[Sequence[str]] = ()  # those that need more than the protocol requires
    IS_SPECIFIED = True  # the protocol leaves an implementation no choice in the responses
    HAS_MEMBERS = False  # of a group, who outlast the disturbances
    IS_COMPACTED = False  # its own partitions are

    def __init__(self, run: Run, first_timestamp: int):
        self.run, self.first_timestamp = run, first_timestamp
        self.style = random.Random(run.seed)  # for the choices that hold during the whole case
        self.partitions: list[Partition] = []
        self.coordinators: list[Coordinator] = []
        self._eagerly_cleaned: list[Partition] = []  # of coordinators

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        """Raises Unsupported if the cluster lacks something that the operations need."""
        cluster.need("ListOffsets", 5)

    def close(self) -> None:
        """Ends whatever would block or slow other clients."""
        self._restore_cleaner()

    def await_leaders(self) -> None:
        """After this, a request needs no retry, whose outcome could be ambiguous."""
        for at in self.partitions:
            self.run.list_offset(at, LATEST)
        for coordinator in self.coordinators:
            if coordinator.key_type == GROUP_KEY:
                self.run.call(coordinator, "DescribeGroups", {"Groups": [coordinator.key]}, "describe the group")
            elif coordinator.key_type == TRANSACTION_KEY:
                self.run.call(coordinator, "DescribeTransactions", {"TransactionalIds": [coordinator.key]}, "describe the transaction")

    def write_uncommitted(self, node: int, partitions: Sequence[Partition]) -> None:
        """The node leads these partitions, but cannot replicate."""

    def compact(self) -> None:
        """Rolls the logs of the coordinators with a record of another id, and gives their cleaners time."""
        run = self.run
        by_partition = {run.partition_of(one): one for one in self.coordinators if one.key_type != SHARE_STATE_KEY}
        self._eagerly_cleaned += by_partition
        for at in by_partition:
            run.configure_topic(at, EAGER_CLEANER)
        run.pause(CLEANER_PASS_S / 2)
        for at, coordinator in by_partition.items():
            others = (coordinator._replace(key=f"{run.name}.filler{number}") for number in itertools.count())
            self._fill(next(one for one in others if run.partition_of(one) == at))
        run.pause(CLEANER_PASS_S)
        self._restore_cleaner()

    def _restore_cleaner(self) -> None:
        while self._eagerly_cleaned:
            self.run.configure_topic(self._eagerly_cleaned[-1], dict.fromkeys(EAGER_CLEANER))
            self._eagerly_cleaned.pop()

    def _fill(self, coordinator: Coordinator) -> None:
        if coordinator.key_type == TRANSACTION_KEY:
            self.run.call(coordinator, "InitProducerId", {"TransactionalId": coordinator.key, "TransactionTimeoutMs": 60_000}, "fill")
        else:
            (group := self._group()).coordinator = coordinator
            group.commit(0)

    def _group(self) -> Group:
        cluster = self.run.cluster
        if len(cluster.partitions(SUBSCRIBED_TOPIC, refresh=False)) < len(PARTITIONS):
            Episode(cluster, SUBSCRIBED_TOPIC, 0).topic(len(PARTITIONS))
        self.run.reusable_topic = SUBSCRIBED_TOPIC
        return Group(self.run)

    def new_group(self, has_offset: bool = True) -> Group:
        group = self._group()
        if has_offset:
            with self.run.uncompared():
                group.commit(0, partition=ANCHOR).ok()
        self.coordinators.append(group.coordinator)
        return group

    def configure_group(self, group_type: str, wanted: Mapping[str, str]) -> dict[str, str]:
        """Returns the settings that the broker has accepted, once each broker has applied them."""
        run, resource = self.run, {"ResourceType": GROUP, "ResourceName": self.run.name}
        accepted = {key: value for key, value in wanted.items() if not run.configure_group({f"{group_type}.{key}": value}).error}
        settings = {f"{group_type}.{key}": value for key, value in accepted.items()}

        def has_applied(node: int) -> bool:
            request = {"Resources": [resource | {"ConfigurationKeys": list(settings)}]}
            described = only(run.call(node, "DescribeConfigs", request, "read the group's settings").ok(), "Results")
            return {row["Name"]: row["Value"] for row in described["Configs"]} == settings

        if settings and not run.soon(lambda: all(map(has_applied, run.cluster.present()))):
            raise NotReached("a broker did not apply the group's settings")
        return accepted


def offset_fields(group: Group, chance: random.Random) -> dict[str, object]:
    """Returns the topics of a request that commits random offsets."""
    partitions = []
    for number in chance.sample(range(ANCHOR), chance.randint(1, 2)):
        partition = {"PartitionIndex": number, "CommittedOffset": chance.choice((chance.randrange(100), 2**40 + chance.randrange(100)))}
        partition |= {"CommittedLeaderEpoch": chance.randrange(9)} if chance.random() < WITH_EPOCH_SHARE else {}
        partitions.append(partition | {"CommittedMetadata": chance.choice(("", None, f"m{chance.randrange(100)}", "é" * 100))})
    return {"Topics": [{"Name": group.topic, "Partitions": partitions}]}


def fetch_offsets(group: Group, chance: random.Random) -> None:
    topics = chance.choice((None, [{"Name": group.topic, "PartitionIndexes": sorted(PARTITIONS)}]))
    group.call("OffsetFetch", "fetch the offsets", {"Topics": topics, "RequireStable": False})


def delete_offset(group: Group, chance: random.Random) -> None:
    topics = [{"Name": group.topic, "Partitions": [{"PartitionIndex": chance.randrange(ANCHOR)}]}]
    group.call("OffsetDelete", "delete an offset", {"Topics": topics})

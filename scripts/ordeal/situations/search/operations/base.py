"""What the clients of every subject have in common."""

import random
from collections.abc import Mapping, Sequence
from typing import ClassVar

from ordeal.situations.clients.groups import PARTITIONS, Group
from ordeal.situations.cluster import Cluster, Partition
from ordeal.situations.episode import LATEST, TOPIC_PREFIX, Coordinator, Episode
from ordeal.situations.search.run import Run

RELOAD = "a coordinator's reload"
SUBSCRIBED_TOPIC = f"{TOPIC_PREFIX}subscribed"  # it has no records, so all groups share it
OF_GROUP, OF_TRANSACTION, OF_SHARE_STATE = range(3)  # the key types of coordinators
ANCHOR = max(PARTITIONS)  # the partition whose offset keeps a group from expiring


class Clients:
    """An operation is a method that takes a source of randomness. It does nothing if the earlier ones have not made it possible.

    It ends when all of its effects are visible, and leaves no state that Kafka does not persist, such as a rebalance or a lock.
    """

    OPERATIONS: ClassVar[Mapping[str, float]]  # with their weights
    CHECKS: ClassVar[Sequence[str]]  # the operations that show most of the state, and change little
    DISTURBANCES: ClassVar[Sequence[str]]  # besides restarts
    IS_SPECIFIED = True  # the protocol leaves an implementation no choice in the responses

    def __init__(self, run: Run, first_timestamp: int):
        self.run, self.first_timestamp = run, first_timestamp
        self.partitions: list[Partition] = []
        self.coordinators: list[Coordinator] = []

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        """Raises Unsupported if the cluster lacks something that the operations need."""
        cluster.need("ListOffsets", 5)

    def close(self) -> None:
        """Ends whatever would block other clients."""

    def await_leaders(self) -> None:
        """After this, a request needs no retry, whose outcome could be ambiguous."""
        for at in self.partitions:
            self.run.list_offset(at, LATEST)
        for coordinator in self.coordinators:
            if coordinator.key_type == OF_GROUP:
                self.run.call(coordinator, "DescribeGroups", {"Groups": [coordinator.key]}, "describe the group")
            elif coordinator.key_type == OF_TRANSACTION:
                self.run.call(coordinator, "DescribeTransactions", {"TransactionalIds": [coordinator.key]}, "describe the transaction")

    def new_group(self) -> Group:
        cluster = self.run.cluster
        if len(cluster.partitions(SUBSCRIBED_TOPIC, refresh=False)) < len(PARTITIONS):
            Episode(cluster, SUBSCRIBED_TOPIC, 0).topic(len(PARTITIONS))
        self.run.reusable_topic = SUBSCRIBED_TOPIC
        group = Group(self.run)
        with self.run.uncompared():
            group.commit(0, partition=ANCHOR).ok()
        self.coordinators.append(group.coordinator)
        return group


def offset_fields(group: Group, chance: random.Random) -> dict[str, object]:
    """Returns the topics of a request that commits random offsets."""
    partitions = []
    for number in chance.sample(range(ANCHOR), chance.randint(1, 2)):
        partition = {"PartitionIndex": number, "CommittedOffset": chance.choice((chance.randrange(100), 2**40 + chance.randrange(100)))}
        partition |= {"CommittedLeaderEpoch": chance.randrange(9)} if chance.random() < 0.4 else {}
        partitions.append(partition | {"CommittedMetadata": chance.choice(("", None, f"m{chance.randrange(100)}", "é" * 100))})
    return {"Topics": [{"Name": group.topic, "Partitions": partitions}]}


def fetch_offsets(group: Group, chance: random.Random) -> None:
    topics = chance.choice((None, [{"Name": group.topic, "PartitionIndexes": sorted(PARTITIONS)}]))
    group.call("OffsetFetch", "fetch the offsets", {"Topics": topics, "RequireStable": False})

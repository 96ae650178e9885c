"""One attempt to reach a situation. It runs beside other episodes and any fault that loses no committed data, so its checks must hold
under all of them: an episode that cannot know an outcome raises NotReached.
"""

import functools
import time
from collections.abc import Mapping, Sequence

from ordeal.kafka import admin
from ordeal.kafka.client import EARLIEST, EARLIEST_LOCAL, LATEST, Partition
from ordeal.kafka.error_codes import Error, first_error
from ordeal.kafka.routing import Coordinator
from ordeal.situations import choices
from ordeal.situations.choices import Choices
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.outcomes import NotReached, Unsupported, Violation
from ordeal.situations.replies import Reply
from ordeal.situations.session import FAULT_POLL_S, Session

TOPIC_PREFIX = "situation."
QUIET, ELECTION, RESTART, OFFLOAD = "quiet", "election", "restart", "offload"  # what vary() does
FIRST_WRITE_S = 30  # to create a topic and write to it, before the faults begin
RESTART_WAIT_S = 10  # in which a round of faults usually restarts a broker
EMPTY_SUCCESSOR_SHARE = 0.6  # of the failovers after an offload; only a new replica has to read the remote metadata
FORMER_LEADER_SHARE = 0.7  # of the failovers; a re-elected leader may still have its earlier state
WITHOUT_REPLICA = (Error.NOT_LEADER_OR_FOLLOWER, Error.UNKNOWN_TOPIC_OR_PARTITION, Error.REPLICA_NOT_AVAILABLE)
TOPIC_SETTINGS = {
    "cleanup.policy": "delete",
    "retention.ms": -1,
    "retention.bytes": -1,
    "unclean.leader.election.enable": "false",
    "message.timestamp.type": "CreateTime",
}
TIERED = {"remote.storage.enable": "true", "local.retention.ms": 300, "local.retention.bytes": 1}
OFFLOAD_WAIT_S, OFFLOAD_POLL_S = 4, 0.5  # an offload takes several runs of the broker's periodic tasks
TOPIC, GROUP = 2, 32  # as the types of configured resources
SET, DELETE, APPEND, SUBTRACT = range(4)  # the operations of IncrementalAlterConfigs


class Episode(Session):
    """Adds topics of its own, and failovers of their leaders and of its coordinators."""

    def __init__(
        self, cluster: Cluster, name: str, seed: int, variation: str = QUIET, transaction_version: int = 1, shape: Choices | None = None
    ):
        super().__init__(cluster, name, seed, shape)
        self.variation, self.transaction_version = variation, transaction_version
        self.rebuilt_replicas = 0
        self.reusable_topic = ""  # one that an earlier episode of the situation has left without open transactions
        self.created_topics: list[str] = []
        self._former_leaders: dict[Partition, int] = {}

    def topic(self, partitions: int, settings: Mapping[str, object] | None = None, replicas: int = 3) -> list[Partition]:
        """Returns the partitions of a topic that no other episode is using. With `settings`, the topic is new."""
        if settings is not None or not self.reusable_topic:
            nodes = self.random.sample(self.cluster.nodes, len(self.cluster.nodes))
            assignments = [[nodes[(p + r) % len(nodes)] for r in range(min(replicas, len(nodes)))] for p in range(partitions)]
            self.create_topic(assignments, settings or {})
            self.reusable_topic = self.name if settings is None else ""
        return [Partition(self.reusable_topic or self.name, number) for number in range(partitions)]

    def create_topic(self, assignments: Sequence[Sequence[int]], settings: Mapping[str, object], name: str = "") -> None:
        name = name or self.name
        if self.cluster.has_tiered_storage and "cleanup.policy" not in settings:
            settings = TIERED | dict(settings)
            self.cluster.activity.tiered_topics.add(name)
        configs = (
            TOPIC_SETTINGS | choices.topic_settings(self.shape) | {"min.insync.replicas": min(2, len(assignments[0]))} | dict(settings)
        )
        topic = {
            "Name": name,
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Assignments": [{"PartitionIndex": number, "BrokerIds": list(nodes)} for number, nodes in enumerate(assignments)],
            "Configs": [{"Name": key, "Value": str(value)} for key, value in configs.items()],
        }
        if self.cluster.is_foreign:  # it may have no replicas to assign
            topic |= {"NumPartitions": len(assignments), "ReplicationFactor": len(assignments[0]), "Assignments": []}
        what = " ".join(["create", name, *(f"{key}={value}" for key, value in settings.items())])
        reply = self.call(None, "CreateTopics", {"Topics": [topic], "timeoutMs": 2000 * self.cluster.time_scale}, what)
        if reply.error != Error.TOPIC_ALREADY_EXISTS:
            reply.ok()
        self.created_topics.append(name)
        self.until(lambda: self.cluster.partitions(name), Violation("stalled", f"{name} was created, but no broker lists it"))

    def configure_group(self, settings: Mapping[str, object]) -> Reply:
        return self._configure(GROUP, self.name, settings)

    def configure_topic(self, at: Partition, settings: Mapping[str, object]) -> None:
        self._configure(TOPIC, at.topic, settings).ok()

    def _configure(self, resource_type: int, name: str, settings: Mapping[str, object]) -> Reply:
        """None restores the default."""
        configs = [{"Name": key, **({"ConfigOperation": DELETE} if to is None else {"Value": str(to)})} for key, to in settings.items()]
        resource = {"ResourceType": resource_type, "ResourceName": name, "Configs": configs}
        return self.call(None, "IncrementalAlterConfigs", {"Resources": [resource]}, f"set {', '.join(settings)}")

    def partition_of(self, of: Partition | Coordinator) -> Partition:
        if isinstance(of, Partition):
            return of
        topic = admin.COORDINATOR_TOPICS[of.key_type]
        if not (count := len(self.cluster.partitions(topic, refresh=False))):
            raise NotReached(f"the brokers do not list {topic}")
        return Partition(topic, admin.coordinator_partition(of.key, count))

    def vary(self, *candidates: Partition | Coordinator) -> None:
        """Marks a point where a failover must make no difference."""
        candidates = tuple(one for one in candidates if isinstance(one, Partition) or not self.cluster.guest_prefix)
        candidates = tuple(one for one in candidates if self._can_elect(one) or not self.cluster.faults.over.is_set())
        if self.variation != QUIET and candidates and (len(self.cluster.nodes) > 1 or not self.cluster.guest_prefix):
            self.cluster.activity.in_use[self.name] = set(map(self.partition_of, filter(self._has_replicas, candidates)))
            self.failover(self.random.choice(candidates))

    def _has_replicas(self, of: Partition | Coordinator) -> bool:
        """Another broker may keep its coordinators' state in any way, and its records in shared storage."""
        if self.cluster.is_foreign:
            return isinstance(of, Partition) and len(self.cluster.roles(of, refresh=False).replicas) > 1
        return len(self.cluster.nodes) > 1

    def _can_elect(self, of: Partition | Coordinator) -> bool:
        return self.cluster.elects and self._has_replicas(of)

    def _await_replacement(self, of: Partition | Coordinator) -> None:
        """Returns when a round of faults has restarted the broker, or has made another one take over."""
        cluster = self.cluster
        if cluster.guest_prefix:
            raise Unsupported("there is no other replica, and the trial does not restart the brokers")
        faults, holder = cluster.faults, functools.partial(self.router.node_of, of)
        self.during_faults(lambda: not faults.is_any_active and holder(refresh=True) >= 0, "the broker returned")
        node, restarts = holder(refresh=False), faults.restarts.copy()
        self.during_faults(lambda: faults.restarts[node] > restarts[node] or holder(refresh=True) not in (node, -1), "a restart")
        self.note(f"n{node} has restarted or was replaced")

    def list_offset(self, at: Partition, timestamp: int, isolation: int = 0, version: int | None = None) -> int:
        topics = [{"Name": at.topic, "Partitions": [{"PartitionIndex": at.number, "Timestamp": timestamp}]}]
        request = {"ReplicaId": -1, "IsolationLevel": isolation, "Topics": topics}
        reply = self.call(at, "ListOffsets", request, f"list the offset of time {timestamp}", version)
        return int(only(reply.ok(), "Topics", "Partitions")["Offset"])

    def await_offload(self, at: Partition) -> bool:
        """Gives the leader time to offload the stable records. Returns whether it has deleted its local copy of any."""
        if self.variation != OFFLOAD or at.topic not in self.cluster.activity.tiered_topics:
            return False
        offset = functools.partial(self.list_offset, at, isolation=1, version=8)
        stable, deadline = offset(LATEST), time.monotonic() + OFFLOAD_WAIT_S * self.cluster.time_scale
        while (local := offset(EARLIEST_LOCAL)) < stable and time.monotonic() < deadline:
            self.sleep(OFFLOAD_POLL_S)
        self.note(f"the leader's local log of {at} starts at offset {local}")
        is_offloaded = local > offset(EARLIEST)
        self.cluster.activity.effects[OFFLOAD] += is_offloaded
        return is_offloaded

    def failover(self, of: Partition | Coordinator, at_once: bool = False) -> None:
        """Returns when another replica leads, or one that has restarted since."""
        if not self._has_replicas(of):
            return self._await_replacement(of)
        at, cluster = self.partition_of(of), self.cluster
        is_offloaded = not at_once and self.await_offload(at)
        if is_offloaded and len(cluster.roles(at).replicas) > 2 and self.random.random() < EMPTY_SUCCESSOR_SHARE:
            return self.replace_leader(at)
        before = cluster.roles(at)
        if len(before.replicas) < 2:
            raise NotReached(f"{at} has a single replica")
        restarted = []
        if self.variation == RESTART and not at_once:
            self.variation = ELECTION  # for the episode's later failovers
            restarted = self.await_restart(before.replicas)
        others = [node for node in self.random.sample(before.replicas, len(before.replicas)) if node != before.leader]
        if self.random.random() < FORMER_LEADER_SHARE:
            others.sort(key=lambda node: node != self._former_leaders.get(at))
        self._former_leaders[at] = before.leader
        self.make_leader(of, restarted or others)

    def await_restart(self, nodes: Sequence[int]) -> list[int]:
        """Returns those of the brokers that have restarted, or none if no round of faults does that soon."""
        cluster = self.cluster
        before, deadline = cluster.faults.restarts.copy(), time.monotonic() + RESTART_WAIT_S * cluster.time_scale
        while time.monotonic() < deadline and not cluster.faults.over.is_set():
            self.sleep(FAULT_POLL_S)
            if restarted := [node for node in nodes if cluster.faults.restarts[node] > before[node]]:
                self.note(f"{', '.join(f'n{node}' for node in restarted)} restarted")
                return restarted
        return []

    def make_leader(self, of: Partition | Coordinator, candidates: Sequence[int]) -> None:
        at, cluster = self.partition_of(of), self.cluster
        self.focus_on(at)

        def leads() -> bool:
            roles = cluster.roles(at)
            if roles.leader in candidates:
                self.note(f"n{roles.leader} leads {at}" + (f" in epoch {roles.epoch}" if roles.epoch >= 0 else ""))
                return True
            if cluster.elects and (eligible := [node for node in candidates if node in roles.isr and node not in cluster.absent]):
                cluster.elect({at: eligible[0]})
            return False

        if cluster.elects:
            self.until_configured(leads, f"no other in-sync replica of {at} was elected")
        else:
            self.during_faults(leads, "the leader changed")
        if isinstance(of, Coordinator):
            self.router.assume(of, cluster.roles(at, refresh=False).leader)

    def replace_leader(self, at: Partition, by_spare: bool = False) -> None:
        """Removes a follower's replica, adds an empty one, and elects that. It then knows only what the leader's log still has."""
        self.cluster.need_brokers(3)
        self.cluster.need("AlterPartitionReassignments")
        self.cluster.activity.in_use.pop(self.name, None)
        before = self.cluster.roles(at)
        if len(before.replicas) < 3:
            raise NotReached(f"{at} has fewer than three replicas")
        node = self.random.choice([node for node in before.replicas if node != before.leader])

        def has(replicas: list[int]) -> bool:
            self.cluster.reassign({at: replicas})
            fetch = {"Topics": [{"Topic": at.topic, "Partitions": [{"Partition": at.number, "PartitionMaxBytes": 1}]}]}
            if node not in replicas and first_error(self.cluster.call(node, "Fetch", fetch)) not in WITHOUT_REPLICA:
                return False  # a broker that applies both reassignments together keeps its log
            return set(self.cluster.roles(at).isr) == set(replicas) == set(self.cluster.roles(at, refresh=False).replicas)

        others = [other for other in before.replicas if other != node]
        successor = self.random.choice([spare for spare in self.cluster.nodes if spare not in before.replicas]) if by_spare else node
        self.rebuilt_replicas += 1
        for replicas in ([*others, successor],) if by_spare else (others, [*others, node]):
            self.until(functools.partial(has, replicas), Violation("stalled", f"the reassignment of {at} to {replicas} did not end"))
        self.note(f"n{successor} has copied {at} into an empty replica")
        self.make_leader(at, [successor])

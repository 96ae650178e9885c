"""Changes of the cluster that no client may notice, beyond a retry. Episodes and generated cases meet them between any two requests."""

import threading
from collections.abc import Callable

from ordeal.kafka.client import Partition
from ordeal.kafka.routing import Coordinator, Destination
from ordeal.situations.choices import DISTURBANCE, NONE
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import Episode

ELECTION, RETURN, RESTART = "an election", "a former leader's return", "a restart"
REBUILD, MOVE = "a rebuilt replica", "a reassignment to a spare broker"
ROLL, GROWTH = "a segment roll", "added partitions"
REPLICAS = 3  # of a topic, if there are that many brokers


def elect(episode: Episode, of: Partition | Coordinator) -> None:
    episode.failover(of, at_once=True)


def elect_and_return(episode: Episode, of: Partition | Coordinator) -> None:
    leader = episode.cluster.roles(episode.partition_of(of)).leader
    elect(episode, of)
    if leader >= 0:
        episode.make_leader(of, [leader])


def elect_restarted(episode: Episode, of: Partition | Coordinator) -> None:
    if restarted := episode.await_restart(episode.cluster.roles(episode.partition_of(of)).replicas):
        episode.make_leader(of, restarted)


def rebuild(episode: Episode, at: Partition) -> None:
    episode.await_offload(at)
    episode.replace_leader(at)


def move(episode: Episode, at: Partition) -> None:
    episode.replace_leader(at, by_spare=True)


def roll(episode: Episode, at: Partition) -> None:
    """No request rolls a segment, so each further batch does."""
    episode.configure_topic(at, {"segment.ms": 1})


def add_partition(episode: Episode, at: Partition) -> None:
    count = len(episode.cluster.partitions(at.topic)) + 1
    request = {"Topics": [{"Name": at.topic, "Count": count, "Assignments": None}], "TimeoutMs": 2000}
    episode.call(None, "CreatePartitions", request, f"give {at.topic} {count} partitions")  # it fails if a retry finds them


OF_ANY_LEADER: dict[str, Callable[[Episode, Partition | Coordinator], None]] = {
    ELECTION: elect,
    RETURN: elect_and_return,
    RESTART: elect_restarted,
}
# A coordinator's partition is shared, so that only its leader may be changed.
OF_OWN_PARTITION: dict[str, Callable[[Episode, Partition], None]] = {REBUILD: rebuild, MOVE: move, ROLL: roll, GROWTH: add_partition}


def possible_on(cluster: Cluster) -> list[str]:
    elects, reassigns = cluster.elects and len(cluster.nodes) > 1, cluster.reassigns and len(cluster.nodes) >= REPLICAS
    is_possible = {
        ELECTION: elects,
        RETURN: elects,
        RESTART: not cluster.guest_prefix,
        REBUILD: reassigns,
        MOVE: reassigns and len(cluster.nodes) > REPLICAS,
        ROLL: cluster.version("IncrementalAlterConfigs") >= 0,
        GROWTH: cluster.version("CreatePartitions") >= 0,
    }
    return [name for name in is_possible if is_possible[name]]


class Interruption:
    """Disturbs an episode once, before the first suitable request from a given one on."""

    def __init__(self, episode: Episode, disturbance: str, first_request: int):
        self._episode, self._disturbance, self._first_request = episode, disturbance, first_request
        self._has_begun = False
        episode.shape = {**episode.shape, DISTURBANCE: NONE}  # it counts only once it has begun
        self._thread = threading.current_thread()  # the episode's requests in the background race with each other on purpose

    def before_request(self, to: Destination) -> None:
        episode, cluster = self._episode, self._episode.cluster
        if self._has_begun or episode.requests < self._first_request or threading.current_thread() is not self._thread:
            return
        if not isinstance(to, Partition | Coordinator) or (isinstance(to, Coordinator) and (cluster.guest_prefix or cluster.is_foreign)):
            return
        if self._disturbance in OF_ANY_LEADER:
            if episode.has_been_served(to) and self._replicas_of(to) > 1:
                self._begin()
                OF_ANY_LEADER[self._disturbance](episode, to)
        elif isinstance(to, Partition) and self._replicas_of(to) >= min(REPLICAS, len(cluster.nodes)):
            self._begin()
            OF_OWN_PARTITION[self._disturbance](episode, to)

    def _replicas_of(self, to: Partition | Coordinator) -> int:
        return len(self._episode.cluster.roles(self._episode.partition_of(to), refresh=False).replicas)

    def _begin(self) -> None:
        self._has_begun, self._episode.shape = True, {**self._episode.shape, DISTURBANCE: self._disturbance}

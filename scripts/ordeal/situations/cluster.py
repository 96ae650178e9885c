"""The cluster as the situations see it: what kind of brokers it has, what they support, and the requests that move their leaders."""

import contextlib
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence

from ordeal.kafka import codec, schema
from ordeal.kafka.admin import Dial, Endpoint
from ordeal.kafka.client import TIMEOUT_S, Client, Partition, RequestError, rows_by_topic
from ordeal.pace import Pace
from ordeal.situations.outcomes import NotReached, NoValidResponse, Refused, Unsupported
from ordeal.situations.progress import Activity, FaultStatus
from ordeal.situations.zookeeper import ZooKeeper

EPISODES_MAX = 64  # more than there are situations
ADMISSION_POLL_S = 0.1
LEADER_AND_ISR = 4  # an API key


class Cluster(Client):
    """Its requests raise NotReached where the client's raise RequestError."""

    def __init__(
        self, brokers: Mapping[int, Endpoint], dial: Dial, time_scale: int, replication_port: int = 0, has_metadata_log: bool = True
    ):
        super().__init__(brokers, dial, TIMEOUT_S * time_scale)
        self.has_metadata_log = has_metadata_log  # which each broker applies in order, before it serves clients
        self.replication_port = replication_port  # for the requests of one broker to another; 0 means the port of the clients
        self.time_scale = time_scale  # the factor by which this broker's timeouts are longer than those of Ordeal's
        self.pace = Pace()
        self.has_short_timers = False  # the brokers are known to apply the settings of the situations
        self.is_reference = True  # the brokers are Ordeal's own, with which the search compares others
        self.is_foreign = False  # they are neither Ordeal's nor Apache Kafka, so they need not have its internal topics
        self.can_isolate = True  # a fault can cut a leader off from the other brokers, but not from its clients
        self.given_settings: Mapping[str, str] = {}  # that may differ from the defaults
        self.guest_prefix = ""  # on a cluster that the trial does not control: the prefix of everything that may be changed
        self.zookeeper: ZooKeeper | None = None  # only if the trial has started it
        self.has_tiered_storage = False
        self.faults, self.activity = FaultStatus(), Activity()
        self.closed = threading.Event()
        self._unusable: dict[str, str] = {}  # why, by the name of an advertised API
        self.negotiate()
        self.newest_versions = {name: self._apis[api.key].last for name, api in schema.apis().items() if api.key in self._apis}
        self.uses_zookeeper = LEADER_AND_ISR in self._apis
        self.features = self.feature_levels(self.nodes[0])[0]

    def feature_levels(self, node: int) -> tuple[Counter[str], dict[str, int]]:
        """Returns the finalized levels according to one broker, and the highest that it supports."""
        version = 4 if self.offers("ApiVersions", 4) else None  # earlier ones omit the features that can be turned off
        response = self.call(node, "ApiVersions", {"ClientSoftwareName": "ordeal", "ClientSoftwareVersion": "1"}, version)
        finalized = Counter({row["Name"]: row["MaxVersionLevel"] for row in response.get("FinalizedFeatures", ())})
        return finalized, {row["Name"]: row["MaxVersion"] for row in response.get("SupportedFeatures", ())}

    def close(self) -> None:
        self.closed.set()
        super().close()

    def admit(self, episode: str) -> None:
        """A slow machine runs fewer episodes at once. Otherwise their load would keep the replicas out of sync."""
        while len(self.activity.at_work) >= EPISODES_MAX / self.pace.extend(1) and not self.closed.wait(ADMISSION_POLL_S):
            pass
        self.activity.at_work.add(episode)

    def watch_failures(self) -> Callable[[], bool]:
        """Returns a function that reports whether any broker may have been down, paused or isolated since now."""
        ended = self.faults.ended
        return lambda: bool(self.guest_prefix) or self.faults.begun > ended

    @contextlib.contextmanager
    def failing(self, *absent: int) -> Iterator[None]:
        self.faults.begun += 1
        try:
            with self.avoiding(*absent):
                yield
        finally:
            self.faults.ended += 1

    def response_timeout_s(self) -> float:
        return self.pace.extend(super().response_timeout_s())

    def timeout_ms(self, usual_ms: int, timeouts: int = 0) -> int:
        """Returns the timeout that a request carries. It doubles each time that the request has timed out."""
        return round(self.pace.extend(min(usual_ms << min(timeouts, 10), 500 * TIMEOUT_S * self.time_scale)))

    def _admin_timeout_ms(self) -> int:
        return self.timeout_ms(1000 * self.time_scale)

    def version(self, name: str) -> int:
        """Returns the version that requests use by default, or -1."""
        return -1 if name in self._unusable else self.advertised_version(name)

    def need(self, name: str, version: int = 0) -> None:
        if self.version(name) < version:
            raise Unsupported(self.describe_lack(name, version))

    def describe_lack(self, name: str, version: int) -> str:
        return "the brokers " + self._unusable.get(name, f"do not support {name}{f' version {version}' if version else ''}")

    def need_brokers(self, count: int) -> None:
        if len(self.nodes) < count:
            raise Unsupported(f"it needs {count} brokers")

    def stop_using(self, api: str, why: str) -> None:
        """`why` continues the words "the brokers"."""
        self._unusable[api] = why
        self.newest_versions.pop(api, None)

    def call(self, node: int, name: str, request: codec.Values, version: int | None = None, port: int = 0) -> codec.Values:
        if version is None:
            self.need(name)
        if self.closed.is_set():
            raise NotReached("the trial ended")
        try:
            return super().call(node, name, request, version, port)
        except RequestError as error:
            raise NoValidResponse(error.message) from error

    def active_controller(self) -> int:
        if self.has_metadata_log and self.version("DescribeQuorum") >= 0:
            request = {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]}
            for topic in self.call(self.any_node(), "DescribeQuorum", request).get("Topics", ()):
                if (leader := int(only(topic, "Partitions")["LeaderId"])) >= 0:
                    return leader
        return self.controller()

    @property
    def dates_metadata(self) -> bool:
        """Whether an ISR of a known age can be read."""
        return self.has_metadata_log or bool(self.zookeeper)

    @property
    def orders_changes(self) -> bool:
        """Whether each broker applies administrative changes in the order in which they were accepted."""
        return self.has_metadata_log or (self.is_foreign and len(self.nodes) == 1)

    @property
    def reassigns(self) -> bool:
        return min(self.version("AlterPartitionReassignments"), self.version("ElectLeaders")) >= 0

    @property
    def _electing_zookeeper(self) -> ZooKeeper | None:
        return None if self.reassigns else self.zookeeper

    @property
    def elects(self) -> bool:
        """Whether any in-sync replica can be made the leader."""
        return self.reassigns or bool(self.zookeeper)

    def reassign(self, replicas: Mapping[Partition, Sequence[int] | None]) -> None:
        """None cancels a reassignment. The metadata shows whether a request has taken effect."""
        assert all(at.topic.startswith(self.guest_prefix) for at in replicas)
        rows = rows_by_topic((at, {"PartitionIndex": at.number, "Replicas": nodes and list(nodes)}) for at, nodes in replicas.items())
        topics = [{"Name": topic, "Partitions": partitions} for topic, partitions in rows.items()]
        self.call(self.controller(), "AlterPartitionReassignments", {"TimeoutMs": self._admin_timeout_ms(), "Topics": topics})

    def elect(self, leaders: Mapping[Partition, int]) -> None:
        """Makes each node the preferred replica, and requests a clean election."""
        roles = {at: self.roles(at, refresh=False) for at in leaders}
        orders = {at: sorted(roles[at].replicas, key=leader.__ne__) for at, leader in leaders.items()}
        if zookeeper := self._electing_zookeeper:  # there, a reassignment waits for every replica and blocks all later ones
            in_order = [at for at in orders if orders[at] == roles[at].replicas]
            in_sync = {at: order for at, order in orders.items() if len(order) == len(roles[at].isr)}
            return zookeeper.elect({**in_sync, **dict.fromkeys(in_order)})
        self.reassign(orders)
        topics = [{"Topic": topic, "Partitions": numbers} for topic, numbers in rows_by_topic((at, at.number) for at in leaders).items()]
        self.call(self.controller(), "ElectLeaders", {"TimeoutMs": self._admin_timeout_ms(), "TopicPartitions": topics})

    def elect_preferred(self) -> None:
        if zookeeper := self._electing_zookeeper:
            known = {Partition(topic, n): roles for topic, found in self._topics.copy().items() for n, roles in found.items()}
            zookeeper.elect({at: None for at, roles in known.items() if roles.leader not in roles.replicas[:1]})
        elif self.elects:
            self.call(self.controller(), "ElectLeaders", {"TimeoutMs": self._admin_timeout_ms(), "TopicPartitions": None})


def only(response: codec.Values, *lists: str) -> codec.Values:
    """Returns the part of a response for the one topic or partition that was requested."""
    for name in lists:
        if not response.get(name):
            raise Refused(f"a response has no {name}, although one was requested")
        response = response[name][0]
    return response

"""The cluster as a client sees it: connections, API versions, metadata, and the requests that move leaders and replicas."""

import contextlib
import random
import socket
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ordeal.kafka import codec, schema
from ordeal.kafka.admin import Dial, Endpoint
from ordeal.kafka.connection import Connection, Disconnected, NoResponse, offered_apis
from ordeal.kafka.error_codes import Error
from ordeal.kafka.primitives import Malformed
from ordeal.kafka.security import LoginFailed
from ordeal.pace import Pace
from ordeal.situations.outcomes import NotReached, NoValidResponse, Refused, Unsupported
from ordeal.situations.zookeeper import ZooKeeper

TIMEOUT_S = 20  # longer than any pause, so that a request is almost never left in flight
METADATA_AGE_S = 0.03
EPISODES_MAX = 64  # more than there are situations
NO_TOPIC_ID = "A" * 22
LEADER_AND_ISR = 4  # an API key
# Later versions replace topic names by ids, batch their keys, or select version 2 of the transaction protocol.
NEWEST = {"Produce": 11, "Fetch": 12, "OffsetCommit": 9, "OffsetFetch": 7, "FindCoordinator": 3, "AddPartitionsToTxn": 3, "EndTxn": 4,
          "TxnOffsetCommit": 4, "InitProducerId": 5, "LeaveGroup": 2, "ApiVersions": 3, "ListOffsets": 7, "DeleteTopics": 5}  # fmt: skip


class Partition(NamedTuple):
    topic: str
    number: int

    def __str__(self) -> str:
        return f"{self.topic}/{self.number}"


class Roles(NamedTuple):
    leader: int = -1
    epoch: int = -1  # brokers before Kafka 2.1 do not report it
    replicas: Sequence[int] = ()
    isr: Sequence[int] = ()


class Cluster:
    """It is thread-safe. The director and its rounds record here what they do to the brokers."""

    def __init__(
        self, brokers: Mapping[int, Endpoint], dial: Dial, time_scale: int, replication_port: int = 0, has_metadata_log: bool = True
    ):
        self.has_metadata_log = has_metadata_log  # which each broker applies in order, before it serves clients
        self.nodes = sorted(brokers)
        self.time_scale = time_scale  # the factor by which this broker's timeouts are longer than those of Ordeal's
        self.pace = Pace()
        self.has_short_timers = False  # the brokers are known to apply the settings of the situations
        self.is_reference = True  # the brokers are Ordeal's own, with which the search compares others
        self.is_foreign = False  # they are neither Ordeal's nor Apache Kafka, so they need not have its internal topics
        self.can_isolate = True  # a fault can cut a leader off from the other brokers, but not from its clients
        self.given_settings: Mapping[str, str] = {}  # that may differ from the defaults
        self.absent: frozenset[int] = frozenset()  # down, paused or isolated, so their metadata may be stale
        self._absences: Counter[int] = Counter()
        self.failures_begun = self.failures_ended = 0
        self.restarts: Counter[int] = Counter()
        self.guest_prefix = ""  # on a cluster that the trial does not control: the prefix of everything that may be changed
        self.outages = 0  # of all brokers at once
        self.failing_controllers: tuple[int, ...] = ()  # the active one, shortly before it is isolated
        self.are_verifications_late = False
        self.zookeeper: ZooKeeper | None = None  # only if the trial has started it
        self.effects: Counter[str] = Counter()  # by what was attempted and no nemesis verifies: how often it took effect
        self.has_tiered_storage = False
        self.tiered_topics: set[str] = set()
        self.producer_ids: dict[int, object] = {}  # with their owners
        self.transactions = 0  # that the episodes have ended
        self.calm_since: float | None = None  # by the clock `pace`: when the cluster had recovered from the last fault of the trial
        self.faults_over = threading.Event()
        self.closed = threading.Event()
        self.topic_ids: dict[str, str] = {}
        self.at_work: set[str] = set()  # the episodes that have been admitted, and are not waiting for a fault
        self.in_use: dict[str, set[Partition]] = {}  # by episode: the partitions whose leaders may be moved at any time
        self.brokers, self._dial, self._replication_port = brokers, dial, replication_port
        self._idle: dict[Endpoint, list[Connection]] = defaultdict(list)
        self._topics: dict[str, dict[int, Roles]] = defaultdict(dict)
        self._refreshed: dict[str, float] = defaultdict(float)
        self._deleted_ids: set[str] = set()
        self._controller = self.nodes[0]
        self._lock = threading.Lock()
        self.unusable: dict[str, str] = {}  # why, by the name of an advertised API
        self._apis = offered_apis(lambda: dial(brokers[self.nodes[0]], TIMEOUT_S), f"broker n{self.nodes[0]}")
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
        for endpoint in list(self._idle):
            self._disconnect(endpoint)

    def admit(self, episode: str) -> None:
        """A slow machine runs fewer episodes at once. Otherwise their load would keep the replicas out of sync."""
        while len(self.at_work) >= EPISODES_MAX / self.pace.extend(1) and not self.closed.wait(0.1):
            pass
        self.at_work.add(episode)

    def watch_failures(self) -> Callable[[], bool]:
        """Returns a function that reports whether any broker may have been down, paused or isolated since now."""
        ended = self.failures_ended
        return lambda: bool(self.guest_prefix) or self.failures_begun > ended

    @contextlib.contextmanager
    def failing(self, *absent: int) -> Iterator[None]:
        self.failures_begun += 1
        self._absences += Counter(absent)
        self.absent = frozenset(self._absences)
        try:
            yield
        finally:
            self._absences -= Counter(absent)
            self.absent = frozenset(self._absences)
            self.failures_ended += 1

    def timeout_ms(self, usual_ms: int, timeouts: int = 0) -> int:
        """Returns the timeout that a request carries. It doubles each time that the request has timed out."""
        return round(self.pace.extend(min(usual_ms << min(timeouts, 10), 500 * TIMEOUT_S * self.time_scale)))

    def _admin_timeout_ms(self) -> int:
        return self.timeout_ms(1000 * self.time_scale)

    def version(self, name: str) -> int:
        """Returns the version that requests use by default, or -1."""
        return -1 if name in self.unusable else self.advertised_version(name)

    def advertised_version(self, name: str) -> int:
        api = schema.find(name)
        offered = self._apis.get(api.key, schema.NONE)
        return max((one for one in api.versions if one in offered and one <= NEWEST.get(name, one)), default=-1)

    def offers(self, name: str, version: int) -> bool:
        return version in self._apis.get(schema.find(name).key, schema.NONE)

    def need(self, name: str, version: int = 0) -> None:
        if self.version(name) < version:
            lack = self.unusable.get(name) or f"do not support {name}{f' version {version}' if version else ''}"
            raise Unsupported(f"the brokers {lack}")

    def need_brokers(self, count: int) -> None:
        if len(self.nodes) < count:
            raise Unsupported(f"it needs {count} brokers")

    def stop_using(self, api: str, why: str) -> None:
        """`why` continues the words "the brokers"."""
        self.unusable[api] = why
        self.newest_versions.pop(api, None)

    def call(self, node: int, name: str, request: codec.Values, version: int | None = None, as_broker: bool = False) -> codec.Values:
        """Sends one request. A failed connection gives a response that has only the error NETWORK_EXCEPTION."""
        if version is None:
            self.need(name)
        if self.closed.is_set():
            raise NotReached("the trial ended")
        if node not in self.brokers:
            return {"ErrorCode": Error.LEADER_NOT_AVAILABLE}
        api, version = schema.find(name), self.version(name) if version is None else version
        body = codec.encode(api.request, version, request)
        endpoint = (self.brokers[node][0], self._replication_port) if as_broker and self._replication_port else self.brokers[node]
        with self._lock:
            connection = self._idle[endpoint].pop() if self._idle[endpoint] else None
        try:
            with contextlib.ExitStack() as on_error:
                connection = connection or self._connect(endpoint)
                on_error.callback(connection.close)
                connection.send(api, version, body)
                response = connection.receive(self.pace.extend(TIMEOUT_S * self.time_scale))
                on_error.pop_all()
        except (OSError, Disconnected, LoginFailed):
            self._disconnect(endpoint)
            return {"ErrorCode": Error.NETWORK_EXCEPTION}
        except (NoResponse, Malformed) as error:
            raise NoValidResponse(f"n{node} sent no valid response to {name}: {error}") from error
        with self._lock:
            self._idle[endpoint].append(connection)
        return response

    def _connect(self, endpoint: Endpoint) -> Connection:
        """A machine that has lost power closes no connection, but resets it at the next keepalive."""
        sock = self._dial(endpoint, TIMEOUT_S)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in ((socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, 127)):
            sock.setsockopt(socket.IPPROTO_TCP, option, value)
        return Connection(sock)

    def _disconnect(self, endpoint: Endpoint) -> None:
        with self._lock:
            idle = self._idle.pop(endpoint, [])
        for connection in idle:
            connection.close()

    def present(self) -> list[int]:
        return [node for node in self.nodes if node not in self.absent]

    def any_node(self) -> int:
        return random.choice(self.present() or self.nodes)

    def live_brokers(self, node: int) -> set[int]:
        """Returns the brokers that one broker lists, or none if it does not respond."""
        return {row["NodeId"] for row in self.call(node, "Metadata", {"Topics": []}).get("Brokers", ())}

    def controller(self) -> int:
        """With ZooKeeper, only the controller takes administrative requests. Other brokers forward them, and name any node."""
        return self.any_node() if self._controller in self.absent or self._controller not in self.brokers else self._controller

    def active_controller(self) -> int:
        if self.has_metadata_log and self.version("DescribeQuorum") >= 0:
            request = {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]}
            for topic in self.call(self.any_node(), "DescribeQuorum", request).get("Topics", ()):
                if (leader := int(only(topic, "Partitions")["LeaderId"])) >= 0:
                    return leader
        return self.controller()

    def lists(self, node: int, topic: str) -> bool | None:
        """Whether the topic exists according to one broker. Clients ignore a response without brokers, so that gives None."""
        response = self.call(node, "Metadata", {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
        errors = [row["ErrorCode"] for row in response.get("Topics", ()) if response["Brokers"]]
        return False if errors == [Error.UNKNOWN_TOPIC_OR_PARTITION] else errors == [0] or None

    def forget_topic(self, topic: str) -> None:
        """The topic was deleted, but an absent broker may still list it."""
        with self._lock:
            self._deleted_ids |= {self.topic_ids.pop(topic, "")} - {"", NO_TOPIC_ID}  # no broker may have listed it yet
            self._topics.pop(topic, None)

    def metadata(self, node: int, topic: str) -> dict[int, Roles]:
        """Returns the roles in each partition according to one broker."""
        names = [{"Name": topic}] if self.version("Metadata") >= 4 else None  # an older version would create the topic
        response = self.call(node, "Metadata", {"Topics": names, "AllowAutoTopicCreation": False})
        self._controller = response.get("ControllerId", self._controller)
        for row in response.get("Topics", ()):
            if row["Name"] == topic and row["Partitions"] and row.get("TopicId") not in self._deleted_ids:
                self.topic_ids[topic] = row.get("TopicId", "")
                return {
                    one["PartitionIndex"]: Roles(one["LeaderId"], one.get("LeaderEpoch", -1), one["ReplicaNodes"], one["IsrNodes"])
                    for one in row["Partitions"]
                }
        return {}

    def partitions(self, topic: str, refresh: bool = True) -> dict[int, Roles]:
        """Returns the newest roles that any broker has reported. Leader epochs never decrease."""
        if not self._topics[topic] or (refresh and time.monotonic() - self._refreshed[topic] > METADATA_AGE_S):
            self._refreshed[topic] = time.monotonic()
            seen = self.metadata(self.any_node(), topic)
            with self._lock:
                known = self._topics[topic]
                self._topics[topic] = known | {n: roles for n, roles in seen.items() if roles.epoch >= known.get(n, roles).epoch}
        return self._topics[topic]

    def roles(self, at: Partition, refresh: bool = True) -> Roles:
        return self.partitions(at.topic, refresh).get(at.number, Roles())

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
        rows = _by_topic((at, {"PartitionIndex": at.number, "Replicas": nodes and list(nodes)}) for at, nodes in replicas.items())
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
        topics = [{"Topic": topic, "Partitions": numbers} for topic, numbers in _by_topic((at, at.number) for at in leaders).items()]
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


def _by_topic(rows: Iterable[tuple[Partition, Any]]) -> dict[str, list[Any]]:
    found = defaultdict(list)
    for at, row in rows:
        found[at.topic].append(row)
    return found

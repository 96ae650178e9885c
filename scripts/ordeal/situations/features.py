"""Finds the requests that another broker advertises but refuses or ignores, so that no situation depends on them."""

import contextlib
import itertools
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ordeal.kafka.client import EARLIEST
from ordeal.kafka.error_codes import RETRIABLE
from ordeal.situations.clients.logs import Log, logs
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.episode import FIRST_WRITE_S, TOPIC, TOPIC_PREFIX, Episode
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import NotReached, Unsupported, Violation
from ordeal.situations.replies import Reply

AREA, NAME = "features", "advertised-features"
SITUATIONS = {NAME: "A broker other than Ordeal's and Apache Kafka gets each administrative request that the other situations rely on."}
EFFECT_S = 3  # for a request, and again for its effect
SETTING, VALUE = "retention.ms", "123456789"
EFFECT_POLL_S = 0.05


class Request(NamedTuple):
    reply: Reply
    has_effect: Callable[[], bool]


def _reassign(episode: Episode, log: Log) -> Request:
    cluster, at = episode.cluster, log.at
    cluster.need_brokers(2)
    before = cluster.roles(at)
    first = next(node for node in (*before.replicas, *cluster.nodes) if node != before.leader)
    wanted = [first, *(node for node in before.replicas if node != first)]
    request = {"TimeoutMs": 2000, "Topics": [{"Name": at.topic, "Partitions": [{"PartitionIndex": at.number, "Replicas": wanted}]}]}
    reply = episode.call(None, "AlterPartitionReassignments", request, f"reassign {at} to {wanted}", _version(cluster, _reassign))
    return Request(reply, lambda: list(cluster.roles(at).replicas) == wanted)


def _elect(episode: Episode, log: Log) -> Request:
    cluster, at, reassignment = episode.cluster, log.at, _reassign(episode, log)
    episode.until(lambda: reassignment.has_effect() and cluster.roles(at).replicas[0] in cluster.roles(at).isr, NotReached())
    request = {"TimeoutMs": 2000, "TopicPartitions": [{"Topic": at.topic, "Partitions": [at.number]}]}
    preferred = cluster.roles(at).replicas[0]
    if cluster.roles(at).leader == preferred:
        raise NotReached("the reassignment has changed the leader")
    reply = episode.call(None, "ElectLeaders", request, f"elect n{preferred} for {at}", _version(cluster, _elect))
    return Request(reply, lambda: cluster.roles(at).leader == preferred)


def _add_partition(episode: Episode, log: Log) -> Request:
    request = {"Topics": [{"Name": log.at.topic, "Count": 2, "Assignments": None}], "TimeoutMs": 2000}
    reply = episode.call(None, "CreatePartitions", request, "add a partition", _version(episode.cluster, _add_partition))
    return Request(reply, lambda: len(episode.cluster.partitions(log.at.topic)) > 1)


def _delete_records(episode: Episode, log: Log) -> Request:
    offset = log.end - 1
    request = {"Topics": [{"Name": log.at.topic, "Partitions": [{"PartitionIndex": log.at.number, "Offset": offset}]}], "TimeoutMs": 2000}
    reply = episode.call(log.at, "DeleteRecords", request, f"delete the records below {offset}", _version(episode.cluster, _delete_records))
    return Request(reply, lambda: log.list_offset(EARLIEST) >= offset)


def _delete_topic(episode: Episode, log: Log) -> Request:
    cluster, request = episode.cluster, {"TopicNames": [log.at.topic], "TimeoutMs": 2000}
    reply = episode.call(None, "DeleteTopics", request, f"delete {log.at.topic}", _version(cluster, _delete_topic))
    return Request(reply, lambda: cluster.lists(cluster.any_node(), log.at.topic) is False)


def _change_setting(episode: Episode, log: Log) -> Request:
    episode.cluster.need("DescribeConfigs")
    resource = {"ResourceType": TOPIC, "ResourceName": log.at.topic}

    def is_described() -> bool:
        described = episode.call(log.at, "DescribeConfigs", {"Resources": [resource | {"ConfigurationKeys": None}]}, "read the settings")
        return any((row["Name"], row["Value"]) == (SETTING, VALUE) for row in only(described.ok(), "Results")["Configs"])

    request = {"Resources": [resource | {"Configs": [{"Name": SETTING, "Value": VALUE}]}]}
    reply = episode.call(None, "IncrementalAlterConfigs", request, f"set {SETTING}", _version(episode.cluster, _change_setting))
    return Request(reply, is_described)


class Feature(NamedTuple):
    violated: str  # the property
    api: str
    effect: str


Send = Callable[[Episode, Log], Request]
FEATURES: dict[Send, Feature] = {
    _reassign: Feature("ignored-reassignment", "AlterPartitionReassignments", "the replicas change"),
    _elect: Feature("ignored-election", "ElectLeaders", "the preferred replica leads"),
    _add_partition: Feature("ignored-new-partition", "CreatePartitions", "the metadata lists the partition"),
    _delete_records: Feature("ignored-record-deletion", "DeleteRecords", "the log start offset moves"),
    _delete_topic: Feature("ignored-topic-deletion", "DeleteTopics", "the metadata no longer lists the topic"),
    _change_setting: Feature("ignored-setting", "IncrementalAlterConfigs", "DescribeConfigs returns the value"),
}


def _version(cluster: Cluster, send: Send) -> int:
    """The request is sent even if the situations no longer use its API."""
    if (version := cluster.advertised_version(api := FEATURES[send].api)) < 0:
        raise Unsupported(f"the brokers do not support {api}")
    return version


class Features:
    """A request counts as ignored only if it has had no effect during the whole trial, and a second one has none on a healthy cluster."""

    def __init__(self, cluster: Cluster, journal: Journal):
        self._cluster, self._journal = cluster, journal
        self._numbers = itertools.count(1)
        self._suspects: dict[Send, tuple[Episode, Request]] = {}

    def try_all(self) -> None:
        with ThreadPoolExecutor(len(FEATURES)) as pool:
            for send, suspect in zip(FEATURES, pool.map(self._try, FEATURES)):
                if suspect:
                    self._suspects[send] = suspect
                    self._cluster.stop_using(FEATURES[send].api, f"advertise {FEATURES[send].api}, but it had no effect")

    def confirm(self) -> None:
        """The cluster must have recovered from the last fault."""
        with ThreadPoolExecutor(len(FEATURES)) as pool:
            list(pool.map(self._confirm, self._suspects))

    def _confirm(self, send: Send) -> None:
        (first, request), feature = self._suspects[send], FEATURES[send]
        self._allow_time(first, EFFECT_S)
        with contextlib.suppress(NotReached):  # a fault may have removed its topic
            if request.has_effect():
                return
        if suspect := self._try(send):
            text = f"{feature.api} is advertised and returns success, but has no effect; it is expected that {feature.effect}"
            self._journal.record_violation(suspect[0].finding(NAME, Violation(feature.violated, text)))

    def _try(self, send: Send) -> tuple[Episode, Request] | None:
        """Returns the request if it was accepted, and has had no effect in time."""
        cluster, api = self._cluster, FEATURES[send].api
        with contextlib.closing(Episode(cluster, f"{cluster.guest_prefix or TOPIC_PREFIX}{NAME}.{next(self._numbers)}", 0)) as episode:
            try:
                self._allow_time(episode, FIRST_WRITE_S)
                (log,) = logs(episode, settings={})
                log.fill()  # so that a record remains when the first one is deleted
                self._allow_time(episode, EFFECT_S)
                request = send(episode, log)
                if request.reply.error:
                    if request.reply.error not in RETRIABLE and not request.reply.retried:
                        cluster.stop_using(api, f"advertise {api}, but refuse it ({request.reply})")
                    raise NotReached(str(request.reply))
            except (NotReached, Violation) as reason:  # the other situations report what is wrong with topics and records
                self._journal.record_missed(NAME, str(reason))
                return None
            self._journal.record_reached(NAME)
            self._allow_time(episode, EFFECT_S)
            with contextlib.suppress(NotReached):  # the time is up
                while not request.has_effect():
                    episode.sleep(EFFECT_POLL_S)
                return None
            return episode, request

    def _allow_time(self, episode: Episode, seconds: float) -> None:
        pace = self._cluster.pace
        deadline = pace.now() + seconds * self._cluster.time_scale
        episode.is_cancelled = lambda: pace.now() > deadline

"""Prepares a cluster for the test cases: it loads the internal topics and fills one topic that all cases may read."""

import contextlib
import re
import secrets
import time
from collections.abc import Callable
from typing import Any

from ordeal.conform.cluster import Cluster
from ordeal.kafka import codec, schema
from ordeal.kafka import primitives as raw
from ordeal.kafka.connection import Connection, Disconnected, NoResponse, offered_apis
from ordeal.kafka.error_codes import RETRIABLE, Error, name_of
from ordeal.kafka.primitives import Malformed
from ordeal.terminal import Terminal

TOPIC, PARTITIONS, RECORDS = "stage", 2, 10
READY_S, PAUSE_S = 60.0, 0.02
WHILE_STARTING = RETRIABLE | {Error.INVALID_REPLICATION_FACTOR}  # until every broker is registered
PROBES = 16  # enough names to reach every partition of an internal topic
STAMP = 1_700_000_000_000  # the timestamp of the first record; later ones are a second apart


def offered(cluster: Cluster) -> dict[int, schema.Range]:
    return offered_apis(lambda: cluster.connect(min(cluster.brokers)), cluster.title)


class NotReady(Exception):
    """The cluster could not be prepared."""


class Stage:
    def __init__(self, cluster: Cluster, offered: dict[int, schema.Range]):
        self._cluster, self._offered = cluster, offered
        self.run = "" if cluster.ours else secrets.token_hex(3)  # makes this run's names unique in an existing cluster
        self.topic = TOPIC + self.run
        self.topic_id = ""  # empty if the topic could not be created
        self.missing = ""  # why the topic could not be created
        self._link: Connection
        self._terminal: Terminal | None = None  # shows what the preparation is waiting for

    def _load_coordinators(self, key_type: int, api: str, version: int, request: Callable[[str], codec.Values]) -> None:
        """Triggers the creation of an internal topic, and waits until each of its partitions is loaded."""
        for number in range(PROBES):
            name = f"warm-{number}{self.run}"
            self._request("FindCoordinator", 3, {"Key": name, "KeyType": key_type})
            if len(self._cluster.brokers) == 1:
                self._request(api, version, request(name))

    def _load_groups(self) -> None:
        self._load_coordinators(0, "OffsetFetch", 7, lambda name: {"GroupId": name, "Topics": None})

    def _load_transactions(self) -> None:
        self._load_coordinators(1, "InitProducerId", 4, lambda name: {"TransactionalId": name, "TransactionTimeoutMs": 60000})

    def _set_minimum(self) -> None:
        """A new Kafka cluster sets this default itself. Without it, every response with topic settings would differ."""
        if self._cluster.ours and len(self._cluster.brokers) == 1:
            for_all = {"ResourceType": 4, "ResourceName": "", "Configs": [{"Name": "min.insync.replicas", "Value": "1"}]}
            self._request("IncrementalAlterConfigs", 1, {"Resources": [for_all]})

    def prepare(self, terminal: Terminal | None = None) -> list[str]:
        """Prepares the cluster, and returns what has failed. That affects only the test cases that need the missing part."""
        self._terminal = terminal
        problems = [self._attempt(work) for work in (self._load_groups, self._load_transactions, self._set_minimum, self._create_topic)]
        self.missing, self._terminal = problems[-1], None
        return list(filter(None, problems))

    def _attempt(self, work: Callable[[], None]) -> str:
        """Runs `work` on a new connection, and returns the error message or an empty string."""
        try:
            with contextlib.closing(Connection(self._cluster.connect(min(self._cluster.brokers)))) as self._link:
                work()
        except (Disconnected, NoResponse, Malformed, NotReady, OSError) as error:
            return str(error) or type(error).__name__
        return ""

    def _create_topic(self) -> None:
        described = {"Name": self.topic, "NumPartitions": PARTITIONS, "ReplicationFactor": len(self._cluster.brokers)}
        described["Configs"] = [{"Name": "retention.ms", "Value": "-1"}]  # its records are years old
        made = self._request("CreateTopics", 7, {"timeoutMs": 10000, "Topics": [described]})
        if len(self._cluster.brokers) == 1:  # with several brokers, the leader is not known here
            for partition in range(PARTITIONS):
                records = [{"Key": f"k{n}", "Value": f"v{n}", "Timestamp": STAMP + 1000 * n} for n in range(RECORDS)]
                for batch in ({"Records": records[: RECORDS // 2]}, {"Records": records[RECORDS // 2 :]}):
                    data = [{"Name": self.topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
                    self._request("Produce", 9, {"Acks": -1, "TimeoutMs": 10000, "TopicData": data})
        self.topic_id = made["Topics"][0].get("TopicId", raw.ZERO_ID)
        self.spread(self.topic)

    def spread(self, topic: str) -> None:
        """Waits until every running broker knows the topic."""
        for node in self._cluster.brokers if len(self._cluster.brokers) > 1 else ():
            try:
                link = Connection(self._cluster.connect(node))
            except OSError:
                continue
            try:
                self.request_until_success(link, "Metadata", 9, {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
            finally:
                link.close()

    def close(self) -> str:
        """Deletes this run's topics from an external cluster, and returns the error message or an empty string."""
        return self._attempt(self._delete_topics) if self.run else ""

    def _delete_topics(self) -> None:
        topics = self._request("Metadata", 1, {"Topics": None})["Topics"]
        names = [row["Name"] for row in topics if row["Name"] == self.topic or re.search(rf"c[0-9a-f]{{11}}{self.run}", row["Name"])]
        if names:
            self._request("DeleteTopics", 4, {"TopicNames": names, "TimeoutMs": 60000})

    def _request(self, name: str, version: int, values: codec.Values) -> codec.Values:
        return self.request_until_success(self._link, name, version, values)

    def request_until_success(self, link: Connection, name: str, version: int, values: codec.Values) -> codec.Values:
        """Retries the request until it succeeds. It uses an older version if the broker does not support the given one."""
        api, until = schema.find(name), time.monotonic() + READY_S
        there = self._offered.get(api.key, schema.NONE)
        version = min(version, there.last)
        if version not in there or version not in api.request.versions:
            raise NotReady(f"the broker does not serve {name}")
        while True:
            link.send(api, version, codec.encode(api.request, version, values))
            response = link.receive(READY_S)
            if not (errors := error_codes(response) - {0}):
                return response
            if time.monotonic() > until or not errors <= WHILE_STARTING:
                raise NotReady(f"{name} failed with {name_of(min(errors - WHILE_STARTING or errors))}")
            if self._terminal:
                self._terminal.live("start", f"{name} still returns {name_of(min(errors))}")
            time.sleep(PAUSE_S)


def error_codes(values: Any) -> set[int]:
    """Returns all error codes in a response."""
    if isinstance(values, dict):
        own = {values["ErrorCode"]} if "ErrorCode" in values else set()
        return own.union(*(error_codes(v) for v in values.values() if isinstance(v, (dict, list))))
    return set().union(*(error_codes(v) for v in values)) if isinstance(values, list) else set()

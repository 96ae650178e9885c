"""What conversations find in a cluster: internal topics that serve, and one topic with records that all of them may read."""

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
from ordeal.kafka.primitives import Malformed

TOPIC, PARTITIONS, RECORDS = "stage", 2, 10
READY_S, PAUSE_S = 60.0, 0.02
FINAL = {-1, 17, 29, 31, 35, 36, 40, 42, 44}  # errors that no waiting mends
PROBES = 16  # names, so that each partition of an internal topic is asked through one of them
STAMP = 1_700_000_000_000  # of the first record; the others follow by a second each


def offered(cluster: Cluster) -> dict[int, schema.Range]:
    return offered_apis(lambda: cluster.connect(min(cluster.brokers)), cluster.title)


class NotReady(Exception):
    """What conversations need could not be made."""


class Stage:
    def __init__(self, cluster: Cluster, offered: dict[int, schema.Range]):
        self._cluster, self._offered = cluster, offered
        self.run = "" if cluster.ours else secrets.token_hex(3)  # sets this run's names apart in a cluster that is not new
        self.topic = TOPIC + self.run
        self.topic_id = ""  # empty without the topic, and then
        self.missing = ""  # says why
        self._link: Connection

    def build(self) -> None:
        """Internal topics are made by the first who asks, and each of their partitions has to be loaded."""
        for number in range(PROBES):
            name = f"warm-{number}{self.run}"
            self._ask("FindCoordinator", 3, {"Key": name, "KeyType": 0})
            self._ask("FindCoordinator", 3, {"Key": name, "KeyType": 1})
            if len(self._cluster.brokers) == 1:
                self._ask("OffsetFetch", 7, {"GroupId": name, "Topics": None})
                self._ask("InitProducerId", 4, {"TransactionalId": name, "TransactionTimeoutMs": 60000})

    def _set_minimum(self) -> None:
        """A new Kafka cluster does this by itself, and every answer about a topic's settings would differ by that."""
        if self._cluster.ours and len(self._cluster.brokers) == 1:
            for_all = {"ResourceType": 4, "ResourceName": "", "Configs": [{"Name": "min.insync.replicas", "Value": "1"}]}
            self._ask("IncrementalAlterConfigs", 1, {"Resources": [for_all]})

    def furnish(self) -> None:
        """What cannot be made shows in the conversations that need it; the others are held all the same."""
        self._tried(self.build)
        self._tried(self._set_minimum)
        self.missing = self._tried(self._furnish)

    def _tried(self, work: Callable[[], None]) -> str:
        """On a connection of its own; what went wrong, if anything."""
        try:
            with contextlib.closing(Connection(self._cluster.connect(min(self._cluster.brokers)))) as self._link:
                work()
        except (Disconnected, NoResponse, Malformed, NotReady, OSError) as error:
            return str(error) or type(error).__name__
        return ""

    def _furnish(self) -> None:
        described = {"Name": self.topic, "NumPartitions": PARTITIONS, "ReplicationFactor": len(self._cluster.brokers)}
        described["Configs"] = [{"Name": "retention.ms", "Value": "-1"}]  # its records are years old
        made = self._ask("CreateTopics", 7, {"timeoutMs": 10000, "Topics": [described]})
        if len(self._cluster.brokers) == 1:  # of several nobody knows here who leads it
            for partition in range(PARTITIONS):
                records = [{"Key": f"k{n}", "Value": f"v{n}", "Timestamp": STAMP + 1000 * n} for n in range(RECORDS)]
                for batch in ({"Records": records[: RECORDS // 2]}, {"Records": records[RECORDS // 2 :]}):
                    data = [{"Name": self.topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
                    self._ask("Produce", 9, {"Acks": -1, "TimeoutMs": 10000, "TopicData": data})
        self.topic_id = made["Topics"][0].get("TopicId", raw.ZERO_ID)
        self.spread(self.topic)

    def spread(self, topic: str) -> None:
        """Waits until every broker knows the topic, but for those that are down."""
        for node in self._cluster.brokers if len(self._cluster.brokers) > 1 else ():
            try:
                link = Connection(self._cluster.connect(node))
            except OSError:
                continue
            try:
                self.asked(link, "Metadata", 9, {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})
            finally:
                link.close()

    def close(self) -> str:
        """Leaves no topic behind in a cluster that goes on; else says why."""
        return self._tried(self._delete_topics) if self.run else ""

    def _delete_topics(self) -> None:
        topics = self._ask("Metadata", 1, {"Topics": None})["Topics"]
        names = [row["Name"] for row in topics if row["Name"] == self.topic or re.search(rf"c[0-9a-f]{{11}}{self.run}", row["Name"])]
        if names:
            self._ask("DeleteTopics", 4, {"TopicNames": names, "TimeoutMs": 60000})

    def _ask(self, name: str, version: int, values: codec.Values) -> codec.Values:
        return self.asked(self._link, name, version, values)

    def asked(self, link: Connection, name: str, version: int, values: codec.Values) -> codec.Values:
        """Asks until there is no error; at an older version than the wanted one, if the broker has no newer."""
        api, until = schema.find(name), time.monotonic() + READY_S
        there = self._offered.get(api.key, schema.NONE)
        version = min(version, there.last)
        if version not in there or version not in api.request.versions:
            raise NotReady(f"the broker does not serve {name}")
        while True:
            link.send(api, version, codec.encode(api.request, version, values))
            answer = link.receive(READY_S)
            if not (errors := error_codes(answer) - {0}):
                return answer
            if time.monotonic() > until or errors & FINAL:
                raise NotReady(f"{name} is answered with error {min(errors)}")
            time.sleep(PAUSE_S)


def error_codes(values: Any) -> set[int]:
    """Every error code in an answer."""
    if isinstance(values, dict):
        own = {values["ErrorCode"]} if "ErrorCode" in values else set()
        return own.union(*(error_codes(v) for v in values.values() if isinstance(v, (dict, list))))
    return set().union(*(error_codes(v) for v in values)) if isinstance(values, list) else set()

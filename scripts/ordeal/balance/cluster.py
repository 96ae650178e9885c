"""Reads the replica placement of a running cluster, and requests reassignments, throttles and elections."""

import socket
import weakref
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ordeal.errors import OrdealError
from ordeal.kafka import codec
from ordeal.kafka.admin import Dial, Endpoint
from ordeal.kafka.client import Client, rows_by_topic
from ordeal.kafka.error_codes import RETRIABLE
from ordeal.kafka.routing import Router

Partition = tuple[str, int]
Replicas = dict[Partition, list[int]]

TOPIC, BROKER = 2, 4  # config resource types
SET, DELETE = 0, 1
UNKNOWN_TOPIC, ELECTION_NOT_NEEDED = 3, 84
CONTROLLER_MS, TIMEOUT_S = 10_000, 60
PARTITIONS_PER_REQUEST = 5_000  # Kafka's controller rejects a request that changes more than 10,000


@dataclass(frozen=True)
class Layout:
    racks: dict[int, str]  # the rack of each live broker
    replicas: Replicas
    leaders: dict[Partition, int]


def name_of(partition: Partition) -> str:
    return f"{partition[0]}/{partition[1]}"


def by_topic(partitions: Iterable[Partition]) -> dict[str, list[int]]:
    return rows_by_topic((partition, partition[1]) for partition in sorted(partitions))


def by_request(partitions: Iterable[Partition]) -> Iterator[dict[str, list[int]]]:
    ordered = sorted(partitions)
    for first in range(0, len(ordered), PARTITIONS_PER_REQUEST):
        yield by_topic(ordered[first : first + PARTITIONS_PER_REQUEST])


def error_message(response: codec.Values) -> str:
    return str(response.get("ErrorMessage") or f"error {response['ErrorCode']}")


class Cluster:
    def __init__(self, bootstrap: list[Endpoint], dial: Dial = socket.create_connection):
        self._client = Client.of_bootstrap(bootstrap, dial, 1.5 * CONTROLLER_MS / 1000)
        self._retry_s = 0  # once the cluster has responded, the loss of a broker is tolerated
        weakref.finalize(self, self._client.close)

    def _request(self, name: str, version: int, request: codec.Values, broker: int | None = None) -> codec.Values:
        """Sends a request to the given broker, or to any broker that responds. The caller checks the errors of its parts."""
        router = Router(self._client)
        response = router.request(broker, name, request, version, self._retry_s, lambda whole: whole.get("ErrorCode") not in RETRIABLE)
        if code := response.get("ErrorCode"):
            raise OrdealError(f"{name}{'' if code in RETRIABLE else ' was rejected'}: {error_message(response)}")
        return response

    def layout(self) -> Layout:
        seen = self._request("Metadata", 7, {"Topics": None})
        self._client.add_brokers(seen)
        self._retry_s = TIMEOUT_S
        rows = {(topic["Name"], row["PartitionIndex"]): row for topic in seen["Topics"] for row in topic["Partitions"]}
        return Layout(
            {broker["NodeId"]: broker["Rack"] or "" for broker in seen["Brokers"]},
            {partition: row["ReplicaNodes"] for partition, row in sorted(rows.items())},
            {partition: row["LeaderId"] for partition, row in rows.items()},
        )

    def moving(self) -> Replicas:
        """Returns the target replicas of each reassignment in progress."""
        topics = self._request("ListPartitionReassignments", 0, {"TimeoutMs": CONTROLLER_MS, "Topics": None})["Topics"]
        return {
            (topic["Name"], row["PartitionIndex"]): [broker for broker in row["Replicas"] if broker not in row["RemovingReplicas"]]
            for topic in topics
            for row in topic["Partitions"]
        }

    def sizes(self, topic: str) -> dict[tuple[int, int], int]:
        """Returns the size in bytes of each replica of the topic, by partition and broker."""
        return {
            (row["PartitionIndex"], broker): row["PartitionSize"]
            for broker in self.layout().racks
            for directory in self._request("DescribeLogDirs", 1, {"Topics": None}, broker)["Results"]
            for hosted in directory["Topics"]
            if hosted["Name"] == topic
            for row in hosted["Partitions"]
        }

    def topics_with(self, keys: Collection[str]) -> set[str]:
        """Returns the topics in which at least one of these settings is not empty."""
        topics = by_topic(self.layout().replicas)
        resources = [{"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": list(keys)} for topic in topics]
        results = self._request("DescribeConfigs", 1, {"Resources": resources})["Results"]
        if refused := [result for result in results if result["ErrorCode"] not in (0, UNKNOWN_TOPIC)]:
            raise OrdealError(f"cannot read the settings of topic {refused[0]['ResourceName']}: {error_message(refused[0])}")
        return {result["ResourceName"] for result in results if any(config["Value"] for config in result["Configs"])}

    def is_cordoned(self, broker: int) -> bool:
        """Returns whether all log directories of a live broker are cordoned (KIP-1066)."""
        resource = {"ResourceType": BROKER, "ResourceName": str(broker), "ConfigurationKeys": ["cordoned.log.dirs", "log.dirs", "log.dir"]}
        (result,) = self._request("DescribeConfigs", 1, {"Resources": [resource]}, broker)["Results"]
        if result["ErrorCode"]:
            raise OrdealError(f"cannot read the settings of broker {broker}: {error_message(result)}")
        lists = {config["Name"]: {path.strip() for path in config["Value"].split(",")} for config in result["Configs"] if config["Value"]}
        cordoned, directories = lists.get("cordoned.log.dirs", set()), lists.get("log.dirs") or lists.get("log.dir")
        return "*" in cordoned or bool(directories and directories <= cordoned)

    def move(self, moves: Mapping[Partition, list[int] | None]) -> None:
        """Starts reassignments. A value of None cancels the partition's reassignment."""
        for some in by_request(moves):
            topics = [
                {"Name": topic, "Partitions": [{"PartitionIndex": number, "Replicas": moves[topic, number]} for number in numbers]}
                for topic, numbers in some.items()
            ]
            for topic in self._request("AlterPartitionReassignments", 0, {"TimeoutMs": CONTROLLER_MS, "Topics": topics})["Responses"]:
                if row := next((row for row in topic["Partitions"] if row["ErrorCode"]), None):
                    raise OrdealError(f"{topic['Name']}/{row['PartitionIndex']} cannot be reassigned: {error_message(row)}")

    def elect(self, partitions: Collection[Partition]) -> list[str]:
        """Elects the preferred leaders, and returns a message for each election that failed."""
        requests = [[{"Topic": topic, "Partitions": numbers} for topic, numbers in some.items()] for some in by_request(partitions)]
        return [
            f"{topic['Topic']}/{row['PartitionId']}: {error_message(row)}"
            for topics in requests
            for topic in self._request("ElectLeaders", 1, {"TimeoutMs": CONTROLLER_MS, "TopicPartitions": topics})["ReplicaElectionResults"]
            for row in topic["PartitionResult"]
            if row["ErrorCode"] not in (0, ELECTION_NOT_NEEDED)
        ]

    def change(self, kind: int, name: str, settings: Mapping[str, str | None]) -> None:
        """Alters settings. A value of None deletes the setting."""
        configs: list[dict[str, Any]] = [
            {"Name": key, "ConfigOperation": DELETE if value is None else SET, "Value": value} for key, value in settings.items()
        ]
        request = {"Resources": [{"ResourceType": kind, "ResourceName": name, "Configs": configs}]}
        (response,) = self._request("IncrementalAlterConfigs", 0, request, int(name) if kind == BROKER else None)["Responses"]
        if response["ErrorCode"]:
            raise OrdealError(
                f"the throttle of {'broker' if kind == BROKER else 'topic'} {name} could not be changed: {error_message(response)}"
            )

    def unregister(self, broker: int) -> None:
        self._request("UnregisterBroker", 0, {"BrokerId": broker})

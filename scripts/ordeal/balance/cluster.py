"""Asks a running cluster where its replicas are, and orders moves, throttles and elections."""

import socket
import time
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ordeal.errors import OrdealError
from ordeal.kafka import codec
from ordeal.kafka.admin import Dial, Endpoint, call

Partition = tuple[str, int]
Replicas = dict[Partition, list[int]]

TOPIC, BROKER = 2, 4  # kinds of things that have settings
SET, DELETE = 0, 1
PASSING = (7, 41)  # REQUEST_TIMED_OUT, NOT_CONTROLLER
UNKNOWN_TOPIC, ELECTION_NOT_NEEDED = 3, 84
CONTROLLER_MS, PATIENCE_S = 10_000, 60


@dataclass(frozen=True)
class Layout:
    racks: dict[int, str]  # of the brokers that serve
    replicas: Replicas
    leaders: dict[Partition, int]


def name_of(partition: Partition) -> str:
    return f"{partition[0]}/{partition[1]}"


def by_topic(partitions: Iterable[Partition]) -> dict[str, list[int]]:
    topics: dict[str, list[int]] = {}
    for topic, number in sorted(partitions):
        topics.setdefault(topic, []).append(number)
    return topics


def refusal(answer: codec.Values) -> str:
    return str(answer.get("ErrorMessage") or f"error {answer['ErrorCode']}")


class Cluster:
    def __init__(self, bootstrap: list[Endpoint], dial: Dial = socket.create_connection):
        self._bootstrap, self._dial = bootstrap, dial
        self._brokers: dict[int, Endpoint] = {}

    def _ask(self, name: str, version: int, request: codec.Values, broker: int | None = None) -> codec.Values:
        """Of any broker that answers, or of that one. Once the cluster has answered, it is given time to lose a broker."""
        until = time.monotonic() + (PATIENCE_S if self._brokers else 0)
        while True:
            for at in [*self._brokers.values(), *self._bootstrap] if broker is None else [self._brokers[broker]]:
                try:
                    answer = call(at, name, version, request, 1.5 * CONTROLLER_MS / 1000, self._dial)
                except OrdealError as error:
                    trouble = error.message
                    continue
                if not answer.get("ErrorCode"):
                    return answer
                trouble = refusal(answer)
                if answer["ErrorCode"] not in PASSING:
                    raise OrdealError(f"{name} was refused: {trouble}")
            if time.monotonic() > until:
                raise OrdealError(f"{name}: {trouble}")
            time.sleep(0.5)

    def layout(self) -> Layout:
        seen = self._ask("Metadata", 7, {"Topics": None})
        self._brokers |= {broker["NodeId"]: (broker["Host"], broker["Port"]) for broker in seen["Brokers"]}
        rows = {(topic["Name"], row["PartitionIndex"]): row for topic in seen["Topics"] for row in topic["Partitions"]}
        return Layout(
            {broker["NodeId"]: broker["Rack"] or "" for broker in seen["Brokers"]},
            {partition: row["ReplicaNodes"] for partition, row in sorted(rows.items())},
            {partition: row["LeaderId"] for partition, row in rows.items()},
        )

    def moving(self) -> Replicas:
        """Where to."""
        topics = self._ask("ListPartitionReassignments", 0, {"TimeoutMs": CONTROLLER_MS, "Topics": None})["Topics"]
        return {
            (topic["Name"], row["PartitionIndex"]): [broker for broker in row["Replicas"] if broker not in row["RemovingReplicas"]]
            for topic in topics
            for row in topic["Partitions"]
        }

    def sizes(self, topic: str) -> dict[tuple[int, int], int]:
        """Bytes of its replicas, by partition and broker."""
        return {
            (row["PartitionIndex"], broker): row["PartitionSize"]
            for broker in self.layout().racks
            for folder in self._ask("DescribeLogDirs", 1, {"Topics": None}, broker)["Results"]
            for held in folder["Topics"]
            if held["Name"] == topic
            for row in held["Partitions"]
        }

    def topics_with(self, keys: Collection[str]) -> set[str]:
        """Those in which one of these settings is not empty."""
        topics = by_topic(self.layout().replicas)
        asked = [{"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": list(keys)} for topic in topics]
        results = self._ask("DescribeConfigs", 1, {"Resources": asked})["Results"]
        if refused := [result for result in results if result["ErrorCode"] not in (0, UNKNOWN_TOPIC)]:
            raise OrdealError(f"the settings of topic {refused[0]['ResourceName']} are not told: {refusal(refused[0])}")
        return {result["ResourceName"] for result in results if any(config["Value"] for config in result["Configs"])}

    def move(self, moves: Mapping[Partition, list[int] | None]) -> None:
        """None cancels."""
        topics = [
            {"Name": topic, "Partitions": [{"PartitionIndex": number, "Replicas": moves[topic, number]} for number in numbers]}
            for topic, numbers in by_topic(moves).items()
        ]
        for topic in self._ask("AlterPartitionReassignments", 0, {"TimeoutMs": CONTROLLER_MS, "Topics": topics})["Responses"]:
            for row in topic["Partitions"]:
                if row["ErrorCode"]:
                    raise OrdealError(f"{topic['Name']}/{row['PartitionIndex']} is not moved: {refusal(row)}")

    def elect(self, partitions: Collection[Partition]) -> list[str]:
        """Their preferred leaders. Returns why some were not."""
        topics = [{"Topic": topic, "Partitions": numbers} for topic, numbers in by_topic(partitions).items()]
        answer = self._ask("ElectLeaders", 1, {"TimeoutMs": CONTROLLER_MS, "TopicPartitions": topics})
        return [
            f"{topic['Topic']}/{row['PartitionId']}: {refusal(row)}"
            for topic in answer["ReplicaElectionResults"]
            for row in topic["PartitionResult"]
            if row["ErrorCode"] not in (0, ELECTION_NOT_NEEDED)
        ]

    def change(self, kind: int, name: str, settings: Mapping[str, str | None]) -> None:
        """None takes a setting back."""
        configs: list[dict[str, Any]] = [
            {"Name": key, "ConfigOperation": DELETE if value is None else SET, "Value": value} for key, value in settings.items()
        ]
        request = {"Resources": [{"ResourceType": kind, "ResourceName": name, "Configs": configs}]}
        (answer,) = self._ask("IncrementalAlterConfigs", 0, request, int(name) if kind == BROKER else None)["Responses"]
        if answer["ErrorCode"]:
            raise OrdealError(f"the throttle of {'broker' if kind == BROKER else 'topic'} {name} was not changed: {refusal(answer)}")

    def unregister(self, broker: int) -> None:
        self._ask("UnregisterBroker", 0, {"BrokerId": broker})

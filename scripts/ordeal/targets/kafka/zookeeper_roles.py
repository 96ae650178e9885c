"""Derives the controller, the leaders and the in-sync replicas of a Kafka cluster from the transactions of its ZooKeeper."""

import json
import re
from collections.abc import Collection
from typing import Any

from ordeal.errors import OrdealError
from ordeal.targets.kafka import kafka_metadata
from ordeal.targets.kafka.zookeeper_log import Change, Transaction

Row = dict[str, Any]
CONTROLLER = "/controller"
BROKER = re.compile(r"/brokers/ids/(\d+)")
TOPIC = re.compile(r"/brokers/topics/([^/]+)(?:/partitions/(\d+)/state)?")


class Roles:
    def __init__(self, traced_topics: Collection[str]):
        self.brokers: set[int] = set()
        self._traced = traced_topics
        self._image = kafka_metadata.Image()
        self._assignments: dict[str, dict[str, Any]] = {}
        self._sessions: dict[str, int] = {}  # the owner of each ephemeral znode
        self._controller, self._term = 0, 0

    def apply(self, transaction: Transaction) -> list[Row]:
        """Returns the trace events of the transaction."""
        expired = [path for path, session in self._sessions.items() if transaction.closes_session and session == transaction.session]
        for change in (*transaction.changes, *(Change(path, None) for path in expired)):
            if change.ephemeral:
                self._sessions[change.path] = transaction.session
            if change.data is None:
                self._sessions.pop(change.path, None)
            try:
                self._apply(change, transaction)
            except (ValueError, KeyError, TypeError) as error:
                raise OrdealError(f"znode {change.path} is not in Kafka's format at zxid {transaction.zxid:#x}: {error!r}") from error
        rows, self._image.rows = self._image.rows, []
        return kafka_metadata.of_topics(rows, self._traced)

    def state(self) -> dict[str, Row]:
        """Returns the cluster as the functions of scripts see it (docs/internals/nemesis.md)."""
        return {"node": {"unfenced": sorted(self.brokers)}} | {
            f"{topic.decode()}/{number}": {"leader": max(p.leader, 0), "epoch": p.leader_epoch, "replicas": p.replicas, "isr": p.isr}
            for (topic, number), p in self._image.partitions.items()
        }

    def _apply(self, change: Change, transaction: Transaction) -> None:
        if change.path == CONTROLLER:
            self._change_controller(change, transaction.wall_ms)
        elif broker := BROKER.fullmatch(change.path):
            (self.brokers.discard if change.data is None else self.brokers.add)(int(broker[1]))
        elif topic := TOPIC.fullmatch(change.path):
            if topic[2]:
                self._change_partition(topic[1], int(topic[2]), change, transaction)
            elif change.data:
                self._assign(topic[1], json.loads(change.data), transaction)

    def _change_controller(self, change: Change, wall_ms: int) -> None:
        if change.data:
            self._controller, self._term = json.loads(change.data)["brokerid"], self._term + 1
        kind = "controller.active" if change.data else "controller.resigned"
        self._image.rows.append({"w": wall_ms, "n": self._controller, "s": "info", "k": kind, "term": self._term})

    def _assign(self, topic: str, assignment: dict[str, Any], transaction: Transaction) -> None:
        self._assignments[topic] = assignment
        self._image.names[topic.encode()] = topic
        for number, replicas in assignment["partitions"].items():
            known = self._image.partitions.get((topic.encode(), int(number)))
            adding = assignment.get("adding_replicas", {}).get(number, [])
            if known and (known.replicas, known.adding) != (replicas, adding):
                known.replicas, known.adding = replicas, adding
                self._image.put(known, transaction.wall_ms, transaction.zxid)

    def _change_partition(self, topic: str, number: int, change: Change, transaction: Transaction) -> None:
        if not change.data:
            self._image.partitions.pop((topic.encode(), number), None)
            return
        state, assignment = json.loads(change.data), self._assignments[topic]
        replicas, adding = assignment["partitions"][str(number)], assignment.get("adding_replicas", {}).get(str(number), [])
        partition = kafka_metadata.Partition(
            topic.encode(), number, replicas, state["isr"], state["leader"], state["leader_epoch"], change.version, adding=adding
        )
        self._image.put(partition, transaction.wall_ms, transaction.zxid)

"""Detects a broker whose __consumer_offsets lacks the offsets that its coordinators report."""

import contextlib
import functools
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from ordeal.app.declared.declaration import App
from ordeal.app.logs import OFFSETS, Logs, Partition
from ordeal.errors import OrdealError
from ordeal.kafka import admin
from ordeal.kafka.client import LATEST, Client

LAG_S = 10  # in which a broker must write a commit that it has reported to its log
QUERY_EVERY_S = 2


class Reported(NamedTuple):
    group: str
    of: Partition
    offset: int


class HiddenOffsets:
    def __init__(self, app: App, bootstrap: str, dial: Callable[[], admin.Dial]):
        """`dial` is called when the trial's network exists. The offsets do not matter if the application is declared not to use them."""
        self._app, self._bootstrap, self._dial = app, bootstrap, functools.cache(dial)
        self._is_needed = not app.is_without_offsets
        self._topics = {source.topic for source in app.inputs}
        self.group = ""  # the one whose offsets are hidden
        self._reported: list[Reported] = []
        self._queried_at = 0.0
        self._ends: dict[Partition, int] | None = None  # of __consumer_offsets, when it must have had the reported offsets

    @property
    def reason(self) -> str:
        found = f"the broker reports offsets of the group {self.group} that are not in {OFFSETS} in Kafka's format"
        return f"{found}, so it is not known when they were committed" if self.group else ""

    def poll(self, logs: Logs) -> None:
        """Call it repeatedly during the warm-up. If the offsets are hidden, the trial follows the outputs, as it does for checkpoints."""
        if self._app.is_without_offsets or any(commit.of[0] in self._topics for commit in logs.commits):
            return
        waited_s = time.monotonic() - self._queried_at
        if not self._reported and waited_s > QUERY_EVERY_S:
            self.query()
        elif self._reported and self._ends is None and waited_s > LAG_S:
            self._ends, self._queried_at = self._end_offsets(), time.monotonic()
        # On a busy machine, the followed logs can be far behind. An offset is missing only if they were read to their ends.
        if self._ends is not None and all(logs.positions[at] >= end for at, end in self._ends.items()):
            self.compare(logs)
        if self.group:
            self._app.resume, self._app.group = "checkpoints", self._app.group or self.group

    def query(self) -> None:
        try:
            self._reported = list(self._offsets()) if self._is_needed else []
        except OrdealError:  # a broker that does not respond is no sign of another format
            self._reported = []
        self._queried_at = time.monotonic()

    def compare(self, logs: Logs) -> None:
        """The logs must include everything that was written before the last query."""
        missing = set(self._reported).difference((commit.group, commit.of, commit.offset) for commit in logs.commits)
        self.group = self.group or min((one.group for one in missing), default="")

    def _client(self) -> contextlib.closing[Client]:
        brokers = admin.discover_brokers(admin.endpoints(self._bootstrap), self._dial(), admin.HEALTH_S)
        return contextlib.closing(Client(brokers, self._dial(), admin.HEALTH_S))

    def _end_offsets(self) -> dict[Partition, int] | None:
        """Returns None unless every partition has a leader that reports its end. A cluster without the topic has no partitions."""
        try:
            with self._client() as client:
                if all(_lacks_offsets_topic(client, node) for node in client.nodes):
                    return {}
                client.negotiate()
                ends: dict[Partition, int] = {}
                for number, roles in (partitions := client.partitions(OFFSETS)).items():
                    topics = [{"Name": OFFSETS, "Partitions": [{"PartitionIndex": number, "Timestamp": LATEST}]}]
                    listed = client.call(roles.leader, "ListOffsets", {"ReplicaId": -1, "Topics": topics}, 1).get("Topics", ())
                    rows = (row for topic in listed for row in topic["Partitions"] if not row["ErrorCode"])
                    ends |= {(OFFSETS, row["PartitionIndex"]): row["Offset"] for row in rows}
        except OrdealError:  # the next attempt follows after LAG_S
            return None
        return ends if len(ends) == len(partitions) > 0 else None

    def _offsets(self) -> Iterator[Reported]:
        """A broker lists the groups that it coordinates."""
        with self._client() as client:
            for node in client.nodes:
                for name in (group["GroupId"] for group in client.call(node, "ListGroups", {}, 1).get("Groups", ())):
                    for topic in client.call(node, "OffsetFetch", {"GroupId": name, "Topics": None}, 3).get("Topics", ()):
                        rows = (row for row in topic["Partitions"] if topic["Name"] in self._topics and row["CommittedOffset"] >= 0)
                        yield from (Reported(name, (topic["Name"], row["PartitionIndex"]), row["CommittedOffset"]) for row in rows)


def _lacks_offsets_topic(client: Client, node: int) -> bool:
    """Lists all topics, because a request that names one might create it."""
    response = client.call(node, "Metadata", {"Topics": None}, 1)
    return "Topics" in response and all(topic["Name"] != OFFSETS for topic in response["Topics"])

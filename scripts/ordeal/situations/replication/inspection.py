"""Checks that the electable replicas of the walk's partitions have every committed record, and that every broker knows its topic."""

import contextlib
import functools
import threading
import time
from collections.abc import Callable, Iterable, Mapping

from ordeal.kafka import codec
from ordeal.kafka.client import LATEST, Roles
from ordeal.situations.outcomes import NotReached
from ordeal.situations.replication.eligibility import Listing
from ordeal.situations.replication.walk import DEBUGGING_REPLICA, TICK_S, Subject, Walk

STAMP_SETTING = "retention.bytes"
STAMP_BASE = 10**15  # so that retention never acts
Followers = Mapping[int, set[int]]  # those in the ISR, by partition


def _followers(partitions: Mapping[int, Roles]) -> Followers:
    return {number: set(roles.isr) - {roles.leader} for number, roles in partitions.items()}


class Inspection:
    def __init__(self, walk: Walk):
        self._walk = walk
        self._cluster, self._topic = walk.episode.cluster, walk.episode.name
        self._followers_report = False
        self._listings: Mapping[int, Listing] = {}  # the latest ELRs that have a member, by partition; it is replaced as a whole
        self._suspects_elr = threading.Event()

    def loops(self) -> list[Callable[[], float]]:
        """Each function returns a delay, after which it is to be called again."""
        per_node = [self.inspect_logs] if self._cluster.version("Metadata") >= 7 else []  # from then on, it has leader epochs
        if self._cluster.has_metadata_log:
            per_node.append(self.inspect_metadata)
        loops: list[Callable[[], float]] = [functools.partial(inspect, node) for inspect in per_node for node in self._cluster.nodes]
        if self._cluster.dates_metadata:
            loops.append(self.inspect_fetches)
        if self._walk.lists_elr:
            loops.append(self.inspect_elr)
        return loops

    def inspect_metadata(self, node: int) -> float:
        """Clients take an unknown topic for deleted, and reset their sequence numbers or positions."""
        is_listed, first = self._cluster.lists(node, self._topic), self._walk.subjects[0]
        if is_listed is not None and is_listed != (node in first.listing):
            self._walk.observe(first, "listed", node, is_listed)
        if is_listed and node in self._cluster.absent:
            self._walk.reach(0, "metadata-of-absent-broker")
        return TICK_S * self._cluster.time_scale

    def inspect_logs(self, node: int) -> float:
        """Elects a replica that seems to lack a committed record. That succeeds only if it is still in the ISR."""
        subjects, suspects = self._walk.subjects, {}
        epochs = {  # if a replica may have been emptied since, no epoch proves anything
            one.model.at.number: -1 if one.wire.may_lose_log(node) else roles.epoch
            for one in subjects
            if node in (roles := one.model.roles).isr
        }
        listings = {number: listing for number, listing in self._listings.items() if node in listing.members}
        sent_ns = time.monotonic_ns()
        rows = self._log_ends(node, {*epochs, *listings}) if epochs or listings else []
        # Another broker may treat a debugging replica as a consumer, so that only leaders respond, with their high watermarks.
        if not self._walk.has_moved and any(subjects[row["PartitionIndex"]].model.roles.leader != node for row in rows):
            self._followers_report = True
        for row in rows if self._followers_report else ():
            subject = subjects[number := row["PartitionIndex"]]
            log_end = (row["Offset"], row["LeaderEpoch"], sent_ns)
            if number in listings and self._walk.observe(subject, "elr_log_end", node, listings[number], *log_end):
                self._suspects_elr.set()
            if number in epochs and self._walk.observe(subject, "log_end", node, epochs[number], *log_end):
                suspects[subject.model.at] = node
        if suspects and self._cluster.elects:
            self._cluster.elect(suspects)
        return TICK_S * self._cluster.time_scale * (4 if self._walk.steady else 1)

    def _log_ends(self, node: int, numbers: Iterable[int]) -> list[codec.Values]:
        partitions = [{"PartitionIndex": number, "Timestamp": LATEST} for number in numbers]
        request = {"ReplicaId": DEBUGGING_REPLICA, "Topics": [{"Name": self._topic, "Partitions": partitions}]}
        topics = self._cluster.call(node, "ListOffsets", request).get("Topics", ())
        return [row for topic in topics for row in topic["Partitions"] if not row["ErrorCode"]]

    def inspect_elr(self) -> float:
        """The metadata is stamped only after a suspicion, because that writes to the metadata log."""
        node, since_ns = self._cluster.any_node(), 0
        if self._suspects_elr.is_set():
            self._suspects_elr.clear()
            since_ns = self._stamp_metadata(node)
        if (listings := self._describe_elr(node, since_ns)) is not None:
            self._observe_elr(listings)
        return TICK_S * self._cluster.time_scale * (4 if self._walk.steady and not self._listings else 1)

    def _describe_elr(self, node: int, since_ns: int) -> dict[int, Listing] | None:
        """Returns None if the broker does not respond. A listed node that has no replica cannot be elected, so it is left out."""
        topics = self._cluster.call(node, "DescribeTopicPartitions", {"Topics": [{"Name": self._topic}]}).get("Topics")
        if not topics:
            return None
        listings = {}
        for row in (row for topic in topics for row in topic["Partitions"] if not row["ErrorCode"]):
            members = set(row["EligibleLeaderReplicas"] or ()) & set(row["ReplicaNodes"]) - {row["LeaderId"]}
            listings[row["PartitionIndex"]] = Listing(sorted(members), row["IsrNodes"], row["LeaderEpoch"], since_ns)
        return listings

    def _observe_elr(self, listings: Mapping[int, Listing]) -> None:
        for number, listing in listings.items():
            subject = self._walk.subjects[number]
            if listing.members or number in self._listings:
                self._walk.observe(subject, "elr", listing)
            if listing.members and self._walk.read_fetches() and self._walk.observe(subject, "elr_on_wire", listing):
                self._suspects_elr.set()
        self._listings = {number: listing for number, listing in listings.items() if listing.members}
        self._walk.has_seen_elr |= bool(self._listings)

    def inspect_fetches(self) -> float:
        """Stale metadata may list a replica that has left the ISR, so a suspicion is confirmed with metadata of a known age."""
        listed = _followers(self._cluster.partitions(self._topic))
        if self._walk.read_fetches() and (suspects := self._walk.suspects(listed)):
            followers: Followers = {}
            since_ns = 0
            with contextlib.suppress(NotReached):
                followers, since_ns = self._dated_followers(suspects)
            self._walk.suspicions[bool(followers and since_ns)] += 1
            for number, in_sync in followers.items() if self._walk.read_fetches() else ():
                self._walk.observe(self._walk.subjects[number], "isr", sorted(in_sync), since_ns)
        return TICK_S / 2 * self._cluster.time_scale

    def _dated_followers(self, suspects: Iterable[Subject]) -> tuple[Followers, int]:
        """Also returns a time at or after which the result was current."""
        if zookeeper := self._cluster.zookeeper:
            since_ns = time.monotonic_ns()
            return zookeeper.followers_in_sync(self._topic, [one.model.at.number for one in suspects]), since_ns
        since_ns = self._stamp_metadata(node := self._cluster.any_node())
        return _followers(self._cluster.metadata(node, self._topic)), since_ns

    def _stamp_metadata(self, node: int) -> int:
        """Writes the time into the metadata log, and returns the latest such time that the broker has applied."""
        resource = {"ResourceType": 2, "ResourceName": self._topic}
        stamp = {"Name": STAMP_SETTING, "Value": str(STAMP_BASE + time.monotonic_ns())}
        self._cluster.call(node, "IncrementalAlterConfigs", {"Resources": [resource | {"Configs": [stamp]}]})
        described = self._cluster.call(node, "DescribeConfigs", {"Resources": [resource | {"ConfigurationKeys": [STAMP_SETTING]}]})
        values = [row["Value"] for one in described.get("Results", ()) for row in one["Configs"] if row["Name"] == STAMP_SETTING]
        return int(values[0]) - STAMP_BASE if values else 0

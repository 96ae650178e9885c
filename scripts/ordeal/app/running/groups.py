"""Finds the instances among the members of an application's groups, and expires their sessions and their pending offsets."""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from ordeal import layout
from ordeal.credentials import secured
from ordeal.kafka import schema
from ordeal.kafka.admin import Dial
from ordeal.kafka.codec import Values
from ordeal.kafka.error_codes import Error, first_error
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached
from ordeal.targets.base import Target

CLASSIC, ONGOING = "", "Ongoing"
PROTOCOLS = ("Consumer", "Share", "Streams", CLASSIC)  # the prefixes of their APIs


class Member(NamedTuple):
    id: str
    instance: int
    is_static: bool


class Group(NamedTuple):
    protocol: str
    is_stable: bool
    members: list[Member]


class Transaction(NamedTuple):
    id: str
    coordinator: int
    began_ms: int
    timeout_ms: int


class Groups:
    def __init__(self, target: Target, dial: Dial, instances_by_host: Mapping[str, int], names: Iterable[str]):
        brokers = {node: (target.address(node), layout.CLIENT_PORT) for node in target.nodes()}
        self.cluster = Cluster(brokers, secured(dial, target.credentials), time_scale=1)
        self.names, self._instances = sorted(names), instances_by_host

    def _call(self, node: int, api: str, request: Values) -> Values:
        try:
            return self.cluster.call(node, api, request)
        except NotReached:
            return {"ErrorCode": Error.REQUEST_TIMED_OUT}

    def topic_names(self) -> dict[str, str]:
        topics = self._call(self.cluster.any_node(), "Metadata", {"Topics": None}).get("Topics", ())
        return {topic["TopicId"]: topic["Name"] for topic in topics if "TopicId" in topic}

    def coordinator(self, name: str) -> int:
        return int(self._call(self.cluster.any_node(), "FindCoordinator", {"Key": name}).get("NodeId", -1))

    def describe(self, name: str) -> Group | None:
        """Returns None if its coordinator is not available."""
        node = self.coordinator(name)
        for protocol in PROTOCOLS:
            api, key = (f"{protocol}GroupDescribe", "GroupIds") if protocol else ("DescribeGroups", "Groups")
            for group in self._call(node, api, {key: [name]}).get("Groups", ()) if api in schema.apis() else ():
                if not group["ErrorCode"]:
                    return Group(protocol, group["GroupState"] in ("Stable", "Empty"), list(map(self._member, group["Members"])))
        return None

    def instances(self) -> set[int]:
        return {member.instance for group in map(self.describe, self.names) if group for member in group.members}

    def _member(self, row: Values) -> Member:
        is_static = bool(row.get("GroupInstanceId") or row.get("InstanceId"))
        return Member(row["MemberId"], self._instances.get(row["ClientHost"].rpartition("/")[2], 0), is_static)

    def expire(self, instance: int, with_static: bool = True) -> bool:
        """Removes its members, as the coordinator would after their session timeout. Returns whether it has removed any."""
        removed = False
        for name in self.names:
            group = self.describe(name) or Group(CLASSIC, False, [])
            api, more = (f"{group.protocol}GroupHeartbeat", {"MemberEpoch": -1}) if group.protocol else ("LeaveGroup", {})
            for member in group.members:
                if member.instance == instance and (with_static or not member.is_static):
                    removed |= not first_error(self._call(self.coordinator(name), api, {"GroupId": name, "MemberId": member.id} | more))
        return removed

    def pending_transactions(self) -> Iterator[Transaction]:
        """Yields the open transactions that have offsets. An application with checkpoints may commit any other after a restart."""
        for node in self.cluster.nodes:
            for listed in self._call(node, "ListTransactions", {"StateFilters": [ONGOING]}).get("TransactionStates", ()):
                name = listed["TransactionalId"]
                for one in self._call(node, "DescribeTransactions", {"TransactionalIds": [name]}).get("TransactionStates", ()):
                    if one["TransactionState"] == ONGOING and any(topic["Topic"] == "__consumer_offsets" for topic in one["Topics"]):
                        yield Transaction(name, node, one["TransactionStartTimeMs"], one["TransactionTimeoutMs"])

    def abort(self, transaction: Transaction) -> bool:
        """Aborts it and fences its producer, as the coordinator would after the timeout. Returns whether the coordinator accepted that."""
        request = {"TransactionalId": transaction.id, "TransactionTimeoutMs": transaction.timeout_ms}
        return first_error(self._call(transaction.coordinator, "InitProducerId", request)) in (Error.NONE, Error.CONCURRENT_TRANSACTIONS)

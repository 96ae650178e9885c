"""Finds the instances among the members of an application's groups, and sends the requests that remove members and abort transactions."""

import functools
import time
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from ordeal.app.logs import OFFSETS
from ordeal.credentials import secured
from ordeal.kafka import schema, transactions
from ordeal.kafka.admin import Dial
from ordeal.kafka.client import Client, Partition, RequestError
from ordeal.kafka.codec import Values
from ordeal.kafka.error_codes import Error, first_error, name_of
from ordeal.kafka.routing import GROUP_KEY, TRANSACTION_KEY, Coordinator, Destination, Router
from ordeal.situations.outcomes import NotReached
from ordeal.targets.base import Target

CLASSIC, ONGOING = "", "Ongoing"
PROTOCOLS = ("Consumer", "Share", "Streams", CLASSIC)  # the prefixes of their APIs
UNFINISHED = (ONGOING, "PrepareEpochFence", "PrepareAbort")
BROKER_RESOURCE, GROUP_RESOURCE = 4, 32  # of DescribeConfigs
DEFAULT_SESSION_MS = 45_000
EFFECT_S, POLL_S = 3, 0.01


class Member(NamedTuple):
    id: str
    instance: int
    is_static: bool


class Group(NamedTuple):
    protocol: str
    is_stable: bool
    members: list[Member]


class Transaction(NamedTuple):
    began_ms: int
    timeout_ms: int
    has_offsets: bool

    @property
    def deadline_ms(self) -> int:
        return self.began_ms + self.timeout_ms


class Groups:
    def __init__(self, target: Target, dial: Dial, instances_by_host: Mapping[str, int], names: Iterable[str]):
        brokers = {node: target.endpoint(node) for node in target.nodes()}
        self.cluster = Client(brokers, secured(dial, target.credentials))
        self.cluster.negotiate()
        self._router = Router(self.cluster)
        self.names, self._instances = sorted(names), instances_by_host

    def _call(self, to: Destination, api: str, request: Values) -> Values:
        """It does not retry, because the steps act at chosen moments."""
        return self._router.request(to, api, request)

    def topic_names(self) -> dict[str, str]:
        topics = self._call(self.cluster.any_node(), "Metadata", {"Topics": None}).get("Topics", ())
        return {topic["TopicId"]: topic["Name"] for topic in topics if "TopicId" in topic}

    def coordinator(self, name: str, key_type: int = GROUP_KEY) -> int:
        try:
            return self._router.node_of(Coordinator(name, key_type), refresh=True)
        except RequestError:
            return -1

    def describe(self, name: str) -> Group | None:
        """Returns None if its coordinator is not available."""
        node = self.coordinator(name)
        for protocol in PROTOCOLS:
            api, key = (f"{protocol}GroupDescribe", "GroupIds") if protocol else ("DescribeGroups", "Groups")
            for group in self._call(node, api, {key: [name]}).get("Groups", ()) if api in schema.apis() else ():
                if not group["ErrorCode"]:
                    return Group(protocol, group["GroupState"] in ("Stable", "Empty"), list(map(self._member, group["Members"])))
                if not protocol and group["ErrorCode"] == Error.GROUP_ID_NOT_FOUND:  # earlier versions describe it as dead
                    return Group(protocol, False, [])
        return None

    def instances(self) -> set[int]:
        return {member.instance for group in map(self.describe, self.names) if group for member in group.members}

    def _member(self, row: Values) -> Member:
        is_static = bool(row.get("GroupInstanceId") or row.get("InstanceId"))
        return Member(row["MemberId"], self._instances.get(row["ClientHost"].rpartition("/")[2], 0), is_static)

    def remove(self, name: str, protocol: str, member: str) -> None:
        """Acts as the coordinator does after the session timeout. Raises NotReached if the member may remain."""
        api, more = (f"{protocol}GroupHeartbeat", {"MemberEpoch": -1}) if protocol else ("LeaveGroup", {})
        code = first_error(self._call(self.coordinator(name), api, {"GroupId": name, "MemberId": member} | more))
        if code not in (Error.NONE, Error.UNKNOWN_MEMBER_ID):
            raise NotReached(f"the removal of its member from the group {name} failed with {name_of(code)}")

    def configured_session_ms(self, name: str, protocol: str) -> int:
        """Except in a classic group, the session timeout is a setting of the group or of the brokers."""
        node, key = self.coordinator(name), f"{protocol.lower()}.session.timeout.ms"
        settings = ((GROUP_RESOURCE, name, key), (BROKER_RESOURCE, str(node), f"group.{key}"))
        for kind, resource, setting in settings if protocol else ():
            request = {"Resources": [{"ResourceType": kind, "ResourceName": resource, "ConfigurationKeys": [setting]}]}
            for result in self._call(node, "DescribeConfigs", request).get("Results", ()):
                if value := next((row["Value"] for row in result["Configs"] if row["Name"] == setting), None):
                    return int(value)
        return DEFAULT_SESSION_MS

    def _of_transaction(self, transactional_id: str) -> transactions.Call:
        return functools.partial(self._call, self.coordinator(transactional_id, TRANSACTION_KEY))

    def open_transaction(self, transactional_id: str) -> Transaction | None:
        """Raises NotReached if that is not known, as before Kafka 3.0."""
        state = transactions.describe(self._of_transaction(transactional_id), transactional_id)
        if state["ErrorCode"] not in (Error.NONE, Error.TRANSACTIONAL_ID_NOT_FOUND):
            raise NotReached(f"the coordinator did not describe the transaction of {transactional_id}")
        if state["TransactionState"] != ONGOING:
            return None
        has_offsets = any(topic["Topic"] == OFFSETS for topic in state["Topics"])
        return Transaction(state["TransactionStartTimeMs"], state["TransactionTimeoutMs"], has_offsets)

    def abort(self, transactional_id: str, timeout_ms: int) -> None:
        """Acts as the coordinator does after the transaction timeout, and waits for the markers. Raises NotReached if that fails."""
        call, deadline = self._of_transaction(transactional_id), time.monotonic() + EFFECT_S
        if (code := transactions.fence(call, transactional_id, timeout_ms)) not in (Error.NONE, Error.CONCURRENT_TRANSACTIONS):
            raise NotReached(f"the abort of the transaction of {transactional_id} failed with {name_of(code)}")
        while code and transactions.describe(call, transactional_id).get("TransactionState") in UNFINISHED:
            if time.monotonic() > deadline:
                raise NotReached(f"the transaction of {transactional_id} was not aborted within {EFFECT_S} s")
            time.sleep(POLL_S)

    def delete_records(self, of: tuple[str, int], before: int) -> None:
        """Raises NotReached if that fails."""
        topics = [{"Name": of[0], "Partitions": [{"PartitionIndex": of[1], "Offset": before}]}]
        response = self._call(Partition(*of), "DeleteRecords", {"Topics": topics, "TimeoutMs": 1000 * EFFECT_S})
        if code := first_error(response):
            raise NotReached(f"DeleteRecords failed with {name_of(code)}")

"""Normalizes responses for comparison by replacing each value that varies between runs with its role.

An id becomes `id 1` wherever it occurs in the test case, a current timestamp becomes `now`, and a broker's address becomes `a broker's
host`. Everything else is unchanged, including error codes, epochs, offsets, sizes and nulls.
"""

import json
import time
from collections.abc import Iterable
from typing import Any

from ordeal.kafka import primitives as raw
from ordeal.kafka.schema import Field, Message

# These fields hold free text, so only their presence is compared.
TEXTS = {"ErrorMessage", "AcknowledgeErrorMessage", "BatchIndexErrorMessage", "Documentation", "StatusDetail"}
NUMBERED = {"ProducerId": "producer", "MemberId": "member", "SessionId": "session", "ClusterId": "cluster", "LogDir": "folder"}
MEASURED = {"TotalBytes", "UsableBytes", "FinalizedFeaturesEpoch"}
OF_QUORUM = {"HighWatermark", "LogEndOffset", "LeaderEpoch"}  # the content of the metadata log differs between implementations
TIMES = {"Timestamp", "LogAppendTimeMs", "BaseTimestamp", "MaxTimestamp", "LastTimestamp", "TransactionStartTimeMs", "LastFetchTimestamp",
         "LastCaughtUpTimestamp"}  # fmt: skip
SETS = {"IsrNodes", "OfflineReplicas", "EligibleLeaderReplicas", "LastKnownElr"}  # unordered lists of broker ids
# These responses cover the entire cluster. Only the entries that the test case created or named are compared.
LISTINGS = {("Metadata", "Topics"): "Name", ("DescribeTopicPartitions", "Topics"): "Name", ("ListGroups", "Groups"): "GroupId",
            ("ListTransactions", "TransactionStates"): "TransactionalId", ("DescribeLogDirs", "Topics"): "Name",
            ("ListConfigResources", "ConfigResources"): "ResourceName",
            ("ElectLeaders", "ReplicaElectionResults"): "Topic"}  # fmt: skip
EARLIER_MS = 5_000  # allows for clock skew, and for records stamped before the case began
DAY_MS = 86_400_000


class Roles:
    """Holds the roles assigned during one test case."""

    def __init__(self, names: dict[str, str], brokers: dict[int, tuple[str, int]]):
        """`names` maps each name that varies between runs to its placeholder."""
        self._names = names
        self._hosts = {str(host) for host, _ in brokers.values()}
        self._brokers = brokers
        self._ports = {port for _, port in brokers.values()}
        self._known: dict[tuple[str, Any], str] = {}
        self._count: dict[str, int] = {}
        self._began = time.time() * 1000
        self._requested: set[Any] = set()

    def note_request(self, values: Any) -> None:
        """Records the values in a request. A response must return these unchanged, so they get no role."""
        if isinstance(values, dict):
            for name, value in values.items():
                self.note_request(value)
                if name in NUMBERED or name.endswith("Id"):
                    self._requested.add(value if isinstance(value, (str, int)) else None)
        elif isinstance(values, list):
            for value in values:
                self.note_request(value)
        elif isinstance(values, str):
            self._requested.add(values)

    def response(self, message: Message, values: dict[str, Any]) -> dict[str, Any]:
        return self._fields(message.fields, values, message.name, True)

    def _fields(self, fields: Iterable[Field], values: dict[str, Any], api: str, final: bool) -> dict[str, Any]:
        by_name = {f.name: f for f in fields}
        return {name: self._value(by_name.get(name), name, value, api, final) for name, value in values.items()}

    def _value(self, field: Field | None, name: str, value: Any, api: str, final: bool) -> Any:
        if field is not None and field.type == "records":
            if value and len(value) > 1 and value[-1].get("Incomplete"):  # a size limit can truncate the last batch; clients drop it
                value = value[:-1]
            return None if value is None else [self._batch(batch, api, final) for batch in value]
        if isinstance(value, list):
            if field is not None and field.element == "struct":
                if whose := LISTINGS.get((api, name)):
                    value = [one for one in value if self._concerns_us(one[whose])]
                # Ids are numbered in order of appearance, so the list must be sorted before they are assigned.
                value = sorted(value, key=lambda one: json.dumps(self._fields(field.fields, one, api, False), sort_keys=True))
            found = [self._one(field, name, one, api, final) for one in value]
            return sorted(found) if name in SETS else found
        return self._one(field, name, value, api, final)

    def _concerns_us(self, name: Any) -> bool:
        return name in self._requested or self._renamed(name) in self._requested or "$me" in str(self._renamed(name))

    def _one(self, field: Field | None, name: str, value: Any, api: str, final: bool) -> Any:
        if isinstance(value, dict):
            return self._fields(field.fields if field else (), value, api, final)
        if value is None or isinstance(value, bool):
            return value
        if name in TEXTS:
            return "text" if value else value
        if name in MEASURED or (api == "DescribeQuorum" and name in OF_QUORUM):
            return "measured" if value > 0 else value
        if name in TIMES:
            return "now" if self._began - EARLIER_MS <= value <= self._began + DAY_MS else value
        return self._identity(field, name, value, api, final)

    def _identity(self, field: Field | None, name: str, value: Any, api: str, final: bool) -> Any:
        kind = NUMBERED.get(name, "")
        if field is not None and field.type.removeprefix("[]") == "uuid":
            kind = "" if value == raw.ZERO_ID else "id"
        elif len(self._brokers) > 1 and ((name == "NodeId" and api == "FindCoordinator") or name == "ControllerId"):
            return "a broker" if value >= 0 else value  # coordinator placement and controller elections vary
        elif name == "Leader" and api == "JoinGroup":
            kind = "member"
        elif name == "Host" and value in self._hosts:
            return "a broker's host"
        elif name == "Port" and value in self._ports:
            return "a broker's port"
        if kind and value not in (0, -1, ""):
            return self._numbered(kind, value, final)
        return self._renamed(value)

    def _renamed(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._renamed(one) for one in value]
        if isinstance(value, str):
            for name, here in self._names.items():
                value = value.replace(name, here)
        return value

    def _numbered(self, kind: str, value: Any, final: bool) -> Any:
        """Returns the same role for every occurrence of a value."""
        if value in self._requested:
            return self._renamed(value)
        if (kind, value) not in self._known:
            if not final:
                return f"{kind} new"
            self._count[kind] = self._count.get(kind, 0) + 1
            self._known[kind, value] = f"{kind} {self._count[kind]}"
        return self._known[kind, value]

    def _batch(self, batch: dict[str, Any], api: str, final: bool) -> dict[str, Any]:
        found = {name: self._one(None, name, value, api, final) for name, value in batch.items() if name != "Records"}
        if "Records" in batch:
            found["Records"] = [{name: self._one(None, name, value, api, final) if not isinstance(value, list) else self._renamed(value)
                                 for name, value in record.items()} for record in batch["Records"]]  # fmt: skip
        return found

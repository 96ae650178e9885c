"""Compares the responses of two brokers to the same test case, and yields one difference per field."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ordeal.conform.cases import Case

ABSENT = "(absent)"
# A list element is labelled by the first of these fields that it has.
LABELS = [
    "ApiKey",
    "Name",
    "Topic",
    "TopicName",
    "TopicId",
    "GroupId",
    "TransactionalId",
    "MemberId",
    "PartitionIndex",
    "Partition",
    "Index",
    "PartitionId",
    "NodeId",
    "BrokerId",
    "ReplicaId",
    "Key",
    "ResourceName",
    "ProducerId",
    "BaseOffset",
    "OffsetDelta",
    "LogDir",
]


@dataclass(frozen=True)
class Difference:
    case: str  # the name of the test case
    step: int  # counted from 1
    field: str  # Topics[$me].Partitions[0].ErrorCode
    kafka: Any
    other: Any

    @property
    def place(self) -> str:
        return f"{self.step}.{self.field}"


def differences(case: Case, kafka: list[dict[str, Any]], other: list[dict[str, Any]]) -> list[Difference]:
    found = []
    for place, step in enumerate(case.steps_with_outcome()):
        theirs, ours = (outcomes[place] if place < len(outcomes) else {"ended": ABSENT} for outcomes in (kafka, other))
        for field, one, another in _compared("", _plain(theirs), _plain(ours)):
            found.append(Difference(case.name, step, field or "answer", one, another))
    return found


def _plain(outcome: dict[str, Any]) -> Any:
    return outcome["answer"] if "answer" in outcome else outcome["ended"]


def _compared(at: str, one: Any, other: Any) -> Iterator[tuple[str, Any, Any]]:
    if isinstance(one, dict) and isinstance(other, dict):
        for name in dict.fromkeys([*one, *other]):
            yield from _compared(f"{at}.{name}" if at else name, one.get(name, ABSENT), other.get(name, ABSENT))
    elif isinstance(one, list) and isinstance(other, list) and any(isinstance(v, dict) for v in (*one, *other)):
        left, right = _labelled(one), _labelled(other)
        for label in dict.fromkeys([*left, *right]):
            yield from _compared(f"{at}[{label}]", left.get(label, ABSENT), right.get(label, ABSENT))
    elif one != other or type(one) is not type(other):
        yield at, one, other


def _labelled(elements: list[Any]) -> dict[str, Any]:
    seen: Counter[str] = Counter()
    found = {}
    for number, element in enumerate(elements):
        names = [name for name in LABELS if isinstance(element, dict) and element.get(name) not in (None, "")]
        label = str(element[names[0]]) if names else str(number)
        seen[label] += 1
        found[label if seen[label] == 1 else f"{label} #{seen[label]}"] = element
    return found

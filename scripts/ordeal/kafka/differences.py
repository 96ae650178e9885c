"""Compares two normalized responses, and yields one difference per field."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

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


def compared(at: str, one: Any, other: Any) -> Iterator[tuple[str, Any, Any]]:
    if isinstance(one, dict) and isinstance(other, dict):
        for name in dict.fromkeys([*one, *other]):
            yield from compared(f"{at}.{name}" if at else name, one.get(name, ABSENT), other.get(name, ABSENT))
    elif isinstance(one, list) and isinstance(other, list) and any(isinstance(v, dict) for v in (*one, *other)):
        left, right = _labelled(one), _labelled(other)
        for label in dict.fromkeys([*left, *right]):
            yield from compared(f"{at}[{label}]", left.get(label, ABSENT), right.get(label, ABSENT))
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

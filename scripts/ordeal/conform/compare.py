"""Compares the responses of two brokers to the same test case, and yields one difference per field."""

from dataclasses import dataclass
from typing import Any

from ordeal.conform.cases import Case
from ordeal.kafka.differences import ABSENT, compared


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
        for field, one, another in compared("", _plain(theirs), _plain(ours)):
            found.append(Difference(case.name, step, field or "answer", one, another))
    return found


def _plain(outcome: dict[str, Any]) -> Any:
    return outcome["answer"] if "answer" in outcome else outcome["ended"]

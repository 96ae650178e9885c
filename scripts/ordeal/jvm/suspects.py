"""Selects the stalls around each violation. They show where to look for a race, but they do not prove its cause."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ordeal.jvm import records
from ordeal.jvm.records import Stall
from ordeal.terminal import count
from ordeal.verdict_document import Violation

Row = dict[str, Any]
STALLS_PER_VIOLATION = 8  # about as many threads of a host are stalled at the same time
POINTS_SHOWN = 3
DELIVERY_NS = 10_000_000  # an operation reaches a JVM some time after the workload has recorded it


def add_to(violations: Sequence[Violation], run: Path) -> list[str]:
    """Gives each violation its `stalls`, adds them to its explanation, and returns the notes for the verdict."""
    if not violations or not (stalls := list(records.stalls_of(run))):
        return []
    around = [_around(violation, stalls) for violation in violations]
    shared = Counter(point for some in around for point in {stall.point for stall in some})
    total = Counter(stall.point for stall in stalls)

    def rank(stall: Stall) -> tuple[int, int]:
        """A point is suspicious if several violations have it in common, or else if it has rarely stalled."""
        return -shared[stall.point], total[stall.point]

    examples: dict[str, Stall] = {}
    for violation, some in zip(violations, around, strict=True):
        if chosen := sorted(some, key=rank)[:STALLS_PER_VIOLATION]:
            violation["stalls"] = [vars(stall) for stall in chosen]
            violation.setdefault("story", []).extend(map(_described, chosen))
        for stall in chosen:
            examples.setdefault(stall.point, stall)
    first = sorted(examples.values(), key=rank)[:POINTS_SHOWN]
    most = max(shared.values(), default=0)
    near = f"near {most} of {count(len(violations), 'listed violation')}, a thread was stalled at"
    return [f'{near} {one.point} (first "{one.thread}" of {one.host})' for one in first if shared[one.point] == most]


def _around(violation: Violation, stalls: Sequence[Stall]) -> list[Stall]:
    """Prefers the stalls that one of the violation's operations has overtaken, on its own host or on a broker."""
    invoked = [one for one in violation.get("operations", ()) if one.get("type") == "invoke" and one.get("time_ns")]
    overtaken = [stall for stall in stalls if any(_overtakes(operation, stall) for operation in invoked)]
    if overtaken or not (from_ns := violation.get("from_ns")):
        return overtaken
    to_ns = violation.get("to_ns") or from_ns
    return [stall for stall in stalls if stall.from_ns <= to_ns and from_ns <= stall.to_ns]


def _overtakes(operation: Row, stall: Stall) -> bool:
    if not stall.from_ns - DELIVERY_NS <= operation["time_ns"] <= stall.to_ns:
        return False
    return stall.host.startswith("n") or str(operation.get("writer")).startswith(f"{stall.host}-")


def _described(stall: Stall) -> str:
    return f'thread "{stall.thread}" of {stall.host} was stalled for {(stall.to_ns - stall.from_ns) / 1e6:.0f} ms at {stall.point}'

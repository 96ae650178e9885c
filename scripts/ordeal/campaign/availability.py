"""Measures how long each fault stopped the writes, and how long the cluster then took to recover."""

import itertools
import statistics
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

SHORTEST_OUTAGE_NS = 300_000_000  # shorter gaps occur without any fault


@dataclass(frozen=True)
class Impact:
    kind: str
    outage_s: float | None  # None without a continuous load
    recovery_s: float | None  # None if the cluster did not recover from this fault alone


def impacts(aggregates: dict[str, Any], load_end_ns: int | None) -> list[Impact]:
    """A fault is charged with the gaps between acknowledged writes until the next fault begins or the load ends."""
    faults = sorted((fault for fault in aggregates["faults"] if fault["status"] == "acted"), key=lambda fault: fault["begin_ns"])
    found = []
    for fault, following in itertools.zip_longest(faults, faults[1:]):
        outage = _outage_s(aggregates, fault["begin_ns"], following["begin_ns"] if following else load_end_ns) if load_end_ns else None
        healed, converged = fault.get("heal_ns"), fault.get("converged_ns")
        found.append(Impact(fault["kind"], outage, (converged - healed) / 1e9 if healed and converged else None))
    return found


def _outage_s(aggregates: dict[str, Any], from_ns: int, to_ns: int) -> float:
    width = aggregates["bucket_ns"]
    first, last = (max(0, (time - aggregates["t0_ns"]) // width) for time in (from_ns, to_ns))
    buckets = itertools.groupby(aggregates["series"]["send_ok"][first:last], bool)
    gaps = (len(list(run)) * width for acknowledged, run in buckets if not acknowledged)
    return sum(gap for gap in gaps if gap >= SHORTEST_OUTAGE_NS) / 1e9


def summary(found: list[Impact]) -> dict[str, dict[str, Any]]:
    by_kind = {kind: [one for one in found if one.kind == kind] for kind in sorted({one.kind for one in found})}
    return {
        kind: {"faults": len(some), "outage_s": _spread(i.outage_s for i in some), "recovery_s": _spread(i.recovery_s for i in some)}
        for kind, some in by_kind.items()
    }


def _spread(values: Iterable[float | None]) -> dict[str, float] | None:
    known = [value for value in values if value is not None]
    return {"median": statistics.median(known), "max": max(known)} if known else None

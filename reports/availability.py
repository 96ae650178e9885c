"""Presents the outages that the checker has measured, per fault and partition."""

from typing import Any

from .model import Run, words_of

PARTITIONS_SHOWN = 8
NOTHING = "\N{EN DASH}"


def _measured(run: Run) -> dict[str, Any]:
    """Returns nothing for a run whose workload has no plain producer, or that an earlier release has checked."""
    found = run.aggregates.get("availability") or {}
    return found if found.get("writes") else {}


def _by_partition(lengths_ms: dict[str, int]) -> str:
    ordered = sorted(lengths_ms.items(), key=lambda item: -item[1])
    more = [f"{len(ordered) - PARTITIONS_SHOWN} more"] if len(ordered) > PARTITIONS_SHOWN else []
    return ", ".join([*(f"{name}: {length / 1000:.1f} s" for name, length in ordered[:PARTITIONS_SHOWN]), *more]) or NOTHING


def rows(run: Run) -> list[dict[str, str]]:
    measured, faults = _measured(run), {fault["id"]: fault for fault in run.faults() if "id" in fault}
    return [
        {
            "id": row["id"],
            "fault": " ".join(words_of(faults[row["id"]][key]) for key in ("kind", "targets") if faults[row["id"]][key]),
            "writes": _by_partition(row["writes"]),
            "deliveries": _by_partition(row["deliveries"]) if measured["deliveries"] else "not measured",
            "isr_full": NOTHING if row["isr_full_ms"] is None else f"{row['isr_full_ms'] / 1000:.1f} s",
        }
        for row in measured.get("faults", [])
    ]


def sentence(run: Run) -> str:
    longest = next((outage for outage in _measured(run).get("outages", []) if outage["of"] == "writes"), None)
    if not longest:
        return ""
    return f"Longest time without an acknowledged write: {(longest['to_ns'] - longest['from_ns']) / 1e9:.1f} s on {longest['partition']}."

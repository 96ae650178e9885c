"""Checks the outages that the checker has measured against --max-unavailable (docs/reference/verdicts.md)."""

from typing import Any

from ordeal.defects.explanation import Explanation
from ordeal.defects.finding import Finding
from ordeal.terminal import seconds
from ordeal.trial.verdict_builder import VerdictBuilder
from ordeal.verdict_document import Property, Violation

Row = dict[str, Any]
NAME = "unavailable"
LIMIT_MIN_S = 0.5  # the clients themselves cause shorter gaps
STALL_S = 15
EXAMPLES = 8
LACKING = {"writes": "acknowledged no write", "deliveries": "delivered no record"}
NOT_MEASURED: Row = {"writes": [], "deliveries": [], "unserved": [], "outages": []}
AREA = {"title": "Availability", "says": "every partition serves its clients again in time"}


def length_s(outage: Row) -> float:
    return float(outage["to_ns"] - outage["from_ns"]) / 1e9


def describe(outage: Row) -> str:
    during = f" during {', '.join(outage['faults'])}" if outage["faults"] else ", while no fault was active"
    return f"{outage['partition']} {LACKING[outage['of']]} for {seconds(length_s(outage))}{during}"


def longest(measured: Row) -> list[str]:
    """Describes the longest outage of each kind."""
    found = {outage["of"]: outage for outage in reversed(measured["outages"])}
    return [describe(found[kind]) for kind in LACKING if kind in found]


def stalls(measured: Row, faults: list[Row]) -> list[str]:
    """Describes the outages that went on long after every fault that had begun was healed."""
    found = []
    for outage in measured["outages"]:
        begun = [fault for fault in faults if 0 < (fault.get("begin_ns") or 0) < outage["to_ns"]]
        healed_ns = [max(fault.get("heal_ns") or outage["to_ns"], fault.get("converged_ns") or 0) for fault in begun]
        calm = outage | {"from_ns": max([outage["from_ns"], *healed_ns]), "faults": []}
        if length_s(calm) > STALL_S:
            found.append(f"clients made no progress: {describe(calm)}")
    return found[:EXAMPLES]


def apply_limit(verdict: VerdictBuilder, measured: Row, limit_s: float) -> None:
    """Adds the property to the verdict, and changes the outcome if it is violated or could not be checked."""
    limit = seconds(limit_s)
    too_long = [outage for outage in measured["outages"] if length_s(outage) > limit_s]
    unchecked = "" if too_long else _why_unchecked(measured)
    why = unchecked or f"--max-unavailable is {limit}" + "".join(f"; {text}" for text in longest(measured))
    says = "While clients are waiting, no partition goes longer than --max-unavailable without an acknowledged write or a delivery."
    row: Property = {
        "name": NAME,
        "title": f"no partition is unavailable for more than {limit}",
        "says": says,
        "area": AREA,
        "promised": "promised",
        "status": "violated" if too_long else "unknown" if unchecked else "held",
    }
    row |= {"checked": not unchecked, "count": len(too_long), "by_client": 0, "violated": len(too_long), "why": why}
    verdict.properties.append(row | {"first_violation": len(verdict.violations) if too_long else None})
    verdict.violations += [_violation(outage, limit) for outage in too_long[:EXAMPLES]]
    if too_long:
        first = Finding(NAME, describe(too_long[0]), too_long[0]["from_ns"], too_long[0]["to_ns"])
        verdict.add_finding(first, Explanation(), "violated", len(too_long))
        verdict.fail(f"{NAME}: {first.text} (guaranteed: at most {limit})")
    elif unchecked:
        verdict.doubt(f"{NAME} was not checked: {unchecked}")


def _why_unchecked(measured: Row) -> str:
    if measured["unserved"]:
        return f"{measured['unserved'][0]} never acknowledged a write"
    if not measured["writes"] or not measured["deliveries"]:
        return "it needs the plain producers and consumers of the log or full workload"
    consumed = {name.rpartition("/")[0] for name in measured["deliveries"]}
    unread = [name for name in measured["writes"] if name.rpartition("/")[0] in consumed and name not in measured["deliveries"]]
    return f"{unread[0]} never delivered a record" if unread else ""


def _violation(outage: Row, limit: str) -> Violation:
    story = [f"{describe(outage)}, although clients were waiting", f"guaranteed: --max-unavailable is {limit}"]
    return {
        "property": NAME,
        "status": "violated",
        "title": describe(outage),
        "story": story,
        "operations": [],
        "records": [],
        "trace": [],
        "faults": outage["faults"],
        "from_ns": outage["from_ns"],
        "to_ns": outage["to_ns"],
    }

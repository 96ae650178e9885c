"""Adds the recorded outcomes of the situations to a verdict (docs/formats/verdict.md)."""

import json
from collections import Counter
from collections.abc import Collection
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.situations.outcomes import FILE, KNOWN_DEFECTS
from ordeal.trial.outcome import demote

Row = dict[str, Any]
EXAMPLES = 3  # per situation, property and defect
COMPARISON = "replicas-compared"  # without it, acknowledged writes are unchecked
AREA = {"title": "Situations", "says": "the brokers respond correctly in rare states of the protocol"}
# The properties that the checker does not have.
PROPERTIES = {
    "stalled": "a healthy cluster completes requests, rebalances and reassignments",
    "unfenced-fetch": "a fetch in an old leader epoch is rejected",
    "wrong-lookup": "a lookup by time or by leader epoch returns the right offset",
    "wrong-response": "each response to a probe is one that its model of the protocol allows",
    "incomplete-isr": "every in-sync replica has all committed records",
    "early-acknowledgement": "no write is acknowledged before a follower has fetched it",
    "committed-truncation": "no replica truncates committed records",
    "diverged-replicas": "the in-sync replicas have the same record at each committed offset",
    "forgotten-topic": "a broker that has listed a topic never reports it as unknown",
    "wrong-table": "a compacted partition yields the last committed value of each key",
    "uncommitted-offset": "a group's offset is the one that was committed last",
}
FIELDS: dict[str, dict[str, type]] = {
    "start": {"schema": int, "situations": dict},
    "round": {"name": str},
    "step": {"name": str},
    "failing": {"name": str},
    "minimized": {},
    "reached": {"situation": str},
    "missed": {"situation": str, "why": str},
    "violation": {"situation": str, "property": str, "text": str, "defect": str, "since": int, "t": int, "steps": list},
    "end": {},
}


def apply(verdict: Row, run: Path, accepted: Collection[str], faults: list[Row]) -> None:
    events = read_events(run / FILE)
    if events:
        rows = verdict["situations"] = [_summary(name, text, events) for name, text in events[0]["situations"].items()]
        shown: Counter[tuple[str, str, str]] = Counter()
        for event in (event for event in events if event["event"] == "violation"):
            shown[kind := (event["situation"], event["property"], event["defect"])] += 1
            _add_violation(verdict, event, event["defect"] in accepted, faults, shown[kind])
        missed = (event["why"] for event in events if event["event"] == "missed" and event["situation"] == COMPARISON)
        for row in rows:
            if row["name"] == COMPARISON and (why := next(missed, row["why"])):
                demote(verdict, "unknown", f"the replicas were not compared: {why}")
        if rows and not any(row["reached"] or row["name"] == COMPARISON for row in rows):
            demote(verdict, "unknown", f"no situation was reached: {rows[0]['why']}")
    if not any(event["event"] == "end" for event in events):
        demote(verdict, "unknown", f"the situations were not completed, or {FILE} is incomplete")


def reached_line(verdict: Row) -> str:
    rows = verdict["situations"]
    return f"reached {sum(bool(row['reached']) for row in rows)} of {len(rows)} situations"


def read_events(path: Path) -> list[Row]:
    """An interrupted trial may have left no file, or an incomplete last line. Neither has the event `end`."""
    events: list[Row] = []
    for number, line in enumerate(path.read_bytes().splitlines(keepends=True) if path.exists() else [], 1):
        if not line.strip():
            continue
        try:
            event = json.loads(line)
            valid = all(isinstance(event[name], kind) for name, kind in FIELDS[event["event"]].items())
            valid = valid and (event["event"] == "start") == (not events) and event.get("schema", 1) == 1
        except (ValueError, LookupError, TypeError, RecursionError):
            valid = False
        if valid:
            events.append(event)
        elif line.endswith((b"\n", b"\r")):
            raise OrdealError(f"{paths.shown(path)}:{number}: this is not an event of version 1, so there is no verdict")
    return events


def _summary(name: str, description: str, events: list[Row]) -> Row:
    own = [event for event in events if event.get("situation") == name]
    reasons = Counter(event["why"] for event in own if event["event"] == "missed")
    reached = len(own) - reasons.total()
    why = "" if reached else reasons.most_common(1)[0][0] if reasons else "it was not observed"
    violations = sum(event["event"] == "violation" for event in own)
    return {"name": name, "description": description, "reached": reached, "violations": violations, "why": why}


def _add_violation(verdict: Row, event: Row, is_accepted: bool, faults: list[Row], number: int) -> None:
    name, defect, status = event["property"], event["defect"], "allowed" if is_accepted else "violated"
    known = f"this matches the known defect {defect}: {KNOWN_DEFECTS[defect]}" if defect in KNOWN_DEFECTS else ""
    row = _property(verdict, name)
    is_undecided = row["status"] == "unknown" and row.get("checked", True)
    row.update(checked=True, count=row["count"] + 1, violated=row["violated"] + (not is_accepted))
    if number > EXAMPLES:
        return
    if row["status"] != "violated" and not (is_accepted and is_undecided):
        why = f"--accept {defect}" if is_accepted else f"it was violated in the situation {event['situation']}"
        row.update(status=status, promised="allowed" if is_accepted else "promised", why=why, first_violation=len(verdict["violations"]))
    active = [
        one["id"]
        for one in faults
        if (one.get("begin_ns") or event["t"]) < event["t"] and (one.get("heal_ns") or event["t"]) > event["since"]
    ]
    description = next((one["description"] for one in verdict["situations"] if one["name"] == event["situation"]), "")
    story = [event["text"], f"situation {event['situation']}: {description}", *filter(None, [known])]
    verdict["violations"].append(
        {"property": name, "status": status, "title": event["text"], "story": story, "operations": [], "records": [], "trace": []}
        | {"from_ns": event["since"], "to_ns": event["t"], "faults": active}
        | {"situation": event["situation"], "defect": defect or None, "steps": event["steps"]}
    )
    if number == 1 and is_accepted:
        verdict["reasons"].append(f"the known defect {defect} occurred in the situation {event['situation']}, and was accepted")
    elif number == 1:
        demote(verdict, "fail", f"{name}: {event['text']}" + (f" (known defect: --accept {defect})" if known else ""))


def _property(verdict: Row, name: str) -> Row:
    rows: list[Row] = verdict["properties"]
    if not any(row["name"] == name for row in rows):
        title = PROPERTIES.get(name, f"no {name} occurs")
        rows.append({"name": name, "title": title, "says": "", "area": AREA, "status": "held", "count": 0, "by_client": 0, "violated": 0})
    return next(row for row in rows if row["name"] == name)

"""Reads what a stored trial has shown: its findings, its episodes and the states that it reached."""

import re
import zlib
from pathlib import Path

from ordeal.campaign import documents
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.situations import catalog
from ordeal.situations.journal import read_events
from ordeal.trial import verdict

VARIABLE = re.compile(r"\[[^]]*\]|\S*[^A-Za-z\s]\S*")
WORDS_OF_KIND = 6


def of(run: Path, in_round: str = "") -> dict[str, Row]:
    """Returns the first violation of each finding, by its name, in the order of their times. One `in_round` takes precedence.

    A violation of replication also has the listed `rounds` that have shown its finding, with the most promising first.
    """
    if "findings" not in documents.document(run / "verdict.json", sentence=str):  # it is from before version 0.4.0
        verdict.judge(run)
    found: dict[str, Row] = {}
    for finding in documents.document(run / "verdict.json", findings=list)["findings"]:
        examples = finding["examples"]
        by_violations = [one["round"] for one in sorted(examples, key=lambda one: -one["count"]) if one["round"]]
        first = next((one for one in examples if in_round and one["round"] == in_round), examples[0])
        rounds = sorted(by_violations, key=lambda text: text in catalog.ROUNDS)
        found[finding["name"]] = first | {"defect": finding["defect"], "rounds": rounds}
    return found


def foremost(found: dict[str, Row]) -> str:
    """Returns the name of the first finding that is no known defect, or else that of the first."""
    return min(found, key=lambda name: bool(found[name]["defect"]))


def smallest_round(run: Path) -> Row:
    """Returns the outcome of a trial that has minimized its round, with the time that the last failing candidate took."""
    events = read_events(run)
    if not (last := next((one for one in reversed(events) if one["event"] == "failing"), None)):
        return {}
    began = min(one["t"] for one in events if (one["event"], one.get("name")) == ("round", last["name"]))
    return {"text": last["name"], "took_s": (last["t"] - began) / 1e9, "is_minimal": any(one["event"] == "minimized" for one in events)}


def coverage(run: Path) -> Entry:
    """An episode counts if all of its checks ran. A state is a situation in one variation, or a kind of line in a broker's log."""
    checked = [event for event in read_events(run) if event["event"] in ("reached", "violation")]
    states = {f"{event['situation']} {event.get('variation')}" for event in checked}
    for path in run.glob("nodes/*/broker.log"):
        with path.open(errors="replace") as log:
            states |= {" ".join(VARIABLE.sub("", line[:200]).split()[:WORDS_OF_KIND]) for line in log if line[0].isdigit()}
    episodes = sum(event["situation"] in catalog.EPISODES for event in checked)
    return {"episodes": episodes, "states": sorted(zlib.crc32(state.encode()) for state in states)}

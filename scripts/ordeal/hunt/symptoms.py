"""Reads what a stored trial has shown: its findings, its episodes and the states that it reached."""

import itertools
import re
import zlib
from collections import Counter
from pathlib import Path

from ordeal.campaign import documents
from ordeal.campaign.documents import Row
from ordeal.situations import catalog, outcomes
from ordeal.situations.replication import wire
from ordeal.trial.situation_verdict import read_events
from ordeal.trial.trial import NO_RECOVERY

VARIABLE = re.compile(r"\[[^]]*\]|\S*[^A-Za-z\s]\S*")
WORDS_OF_KIND = 6


def events_of(run: Path) -> list[Row]:
    return read_events(run / outcomes.FILE)


def of(run: Path, in_round: str = "") -> dict[str, Row]:
    """Returns the first violation of each finding, by its name, in the order of their times. One `in_round` takes precedence.

    A violation of replication also has the listed `rounds` that have shown its finding, with the most promising first.
    """
    trial = documents.document(run / "trial.json", spec=dict)
    verdict = documents.document(run / "verdict.json", properties=list, violations=list, sentence=str)
    found: dict[str, Row] = {}
    rounds = {one["topic"]: one["name"] for one in events_of(run) if one["event"] == "round" and one.get("topic", wire.TOPIC) != wire.TOPIC}
    events = [one | {"round": rounds.get(one.get("prefix"))} for one in events_of(run) if one["event"] == "violation"]
    for name, group in itertools.groupby(sorted(events, key=_name_of), _name_of):
        own = sorted(group, key=lambda one: one["round"] != in_round)
        by_violations = [text for text, _ in Counter(one["round"] for one in own).most_common() if text]
        found[name] = own[0] | {"rounds": sorted(by_violations, key=lambda text: text in catalog.ROUNDS)}
    phases = trial.get("phases", {})
    began, ended = phases.get("drive", 0), phases.get("drain", 0)
    plain = {"situation": "", "defect": "", "since": began, "t": ended, "steps": [], "rounds": []}
    of_situations = {event["property"] for event in events}
    for row in (row for row in verdict["properties"] if row["status"] == "violated"):
        listed = (one for one in verdict["violations"] if (one["property"], one["status"]) == (row["name"], "violated"))
        first: Row = next((one for one in listed if "situation" not in one), {})
        if first or row["name"] not in of_situations:
            times = {"since": first.get("from_ns") or began, "t": first.get("to_ns") or ended}
            text = {"text": first.get("title", verdict["sentence"]), "steps": first.get("story", [])}
            found[row["name"]] = plain | {"property": row["name"]} | times | text
    unrecovered = [reason for reason in trial.get("unmet", []) if NO_RECOVERY in reason]
    for name, texts in (("broker-crash", trial.get("crashes")), ("no-recovery", unrecovered)):
        found |= {name: plain | {"property": name, "text": texts[0]}} if texts else {}
    return dict(sorted(found.items(), key=lambda item: item[1]["t"]))


def _name_of(violation: Row) -> str:
    return outcomes.finding_name(violation["property"], violation["situation"], violation["defect"])


def smallest_round(run: Path) -> Row:
    """Returns the outcome of a trial that has minimized its round, with the time that the last failing candidate took."""
    events = events_of(run)
    if not (last := next((one for one in reversed(events) if one["event"] == "failing"), None)):
        return {}
    began = min(one["t"] for one in events if (one["event"], one.get("name")) == ("round", last["name"]))
    return {"text": last["name"], "took_s": (last["t"] - began) / 1e9, "is_minimal": any(one["event"] == "minimized" for one in events)}


def coverage(run: Path) -> Row:
    """An episode counts if all of its checks ran. A state is a situation in one variation, or a kind of line in a broker's log."""
    checked = [event for event in events_of(run) if event["event"] in ("reached", "violation")]
    states = {f"{event['situation']} {event.get('variation')}" for event in checked}
    for path in run.glob("nodes/*/broker.log"):
        with path.open(errors="replace") as log:
            states |= {" ".join(VARIABLE.sub("", line[:200]).split()[:WORDS_OF_KIND]) for line in log if line[0].isdigit()}
    episodes = sum(event["situation"] in catalog.EPISODES for event in checked)
    return {"episodes": episodes, "states": sorted(zlib.crc32(state.encode()) for state in states)}

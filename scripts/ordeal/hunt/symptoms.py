"""Reads what a stored trial has shown: its findings, its episodes and the states that it reached."""

import re
import zlib
from pathlib import Path

from ordeal.campaign import documents
from ordeal.campaign.documents import Row
from ordeal.situations import catalog, outcomes
from ordeal.trial.situation_verdict import read_events
from ordeal.trial.trial import NO_RECOVERY

VARIABLE = re.compile(r"\[[^]]*\]|\S*[^A-Za-z\s]\S*")
WORDS_OF_KIND = 6


def events_of(run: Path) -> list[Row]:
    return read_events(run / outcomes.FILE)


def of(run: Path) -> dict[str, Row]:
    """Returns the first violation of each finding, by its name, in the order of their times."""
    trial = documents.document(run / "trial.json", spec=dict)
    verdict = documents.document(run / "verdict.json", properties=list, violations=list, sentence=str)
    found: dict[str, Row] = {}
    events = [event for event in events_of(run) if event["event"] == "violation"]
    for event in events:
        found.setdefault(outcomes.finding_name(event["property"], event["situation"], event["defect"]), event)
    phases = trial.get("phases", {})
    began, ended = phases.get("drive", 0), phases.get("drain", 0)
    plain = {"situation": "", "defect": "", "since": began, "t": ended, "steps": []}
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


def coverage(run: Path) -> Row:
    """An episode counts if all of its checks ran. A state is a situation in one variation, or a kind of line in a broker's log."""
    checked = [event for event in events_of(run) if event["event"] in ("reached", "violation")]
    states = {f"{event['situation']} {event.get('variation')}" for event in checked}
    for path in run.glob("nodes/*/broker.log"):
        with path.open(errors="replace") as log:
            states |= {" ".join(VARIABLE.sub("", line[:200]).split()[:WORDS_OF_KIND]) for line in log if line[0].isdigit()}
    episodes = sum(event["situation"] in catalog.EPISODES for event in checked)
    return {"episodes": episodes, "states": sorted(zlib.crc32(state.encode()) for state in states)}

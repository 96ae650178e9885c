"""Renders the report of `ordeal conform`: test cases by API, both responses of each that differs, and what was not compared."""

import re
from collections import Counter
from pathlib import Path
from typing import Any, NamedTuple

from .simulation import facts_of, write


class State(NamedTuple):
    label: str
    meaning: str


KINDS = {0: "pass", 1: "fail"}  # by exit code
STATES = {  # by their keys in the JSON result
    "equal": State("equal", "every field matches Kafka's"),
    "differing": State("different", "at least one field differs"),
    "excused": State("known differences", "no other field differs"),
    "lacking": State("not supported", "the broker lacks the API, or the cluster has a different size"),
    "not held": State("not run", "an error interrupted the test case"),
}


def render(directory: Path, document: dict[str, Any]) -> Path:
    totals = {state: sum(row[state] for row in document["apis"].values()) for state in STATES}
    compared = totals["equal"] + totals["differing"] + totals["excused"]
    kind = KINDS.get(document["exit"], "unknown")
    sentence = f"{document['other']} responds like Apache Kafka {document['kafka']} in {totals['equal']:,} of {compared:,} test cases"
    excused = Counter(d["excused"] for d in document["differences"] if d["excused"])
    left_out = Counter(re.sub(r" v\d+ \(it has none\)", " (it has none)", why) for why in document["not_compared"].values())
    parts = [
        ("differences", "Differences", document["stories"]),
        ("known", "Known differences", excused),
        ("left-out", "Not compared", left_out),
    ]
    page: Path = write(
        directory / "report.html",
        "conform.html.j2",
        name=directory.name,
        kind=kind,
        word=kind.upper(),
        sentence=sentence,
        command=document["command"],
        configuration=["every field of every response is compared", "ids and timestamps are compared by their role"],
        tiles=[(f"{totals[key]:,}", state.label, state.meaning) for key, state in STATES.items()],
        sections=[("apis", "By API"), *((key, title) for key, title, there in parts if there), ("facts", "Details")],
        facts=facts_of(document),
        states=STATES,
        document=document,
        excused=excused.most_common(),
        left_out=left_out.most_common(),
    )
    return page

"""Draws the page of `ordeal conform`: conversations by API, each that differs with both answers, and what was not compared."""

import re
from collections import Counter
from pathlib import Path
from typing import Any

from .simulation import facts_of, write

KINDS = {0: "pass", 1: "fail"}  # by exit code
STATES = {
    "equal": "every field is Kafka's",
    "differing": "in one field at least",
    "excused": "only known differences",
    "lacking": "the broker has no such API, or the cluster another size",
    "not held": "something failed on the way",
}


def render(folder: Path, document: dict[str, Any]) -> Path:
    totals = {state: sum(row[state] for row in document["apis"].values()) for state in STATES}
    compared = totals["equal"] + totals["differing"] + totals["excused"]
    kind = KINDS.get(document["exit"], "unknown")
    sentence = f"{document['other']} answers {totals['equal']:,} of {compared:,} conversations as Apache Kafka {document['kafka']} does"
    excused = Counter(d["excused"] for d in document["differences"] if d["excused"])
    left_out = Counter(re.sub(r" v\d+ \(it has none\)", " (it has none)", why) for why in document["not_compared"].values())
    parts = [("differences", "Differences", document["stories"]), ("known", "Known", excused), ("left-out", "Not compared", left_out)]
    page: Path = write(
        folder / "report.html",
        "conform.html.j2",
        name=folder.name,
        kind=kind,
        word=kind.upper(),
        sentence=sentence,
        command=document["command"],
        configuration=["every field of every answer", "ids and times by their role"],
        tiles=[(f"{totals[state]:,}", state, words) for state, words in STATES.items()],
        sections=[("apis", "By API"), *((key, title) for key, title, there in parts if there), ("facts", "Facts")],
        facts=facts_of(document),
        states=list(STATES),
        document=document,
        excused=excused.most_common(),
        left_out=left_out.most_common(),
    )
    return page

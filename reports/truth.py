"""docs/truth.json and the table in docs/evidence/ground-truth.md: what was measured of each configuration, on each broker.

Rows replace those of the same configuration and broker; the others stay as they were, each with its own commit and date. Of
that page only what stands between the two marks is written: the prose around it is by people.
"""

import json
from pathlib import Path

BEGIN, END = "<!-- table: ./ordeal truth --record -->", "<!-- end of table -->"
PAGE = "evidence/ground-truth.md"  # relative to the directory of truth.json
BROKERS = {"ordeal": "Ordeal", "kafka": "Apache Kafka"}
SETTLED = "undecided"
QUESTIONS = {"durable": "Acknowledged writes", "exactly-once": "Pipelines"}  # by the strict promise set
AMOUNTS = {"none": "none", "found": "some", "may": "possibly some"}
COUNTED = {"lost-write": "lost", "input-skipped": "skipped", "input-processed-twice": "duplicated"}
OMITTED = ("folder", "strictly", "reasons", "job", "campaign", "ok", "info", "fail")  # of the machine that ran it, or stated elsewhere in the row


def record(path: Path, rows: list[dict]) -> None:
    known = json.loads(path.read_text())["rows"] if path.is_file() else []
    merged = merge(known, [kept(row) for row in rows])
    path.write_text(json.dumps({"schema": 1, "command": "./ordeal truth --record", "rows": merged}, indent=1) + "\n")
    page = path.parent / PAGE
    page.write_text(filled(page.read_text(encoding="utf-8"), table(merged)), encoding="utf-8")


def kept(row: dict) -> dict:
    found = {k: v for k, v in row.items() if k not in OMITTED}
    if row.get("versions"):  # the paths of client libraries mean nothing on another machine
        found["versions"] = {k: v for k, v in row["versions"].items() if not k.endswith(" file")}
    if row.get("strictly"):
        found["strictly"] = {k: v for k, v in row["strictly"].items() if k != "witness"}
        if row["strictly"].get("witness"):
            found["witness"] = row["strictly"]["witness"]
    return found


def merge(known: list[dict], fresh: list[dict]) -> list[dict]:
    """An undecided row takes no place from one that was decided: it says nothing about the configuration."""
    rows = {(r["name"], r["target"]): r for r in known}
    for row in fresh:
        at = (row["name"], row["target"])
        if row["code"] != SETTLED or at not in rows:
            rows[at] = row
    return list(rows.values())


def filled(text: str, middle: str) -> str:
    before, mark, rest = text.partition(BEGIN)
    _, end, after = rest.partition(END)
    if not mark or not end:
        raise ValueError(f"docs/{PAGE} lacks the markers {BEGIN} and {END}")
    return f"{before}{BEGIN}\n{middle}{END}{after}"


def table(rows: list[dict]) -> str:
    lines = []
    for strict, question in QUESTIONS.items():
        if asked := [r for r in rows if r["strict"] == strict]:
            lines += [f"### {question}", "", *answers(asked), ""]
    return "\n".join([*lines, _load(rows)]) + "\n"


def answers(rows: list[dict]) -> list[str]:
    targets = [t for t in BROKERS if any(r["target"] == t for r in rows)]
    head = ["Configuration", "Plan", "Expected", *(BROKERS[t] for t in targets)]
    lines = ["| " + " | ".join(head) + " |", "|---" * len(head) + "|"]
    for name in dict.fromkeys(r["name"] for r in rows):
        mine = {r["target"]: r for r in rows if r["name"] == name}
        first = next(iter(mine.values()))
        expected = ", ".join(f"{AMOUNTS[ask['seen']]} {COUNTED[ask['property']]}" for ask in first["asks"])
        lines.append("| " + " | ".join([f"**{name}**: {first['settings']}", f"`{first['plan']}`", f"{expected}: {first['why']}",
                                        *(cell(mine[t]) if t in mine else "" for t in targets)]) + " |")
    return lines


def _load(rows: list[dict]) -> str:
    """One sentence about the duration, faults and writes of the trials."""
    def span(values: list[float]) -> str:
        return " to ".join(f"{value:,.0f}" for value in sorted({min(values, default=0), max(values, default=0)}))

    ran = [row for row in rows if "found" in row]
    faults = [sum((row.get("faults") or {}).values()) for row in ran]
    writes = [(row.get("sends") or {}).get("ok", 0) for row in ran]
    return f"Each trial ran for {span([row['time_s'] for row in ran])} s, with {span(faults)} verified faults and {span(writes)} acknowledged writes."


def cell(row: dict) -> str:
    if "found" not in row:
        return f"{row['code']}: the trial could not run"
    verdict = row["verdict"] if not row.get("violated") else f"{row['verdict']} ({', '.join(row['violated'])})"
    code = row["code"] if row["code"] == "agrees" else f"**{row['code']}**"
    counted = ", ".join(f"{found['count']:,} {COUNTED[name]}" for name, found in row["found"].items())
    return f"{code}: {verdict}, {counted}" + (f" ({row['why_not']})" if row.get("why_not") else "")

"""Groups the simulations that did not pass, so that each finding is listed once however many seeds met it."""

import re
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import PASS
from ordeal.terminal import Terminal, count

Row = dict[str, Any]


def name_of(row: Row) -> str:
    """The first property that was violated, and the assertion that reported it. Without one, the message without its numbers."""
    sentence = row.get("sentence") or row.get("error") or ""
    if not row.get("named"):
        return re.sub(r"\d[\d,.]*", "N", sentence)[:100] or "no reason was recorded"
    place = re.search(r"\w+\.(cpp|h):\d+", sentence)
    return f"{row['named']} at {place[0]}" if place else row["named"]


def grouped(rows: Iterable[Row]) -> list[Row]:
    by_name: dict[str, list[Row]] = defaultdict(list)
    for row in rows:
        if row["exit"] != PASS:
            by_name[name_of(row)].append(row)
    found = []
    for name, some in by_name.items():
        best = max(some, key=lambda row: (bool(row.get("shrunk")), bool(row.get("folder"))))
        example = {key: best[key] for key in ("exit", "sentence", "again", "folder", "shrunk") if best.get(key)}
        found.append({"name": name, "runs": len(some), "seeds": sorted({row["seed"] for row in some})} | example)
    return sorted(found, key=lambda finding: (finding["exit"], -finding["runs"]))


def show(terminal: Terminal, found: list[Row]) -> None:
    for finding in found:
        terminal.line(f"  {finding['name']}: {count(finding['runs'], 'run')}, first with seed {finding['seeds'][0]}")
        terminal.lines(f"    {key}: {paths.shown(Path(finding[key]))}" for key in ("folder", "shrunk") if key in finding)

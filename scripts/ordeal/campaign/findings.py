"""Groups the runs that did not pass, so that each finding is listed once however many seeds met it."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable
from pathlib import Path
from xml.etree import ElementTree

from ordeal import paths
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.errors import OUTCOME_WORDS, PASS, UNKNOWN, VIOLATION, worst
from ordeal.printable import printable
from ordeal.terminal import Terminal, count

LOST_INPUTS = "lost inputs, without a requested guarantee"


def name_of(row: Entry) -> str:
    """The first property that was violated, and the assertion that reported it. Without one, the message without its numbers."""
    sentence = row.get("sentence") or row.get("error") or ""
    if not row.get("named"):
        return re.sub(r"\d[\d,.]*", "N", sentence)[:100] or "no reason was recorded"
    place = re.search(r"\w+\.(cpp|h):\d+", sentence)
    return f"{row['named']} at {place[0]}" if place else row["named"]


def grouped(rows: Iterable[Entry]) -> list[Row]:
    by_name: dict[tuple[str, int], list[Entry]] = defaultdict(list)
    for row in rows:
        if row["exit"] != PASS:
            by_name[name_of(row), row["exit"]].append(row)
    found = []
    for (name, _), some in by_name.items():
        best = max(some, key=lambda row: (bool(row.get("shrunk")), bool(row.get("folder"))))
        example = {key: best[key] for key in ("exit", "sentence", "again", "folder", "shrunk") if best.get(key)}
        found.append({"name": name, "runs": len(some), "seeds": sorted({row["seed"] for row in some})} | example)
    return sorted(found, key=lambda finding: (finding["exit"], -finding["runs"]))


def show(terminal: Terminal, found: list[Row]) -> None:
    for finding in found:
        terminal.line(f"  {finding['name']}: {count(finding['runs'], 'run')}, first with seed {finding['seeds'][0]}")
        terminal.lines(f"    {key}: {paths.shown(Path(finding[key]))}" for key in ("folder", "shrunk") if key in finding)


def conclude(rows: Collection[Entry], noun: str, directory: Path, terminal: Terminal, unmet: str = "", inconclusive_max: float = 0) -> Row:
    """Shows the findings and the totals, and writes junit.xml. `unmet` is a reason against a pass that no run has."""
    found, counts = grouped(rows), {word: sum(row["exit"] == code for row in rows) for code, word in OUTCOME_WORDS.items()}
    is_tolerated = 0 < counts[OUTCOME_WORDS[UNKNOWN]] <= inconclusive_max * len(rows)
    decisive = [finding for finding in found if not (is_tolerated and finding["exit"] == UNKNOWN)]
    lossy = grouped(row | {"exit": VIOLATION, "named": LOST_INPUTS, "sentence": row["warning"]} for row in rows if row.get("warning"))
    write_junit(decisive + lossy, count(len(rows), noun), unmet or ("" if rows else "nothing was run"), directory)
    show(terminal, found + lossy)
    if unmet:
        terminal.lines([unmet])
    of_steps = _steps_of(rows)
    if of_steps:
        terminal.line(f"reached {len(of_steps['reached_steps'])} of {count(sum(map(len, of_steps.values())), 'step')}")
    totals = ", ".join(f"{many:,} {word}" for word, many in counts.items() if many) or "nothing was run"
    totals += "".join(f"; WARNING: the application lost inputs in {one['runs']:,} of those that passed" for one in lossy)
    terminal.line(f"{count(len(rows), noun)}: {totals} · {paths.shown(directory)}")
    code = worst([UNKNOWN if unmet or not rows else PASS, *(finding["exit"] for finding in decisive)])
    if code == PASS and is_tolerated:
        terminal.line(f"no violation was found, and at most {inconclusive_max:.0%} of the {noun}s were inconclusive")
    terminal.lines([f"  next: {finding['again']}" for finding in found if finding["exit"] == code and "again" in finding][:1])
    return {"exit": code, **counts, "findings": found, **of_steps}


def _steps_of(rows: Iterable[Entry]) -> dict[str, list[str]]:
    """Joins the shards of an application's steps. Each lists all steps, and whether it has reached them."""
    listed = [item for row in rows for item in row.get("steps", {}).items()]
    reached = {name for name, is_reached in listed if is_reached}
    return {"reached_steps": sorted(reached), "other_steps": sorted({name for name, _ in listed} - reached)} if listed else {}


def write_junit(found: list[Row], total: str, unmet: str, directory: Path) -> None:
    suite = ElementTree.Element("testsuite", name="ordeal campaign", tests=str(1 + len(found)))
    whole = ElementTree.SubElement(suite, "testcase", name="the campaign is complete")
    ElementTree.SubElement(whole, "error" if unmet else "system-out").text = unmet or total
    for finding in found:
        case = ElementTree.SubElement(suite, "testcase", name=printable(finding["name"]))
        text = printable(f"{count(finding['runs'], 'run')}, first with seed {finding['seeds'][0]}: {finding.get('sentence', '')}")
        ElementTree.SubElement(case, "failure" if finding["exit"] == VIOLATION else "error", message=text)
    ElementTree.ElementTree(suite).write(directory / "junit.xml", "utf-8")

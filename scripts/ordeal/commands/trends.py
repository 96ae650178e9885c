"""`ordeal trends DIR`: verdicts, coverage and recovery times per commit."""

import argparse
import json
from pathlib import Path
from typing import Any

from ordeal.campaign import trends
from ordeal.cli import Parser
from ordeal.errors import PASS, VIOLATION, usage
from ordeal.terminal import Terminal, seconds

CHANGES = {
    "new_findings": "new findings",
    "findings_not_seen": "findings not seen again",
    "new_marks": "rare branches newly reached",
    "marks_not_reached": "rare branches not reached again",
}


def parser() -> Parser:
    p = Parser(
        "trends",
        "Show the verdicts, coverage and recovery times of stored trials, sweeps and soak tests per commit, and what is new since a "
        "baseline. With --baseline, the exit code is 1 if there is a new finding.",
        "  ./ordeal trends runs\n  ./ordeal trends tonight --baseline last-release",
    )
    p.add_argument("directory", type=Path, metavar="DIR", help="a directory that contains runs, at any depth")
    p.add_argument("--baseline", metavar="DIR|COMMIT", help="another directory of runs, or a commit in DIR (default: all earlier commits)")
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    commits = trends.by_commit(arguments.directory)
    baseline, latest = _sides(commits, arguments.baseline)
    found: dict[str, Any] = {"schema": 1, "commits": [summary.as_json() for summary in commits]}
    _show_table(terminal, found["commits"])
    if baseline:
        found["changes"] = trends.changes(trends.combined(baseline), trends.combined(latest))
        _show_changes(terminal, found["changes"])
    if arguments.json:
        print(json.dumps(found))
    return VIOLATION if arguments.baseline and found["changes"]["new_findings"] else PASS


def _sides(commits: list[trends.Summary], baseline: str | None) -> tuple[list[trends.Summary], list[trends.Summary]]:
    if not baseline:
        return commits[:-1], commits[-1:]
    if Path(baseline).is_dir():
        return trends.by_commit(Path(baseline)), commits
    for at, summary in enumerate(commits[:-1]):
        if summary.commit.startswith(baseline) or baseline.startswith(summary.commit):
            return [summary], commits[at + 1 :]
    raise usage(f"--baseline {baseline} is neither a directory nor an earlier commit of these runs")


def _show_table(terminal: Terminal, commits: list[dict[str, Any]]) -> None:
    def tally(counts: dict[str, int]) -> str:
        return ", ".join(f"{many:,} {word}" for word, many in counts.items() if many) or "-"

    def recovery(by_kind: dict[str, dict[str, float]]) -> str:
        kind = max(by_kind, key=lambda name: by_kind[name]["median"], default=None)
        return f"{seconds(by_kind[kind]['median'])} after {kind}" if kind else "-"

    table = [("date", "commit", "trials", "simulations", "rare branches", "slowest median recovery")]
    for row in commits:
        marks = str(row["marks"]["reached"] or "-")
        table.append((row["date"], row["commit"], tally(row["trials"]), tally(row["simulations"]), marks, recovery(row["recovery_s"])))
    widths = [max(map(len, column)) + 2 for column in zip(*table, strict=True)]
    terminal.lines("".join(map(str.ljust, row, widths, strict=True)).rstrip() for row in table)


def _show_changes(terminal: Terminal, changes: dict[str, Any]) -> None:
    lines = [f"  {title}: {', '.join(changes[key])}" for key, title in CHANGES.items() if changes[key]]
    for kind, times in changes["slower_recovery"].items():
        lines.append(f"  slower recovery after {kind}: {seconds(times['now_s'])} instead of {seconds(times['before_s'])}")
    terminal.lines(["", f"since {changes['baseline']}:", *(lines or ["  nothing is new"])])

"""Summarizes the stored runs under a directory per commit, and compares the latest commit with a baseline."""

import os
import statistics
import time
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from ordeal.campaign import availability, documents, findings
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.errors import OUTCOME_WORDS, VERDICT_CODES, usage

SLOWER_BY, SLOWER_S, FAULTS_MIN = 1.5, 0.5, 3  # a median recovery time counts as slower only beyond all of these


@dataclass
class Summary:
    commit: str = ""
    began: float = float("inf")
    trials: Counter[int] = field(default_factory=Counter)  # by exit code
    simulations: Counter[int] = field(default_factory=Counter)
    findings: Counter[str] = field(default_factory=Counter)
    marks: Counter[str] = field(default_factory=Counter)
    recovery_s: dict[str, list[float]] = field(default_factory=lambda: defaultdict(list))  # by kind of fault

    def add(self, other: Summary) -> None:
        self.began = min(self.began, other.began)
        for name in ("trials", "simulations", "findings", "marks"):
            getattr(self, name).update(getattr(other, name))
        for kind, times in other.recovery_s.items():
            self.recovery_s[kind] += times

    @property
    def reached(self) -> set[str]:
        return set(+self.marks)

    def as_json(self) -> Row:
        def tally(codes: Counter[int]) -> dict[str, int]:
            return {word: codes[code] for code, word in OUTCOME_WORDS.items()}

        return {
            "commit": self.commit,
            "date": time.strftime("%Y-%m-%d", time.gmtime(self.began)),
            "trials": tally(self.trials),
            "simulations": tally(self.simulations),
            "findings": dict(self.findings),
            "marks": {"reached": len(self.reached), "of": len(self.marks)},
            "recovery_s": {
                kind: {"faults": len(times), "median": statistics.median(times), "max": max(times)}
                for kind, times in sorted(self.recovery_s.items())
            },
        }


def _commit(document: Row) -> str:
    return str(document.get("versions", {}).get("commit", "unknown"))


def _began(row: Row | Entry, file: Path) -> float:
    """Copying a directory may change its file times, so the recorded time is preferred."""
    started = row.get("started")
    return time.mktime(time.strptime(started[:19], "%Y-%m-%dT%H:%M:%S")) if started else file.stat().st_mtime


def _of_simulations(commit: str, began: float, rows: list[Entry], marks: dict[str, int]) -> Summary:
    found = Counter({finding["name"]: finding["runs"] for finding in findings.grouped(rows)})
    return Summary(commit, began, simulations=Counter(row["exit"] for row in rows), findings=found, marks=Counter(marks))


def _of_trial(run: Path) -> Summary:
    trial, verdict = documents.document(run / "trial.json"), documents.document(run / "verdict.json", verdict=str, properties=list)
    violated = Counter(row["name"] for row in verdict["properties"] if row["status"] == "violated")
    summary = Summary(_commit(trial), _began(trial, run / "trial.json"), findings=violated)
    (summary.simulations if trial.get("world") == "sim" else summary.trials)[VERDICT_CODES[verdict["verdict"]]] += 1
    if (run / "aggregates.json").is_file():
        for impact in availability.impacts(documents.document(run / "aggregates.json", faults=list), None):
            if impact.recovery_s is not None:
                summary.recovery_s[impact.kind].append(impact.recovery_s)
    return summary


def _in_directory(directory: Path, files: list[str]) -> list[Summary]:
    if "sim.json" in files:
        sweep = documents.document(directory / "sim.json", worlds=list)
        return [_of_simulations(_commit(sweep), _began(sweep, directory / "sim.json"), sweep["worlds"], sweep.get("marks", {}))]
    if "sim-ledger.jsonl" in files:
        file, by_commit = directory / "sim-ledger.jsonl", defaultdict(list)
        for row in documents.ledger(file):
            by_commit[row["commit"]].append(row)
        return [
            _of_simulations(commit, _began(rows[0], file), rows, {name: 1 for row in rows for name in row.get("new_marks", ())})
            for commit, rows in by_commit.items()
        ]
    return [_of_trial(directory)] if {"trial.json", "verdict.json"} <= set(files) else []


def _summaries(root: Path) -> Iterator[Summary]:
    for directory, children, files in os.walk(root):
        try:
            found = _in_directory(Path(directory), files)
        except (KeyError, TypeError, AttributeError, ValueError) as error:
            raise usage(f"{directory} has a result file with an invalid field: {error!r}", "move that directory away") from error
        if found:
            children.clear()  # a sweep's stored simulations are already counted
        yield from found


def by_commit(root: Path) -> list[Summary]:
    """Returns the oldest first."""
    commits: dict[str, Summary] = {}
    for summary in _summaries(root):
        commits.setdefault(summary.commit, Summary(summary.commit)).add(summary)
    if not commits:
        raise usage(f"{root} holds no finished run", "name a directory of runs, such as runs/")
    return sorted(commits.values(), key=lambda summary: summary.began)


def combined(summaries: list[Summary]) -> Summary:
    whole = Summary(", ".join(summary.commit for summary in summaries))
    for summary in summaries:
        whole.add(summary)
    return whole


def changes(baseline: Summary, latest: Summary) -> Row:
    slower = {}
    for kind, times in latest.recovery_s.items():
        if min(len(times), len(baseline.recovery_s.get(kind, ()))) >= FAULTS_MIN:
            before, now = statistics.median(baseline.recovery_s[kind]), statistics.median(times)
            if now > max(before * SLOWER_BY, before + SLOWER_S):
                slower[kind] = {"before_s": before, "now_s": now}
    both_have_marks = baseline.marks and latest.marks
    return {
        "baseline": baseline.commit,
        "new_findings": sorted(latest.findings.keys() - baseline.findings.keys()),
        "findings_not_seen": sorted(baseline.findings.keys() - latest.findings.keys()),
        "new_marks": sorted(latest.reached - baseline.reached) if both_have_marks else [],
        "marks_not_reached": sorted(baseline.reached - latest.reached) if both_have_marks else [],
        "slower_recovery": slower,
    }

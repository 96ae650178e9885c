"""Alternates between trials that look for findings and the minimization of new ones."""

import itertools
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from ordeal import paths
from ordeal.campaign import findings
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job
from ordeal.campaign.runner import Runner
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, PASS, OrdealError
from ordeal.hunt import causes, drafts, jobs
from ordeal.hunt.shrinking import Result, Shrinker
from ordeal.terminal import count, seconds

KEY = "trial-"
REDUCE_S = 600  # per finding
CAUSES_MAX = 3  # per property and situation
FAILURES_IN_A_ROW = 3
SpecOf = Callable[[int, set[str]], Spec]  # from the number of the trial, and the situations that have shown a finding


class Hunt:
    def __init__(self, runner: Runner, spec_of: SpecOf, trials: int | None, consent: Sequence[str]):
        self.rows: dict[str, Entry] = {}  # of the search
        self.first: dict[str, Row] = {}  # by finding
        self.results: dict[str, Result] = {}
        self.states: set[int] = set()
        self._runner, self._spec_of, self._consent = runner, spec_of, consent
        self._numbers = iter(range(trials)) if trials else itertools.count()
        self._has_trials_left = True
        self._shrunk: set[str] = set()
        self._shrinking_s = 0.0
        self._reasons: set[str] = set()  # of the trials that did not pass

    @property
    def search_s(self) -> float:
        return sum(row["took_s"] for row in self.rows.values())

    @property
    def episodes(self) -> int:
        return sum(row.get("episodes", 0) for row in self.rows.values())

    def run(self) -> None:
        for row in (row for key, row in self._runner.ledger.rows.items() if key.startswith(KEY)):
            self._learn(row)
        while (self._has_trials_left or self._due()) and not self._runner.is_over():
            for row in self._runner.run(self._jobs(), trials=True, refine=self._refine):
                self._learn(row)
                self._show(row)
                if [one["exit"] for one in self.rows.values()][-FAILURES_IN_A_ROW:] == [HARNESS] * FAILURES_IN_A_ROW:
                    raise OrdealError(f"{FAILURES_IN_A_ROW} trials in a row could not run: {row.get('error')}", "./ordeal doctor")
            if name := self._due():
                self._shrink(name)

    def findings(self) -> list[Row]:
        """Unknown findings come first."""
        seen, shown_by = Counter(name for row in self.rows.values() for name in row.get("findings", ())), self._shown_by()
        found = [
            first | drafts.summary(self.results[name]) | {"name": name, "seen": seen[self.results[name].name], "with": shown_by.get(name)}
            for name, first in self.first.items()
        ]
        return sorted(found, key=lambda one: (bool(one["defect"]), bool(one["with"])))

    def _shown_by(self) -> dict[str, str]:
        """Maps a finding to another one, whose minimal case shows it too."""
        return {other: name for name in sorted(self._shrunk) for other in self.results[name].also if other not in self._shrunk}

    def _due(self) -> str | None:
        """The search gets at least as much time as the minimization."""
        done = self._shrunk | self._shown_by().keys()
        waiting = (name for name, first in self.first.items() if not first["defect"] and name not in done)
        return None if self._has_trials_left and self._shrinking_s > self.search_s else next(waiting, None)

    def _jobs(self) -> Iterator[Job]:
        while not self._due():
            if (number := next(self._numbers, None)) is None:
                self._has_trials_left = False
                return
            if (key := f"{KEY}{number + 1}") not in self.rows:
                yield jobs.job_of(key, self._spec_of(number, {one["situation"] for one in self.first.values()}))

    def _refine(self, row: Entry) -> None:
        """Only a trial that shows something new stays on disk."""
        row["states"] = sorted(set(row.get("states", ())) - self.states)
        is_new = self._new_in(row) or (row["exit"] != PASS and findings.name_of(row) not in self._reasons)
        if not is_new:
            jobs.discard(row)

    def _learn(self, row: Entry) -> None:
        self.rows[row["job"]] = row
        self.states.update(row["states"])
        self._reasons.add(findings.name_of(row))
        self._register(row)

    def _new_in(self, row: Entry) -> dict[str, tuple[str, str]]:
        """Maps each new finding to its name in the trial. A further cause gets a number, and also has the round that suggests it."""
        found = {}
        for name, one in row.get("findings", {}).items():
            earlier = [result for result in self.results.values() if result.name == name]
            minimal = [rounds for result in earlier if result.case and (rounds := result.case.get("rounds"))]
            if not earlier:
                found[name] = (name, "")
            elif len(minimal) == len(earlier) < CAUSES_MAX and (text := causes.unexplained(one["rounds"], minimal)):
                found[f"{name}.{len(earlier) + 1}"] = (name, text)
        return found

    def _register(self, row: Entry) -> None:
        for key, (name, text) in self._new_in(row).items() if row.get("folder") else ():
            first = self.first[key] = row["findings"][name] | {"seed": row["seed"], "after_s": round(self.search_s)}
            run = self._runner.directory / Path(row["folder"]).name
            self.results[key] = Result(name, run, status="known defect" if first["defect"] else "not minimized", round=text)
            self._publish(key)

    def _show(self, row: Entry) -> None:
        outcome = ", ".join(row.get("findings", ())) or row.get("error") or row.get("sentence") or "no finding"
        parts = [seconds(row["took_s"]), count(row.get("episodes", 0), "episode"), count(len(row["states"]), "new state"), outcome]
        self._runner.terminal.phase(row["job"], " · ".join(parts))

    def _shrink(self, name: str) -> None:
        shrinker = Shrinker(self._runner, self.results[name], self.first[name]["seed"], REDUCE_S, self._consent)
        self.results[name] = shrinker.result
        self._shrunk.add(name)
        shrinker.run()
        self._shrinking_s += shrinker.spent_s
        self._publish(name)
        for row in self.rows.values():
            self._register(row)
        for row in shrinker.rows_of_target():  # a candidate that was too unreliable to keep suggests no further cause
            self._register(row | {"findings": {key: one for key, one in row.get("findings", {}).items() if key not in self.first}})

    def _publish(self, name: str) -> None:
        page = drafts.write(self.results[name], self._runner.directory / "findings" / name)
        self._runner.terminal.phase("finding", f"{name}: {self.results[name].summary()} · {paths.shown(page)}")

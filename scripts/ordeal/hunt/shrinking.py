"""Repeats a finding on fresh clusters, minimizes it, and measures how often the result fails.

Every decision follows from the outcomes in the ledger, so an interrupted run takes the same path again without repeating a trial.
"""

import contextlib
import dataclasses
from collections.abc import Sequence
from pathlib import Path

from ordeal import confinement, runs
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.campaign.runner import Runner
from ordeal.errors import HARNESS, OUTCOME_WORDS, USAGE, OrdealError
from ordeal.hunt import case, jobs, reductions, symptoms
from ordeal.hunt.case import Case
from ordeal.situations.journal import read_events
from ordeal.terminal import count, seconds

TRIALS, RELIABLE = 5, 4
ATTEMPTS_OF_WHOLE = 2
ROUNDS_TRIED = 2  # of those that have shown the finding
MINIMIZING_S = 360  # for one round
LONGEST_S = 600  # to which a case is extended
FIRST_NEW_SEED = 100  # the rate is measured with other seeds than those that selected the case


class _TimeIsUp(Exception):
    pass


@dataclasses.dataclass
class Result:
    name: str
    run: Path  # a trial that shows the finding: that of the case, or else the original one
    case: Case | None = None  # only if it has shown the finding on a fresh cluster
    status: str = "not minimized"
    failed: int = 0
    trials: int = 0
    also: list[str] = dataclasses.field(default_factory=list)  # the findings of most of the failing trials
    control: str = ""
    round: str = ""  # the one to minimize, if others have shown the same finding for another cause

    def summary(self) -> str:
        size = f"{count(reductions.size_of(self.case), 'step')}" if self.case else ""
        return ", ".join(filter(None, [self.status, size, f"failed {self.failed} of {self.trials} new trials" if self.trials else ""]))


class Shrinker:
    def __init__(self, runner: Runner, found: Result, seed: int, reduce_s: float, consent: Sequence[str], testbed: str | None = None):
        self.result = dataclasses.replace(found, status="unfinished")
        self._runner, self._origin, self._name, self._seed, self._consent = runner, found.run, found.name, seed, consent
        self._testbed = testbed
        self._smallest_round: Row = {}
        self._reduce_s, self._attempts = reduce_s, 1
        self._rows: dict[str, Entry] = {}

    @property
    def spent_s(self) -> float:
        return sum(row["took_s"] for row in self._rows.values())

    def rows_of_target(self) -> list[Entry]:
        """They may have further findings."""
        return [row for row in self._rows.values() if not row["is_control"]]

    def run(self) -> None:
        with contextlib.suppress(_TimeIsUp):
            if not (confirmed := self._confirm()):
                self.result.status = f"not reproduced in {count(len(self._rows), 'trial')}"
                return
            self._reduce_s += self.spent_s
            small = reductions.reduce(
                confirmed, lambda one: self.spent_s < self._reduce_s and self._fails(one, self._attempts), bool(self._smallest_round)
            )
            status = "minimized" if self.spent_s < self._reduce_s and self._smallest_round.get("is_minimal", True) else "partly minimized"
            if small.get("rounds"):  # a trial ends at the finding, so more time costs little
                time_s = reductions.time_of(small)
                longer, longest = (small.lasting(max(time_s, min(factor * time_s, LONGEST_S))) for factor in (2, 8))
                if not self._measure(longer, may_give_up=True):
                    self._measure(longest, may_give_up=False)
            elif not self._measure(small, may_give_up=small != confirmed):
                self._measure(confirmed, may_give_up=False)
                status = "reproduced, but a smaller case was unreliable"
            self.result.status = status
            self._run_control()

    def _confirm(self) -> Case | None:
        symptom = symptoms.of(self._origin, self.result.round)[self._name]
        whole = case.of_trial(self._origin, bool(symptom["situation"]), self._testbed)
        for text in [self.result.round] if self.result.round else symptom["rounds"][:ROUNDS_TRIED]:
            if found := self._minimize_round(whole.with_value("situations", ["replication"]).with_value("rounds", [text])):
                return found
        if self.result.round:  # the whole trial would show the other cause
            return None
        *smaller, whole = reductions.guesses(whole, symptom, read_events(self._origin))
        if found := next((one for one in smaller if self._fails(one, 1)), None):
            return found
        for self._attempts in range(1, ATTEMPTS_OF_WHOLE + 1):  # a candidate gets as many attempts as this took
            if self._shows(whole, self._attempts - 1):
                return whole
        if all(row["exit"] == HARNESS for row in self._rows.values()):
            raise OrdealError(f"no trial could repeat {self._name}: {next(iter(self._rows.values())).get('error')}")
        return None

    def _minimize_round(self, alone: Case) -> Case | None:
        """One fresh cluster repeats the round, and then runs all of its candidates."""
        row = self._trial(alone.lasting(MINIMIZING_S), 0, minimizes_round=True)
        if not (smallest := row.get("smallest_round")):
            return None
        self._smallest_round = smallest
        self._adopt(alone.with_value("rounds", [smallest["text"]]).lasting(reductions.SHORTEST_S + 1.5 * smallest["took_s"]), row)
        return self.result.case

    def _adopt(self, failing: Case, row: Entry) -> None:
        self.result.case, self.result.run = failing, self._runner.directory / Path(row["folder"]).name

    def _fails(self, candidate: Case, attempts: int) -> bool:
        try:
            candidate.spec(self._runner.directory, self._seed)
        except OrdealError as error:
            if error.code != USAGE:
                raise
            return False  # a remaining step refers to one that was removed
        return any(self._shows(candidate, attempt) for attempt in range(attempts))

    def _shows(self, candidate: Case, attempt: int) -> bool:
        if shown := self._name in (row := self._trial(candidate, attempt)).get("findings", ()):
            self._adopt(candidate, row)
        return shown

    def _measure(self, candidate: Case, may_give_up: bool) -> bool:
        """Returns false if it gave up, because the case cannot be reliable."""
        result, others = self.result, list[str]()
        result.case, result.failed, result.trials = candidate, 0, 0
        for attempt in range(FIRST_NEW_SEED, FIRST_NEW_SEED + TRIALS):
            if self._shows(candidate, attempt):
                result.failed += 1
                others += self._trial(candidate, attempt)["findings"]
            result.trials += 1
            if may_give_up and result.trials - result.failed > TRIALS - RELIABLE:
                return False
        result.also = sorted({name for name in others if name != self._name and others.count(name) > TRIALS / 2})
        return True

    def _run_control(self) -> None:
        if self.result.case and (control := self.result.case.as_control()):
            try:
                row = self._trial(control, 0, is_control=True)
            except OrdealError as error:
                if error.code != USAGE:
                    raise
                self.result.control = f"not run: {error.message}"
            else:
                self.result.control = ": ".join(filter(None, [OUTCOME_WORDS[row["exit"]], row.get("sentence") or row.get("error")]))

    def _trial(self, candidate: Case, attempt: int, is_control: bool = False, minimizes_round: bool = False) -> Entry:
        def refine(row: Entry) -> None:
            row["states"], row["is_control"] = [], is_control
            if row.get("findings"):
                runs.drop_node_data(Path(row["folder"]))
            elif row["exit"] != HARNESS and not is_control:
                jobs.discard(row)
            outcome = ", ".join(row.get("findings", ())) or row.get("error") or "no finding"
            label = "control" if is_control else "measure" if attempt >= FIRST_NEW_SEED else "shrink"
            self._runner.terminal.phase(label, f"{count(reductions.size_of(candidate), 'step')} · {seconds(row['took_s'])} · {outcome}")

        key = f"{confinement.directory_name(self._name)}-{candidate.digest}-{'steps' if minimizes_round else attempt}"
        if key not in self._rows:
            consent = () if is_control else self._consent
            spec = dataclasses.replace(candidate, arguments=[*candidate.arguments, *consent]).spec(
                self._runner.directory, self._seed + attempt
            )
            spec.sought_finding, spec.minimizes_round = self._name, minimizes_round
            for row in self._runner.run([jobs.job_of(key, spec)], trials=True, refine=refine):
                self._rows[key] = row
        if key not in self._rows:
            raise _TimeIsUp
        return self._rows[key]

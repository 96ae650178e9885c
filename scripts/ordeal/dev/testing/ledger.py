"""The committed file with each long test's latest result, and the order of the long tests that follows from it."""

import datetime
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from ordeal import capacity, paths
from ordeal.dev.testing import subjects
from ordeal.dev.testing.jobs import Job
from ordeal.dev.testing.suites import FAILED, OUTCOMES, SKIPPED, Case, Result
from ordeal.errors import OrdealError
from ordeal.locks import locked

FILE = "scripts/trials/long-results.tsv"
HEADER = "test\toutcome\ttime\tseconds\tsubject"
MAX_AGE = datetime.timedelta(days=14)
UNKNOWN_S = 60  # the assumed duration of a test that has never run
CHANGED, NEVER, OLD, FRESH = "changed", "never run", "old", "fresh"
URGENCY = (FAILED, CHANGED, NEVER, OLD, SKIPPED, FRESH)


class Row(NamedTuple):
    outcome: str
    time: datetime.datetime
    seconds: int
    subject: str


class Ledger:
    def __init__(self, cases: Iterable[Case]):
        self._subjects = subjects.Subjects().fingerprints({case.file for case in cases})
        self._rows = _read()

    def state(self, case: Case) -> str:
        """Returns FRESH, or why the test is stale."""
        if not (row := self._rows.get(case.id)):
            return NEVER
        if row.outcome in (FAILED, SKIPPED):
            return row.outcome
        if row.subject != self._subjects[case.file]:
            return CHANGED
        return OLD if _now() - row.time > MAX_AGE else FRESH

    def ordered(self, jobs: Iterable[Job]) -> list[Job]:
        def key(case: Case) -> tuple[int, float]:
            return URGENCY.index(self.state(case)), self._rows[case.id].time.timestamp() if case.id in self._rows else 0

        return sorted(jobs, key=lambda job: (min(map(key, job.cases)), job.alone))

    def duration_s(self, job: Job) -> int:
        return sum(self._rows[case.id].seconds if case.id in self._rows else UNKNOWN_S for case in job.cases)

    def fitting(self, jobs: Sequence[Job], budget_s: float) -> int:
        """Returns how many of the first jobs are expected to use up the budget, which is at least one."""
        cpus = capacity.cpus()
        for number, job in enumerate(jobs, 1):
            budget_s -= self.duration_s(job) * (1 if job.alone else min(1, job.cpus / cpus))
            if budget_s <= 0:
                return number
        return len(jobs)

    def record(self, results: Iterable[Result]) -> None:
        """A skip does not replace the result from a machine that could run the test."""
        with locked(paths.ROOT / ".cache"):
            self._rows = _read()  # another shard may have written
            for result in results:
                if result.outcome != SKIPPED or result.case.id not in self._rows:
                    self._rows[result.case.id] = Row(result.outcome, _now(), round(result.seconds), self._subjects[result.case.file])
            _write(self._rows)


def retain(cases: Iterable[Case]) -> None:
    """Removes the rows of all other tests."""
    known = {case.id for case in cases}
    with locked(paths.ROOT / ".cache"):
        _write({name: row for name, row in _read().items() if name in known})


def _now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


def _read() -> dict[str, Row]:
    """Of several rows for one test, the latest counts. The files of branches and shards can therefore be concatenated."""
    file = paths.ROOT / FILE
    rows: dict[str, Row] = {}
    for number, line in enumerate(file.read_text("utf-8-sig", "replace").split("\n") if file.exists() else (), 1):
        if line.strip() in ("", HEADER):
            continue
        try:
            name, outcome, time, seconds, subject = line.strip().split("\t")
            row = Row(outcome, datetime.datetime.fromisoformat(time).astimezone(datetime.UTC), int(seconds), subject)
            if outcome not in OUTCOMES:
                raise ValueError(f"unknown outcome {outcome!r}")
        except ValueError as error:
            raise OrdealError(f"{FILE}:{number}: this is not a test result ({error})", "remove the line") from error
        if name not in rows or rows[name].time <= row.time:
            rows[name] = row
    return rows


def _write(rows: dict[str, Row]) -> None:
    lines = [f"{name}\t{row.outcome}\t{row.time:%Y-%m-%dT%H:%MZ}\t{row.seconds}\t{row.subject}" for name, row in sorted(rows.items())]
    fresh = paths.ROOT / f"{FILE}.new"
    fresh.write_text("\n".join([HEADER, *lines]) + "\n", "utf-8")
    fresh.replace(paths.ROOT / FILE)

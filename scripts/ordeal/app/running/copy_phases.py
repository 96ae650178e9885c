"""Runs one more copy of an application, with what the warm-up of the first copy has shown."""

from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from ordeal.app import inputs
from ordeal.app.checking import checks
from ordeal.app.declared.declaration import App
from ordeal.app.declared.steps import Step
from ordeal.app.logs import Logs, Record
from ordeal.app.recorded.evidence import Evidence
from ordeal.app.running import pacing
from ordeal.app.running.app_phases import AppPhases
from ordeal.app.running.collector import Collector
from ordeal.app.running.step_board import Board
from ordeal.app.running.topic_feed import TopicFeed
from ordeal.app.running.warmup import Warmup
from ordeal.errors import OrdealError

FIRST_INPUTS = 100  # a mistake may lose some of them, but state of the first copy makes the application skip nearly all
SKIPPED_PER_PROCESSED = 9  # state that is keyed by offset misses a few inputs, because each copy has its markers at other offsets


@dataclass(frozen=True)
class Inferred:
    """What the first copy has inferred."""

    app: App
    warm_rate: int  # inputs per second at the end of its warm-up
    inputs: int  # of its warm-up
    outputs: int
    interpolated: dict[tuple[int, str], frozenset[int]]
    filtered: set[str]
    repeating: list[str]
    steps: list[Step]
    board: Path

    @classmethod
    def of(cls, first: AppPhases) -> Inferred:
        inferred = first.collector.interpolated, first.warmup.filtered, first.warmup.repeating
        counts = first.feed.warm_rate, first.feed.taken, first.warmup.outputs
        return cls(App.of(asdict(first.app)), *counts, *inferred, first.board.steps, first.board.file)


class Withdrawn(Exception):
    """The other copies have taken all steps, or one of them has ended the steps with its alarm."""


def skipped_at_start(evidence: Evidence) -> int:
    """Returns how many inputs have no output in the longest prefix in which nearly all have none."""
    missing = {one.id for one, _, _ in checks.missing_outputs(evidence)}
    skipped = processed = found = 0
    for one in evidence.visible_inputs:
        if any(evidence.count(one, to) for to in range(len(evidence.destinations))):
            processed += 1
        elif one.id in missing:
            skipped += 1
        if skipped >= SKIPPED_PER_PROCESSED * processed:
            found = skipped
    return found


class _LaterWarmup(Warmup):
    """It has little to infer, but later values and traffic are compared with it, so it needs as many outputs as the first."""

    def __init__(self, collector: Collector, feed: TopicFeed, first: Inferred):
        super().__init__(collector)
        self._feed, self._backlog_max = feed, first.inputs
        self.filtered, self.repeating = first.filtered, first.repeating
        self._needed = min(first.outputs, (inputs.AMOUNTS + 2 * FIRST_INPUTS) * len(collector.app.outputs))

    def poll(self, logs: Logs, now_ms: int, last: bool, records: list[list[Record]] | None = None) -> bool:
        records = records or self.collector.records(logs)
        # All copies start at once, and so more slowly than the first. A growing backlog would delay them further.
        self._feed.set_rate(pacing.limited_rate(self.app, logs, records, self._backlog_max))
        if not ((last or sum(map(len, records)) >= self._needed) and super().poll(logs, now_ms, last, records)):
            return False
        if (skipped := skipped_at_start(self.collector.collect(logs, records))) >= FIRST_INPUTS:
            raise OrdealError(f"it skipped {skipped:,} of its first inputs, although the first copy had processed them")
        return True


class CopyPhases(AppPhases):
    def __init__(self, first: Inferred, copy: int, *of_trial: Any):
        super().__init__(*of_trial)
        self.board, self._rate = Board(first.board, copy), first.app.rate
        self.board.steps, self.collector.interpolated = first.steps, first.interpolated
        self.warmup, self.is_warm = _LaterWarmup(self.collector, self.feed, first), False
        self.app.rate, self.app.adaptive_rate, self.app.resume = first.warm_rate, False, first.app.resume
        for to, known in zip(self.app.outputs, first.app.outputs, strict=True):
            to.match, to.expect, to.state = known.match, known.expect, known.state

    def _rate_after_warmup(self) -> int:
        return self._rate

    def begin(self) -> None:
        super().begin()
        self.is_warm = True

    def end(self, unhealthy: str) -> None:
        board = self.board
        if board.copy not in board.claims.values() or (self.spec.fail_fast and board.alarm and board.alarm_copy != board.copy):
            board.withdraw()
            raise Withdrawn
        super().end(unhealthy)

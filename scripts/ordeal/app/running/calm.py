"""Ends a trial with a period without faults, in which every instance must stay up and write what it wrote in the warm-up."""

import time
from collections import defaultdict
from collections.abc import Collection

from ordeal.app.logs import Logs
from ordeal.app.recorded.evidence import Absence, Calm, Stall
from ordeal.app.running.collector import Collector
from ordeal.app.running.drain import TIMEOUTS_MAX
from ordeal.app.running.progress import Progress
from ordeal.app.running.recovery import Recovery, session_s, wall_ms
from ordeal.app.running.stalls import StallDetector
from ordeal.app.running.traffic import DiversionDetector, Traffic
from ordeal.testbed.app_hosts import instance_on
from ordeal.testbed.events import NemesisEvent

CALM_S, CALM_MAX_S = 5, 30
RELAPSES_MIN = 3  # fewer may be late effects of the last fault


class CalmPeriod:
    """It is created at the end of the warm-up, and must get the events of the instances from then on."""

    def __init__(self, collector: Collector, logs: Logs, recovery: Recovery | None, exiting: Collection[int]):
        """The instances in `exiting` kept exiting in the warm-up, so they need not stay up."""
        self._collector, self._logs, self._recovery, self._app = collector, logs, recovery, collector.app
        self._progress, self._warmup = Progress(collector, logs), Traffic.of(collector, logs)
        self._watched = set(range(1, self._app.instances + 1)) - set(exiting)
        self._started_ns: dict[int, int] = {}
        self._short_lives_s: dict[int, list[float]] = defaultdict(list)  # of its last incarnations, if they all crashed
        self._down: set[int] = set()
        self._relapses_ms: dict[int, list[int]] = defaultdict(list)
        self._began = self._opened = 0.0  # the second is 0 unless a period is in progress
        self._at_opening = self._warmup
        self._diversions: DiversionDetector | None = None  # since the last interruption
        self._detector = StallDetector(self._progress, recovery)
        self.stall: Stall | None = None  # which has ended the wait
        self._from_ms, self._is_complete, self._must_catch_up, self._was_diverting = 0, False, False, False

    def event(self, event: NemesisEvent) -> None:
        if event.get("event") not in ("app.start", "app.exit") or (instance := instance_on(event["id"])) not in self._watched:
            return
        if event["event"] == "app.start":
            self._started_ns[instance] = event["t"]
            self._down.discard(instance)
            return
        self._down.add(instance)
        life_s = (event["t"] - self._started_ns.get(instance, 0)) / 1e9
        if event.get("expected") or event.get("code") == 0 or life_s > CALM_MAX_S:
            self._short_lives_s[instance].clear()
        elif self._began:
            self._short_lives_s[instance].append(life_s)
        if self._began:
            self._interrupt([instance])

    def begin(self, has_recovered: bool) -> None:
        self._began = time.monotonic()
        if not has_recovered:
            self._interrupt([])

    def _interrupt(self, instances: Collection[int]) -> None:
        for instance in instances:
            self._relapses_ms[instance].append(wall_ms())
        self._opened, self._must_catch_up, self._diversions = 0, True, None
        self._progress.mark(needs_commits=self._progress.commit_interval_s < CALM_S)

    def is_decided(self) -> bool:
        recovery, now = self._recovery, time.monotonic()
        has_members = not recovery or recovery.is_complete()
        if recovery and self._opened and not has_members:
            self._interrupt({one.instance for one in recovery.absences} & self._watched)
        self._must_catch_up = self._must_catch_up and not self._progress.has_passed()
        if self._opened and now - self._opened >= self._length_s():
            assert self._diversions
            self._was_diverting = self._diversions.is_diverting(self._at_opening, Traffic.of(self._collector, self._logs))
            self._is_complete, self._opened = not self._was_diverting, 0
        if self._is_complete or (self._is_overdue() and not self._opened):
            return True
        if self._must_catch_up or not has_members:
            self.stall = self._detector.poll()
        if not self._opened and has_members and not (self._down or self._must_catch_up):
            self._opened, self._from_ms, self._at_opening = now, wall_ms(), Traffic.of(self._collector, self._logs)
            self._diversions = self._diversions or DiversionDetector(self._collector, self._logs, self._warmup)
        return bool(self.stall)

    def _length_s(self) -> float:
        """An instance that has crashed must outlive its earlier incarnations."""
        return min(CALM_MAX_S, max([CALM_S, *(2 * life_s for some in self._short_lives_s.values() for life_s in some)]))

    def _is_overdue(self) -> bool:
        """An application that is only catching up gets longer."""
        timeouts = 1 if self._was_diverting or self._relapses() else TIMEOUTS_MAX
        return time.monotonic() - self._began > timeouts * self._app.patience_s + session_s(self._logs)

    def _relapses(self) -> list[Absence]:
        recent_ms = wall_ms() - 1000 * self._app.patience_s / 2
        lasting = ((one, times) for one, times in sorted(self._relapses_ms.items()) if len(times) >= RELAPSES_MIN and times[-1] > recent_ms)
        return [Absence(instance, "", 0, 0, times[0], times[-1], len(times)) for instance, times in lasting]

    def result(self) -> Calm:
        has_failed = not (self._is_complete or self.stall)
        return Calm(
            self._from_ms,
            time.monotonic() - self._began,
            self._is_complete,
            has_failed and self._was_diverting,
            self._relapses() if has_failed else [],
        )

"""Decides, while inputs keep arriving, that an instance has stalled."""

import time
from collections import Counter

from ordeal.app.logs import Partition
from ordeal.app.recorded.evidence import Absence, Evidence, Stall
from ordeal.app.running.instances import SinkFailed
from ordeal.app.running.progress import Progress
from ordeal.app.running.recovery import Recovery, session_s, wall_ms

POLL_S = 2
BEHIND_S = 3  # a backlog, in seconds' worth of inputs
COMMIT_INTERVALS = 6  # of the warm-up. An application that waits for full batches takes three times as long at the rate of the steps.


class StallDetector:
    """It serves one wait for a recovery."""

    def __init__(self, progress: Progress, recovery: Recovery | None, timeout_s: float = 0):
        """A `timeout_s` replaces the recovery timeout. A stall of that length is no violation."""
        self._collector, self._logs, self._recovery, self._timeout_s = progress.collector, progress.logs, recovery, timeout_s
        self._shortest_s = COMMIT_INTERVALS * progress.commit_interval_s
        self._next_poll = time.monotonic() + POLL_S
        self._states: dict[Partition, tuple[object, float]] = {}  # of the partitions with waiting inputs, and since when
        self.is_catching_up = False  # it is working on a backlog, and so does not wait for more inputs

    def poll(self) -> Stall | None:
        app, logs, recovery, now = self._collector.app, self._logs, self._recovery, time.monotonic()
        if now < self._next_poll:
            return None
        try:
            evidence = self._collector.collect(logs, self._collector.records(logs))
        except SinkFailed:
            return None
        finally:
            self._next_poll = time.monotonic() + max(POLL_S, 5 * (time.monotonic() - now))
        if logs.has_transaction_from_before(wall_ms() - 1000 * app.settle_s):  # it can block a consumer until it times out
            self._states = {}
        states, backlog = _states(evidence), len(evidence.untouched())
        has_progressed = any(states[of] != old for of, (old, _) in self._states.items() if of in states)
        self.is_catching_up = has_progressed and backlog > BEHIND_S * app.rate
        self._states = {of: old if (old := self._states.get(of)) and old[0] == new else (new, now) for of, new in states.items()}

        def idle_for(timeout_s: float) -> set[Partition]:
            return {of for of, (_, since) in self._states.items() if now - since > max(timeout_s, self._shortest_s)}

        stalled, absences = idle_for(self._timeout_s or app.patience_s + session_s(logs)), list[Absence]()
        if recovery and self._timeout_s:
            absences = [one for one in recovery.absences if one.to_ms - one.from_ms > 1000 * self._timeout_s]
        elif recovery:
            quiet = idle_for(app.patience_s / 2 + session_s(logs))
            stalled = quiet if recovery.is_stalled(logs, quiet) else stalled
            absences = recovery.absences if recovery.is_absence_overdue(logs) else []
        if not (stalled or absences):
            return None
        inputs = [one.id for one in evidence.untouched() if one.places[0][:2] in stalled]
        waited_s = min((now - self._states[of][1] for of in stalled), default=0)
        if recovery:
            recovery.find_owners(logs, stalled)
        return Stall(wall_ms(), waited_s, inputs, absences, recovery.last_activities() if recovery else [])


def _states(evidence: Evidence) -> dict[Partition, object]:
    """A state changes with any progress of its partition. Repeated outputs are no progress."""
    required = (one for one in evidence.visible_inputs if any(least for least, _ in one.expected))
    done = Counter(one.places[0][:2] for one in required if not evidence.lacking(one) or evidence.passed(one))
    return {one.places[0][:2]: done[one.places[0][:2]] for one in evidence.untouched()}

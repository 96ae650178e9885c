"""Decides how long to wait for the application after the faults, and whether it has recovered."""

from ordeal.app.declared.declaration import App
from ordeal.app.recorded.evidence import Evidence
from ordeal.terminal import seconds

LATE_DUPLICATES_S = 1  # how long to wait for late duplicates when no output is missing
TIMEOUTS_MAX = 3  # an application that makes slow progress gets at most this many recovery timeouts


class Drain:
    """Times are monotonic seconds."""

    def __init__(self, app: App, began: float, stalled_s: float = 0):
        """A stall of `stalled_s` has been observed before, and lasts unless the application makes progress now."""
        self.app, self.began, self._stalled_s = app, began, stalled_s
        self.progress_at = self.polled_at = began
        self.held_up: list[str] = []  # the topics with an open transaction
        self._last_held_up: list[str] = []  # the latest such topics since the last progress
        self._idle_s = 0.0  # since the last progress, without the time in which a transaction was open
        self.is_silent = False  # the instances that should process the remaining inputs have long stopped sending requests
        self._session_s = 0.0
        self._best = (0, 0)

    def is_finished(self, evidence: Evidence, open_topics: set[str], now: float) -> bool:
        # Repeated outputs do not count as progress. An application that always crashes before its commit writes them.
        passed = sum(map(evidence.passed, evidence.visible_inputs))
        if not open_topics and not self.held_up:
            self._idle_s += now - self.polled_at
        if passed > self._best[0] or len(evidence.visible_outputs) > self._best[1]:
            self._best, self.progress_at = (max(passed, self._best[0]), max(len(evidence.visible_outputs), self._best[1])), now
            self._idle_s, self._last_held_up = 0, []
        self.polled_at, self.held_up, self._session_s = now, sorted(open_topics), evidence.session_timeout_ms / 1000
        self._last_held_up = self.held_up or self._last_held_up
        if self._too_long:
            return True
        # An open transaction blocks read_committed consumers and offset fetches until it times out, which the application cannot prevent.
        if evidence.untouched():
            return self._idle_s >= self._timeout_s
        if any(evidence.lacking(one) and not evidence.before_first_commit(one) for one in evidence.visible_inputs):
            # A later stage may be waiting for a rebalance, although the first stage has committed its inputs.
            # A share group delivers a record again only when its lock has expired.
            return self._idle_s >= max(self.app.settle_s, self._timeout_s if evidence.stages or self.app.resume == "shares" else 0)
        wait = self.app.patience_s if open_topics else LATE_DUPLICATES_S if passed == len(evidence.visible_inputs) else self.app.settle_s
        return now - self.progress_at >= wait

    @property
    def _timeout_s(self) -> float:
        """The group cannot reassign the partitions of a killed instance before its session has expired."""
        return self.app.settle_s if self.is_silent or self._has_stalled_before else self.app.patience_s + self._session_s

    @property
    def _has_stalled_before(self) -> bool:
        """The other partitions catch up shortly after the last input."""
        return self._stalled_s > 0 and self.progress_at - self.began < self.app.settle_s

    @property
    def _too_long(self) -> bool:
        return self.polled_at - self.began >= TIMEOUTS_MAX * self.app.patience_s + self._session_s

    @property
    def blocking_topics(self) -> list[str]:
        """The topics whose open transactions may explain a missing output."""
        return self._last_held_up if self._too_long and self._idle_s < self._timeout_s else self.held_up

    def conclude(self, evidence: Evidence, unhealthy: str) -> None:
        """Records the result in the evidence. `unhealthy` is the reason why the cluster is not healthy, or an empty string."""
        evidence.recovery_s, evidence.waited_s = self.progress_at - self.began, self.polled_at - self.progress_at
        if self._has_stalled_before:
            evidence.waited_s += self._stalled_s
        evidence.held_up = self.blocking_topics
        if self._too_long and evidence.waited_s < self.app.patience_s:
            evidence.cluster_doubts.append(
                f"the application was still processing records {seconds(self.polled_at - self.began)} after the faults (try a lower --rate)"
            )
        if not evidence.untouched():
            return
        if unhealthy or self.held_up or self._idle_s < self._timeout_s:
            evidence.leave_recovery_undecided(unhealthy)
        else:
            evidence.recovery = "stuck"

    def description(self) -> str:
        return f"last made progress {seconds(self.progress_at - self.began)} after the faults"

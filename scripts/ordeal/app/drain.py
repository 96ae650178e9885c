"""Decides when the program has done all that it is going to do after the faults, and whether it has recovered."""

from ordeal.app.declaration import App
from ordeal.app.evidence import Evidence
from ordeal.terminal import seconds

CALM_S = 1  # when nothing is missing, for late doubles
PATIENCES_MAX = 3  # so many times its patience is all that a program gets which is slow, but moves


class Drain:
    """Times are monotonic seconds."""

    def __init__(self, app: App, began: float):
        self.app, self.began = app, began
        self.progress_at = self.looked_at = began
        self.held_up: list[str] = []  # the topics with an open transaction
        self._last_held_up: list[str] = []  # the latest such topics since the last progress
        self._idle_s = 0.0  # since the last progress, without the time in which a transaction was open
        self._session_s = 0.0
        self._best = (0, 0)

    def over(self, evidence: Evidence, open_topics: set[str], now: float) -> bool:
        # Outputs that come again and again, as from a program that always dies before its commit, are no progress.
        passed = sum(map(evidence.passed, evidence.there))
        if not open_topics and not self.held_up:
            self._idle_s += now - self.looked_at
        if passed > self._best[0] or len(evidence.made) > self._best[1]:
            self._best, self.progress_at = (max(passed, self._best[0]), max(len(evidence.made), self._best[1])), now
            self._idle_s, self._last_held_up = 0, []
        self.looked_at, self.held_up, self._session_s = now, sorted(open_topics), evidence.session_timeout_ms / 1000
        self._last_held_up = self.held_up or self._last_held_up
        if self._too_long:
            return True
        # An open transaction blocks read_committed consumers and offset fetches until it times out, which is no fault of the program.
        if evidence.untouched():
            return self._idle_s >= self._timeout_s
        if any(evidence.lacking(one) and not evidence.before_first_commit(one) for one in evidence.there):
            # A later step may wait for a rebalance with all that the first one has committed.
            return self._idle_s >= max(self.app.settle_s, self._timeout_s if evidence.stages else 0)
        wait = self.app.patience_s if open_topics else CALM_S if passed == len(evidence.there) else self.app.settle_s
        return now - self.progress_at >= wait

    @property
    def _timeout_s(self) -> float:
        """The group cannot reassign the partitions of a killed instance before its session has expired."""
        return self.app.patience_s + self._session_s

    @property
    def _too_long(self) -> bool:
        return self.looked_at - self.began >= PATIENCES_MAX * self.app.patience_s + self._session_s

    def conclude(self, evidence: Evidence, unhealed: str) -> None:
        """`unhealed`: why the cluster is not whole, if it is not."""
        evidence.recovery_s, evidence.waited_s = self.progress_at - self.began, self.looked_at - self.progress_at
        evidence.held_up = self._last_held_up if self._too_long and self._idle_s < self._timeout_s else self.held_up
        if self._too_long and evidence.waited_s < self.app.patience_s:
            evidence.cluster_doubts.append(
                f"the program was still at work {seconds(self.looked_at - self.began)} after the faults (--rate)"
            )
        if not evidence.untouched():
            return
        if unhealed or self.held_up or self._idle_s < self._timeout_s:
            evidence.leave_recovery_undecided(unhealed)
        else:
            evidence.recovery = "stuck"

    def words(self) -> str:
        return f"made its last progress {seconds(self.progress_at - self.began)} after the faults"

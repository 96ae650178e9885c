"""Decides when the program has done all that it is going to do after the faults, and whether it has recovered."""

from ordeal.app.declaration import App
from ordeal.app.evidence import Evidence, Input
from ordeal.app.logs import OFFSETS
from ordeal.terminal import seconds

CALM_S = 1  # when nothing is missing, for late doubles
PATIENCES_MAX = 3  # so many times its patience is all that a program gets which is slow, but moves


def untouched(evidence: Evidence) -> list[Input]:
    """Inputs that lack an output and that the group has not passed: late, not lost."""
    return [one for one in evidence.there if evidence.lacking(one) and not evidence.passed(one)]


class Drain:
    """Times are monotonic seconds."""

    def __init__(self, app: App, began: float):
        self.app, self.began = app, began
        self.progress_at = self.looked_at = began
        self.held_up: list[str] = []  # input topics with an open transaction
        self._best = (0, 0)

    def over(self, evidence: Evidence, open_topics: set[str], now: float) -> bool:
        # Outputs that come again and again, as from a program that always dies before its commit, are no progress.
        passed = sum(map(evidence.passed, evidence.there))
        if passed > self._best[0] or len(evidence.made) > self._best[1]:
            self._best, self.progress_at = (max(passed, self._best[0]), max(len(evidence.made), self._best[1])), now
        self.looked_at = now
        self.held_up = sorted(open_topics & {source.topic for source in self.app.inputs})
        if untouched(evidence) or open_topics & {*self.app.topics, OFFSETS}:
            wait = self.app.patience_s
        elif any(evidence.lacking(one) and not evidence.before_first_commit(one) for one in evidence.there):
            # A later step may wait for a rebalance with all that the first one has committed.
            wait = max(self.app.settle_s, self.app.patience_s if evidence.stages else 0)
        else:
            wait = CALM_S if passed == len(evidence.there) else self.app.settle_s
        return now - self.progress_at >= wait or self._too_long

    @property
    def _too_long(self) -> bool:
        return self.looked_at - self.began >= PATIENCES_MAX * self.app.patience_s

    def conclude(self, evidence: Evidence, unhealed: str) -> None:
        """`unhealed`: why the cluster is not whole, if it is not."""
        evidence.recovery_s, evidence.waited_s = self.progress_at - self.began, self.looked_at - self.progress_at
        still_at_work = self._too_long and evidence.waited_s < self.app.patience_s
        if still_at_work:
            evidence.cluster_doubts.append(
                f"the program was still at work {seconds(self.looked_at - self.began)} after the faults (--rate)"
            )
        if not untouched(evidence):
            return
        why = unhealed or (f"a transaction in {self.held_up[0]} never ended" if self.held_up else "")
        evidence.recovery = "undecided" if why or evidence.waited_s < self.app.patience_s else "stuck"
        if evidence.recovery == "undecided":
            evidence.doubts.append(f"the program left {len(untouched(evidence)):,} inputs undone" + (f", but {why}" if why else ""))

    def words(self) -> str:
        return f"made its last progress {seconds(self.progress_at - self.began)} after the faults"

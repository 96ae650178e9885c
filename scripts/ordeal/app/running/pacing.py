"""Lowers the rate of inputs during the warm-up, if the application cannot keep up with it."""

from ordeal.app.declared import matching
from ordeal.app.declared.declaration import App
from ordeal.app.logs import Logs, Partition, Record

# Backlogs, in seconds' worth of inputs. Below the first, the application keeps up. Above the second, inputs only trickle.
BEHIND_S, THROTTLE_S = 2, 3
TRICKLE = 1 / 30  # of the rate
# An application may wait for a full batch, so throttling stops after this long without its first progress, or without further progress.
START_S, STALL_S = 20, 10
OBSERVE_S, STEPS_MIN = 6, 3
SLOW = 0.7  # of the rate
LOAD = 0.4  # the share of its throughput that a slow application gets, so that it can catch up after a fault


class Pacer:
    def __init__(self, app: App, now: float):
        self.app = app
        self.proposed: list[str] = []
        self._done, self._progress_at, self._gave_up = 0, now, False
        self._steps: list[tuple[float, int]] = []  # the times of its progress since the application fell behind

    @property
    def is_undecided(self) -> bool:
        return bool(self._steps) and not (self.proposed or self._gave_up or self._is_observed)

    @property
    def _is_observed(self) -> bool:
        return len(self._steps) >= STEPS_MIN and self._steps[-1][0] - self._steps[0][0] >= OBSERVE_S

    def rate(self, logs: Logs, outputs: list[list[Record]], now: float) -> int:
        """Returns the rate to use from now on. A lasting change is also stored in the declaration."""
        app = self.app
        answered = {number for some in outputs for record in some for number in matching.anywhere(record) or ()}
        done, written = _progress(app, logs, answered)
        self._gave_up |= self._done > 0 and now - self._progress_at > STALL_S
        if self._gave_up or (not done and now - self._progress_at > START_S):
            return app.rate
        if done > self._done:
            self._progress_at = now
            self._done, self._steps = done, [*self._steps, (now, done)] if written - done > BEHIND_S * app.rate else []
        if self._is_observed:
            throughput = (done - self._steps[0][1]) / (self._steps[-1][0] - self._steps[0][0])
            if throughput < SLOW * app.rate:
                app.rate = max(1, round(throughput * LOAD))
                self.proposed = [f"the application processes about {throughput:.0f} inputs per second, so it gets {app.rate} (--rate)"]
        is_blind = any(outputs) and not answered  # commits alone may be too rare to steer by
        return app.rate if is_blind or written - done <= THROTTLE_S * app.rate else max(1, round(app.rate * TRICKLE))


def _progress(app: App, logs: Logs, answered: set[int]) -> tuple[int, int]:
    """Returns the number of inputs up to the last one of each partition that is committed or has an output, and the number of all."""
    committed = {commit.of: commit.offset for commit in logs.commits}
    written: dict[Partition, int] = {}
    done: dict[Partition, int] = {}
    for record in (record for source in app.inputs for record in logs.records[source.topic]):
        of = record.topic, record.batch.partition
        written[of] = written.get(of, 0) + 1
        if record.offset < committed.get(of, 0) or answered.intersection(record.ids or ()):
            done[of] = written[of]
    parts = len(app.inputs) if app.joined else 1
    return sum(done.values()) // parts, sum(written.values()) // parts

"""Raises the rate of inputs during the warm-up as far as the application keeps up with it."""

from ordeal.app.declared import matching
from ordeal.app.declared.declaration import App
from ordeal.app.logs import Logs, Partition, Record

FIRST_RATE, GROWTH = 35, 3  # the rate grows whenever the application has kept up for a second's worth of inputs
# Backlogs, in seconds' worth of inputs. Below the first, the application keeps up. Above the second, inputs only trickle.
BEHIND_S, THROTTLE_S = 2, 3
TRICKLE = 1 / 30  # of the rate
# An application may wait for a full batch. So the rate doubles per second if it has made no progress this long after its start,
# or after it has joined its group. A later pause of the second length ends the throttling.
START_S, STALL_S = 20, 10
OBSERVE_S, STEPS_MIN = 6, 3
SLOW = 0.7  # of the rate
LOAD = 0.4  # the share of its throughput that a slow application gets, so that it can catch up after a fault


class Pacer:
    def __init__(self, app: App, now: float):
        self.app = app
        self.proposed: list[str] = []
        self._current, self._done_at_growth = min(FIRST_RATE, app.rate), 0  # the rate, unless it is throttled
        self._done, self._progress_at, self._has_joined, self._gave_up = 0, now, False, False
        self._steps: list[tuple[float, int]] = []  # the times of its progress since the application fell behind

    @property
    def is_undecided(self) -> bool:
        is_proven = self._current == self.app.rate and self._done - self._done_at_growth >= BEHIND_S * self._current
        is_growing = self._done > 0 and not (is_proven or self.proposed)
        return not self._gave_up and (is_growing or (bool(self._steps) and not (self.proposed or self._is_observed)))

    @property
    def _is_observed(self) -> bool:
        return len(self._steps) >= STEPS_MIN and self._steps[-1][0] - self._steps[0][0] >= OBSERVE_S

    def rate(self, logs: Logs, outputs: list[list[Record]], now: float) -> int:
        """Returns the rate to use from now on. A lasting change is also stored in the declaration."""
        app = self.app
        done, written = _progress(app, logs, answered := _answered(outputs))
        if logs.joined and not self._has_joined:
            self._has_joined, self._progress_at = True, now
        self._gave_up |= self._done > 0 and now - self._progress_at > STALL_S
        if self._gave_up:
            return app.rate
        if done > self._done:
            is_behind = written - done > BEHIND_S * self._current
            self._done, self._progress_at, self._steps = done, now, [*self._steps, (now, done)] if is_behind else []
            if not is_behind and self._current < app.rate and done - self._done_at_growth >= self._current:
                self._current, self._done_at_growth = min(app.rate, GROWTH * self._current), done
        if self._is_observed:
            throughput = (done - self._steps[0][1]) / (self._steps[-1][0] - self._steps[0][0])
            if throughput >= SLOW * self._current and self._current < app.rate:  # its outputs are only late
                self._current, self._steps = min(app.rate, GROWTH * self._current), []
            elif throughput < SLOW * self._current:
                app.rate = self._current = max(1, round(throughput * LOAD))
                self.proposed = [f"the application processes about {throughput:.0f} inputs per second, so it gets {app.rate} (--rate)"]
        waiting_s = 0 if done else now - self._progress_at - (STALL_S if self._has_joined else START_S)
        rate = self._current * 2 ** max(0, min(waiting_s, START_S))
        if any(outputs) and not answered:  # commits alone may be too rare to steer by
            self._current = app.rate
            return app.rate
        return min(app.rate, max(1, round(rate if written - done <= THROTTLE_S * rate else rate * TRICKLE)))


def limited_rate(app: App, logs: Logs, outputs: list[list[Record]], backlog_max: int) -> int:
    """Returns the declared rate, or a low one while the application is that many inputs behind."""
    done, written = _progress(app, logs, _answered(outputs))
    return app.rate if written - done < backlog_max else min(app.rate, FIRST_RATE)


def _answered(outputs: list[list[Record]]) -> set[int]:
    return {number for some in outputs for record in some for number in matching.anywhere(record) or ()}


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

"""Lowers the rate of inputs during the warm-up, if the application cannot keep up with it."""

from ordeal.app import inputs, matching
from ordeal.app.declaration import App
from ordeal.app.logs import Logs, Partition, Record

SILENT_S = 10  # after so many seconds' worth of inputs without a reaction, only a tenth of the rate is written
BEHIND_S = 2  # a smaller backlog, in seconds of inputs, counts as keeping up
OBSERVE_S, STEPS_MIN = 6, 3
SLOW = 0.7  # of the rate
LOAD = 0.4  # the share of its throughput that a slow application gets, so that it can catch up after a fault


class Pacer:
    def __init__(self, app: App):
        self.app = app
        self.proposed: list[str] = []
        self._done = 0
        self._steps: list[tuple[float, int]] = []  # the times of its progress since the application fell behind

    @property
    def is_undecided(self) -> bool:
        return bool(self._steps) and not self.proposed and not self._is_observed

    @property
    def _is_observed(self) -> bool:
        return len(self._steps) >= STEPS_MIN and self._steps[-1][0] - self._steps[0][0] >= OBSERVE_S

    def rate(self, logs: Logs, outputs: list[list[Record]], now: float) -> int:
        """Returns the rate to use from now on. A lasting change is also stored in the declaration."""
        app = self.app
        done, written = _progress(app, logs, outputs)
        if not (any(outputs) or logs.commits):
            return app.rate if written < SILENT_S * app.rate else max(1, app.rate // 10)
        if done > self._done:
            self._done, self._steps = done, [*self._steps, (now, done)] if written - done > BEHIND_S * app.rate else []
        if self._is_observed:
            throughput = (done - self._steps[0][1]) / (self._steps[-1][0] - self._steps[0][0])
            if throughput < SLOW * app.rate:
                app.rate = max(1, round(throughput * LOAD))
                self.proposed = [f"the application processes about {throughput:.0f} inputs per second, so it gets {app.rate} (--rate)"]
        return app.rate


def _progress(app: App, logs: Logs, outputs: list[list[Record]]) -> tuple[int, int]:
    """Returns the number of inputs up to the last one of each partition that is committed or has an output, and the number of all."""
    answered = {n for some in outputs for record in some for n in matching.anywhere(record) or ()}
    committed = {commit.of: commit.offset for commit in logs.commits}
    written: dict[Partition, int] = {}
    done: dict[Partition, int] = {}
    for record in (record for source in app.inputs for record in logs.records[source.topic]):
        of = record.topic, record.batch.partition
        written[of] = written.get(of, 0) + 1
        if record.offset < committed.get(of, 0) or answered.intersection(inputs.ids_in(record.headers.get(inputs.HEADER))):
            done[of] = written[of]
    parts = len(app.inputs) if app.joined else 1
    return sum(done.values()) // parts, sum(written.values()) // parts
